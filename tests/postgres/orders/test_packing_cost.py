"""A packer's searches cost about the same, however many orders were shipped long ago.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial

from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.pricing.results import Choice
from tests.postgres.orders.growing_shard import GrowingShard
from tests.postgres.orders.query_costs import copy_order, count_read
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)
from tests.shop.books.bookshop import Bookshop

COPIES = (range(100, 2_000), range(2_000, 20_000))
YEAR = 365 * 86_400

SEARCHES = [
    {},
    {"status": "placed", "delivery": "open"},
    {"status": "placed", "delivery": "packed"},
    {"status": "placed", "delivery": "shipped"},
    {"on_hold": True},
    {"numbers": (20,)},
    {"text": "20", "exact": True},
]


def add_packing_orders(cursor):
    """Ship the only order a year ago. Add ten of today to each list of a packer."""
    cursor.execute(
        "UPDATE orders SET status = NULL, delivery = 'shipped', lookup_revision = 99"
    )
    cursor.execute("UPDATE order_events SET what = 'shipped', delivery = 'shipped'")
    copy_order(cursor, range(1, 31))
    cursor.execute("UPDATE orders SET delivery = 'packed' WHERE number > 21")
    cursor.execute("UPDATE orders SET delivery = NULL WHERE number > 31")
    cursor.execute(f"UPDATE orders SET placed_at = placed_at - {YEAR} WHERE number = 1")
    cursor.execute(f"UPDATE order_events SET at = at - {YEAR} WHERE number < 10")


def measure(cost_of, tables):
    tables.cursor.execute("SELECT MAX(placed_at) FROM orders")
    [(now,)] = tables.cursor.fetchall()
    costs = []
    for search in SEARCHES:
        criteria = OrderFilter(**search, as_packer=True, now=now)
        page, cost = count_read(
            cost_of, partial(finder.find, criteria=criteria, now=now), tables
        )
        assert search or len(page.orders) == 30
        costs.append(cost)
    return costs


def assert_at_most_doubled(small, large):
    for search, before, after in zip(SEARCHES, small, large, strict=True):
        assert 0 < after <= 2 * before, search


SHARD = GrowingShard(add_packing_orders, copy_order, COPIES, measure)


def test_on_sqlite():
    shop = Bookshop()
    shop.pay(shop.buy())
    costs = SHARD.measure_on_sqlite(shop)
    shop.stop()
    assert_at_most_doubled(*costs)


class PackingCostTests(TwoProcessTestCase):
    async def test_on_postgresql(self):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        await check_out((await self.shoppers(1))[0], Choice("DE"))
        assert_at_most_doubled(*await SHARD.measure_on_postgresql(self))
