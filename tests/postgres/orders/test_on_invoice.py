"""Orders on invoice, and the debts that block an erasure, on PostgreSQL."""

from unittest.mock import patch

import pytest

from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.search.finder import find_rows
from tests.postgres.market import markets_on
from tests.postgres.orders.query_costs import copy_order, count_buffers
from tests.postgres.two_processes import TwoProcessTestCase, concurrently
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY, Bookshop
from tests.shop.customers.debt_cases import Debts
from tests.shop.staff_orders.entries import PHONE_ORDER, begin_cash_sale
from tests.shop.staff_orders.invoice_cases import DueDates

OVERDUE = OrderFilter(overdue=True, now=2**40)


@pytest.fixture
def shop(engine):
    with markets_on(engine):
        shop = Bookshop()
        methods = [*GERMANY["payment_methods"], {"id": "on_delivery"}]
        shop.change_settings(payment_methods=methods)
        yield shop
        shop.stop()


class TestInvoices(DueDates, Debts):
    """Runs the shared cases on PostgreSQL."""


class RaceTests(DatabaseTestCase):
    async def test_invoice_shipment_and_payment_at_once(self):
        self.addCleanup(until, is_reactor_idle)
        one, other = (Process(self.engine, self.folder, []) for _ in range(2))
        for process in (one, other):
            self.addCleanup(process.groups.stop)
            await process.open()
        await one.staff("change_settings", expected_version=0, **GERMANY)
        args = PHONE_ORDER | {"lines": [{"item": "A", "quantity": 1}]}
        for _ in range(3):
            order = await one.staff("create_order", invoice_days=14, **args)
            own, total = {"order": order["id"]}, order["total"]

            await concurrently(
                [
                    one.staff("issue_invoice", **own),
                    other.staff("mark_order", **own, delivery="shipped"),
                    other.staff("confirm_payment", **own, amount=total, reference="r"),
                ]
            )

            order = await one.staff("get_order", **own)
            [listed] = order["documents"]
            invoice = await one.staff("get_document", **own, document=listed["id"])
            self.assertEqual(invoice.get("pay_by"), order.get("due_at"))
            self.assertNotEqual("paid_at" in invoice, "due_at" in order)
        self.assertEqual((await one.staff("get_order_counts"))["owed_on_invoice"], 0)


class CostTests(TwoProcessTestCase):
    async def test_search_skips_the_orders_that_are_paid(self):
        await self.open()
        await self.shard.propose(begin_cash_sale("k"))
        cursor, costs = self.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = s1")
        cursor.execute(
            "UPDATE orders SET invoice_days = 14, due_at = 1, is_settled = 1"
        )
        copy_order(cursor, range(1, 6))
        cursor.execute("UPDATE orders SET is_settled = 0 WHERE number > 10")
        for copies in (range(100, 1_000), range(1_000, 10_000)):
            copy_order(cursor, copies)
            cursor.execute("VACUUM ANALYZE")
            costs.append(await self.shard.read(self.measure))
        self.assertLessEqual(costs[1], 1.5 * costs[0])

    def measure(self, tables):
        with patch.object(tables, "select", wraps=tables.select) as select:
            self.assertEqual(len(find_rows(tables, OVERDUE)[0]), 5)
        _, condition, *values = select.call_args.args
        sql = f"SELECT * FROM orders WHERE {condition}"
        return count_buffers(tables.cursor, sql, values)
