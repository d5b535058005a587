"""Refunds race with exchanges, with two processes on one database."""

from tests.postgres.two_processes import concurrently, outcome
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY

UNIT = [{"item": "A", "quantity": 1}]
REFUSALS = ("conflict", "not_exchanged", "too_many_returned", "unavailable")


class RaceTests(DatabaseTestCase):
    async def test_each_unit_is_restocked_once_whoever_wins(self):
        self.addCleanup(until, is_reactor_idle)
        processes = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in processes:
            self.addCleanup(process.groups.stop)
            await process.open()
        shop, other = processes
        await shop.staff("change_settings", expected_version=0, **GERMANY)

        async def stock():
            return (await other.staff("get_item", item="A"))["stock"]

        before = await stock()
        for _ in range(4):
            order = (await shop.pay(await shop.buy()))["id"]
            await shop.staff("ship_order", order=order)
            units = {"order": order, "returned": UNIT, "lines": UNIT}
            exchange = (await shop.staff("quote_exchange", **units))["arguments"]
            free = (await shop.staff("create_order", **exchange))["id"]
            refund = {"order": order, "lines": UNIT}

            outcomes = await concurrently(
                outcome(each)
                for each in (
                    shop.staff("refund_order", **refund, exchange=free),
                    other.staff("cancel_order", order=free),
                    other.staff("refund_order", **refund),
                    shop.staff("create_order", **exchange),
                )
            )

            self.assertLessEqual(set(outcomes), {"ok", *REFUSALS})
            await shop.staff("cancel_order", order=order, returned=True)
            for copy in (await shop.staff("get_order", order=order))["copies"]:
                await shop.staff("cancel_order", order=copy["id"])
            self.assertEqual(await stock(), before)
