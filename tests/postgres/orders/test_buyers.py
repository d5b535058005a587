"""The queries for buyers give their results on PostgreSQL, and use their indexes.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial
from types import SimpleNamespace

from cartnet.shop.buyers import queries
from cartnet.shop.buyers.calls import BuyerOrdersArgs, FindBuyersArgs, MatchAccountsArgs
from cartnet.shop.order_lists import queries as lists
from cartnet.shop.order_lists.calls import OrderKeysArgs
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.pricing.results import Choice
from cartnet.shop.refunds.commands import RefundOrder
from tests.postgres.orders.query_costs import copy_order, count_buffers, count_steps
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)
from tests.shop.books.bookshop import Bookshop

COPIES = (range(1, 5_000), range(5_000, 50_000))

NAME_BUYERS = """UPDATE orders SET contact = '{"name":"Ada"}', found_by = 'ada',
buyer_email = CASE WHEN number % 2 = 0 THEN 'regular' ELSE 'b' || number END,
lookup_revision = 100"""
"""Gives every second order to one buyer, and each other order to its own."""

ADD_ACCOUNTS = """INSERT INTO accounts (username, password_hash, created_at)
SELECT 'u' || (100000 + number) || n, '', 0
FROM orders, (SELECT 1 AS n UNION SELECT 2 UNION SELECT 3) AS three
WHERE TRUE ORDER BY 1 ON CONFLICT DO NOTHING"""


def measure(cost_of, tables):
    """Return the cost of each statement that reads buyers or a cached list."""
    costs, cursor = [], tables.cursor
    cursor.execute("SELECT MAX(placed_at) FROM orders")
    (newest,) = cursor.fetchone()

    def execute(sql, values=()):
        costs.append((sql, cost_of(cursor, sql, values)))
        cursor.execute(sql, values)

    observed = SimpleNamespace(
        cursor=SimpleNamespace(
            execute=execute, fetchall=cursor.fetchall, fetchone=cursor.fetchone
        ),
        get=tables.get,
    )
    for before in (None, f"{newest - 3_000}-other-0"):
        page = queries.list_last_orders(observed, FindBuyersArgs(before=before))
        assert len(page.orders) >= 250
    own = queries.list_orders(observed, BuyerOrdersArgs(("b101", "none", "regular")))
    assert own.has_more
    queries.list_orders(observed, BuyerOrdersArgs(("regular",), (newest - 3_000, 0)))
    for text in ("ada", "mueller", "030 1234567"):
        assert queries.list_last_orders(observed, FindBuyersArgs(text)).next
    assert queries.match_accounts(observed, MatchAccountsArgs("nobody", "u")).next
    args = OrderKeysArgs(statuses=("processing",), modified_since=1)
    keys, _, _ = lists.scan_keys(observed, args, after=100)
    lists.read_keys(observed, args, among=list(keys)[:20])
    lists.scan_keys(observed, OrderKeysArgs(text="r-1"), after=100)
    assert 60 <= len(lists.read_events(observed, newest - 60, None)[1]) < 70
    return costs


def assert_at_most_doubled(small, large):
    for (sql, before), (_, after) in zip(small, large, strict=True):
        assert after <= 2 * before + 1, sql


def test_cost_on_sqlite():
    shop = Bookshop()
    shop.pay(shop.buy())

    def grow(copies, tables):
        copy_order(tables.cursor, copies)
        tables.cursor.execute(NAME_BUYERS)
        tables.cursor.execute(ADD_ACCOUNTS)
        return measure(count_steps, tables)

    costs = [shop.groups["s1"].query(partial(grow, copies)) for copies in COPIES]
    shop.stop()
    assert_at_most_doubled(*costs)


class BuyerTests(TwoProcessTestCase):
    async def place(self, count):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        self.cursor = self.connect(autocommit=True).cursor()
        self.cursor.execute("SET search_path = s1")
        return [
            await check_out((await self.shoppers(1))[0], Choice("DE"))
            for _ in range(count)
        ]

    async def test_cost(self):
        await self.place(1)
        self.cursor.execute("UPDATE orders SET status = NULL")
        costs = []
        for copies in COPIES:
            copy_order(self.cursor, copies)
            self.cursor.execute(NAME_BUYERS)
            self.cursor.execute(ADD_ACCOUNTS)
            self.cursor.execute("VACUUM ANALYZE")
            costs.append(await self.shard.read(partial(measure, count_buffers)))
        assert_at_most_doubled(*costs)

    async def test_only_real_payments_are_spent(self):
        paid, test, _ = await self.place(3)
        for command in (
            ConfirmPayment(None, None, paid.id, paid.total, "bank", "app"),
            RefundOrder(None, None, paid.id, amount=7, by="app"),
            ConfirmPayment(
                None, None, test.id, test.total, "pi", "s", "stripe", livemode=False
            ),
        ):
            await self.shard.propose(command)
        self.cursor.execute(NAME_BUYERS)

        args = BuyerOrdersArgs(("b1", "regular", "b3"))
        found = await self.shard.read(partial(queries.list_orders, args=args))
        self.assertEqual(
            [(each.name, each.currency, each.spent) for each in found.orders],
            [("Ada", ("EUR", 2), spent) for spent in (paid.total - 7, None, None)],
        )

    async def test_order_that_an_older_release_erased_is_left_out(self):
        await self.place(4)
        self.cursor.execute(NAME_BUYERS)
        self.cursor.execute(
            "UPDATE orders SET contact = NULL, found_by = NULL WHERE number >= 3"
        )

        def read(tables):
            page = queries.list_last_orders(tables, FindBuyersArgs(text="ADA"))
            own = queries.list_orders(tables, BuyerOrdersArgs(("regular", "b3")))
            return [email for _, email in page.orders], len(own.orders)

        self.assertEqual(await self.shard.read(read), (["regular", "b1"], 1))
