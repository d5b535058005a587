"""Raising the next order number, which PostgreSQL draws from a sequence."""

import pytest

from cartnet.shop.orders.next_number import SetNextOrderNumber
from tests.postgres.copied_shop import CopiedShop
from tests.postgres.two_processes import TwoProcessTestCase, check_out, concurrently


def set_next(number: int, key: str | None = None) -> SetNextOrderNumber:
    return SetNextOrderNumber(None, key, number, "operator")


class NextNumberTests(TwoProcessTestCase):
    @pytest.mark.standard
    async def test_number_only_moves_upwards(self) -> None:
        await self.open()
        (shopper,) = await self.shoppers(1, "")
        await self.inventory.propose(set_next(1))
        self.assertEqual((await shopper.order()).number, 1)
        await self.inventory.propose(set_next(500, "k"))
        self.assertEqual((await shopper.order()).number, 500)

        refused = await self.inventory.propose(set_next(500))
        await self.inventory.propose(set_next(500, "k"))

        self.assertEqual(refused.details, {"lowest": 501})
        self.assertEqual((await shopper.order()).number, 501)
        self.assertEqual(len(await self.shop.events()), 3)

    async def test_checkout_that_waits_for_the_change_gets_the_new_number(self) -> None:
        await self.open()
        first, second = await self.shoppers(2)
        await check_out(first, None)
        blocker = self.connect()
        blocker.execute(f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetT')})")
        change = self.inventory.propose(set_next(500))
        await self.wait_for_lock_waits(1, change)
        checkout = check_out(second, None)
        await self.wait_for_lock_waits(2, change, checkout)

        blocker.rollback()

        await change
        self.assertEqual((await checkout).number, 500)

    async def test_no_number_repeats_amid_checkouts(self) -> None:
        await self.open()
        shoppers, numbers, accepted = await self.shoppers(8, ""), [0], []

        async def shop(shopper, item) -> None:
            for _ in range(12):
                numbers.append((await shopper.order(item)).number)

        async def raise_number() -> None:
            while len(numbers) <= 8 * 12:
                # Numbers just above the last are those that checkouts are drawing.
                wanted = max(numbers) + 1 + len(accepted) % 12
                result = await self.inventory.propose(set_next(wanted))
                accepted.append(not hasattr(result, "code"))

        await concurrently(
            [raise_number(), *map(shop, shoppers, "ABCABCAB", strict=False)]
        )

        self.assertEqual(len(set(numbers)), len(numbers))
        self.assertIn(True, accepted)


class CopyTests(TwoProcessTestCase):
    @pytest.fixture(autouse=True)
    def _copied(self, shop: CopiedShop) -> None:
        self.copied = shop

    async def test_jump_without_an_order_survives_copies(self) -> None:
        shop = self.copied
        shop.files.close()
        shop.copy()
        await self.open()
        await self.inventory.propose(set_next(500))

        shop.copy_back()
        shop.source = shop.target
        shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
        shop.copy()

        self.assertEqual(shop.sql("SELECT nextval('it.order_number')"), [(500,)])
