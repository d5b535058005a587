"""Transactions and searches survive a stall of this process, or of another one."""

import time
from types import SimpleNamespace

import psycopg
import pytest
from twisted.internet import reactor
from twisted.internet.task import Clock
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.postgres import bulk, pictures, search_index
from cartnet.postgres.connection import DatabaseLost
from cartnet.postgres.pictures import DatabasePictureStore
from cartnet.postgres.search_index import DatabaseIndex
from cartnet.postgres.transaction import BEGIN_WRITE, Transaction, configure
from tests.postgres.shop import TOPOLOGY, DatabaseShop
from tests.system.conditions import eventually

IDLE = """
SELECT count(*) FROM pg_stat_activity
WHERE datname = current_database() AND state = 'idle in transaction'
"""
IDLE_LIMIT = "SHOW idle_in_transaction_session_timeout"


class StallTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, engine):
        self.engine = engine

    async def open_shop(self):
        shop = DatabaseShop(self.engine, Terms(payment_seconds=3_600))
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    def connect(self, **options):
        connection = psycopg.connect(self.engine, **options)
        self.addCleanup(connection.close)
        return connection

    def stall_until_rolled_back(self):
        """Block the reactor until PostgreSQL has ended the open transaction."""
        other = self.connect(autocommit=True)
        eventually(lambda: other.execute(IDLE).fetchone() == (0,), "the rollback")

    async def test_transaction_that_is_lost_in_a_stall_may_be_repeated(self):
        shop = await self.open_shop()

        def body(transaction):
            transaction.rows(transaction.queue(b"SELECT 1"))
            self.stall_until_rolled_back()
            transaction.queue(b"CREATE TABLE things ()")

        with self.assertRaises(DatabaseLost) as lost:
            await shop.pool.run(
                lambda each: Transaction(BEGIN_WRITE).run(each, body), writes=True
            )

        self.assertFalse(lost.exception.outcome_unknown)

    async def test_write_outlasts_the_lock_of_a_stalled_process(self):
        shop = await self.open_shop()
        stalled = self.connect()
        stalled.execute(configure(local=False))
        stalled.execute("LOCK s1.accounts")

        await shop.new_customer()

        with self.assertRaises(psycopg.errors.IdleInTransactionSessionTimeout):
            stalled.execute("SELECT 1")

    async def test_write_gives_up_on_a_lock_that_is_kept(self):
        shop = await self.open_shop()
        self.connect().execute("LOCK s1.accounts")

        with self.assertRaises(ApiError) as refusal:
            await shop.new_customer()

        self.assertEqual(refusal.exception.code, "unavailable")

    async def test_second_wait_is_short_behind_a_pooler_too(self):
        shop = await self.open_shop()

        async def read_limit(connection):
            connection.pooled = True
            return await Transaction(BEGIN_WRITE, has_waited=True).run(
                connection, lambda each: each.rows(each.queue(b"SHOW lock_timeout"))
            )

        self.assertEqual(await shop.pool.run(read_limit, writes=True), [("800ms",)])

    async def test_upload_of_a_picture_is_repeated_after_a_stall(self):
        shop, stalls = await self.open_shop(), [self.stall_until_rolled_back]
        store = DatabasePictureStore(shop.pool, SimpleNamespace(clock=Clock()))

        def chunks(data):
            yield 0, data
            if stalls:
                stalls.pop()()
            yield len(data), b"end"

        self.patch(pictures, "_chunks", chunks)
        await store.put("a.jpg", b"start")

        self.assertTrue(await store.has("a.jpg"))

    async def test_slow_update_of_the_index_gets_more_time_when_it_is_repeated(self):
        index = DatabaseIndex((await self.open_shop()).pool, "it", Clock(), Logger())

        def update_slowly(sql):
            if sql.rows(IDLE_LIMIT) == [("2500ms",)]:
                self.stall_until_rolled_back()
            return sql.rows(IDLE_LIMIT)

        with self.assertRaises(ApiError):
            await index.write(update_slowly)

        self.assertEqual(await index.write(update_slowly), [("1min",)])
        later = await index.write(lambda sql: sql.rows(IDLE_LIMIT))
        self.assertEqual(later, [("2500ms",)])

    def test_restore_may_pause_for_any_time(self):
        with bulk.open_database(self.engine, writes=True) as database:
            database.create(TOPOLOGY)

            self.assertEqual(
                database._connection.execute(IDLE_LIMIT).fetchone(), ("0",)
            )

    async def search_with(self, stall, clock):
        """Run a search that stalls once, between two queries."""
        index = DatabaseIndex((await self.open_shop()).pool, "it", clock, Logger())
        stalls = [stall]

        def search(sql):
            sql.rows("SELECT 1")
            if stalls:
                stalls.pop()()
            return sql.rows("SELECT 7 FROM pg_sleep(0.1)")

        return await index.read(search)

    async def test_search_is_repeated_after_a_stall_has_cost_its_connection(self):
        rows = await self.search_with(self.stall_until_rolled_back, Clock())

        self.assertEqual(rows, [(7,)])

    async def test_search_is_repeated_after_a_stall_has_cost_its_time(self):
        self.patch(search_index, "SEARCH_SECONDS_MAX", 1)

        rows = await self.search_with(lambda: time.sleep(1), Clock())

        self.assertEqual(rows, [(7,)])

    async def test_search_that_has_used_up_its_time_is_not_repeated(self):
        self.patch(search_index, "SEARCH_SECONDS_MAX", 1)

        with self.assertRaises(ApiError) as refusal:
            await self.search_with(lambda: time.sleep(1), reactor)

        self.assertEqual(refusal.exception.code, "too_large")
