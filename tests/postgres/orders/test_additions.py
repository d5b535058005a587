"""Additions, with two processes on one database."""

from collections import Counter

from cartnet.base.limits import ADDITIONS_MAX
from cartnet.postgres.locks import LOCK_FOLLOW_UPS
from tests.postgres.two_processes import concurrently, outcome
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import ADDRESS, GERMANY


def add_to(process, order, quantity=1):
    lines = [{"item": "A", "quantity": quantity}]
    link = {"copied_from": order, "ships_with": order}
    return process.staff("create_order", lines=lines, address=ADDRESS, **link)


class AdditionTests(DatabaseTestCase):
    async def open(self):
        self.addCleanup(until, is_reactor_idle)
        self.processes = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in self.processes:
            self.addCleanup(process.groups.stop)
            await process.open()
        self.shop, self.other = self.processes
        await self.shop.staff("change_settings", expected_version=0, **GERMANY)

    async def paid(self):
        return (await self.shop.pay(await self.shop.buy()))["id"]

    async def get(self, order):
        return await self.other.staff("get_order", order=order)

    async def partners(self, order):
        holds = (await self.get(order))["shipping_holds"]
        return [each["order"] for each in holds if each["kind"] == "ships_with"]

    async def test_concurrent_additions_are_all_listed_up_to_the_limit(self):
        await self.open()
        order = await self.paid()

        outcomes = await concurrently(
            outcome(add_to(each, order)) for each in self.processes * ADDITIONS_MAX
        )

        expected = {"ok": ADDITIONS_MAX, "too_large": ADDITIONS_MAX}
        self.assertEqual(Counter(outcomes), expected)
        copies = [each["id"] for each in (await self.get(order))["copies"]]
        self.assertEqual(await self.partners(order), copies)

    async def test_addition_races_with_shipping_and_cancellation(self):
        await self.open()
        ends = (
            ("ship_order", "delivery", "shipped"),
            ("cancel_order", "status", "cancelled"),
        )
        for call, field, end in ends * 5:
            order = await self.paid()
            calls = add_to(self.shop, order), self.other.staff(call, order=order)

            added, ended = await concurrently(map(outcome, calls))

            original = await self.get(order)
            self.assertEqual((ended, original[field]), ("ok", end))
            copies = original.get("copies", ())
            self.assertIn((added, len(copies)), (("ok", 1), (end, 0)))
            for each in copies:
                self.assertEqual(await self.partners(each["id"]), [])

    async def test_rejected_addition_leaves_no_hold(self):
        await self.open()
        order = await self.paid()
        await self.shop.staff("change_item", item="A", stock=1)

        self.assertEqual(await outcome(add_to(self.shop, order, 2)), "out_of_stock")

        self.assertEqual(await self.partners(order), [])
        addition = await add_to(self.shop, order)
        self.assertEqual(await self.partners(order), [addition["id"]])

    async def test_exchange_and_cancellation_restock_each_unit_once(self):
        await self.open()
        staff, units = self.shop.staff, [{"item": "A", "quantity": 1}]

        async def stock():
            return (await self.other.staff("get_item", item="A"))["stock"]

        before, order = await stock(), await self.paid()
        await staff("ship_order", order=order)
        quote = await staff("quote_exchange", order=order, returned=units, lines=units)
        sold = await stock()

        await staff("create_order", **quote["arguments"], restock_returned=True)
        self.assertEqual(await stock(), sold)
        await staff("cancel_order", order=order, returned=True)
        self.assertEqual(await stock(), before - 1)

    async def test_opposite_corrections_leave_the_orders_equal(self):
        await self.open()
        order = await self.paid()
        family = [order, *[(await add_to(self.shop, order))["id"] for _ in range(2)]]

        for turn in range(10):
            outcomes = await concurrently(
                outcome(
                    process.staff("correct_order", order=each, vat_id=f"DE{turn}{n}")
                )
                for n, (process, each) in enumerate(
                    zip(self.processes * 2, family, strict=False)
                )
            )

            self.assertIn("ok", outcomes)
            self.assertLessEqual(set(outcomes), {"ok", "unavailable"})
            [vat_id] = {(await self.get(each))["vat_id"] for each in family}
            self.assertEqual(vat_id[:3], f"DE{turn}")

    async def test_unlinked_order_is_marked_while_linked_ones_change(self):
        await self.open()
        order, holder = await self.paid(), self.connect()

        with holder.transaction():
            holder.execute(LOCK_FOLLOW_UPS)
            marked = await self.shop.staff(
                "mark_order", order=order, delivery="shipped", tracking="A"
            )

        self.assertEqual(marked["tracking"], "A")

    async def test_correction_races_with_shipping(self):
        """The address at the moment of shipping is the one that the addition keeps."""
        await self.open()
        for _ in range(10):
            first = await self.shop.staff(
                "create_order", lines=[{"item": "A", "quantity": 1}], address=ADDRESS
            )
            addition = (await self.shop.pay(await add_to(self.shop, first["id"])))["id"]
            moved = ADDRESS | {"line1": "Ringstr. 9"}

            _, shipped = await concurrently(
                [
                    self.shop.staff("correct_order", order=first["id"], address=moved),
                    self.other.staff("ship_order", order=addition),
                ]
            )

            after = await self.get(addition)
            self.assertEqual(after["address"], shipped["address"])
            self.assertEqual(after["delivery"], "shipped")
