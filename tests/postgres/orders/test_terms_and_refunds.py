"""Settings, discount codes and refunds stay consistent under concurrent commands."""

from collections import Counter
from random import Random
from typing import Any

import msgspec
import psycopg
from twisted.internet.defer import gatherResults

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.discounts.commands import RemoveDiscount
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExtendPayment,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.pages import rules as pages
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.payments.commands import (
    ClosePaymentSession,
    OpenPaymentSession,
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
)
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.pricing.results import Choice
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from cartnet.shop.settings.model import (
    Settings,
)
from tests.postgres.shop import (
    record_round_trips,
)
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    WITH_CODE,
    TwoProcessTestCase,
    check_out,
    concurrently,
    put_code,
    save,
)


def refund(order: Order, key: str, item: str) -> RefundOrder:
    return RefundOrder(None, key, order.id, (RequestedLine(item, 1),), by="operator")


class TermsAndRefundTests(TwoProcessTestCase):
    async def test_card_order_from_checkout_to_cancellation(self) -> None:
        """Every step works, in so many round trips and one that drains the backlog."""
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        await self.inventory.propose(put_code(uses=1))
        (shopper,) = await self.shoppers(1, "AAB")

        async def step(pending: Any, *arguments: Any, trips: int) -> Any:
            with record_round_trips() as batches:
                result = await pending(*arguments)
            self.assertNotIsInstance(result, CommandRejected)
            self.assertEqual(len(batches), trips + 1, arguments)
            return result

        choice = Choice("DE", discount_code="TEN")
        order = await step(check_out, shopper, choice, trips=4)  # One reads the group.
        self.assertEqual(order.status, "unpaid")
        self.assertEqual(order.total, order.discount * 9 + 590)
        self.assertEqual(await self.used(), 1)

        propose, pay_by = self.shard.propose, order.pay_by + 600
        await step(propose, OpenPaymentSession(order.id, 1, "cs", "url", 1), trips=2)
        extend = ExtendPayment(None, None, order.id, pay_by, "operator")
        self.assertEqual((await step(propose, extend, trips=2)).pay_by, pay_by)
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await step(propose, pay, trips=2)
        await step(propose, ClosePaymentSession(order.id, "cs"), trips=2)

        # A refund and a cancellation each take one trip to look for exchanges.
        (first,) = (await step(propose, refund(order, "k", "A"), trips=8)).refunds
        self.assertEqual((first.amount, first.status), (90, "pending"))
        self.assertEqual((await self.shop.stock("A"), await self.used()), (99, 1))
        self.shop.changed.clear()
        failed = UpdateRefund(order.id, 90, "failed", first.id, "re", "expired")
        await step(propose, failed, trips=2)
        self.assertIn("it", self.shop.changed, "the feed's subscribers are woken")
        confirm = ConfirmRefund(None, None, order.id, by="operator", refund=first.id)
        await step(propose, confirm, trips=2)

        cancel = CancelOrder(None, None, order.id, by="operator")
        refunds = (await step(propose, cancel, trips=6)).refunds
        self.assertEqual([each.status for each in refunds], ["done", "pending"])
        self.assertEqual(sum(each.amount for each in refunds), order.total)
        stock = [await self.shop.stock(item) for item in "AB"]
        self.assertEqual((stock, await self.used()), ([100, 100], 0))

    async def test_full_refund_in_the_dashboard_restocks_unpacked_goods(self) -> None:
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        (shopper,) = await self.shoppers(1)
        order = await check_out(shopper, Choice("DE"))
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await self.shard.propose(pay)

        refunded = UpdateRefund(order.id, order.total, "succeeded", None, "re")
        await self.shard.propose(refunded)
        await self.shard.clean_up()

        now = await self.shard.read(lambda t: orders.find(t, None, order.id))
        assert now is not None
        assert now.payment is not None
        self.assertEqual((now.status, now.payment.refund), ("cancelled", "done"))
        self.assertEqual(await self.shop.stock("A"), 100)

    async def test_code_with_five_uses(self) -> None:
        """The limit holds for different items too, and while the code is rewritten."""
        await self.open()
        await self.inventory.propose(put_code(uses=5))
        shoppers = [each for item in "ABC" for each in await self.shoppers(14, item)]
        Random(1).shuffle(shoppers)

        pending = []
        for shopper in shoppers:
            pending += [check_out(shopper, WITH_CODE)]
            pending += [self.inventory.propose(put_code(uses=5))]
        results = (await gatherResults(pending))[::2]

        outcomes = Counter(
            each.discount_code if isinstance(each, Order) else each.details["reason"]
            for each in results
        )
        self.assertEqual(outcomes, {"TEN": 5, "code_used_up": 37})
        self.assertEqual(await self.used(), 5)
        self.assertEqual(sum([await self.shop.stock(item) for item in "ABC"]), 295)

    async def test_refunds_cancellations_and_checkouts_do_not_deadlock(self) -> None:
        """The store would retry after a deadlock, so the test looks for the error."""
        await self.open()
        await self.inventory.propose(put_code())
        earlier = await self.shoppers(16, "ABC")
        placed = await gatherResults([check_out(each, WITH_CODE) for each in earlier])
        later = await self.shoppers(16, "CBA")

        work: list[tuple[Any, ...]] = [(check_out, each, WITH_CODE) for each in later]
        for shopper, order in zip(earlier, placed, strict=True):
            commands: list[Any] = [refund(order, order.id + i, i) for i in "ABC"]
            commands += [CancelOrder(None, None, order.id, by="operator")]
            work += [(shopper.store.propose, each) for each in commands]
        for _ in range(4):
            work += [(self.inventory.propose, put_code())]
        Random(2).shuffle(work)
        with record_round_trips(fail_on=psycopg.errors.DeadlockDetected):
            await gatherResults([start(*arguments) for start, *arguments in work])

        self.assertEqual([await self.shop.stock(item) for item in "ABC"], [84] * 3)
        self.assertEqual(await self.used(), 16)
        for shopper, order in zip(earlier, placed, strict=True):
            now = await shopper.store.read(
                lambda t, o=order: orders.find(t, None, o.id)
            )
            self.assertEqual(now.status, "cancelled")
            self.assertLessEqual(sum(each.amount for each in now.refunds), order.total)

    async def test_only_one_of_two_simultaneous_refunds_is_made(self) -> None:
        await self.open()
        (shopper,) = await self.shoppers(1)
        order = await check_out(shopper, None)
        terms: dict[str, Any] = {"amount": 1, "by": "operator", "expected_refunds": 0}

        results = await gatherResults(
            process.groups["s1"].propose(RefundOrder(None, key, order.id, **terms))
            for process, key in zip(self.processes, "ab", strict=True)
        )

        (refused,) = [each for each in results if isinstance(each, CommandRejected)]
        self.assertEqual(refused.details, {"field": "expected_refunds"})

    async def test_partial_restock_locks_only_its_items(self) -> None:
        await self.open()
        (shopper,) = await self.shoppers(1, "AB")
        order = await check_out(shopper, None)
        self.connect().execute("SELECT FROM it.items WHERE item = 'B' FOR UPDATE")

        await self.shard.propose(refund(order, "key", "A"))

        self.assertEqual(await self.shop.stock("A"), 100)

    async def test_change_of_terms_waits_for_checkouts_under_way(self) -> None:
        """Otherwise an order could appear at old prices after the change is done."""
        await self.open()
        await self.inventory.propose(put_code())
        for change, shipping in (
            (save(Settings(shipping=100)), None),
            (save(Settings(shipping=200), version=1), 100),
            (RemoveDiscount(None, None, "TEN", "operator"), 200),
        ):
            (shopper,) = await self.shoppers(1)
            blocker = self.connect()
            blocker.execute("LOCK TABLE s1.order_events IN SHARE MODE")
            placing = check_out(shopper, WITH_CODE)
            await self.wait_for_lock_waits(1, placing)
            changing = self.processes[1].groups["it"].propose(change)
            await self.wait_for_lock_waits(2, changing)
            blocker.rollback()

            self.assertEqual((await placing).shipping, shipping)
            self.assertNotIsInstance(await changing, CommandRejected)

    async def test_first_inserts_race(self) -> None:
        """One first save wins, and the other commands find each other's rows."""
        await self.open()
        stores = [each.groups["it"] for each in self.processes] * 4

        async def race(command: Any) -> list[Any]:
            results = await gatherResults([each.propose(command) for each in stores])
            return [each.code for each in results if isinstance(each, CommandRejected)]

        self.assertEqual(await race(save(GERMAN_SHOP)), ["conflict"] * 7)
        self.assertEqual(await race(put_code()), [])
        new_page = PutPage(None, None, "a", "A", "", expected_version=0)
        self.assertEqual(await race(new_page), ["conflict"] * 7)
        self.assertEqual(await race(PutPage(None, None, "a", "A", "§ 1")), [])
        self.assertEqual(len((await self.inventory.read(pages.list_all)).pages), 1)
        self.assertEqual(await race(RemovePage(None, None, "a")), ["not_found"] * 7)
        self.assertEqual(await race(RecordUnmatchedPayment("o", "pi", 1, "x")), [])
        self.assertEqual(await race(ResolveUnmatchedPayment(None, None, "o", "pi")), [])
        rows = await self.inventory.read(
            lambda t: t.select(UnmatchedPaymentRow, "TRUE")
        )
        self.assertEqual([row.status for row in rows], ["resolved"])

    async def test_clean_up_finishes_pending_restocks(self) -> None:
        """The order stays placed, and its refunded units go back only once."""
        await self.open()
        (shopper,) = await self.shoppers(1, "ABC")
        order = await check_out(shopper, None)
        for item in "AB":
            kept = msgspec.structs.replace(refund(order, item, item), restock=False)
            await self.shard.propose(kept)
        self.connect(autocommit=True).execute("UPDATE s1.refunds SET restock='pending'")

        await concurrently(each.groups["s1"].clean_up() for each in self.processes)

        self.assertEqual([await self.shop.stock(i) for i in "ABC"], [100, 100, 99])
        due = await self.shard.read(lambda t: orders.due_for_restock(t, 0))
        now = await self.shard.read(lambda t: orders.find(t, None, order.id))
        assert now is not None
        self.assertEqual((due, now.status), ((), "placed"))
