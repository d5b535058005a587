"""A poll for open orders costs about the same, however many orders have been shipped.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial
from itertools import product

import pytest

from cartnet.shop.order_lists.calls import OrderKeysArgs
from cartnet.shop.order_lists.queries import list_keys
from cartnet.shop.pricing.results import Choice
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

COPIES = (range(100, 2_000), range(2_000, 20_000))
TOTALS = {
    ("processing",): 40,
    ("pending",): 10,
    ("on-hold",): 5,
    ("pending", "on-hold", "processing"): 55,
}
FILTERS = ({}, {"since": 1}, {"modified_since": 1}, {"sort": "modified_at"})


def add_open_orders(cursor):
    """Ship the only order, and add copies of it with every open status."""
    cursor.execute("DELETE FROM holds")
    cursor.execute("UPDATE orders SET status = NULL, delivery = 'shipped'")
    copy_order(cursor, range(1, 100))
    for change, numbers in (
        ("delivery = NULL", "21 AND 50"),
        ("delivery = 'packed'", "51 AND 60"),
        ("delivery = NULL, status = 'unpaid', breakdown = NULL", "61 AND 70"),
        ("delivery = NULL, held_by = 'erp'", "71 AND 75"),
    ):
        cursor.execute(f"UPDATE orders SET {change} WHERE number BETWEEN {numbers}")
    cursor.execute(
        "INSERT INTO holds (log_index, ends_at)"
        " SELECT log_index, placed_at + 9999 FROM orders WHERE status = 'unpaid'"
    )


def add_shipped_orders(cursor, copies):
    copy_order(cursor, copies)
    cursor.execute("DELETE FROM payments")
    cursor.execute(
        "INSERT INTO payments (log_index, reference, amount, event, due)"
        " SELECT log_index, 'bank', total, 1, 0 FROM orders WHERE status IS NULL"
    )


def measure(cost_of, tables):
    def poll(statuses, **more):
        read = partial(list_keys, args=OrderKeysArgs(statuses, count=100, **more))
        return count_read(cost_of, read, tables)

    costs = {}
    for statuses, more in product(TOTALS, FILTERS):
        page, costs[*statuses, *more] = poll(statuses, **more)
        assert page.total == len(page.keys) == TOTALS[statuses]
    # A poll for the latest changes need not examine the open orders.
    for name in ("since", "modified_since"):
        _, costs[name] = poll(("processing",), **{name: 2**32})
        assert costs[name] < costs["processing", name] / 2
    return costs


def assert_flat(small, large):
    for name, cost in small.items():
        assert 0 < large[name] <= 1.5 * cost, name


@pytest.mark.standard
def test_on_sqlite():
    shop = Bookshop()
    shop.buy()
    query = shop.groups["s1"].query
    query(lambda tables: add_open_orders(tables.cursor))

    def grow(copies, tables):
        add_shipped_orders(tables.cursor, copies)
        return measure(count_steps, tables)

    costs = [query(partial(grow, copies)) for copies in COPIES]
    shop.stop()
    assert_flat(*costs)


class PollCostTests(TwoProcessTestCase):
    async def test_on_postgresql(self):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        await check_out((await self.shoppers(1))[0], Choice("DE"))
        cursor, costs = self.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = s1")
        add_open_orders(cursor)
        for copies in COPIES:
            add_shipped_orders(cursor, copies)
            cursor.execute("VACUUM ANALYZE")
            costs.append(await self.shard.read(partial(measure, count_buffers)))
        assert_flat(*costs)
