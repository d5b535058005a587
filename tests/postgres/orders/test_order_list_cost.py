"""Apart from its count, a list's first page costs little more in a larger shop.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial
from types import SimpleNamespace

from cartnet.shop.order_lists.calls import OrderKeysArgs
from cartnet.shop.order_lists.queries import list_keys
from cartnet.shop.pricing.results import Choice
from tests.benchmark.order_list import LISTS
from tests.postgres.orders.query_costs import copy_order, count_buffers, count_steps
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)
from tests.shop.books.bookshop import Bookshop

COPIES = (range(1, 10_000), range(10_000, 100_000))


def measure(cost_of, tables):
    """Return the cost of each list's queries for sort keys."""
    costs = []

    def execute(sql, values=()):
        if not sql.startswith("SELECT COUNT"):
            costs[-1] += cost_of(tables.cursor, sql, values)
        tables.cursor.execute(sql, values)

    cursor = SimpleNamespace(execute=execute, fetchall=tables.cursor.fetchall)
    for _, args in LISTS.values():
        costs.append(0)
        page = list_keys(
            SimpleNamespace(cursor=cursor, get=tables.get),
            OrderKeysArgs(count=100, **args),
        )
        assert len(page.keys) == 100
    return costs


def assert_at_most_doubled(small, large):
    for name, before, after in zip(LISTS, small, large, strict=True):
        assert 0 < after <= 2 * before, name


def test_on_sqlite():
    shop = Bookshop()
    shop.pay(shop.buy())

    def grow(copies, tables):
        copy_order(tables.cursor, copies)
        return measure(count_steps, tables)

    costs = [shop.groups["s1"].query(partial(grow, copies)) for copies in COPIES]
    shop.stop()
    assert_at_most_doubled(*costs)


class OrderListCostTests(TwoProcessTestCase):
    async def test_on_postgresql(self):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        await check_out((await self.shoppers(1))[0], Choice("DE"))
        cursor, costs = self.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = s1; UPDATE orders SET status = NULL")
        for copies in COPIES:
            copy_order(cursor, copies)
            cursor.execute("ANALYZE")
            costs.append(await self.shard.read(partial(measure, count_buffers)))
        assert_at_most_doubled(*costs)
