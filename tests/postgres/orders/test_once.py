"""Codes that work once per customer, whose rows PostgreSQL does not lock."""

from collections import Counter
from typing import Any

import pytest
from msgspec.structs import replace
from twisted.internet.defer import Deferred, gatherResults

from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.discounts.commands import RemoveDiscount
from cartnet.shop.discounts.tables import CodeUseRow
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.results import Order
from tests.postgres.shop import LoggedInCustomer
from tests.postgres.two_processes import WITH_CODE, TwoProcessTestCase, put_code


def check_out(shopper: LoggedInCustomer) -> Deferred[Any]:
    contact = '{"email":"ada@example.org"}'
    return shopper.store.propose(
        BeginCheckout(shopper.session, None, None, contact=contact, choice=WITH_CODE)
    )


def outcome(result: Any) -> str:
    return "placed" if isinstance(result, Order) else result.details["reason"]


class OnceTests(TwoProcessTestCase):
    async def open(self) -> None:
        await super().open()
        await self.inventory.propose(
            replace(put_code(), once_per_customer=True, salt="salt")
        )

    @pytest.mark.standard
    async def test_twenty_checkouts_race_on_two_shards(self) -> None:
        await self.open()
        # Checkouts of different items share no lock.
        shoppers = await self.shoppers(20, "")
        for number, shopper in enumerate(shoppers):
            await shopper.add("ABC"[number % 3])

        results = await gatherResults(list(map(check_out, shoppers)))

        self.assertEqual(
            Counter(map(outcome, results)), {"placed": 1, "code_already_used": 19}
        )
        self.assertEqual(await self.used(), 1)

    async def test_checkouts_that_both_saw_no_use_collide(self) -> None:
        await self.open()
        shoppers = await self.shoppers(1, "A") + await self.shoppers(1, "B")
        blocker = self.connect()
        blocker.execute("LOCK it.code_uses IN SHARE MODE")
        checkouts = list(map(check_out, shoppers))
        await self.wait_for_lock_waits(2, *checkouts)

        blocker.rollback()

        results = await gatherResults(checkouts)
        self.assertEqual(sorted(map(outcome, results)), ["code_already_used", "placed"])
        self.assertEqual(await self.shop.stock("A") + await self.shop.stock("B"), 199)

    async def test_cancellation_and_removal_delete_the_digest(self) -> None:
        await self.open()
        first, second = await self.shoppers(2)
        order = await check_out(first)

        await self.shard.propose(CancelOrder(None, None, order.id, by="operator"))

        self.assertEqual((await self.used(), await self.shop.stock("A")), (0, 100))
        self.assertEqual(outcome(await check_out(second)), "placed")
        await self.inventory.propose(RemoveDiscount(None, None, "TEN"))
        rows = await self.inventory.read(lambda t: t.select(CodeUseRow, "TRUE"))
        self.assertEqual(rows, [])

    async def test_only_one_process_creates_an_absent_code(self) -> None:
        await self.open()
        command = replace(put_code(), code="NEW", if_absent=True)

        results = await gatherResults(
            [each.groups["it"].propose(command) for each in self.processes]
        )

        self.assertEqual(sorted(each.code for each in results), ["NEW", "conflict"])
