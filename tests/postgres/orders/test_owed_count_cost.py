"""Counting the orders that are to be paid on delivery skips those that have been paid.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial

import pytest
from msgspec.structs import replace

from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.overview.queries import count_orders
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.entries import PaymentMethod
from tests.postgres.orders.query_costs import (
    copy_order,
    count_buffers,
    count_read,
    count_steps,
)
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)
from tests.shop.books.bookshop import Bookshop

COPIES = (range(100, 1_000), range(1_000, 10_000))


def add_owed_orders(cursor):
    """Ship the only order, which is paid, and add 20 unpaid copies of it."""
    cursor.execute("UPDATE orders SET delivery = 'shipped'")
    copy_order(cursor, range(1, 21))
    cursor.execute("UPDATE orders SET is_settled = 0 WHERE number > 10")
    cursor.execute("UPDATE orders SET delivery = NULL WHERE number > 26")


def add_paid_orders(cursor, copies):
    """Add copies of the paid order, and make nine in ten of them card orders."""
    copy_order(cursor, copies)
    cursor.execute(
        "UPDATE orders SET is_settled = 0,"
        " breakdown = REPLACE(breakdown, 'on_delivery', 'stripe')"
        f" WHERE number > {10 + copies[0]} AND number / 10 * 10 <> number"
    )
    cursor.execute(
        "INSERT INTO payments (log_index, reference, amount, event, due)"
        " SELECT log_index, 'cash', total, 1, 0 FROM orders"
        f" WHERE number > {10 + copies[0]}"
    )


def measure(cost_of, tables):
    counts, cost = count_read(cost_of, count_orders, tables)
    assert (counts.owed_on_delivery, counts.owed_after_shipping) == (20, 15)
    return cost


@pytest.mark.standard
def test_on_sqlite():
    shop = Bookshop()
    shop.change_settings(payment_methods=[{"id": "on_delivery"}])
    shop.pay(shop.buy(payment_method="on_delivery"))
    query = shop.groups["s1"].query
    query(lambda tables: add_owed_orders(tables.cursor))

    def grow(copies, tables):
        add_paid_orders(tables.cursor, copies)
        return measure(count_steps, tables)

    small, large = [query(partial(grow, copies)) for copies in COPIES]
    shop.stop()
    assert 0 < large <= 1.5 * small


class OwedCountCostTests(TwoProcessTestCase):
    async def test_on_postgresql(self):
        await self.open()
        methods = (PaymentMethod("on_delivery"),)
        await self.inventory.propose(
            save(replace(GERMAN_SHOP, payment_methods=methods))
        )
        order = await check_out((await self.shoppers(1))[0], Choice("DE"))
        await self.shard.propose(
            ConfirmPayment(None, None, order.id, order.total, "cash", by="operator")
        )
        cursor, costs = self.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = s1")
        add_owed_orders(cursor)
        for copies in COPIES:
            add_paid_orders(cursor, copies)
            cursor.execute("VACUUM ANALYZE")
            costs.append(await self.shard.read(partial(measure, count_buffers)))
        assert 0 < costs[1] <= 1.5 * costs[0]
