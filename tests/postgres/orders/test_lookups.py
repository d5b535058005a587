"""The index of orders on PostgreSQL."""

from functools import partial

from twisted.internet.defer import gatherResults

from cartnet.shop.order_index.indexer import read_batch
from cartnet.shop.orders.search import finder, slices
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.order_index.history import FIRST, LOOKUPS, SLICES, add_orders

ROWS_READ = (
    "SELECT SUM(pg_stat_get_xact_tuples_returned(indexrelid)) FROM pg_index"
    " WHERE indrelid::regclass::text LIKE 's1.%'"
)


def count_rows(tables):
    transaction = tables.cursor.transaction
    return transaction.rows(transaction.queue(ROWS_READ.encode(), ()))[0][0]


class LookupTests(TwoProcessTestCase):
    async def open(self):
        await super().open()
        self.sql = self.connect(autocommit=True).execute
        self.sql("SET search_path = s1")

    def add(self, first, last):
        for statement in add_orders(first, last):
            self.sql(statement)

    def index_state(self):
        return (
            self.sql("SELECT * FROM order_lookups ORDER BY 1, 2").fetchall(),
            self.sql(
                "SELECT buyer_email, lookup_revision FROM orders ORDER BY log_index"
            ).fetchall(),
        )

    async def test_rows_of_a_read_do_not_grow_with_the_shop(self):
        await self.open()
        self.patch(slices, "SLICE_ORDERS_MAX", 20)
        self.patch(slices, "SCANNED_ORDERS_MAX", 20)

        def find(tables, filters):
            before = count_rows(tables)
            page = finder.find(tables, OrderFilter(**filters), now=0)
            rows = count_rows(tables) - before
            self.assertTrue(len(page.orders) <= rows < 500, (rows, filters))
            return [order.number for order in page.orders]

        self.add(1, 5000)
        for _ in ("without statistics", "with statistics"):
            for filters, numbers in LOOKUPS:
                found = await self.shard.read(partial(find, filters=filters))
                self.assertEqual(found, numbers)
            for filters in SLICES:
                await self.shard.read(partial(find, filters=filters))
            self.sql("ANALYZE")

    async def test_no_read_walks_all_orders_after_an_upgrade_has_indexed_them(self):
        """The planner expects that a third of the orders are still not indexed."""
        await self.open()
        self.add(1, 50_000)
        self.sql("ALTER TABLE orders SET (autovacuum_enabled = false)")
        self.sql("UPDATE orders SET lookup_revision = 0, key = repeat('x', 600)")
        self.sql("VACUUM ANALYZE")
        self.sql("UPDATE orders SET lookup_revision = 1")
        self.sql("ANALYZE")

        def count_read(tables, read):
            read(tables)  # This marks the dead entries of the index.
            before = count_rows(tables)
            read(tables)
            return count_rows(tables) - before

        by_tracking = OrderFilter(text="rr7", exact=True)
        for read in (partial(finder.find, criteria=by_tracking, now=0), read_batch):
            self.assertLess(await self.shard.read(partial(count_read, read=read)), 500)

    async def test_two_processes_index_the_same_orders(self):
        await self.open()
        self.add(1, 20)
        expected = self.index_state()
        # Some lookups remain, as after a write that has restored an older row.
        self.sql(f"DELETE FROM order_lookups WHERE order_index > {FIRST + 5}")
        self.sql("UPDATE orders SET lookup_revision = 0, buyer_email = NULL")
        command, _ = await self.shard.read(read_batch)

        await gatherResults([p.groups["s1"].propose(command) for p in self.processes])

        self.assertEqual(self.index_state(), expected)

    async def test_indexing_waits_for_an_erasure_and_keeps_it(self):
        await self.open()
        self.add(1, 1)
        self.sql("UPDATE orders SET lookup_revision = 0, buyer_email = NULL")
        command, _ = await self.shard.read(read_batch)
        eraser = self.connect()
        eraser.execute("UPDATE s1.orders SET contact = NULL, found_by = NULL")

        indexing = self.shard.propose(command)
        await self.wait_for_lock_waits(1, indexing)
        eraser.commit()
        await indexing

        stored = self.sql("SELECT contact, buyer_email, lookup_revision FROM orders")
        self.assertEqual(stored.fetchall(), [(None, None, 1)])
