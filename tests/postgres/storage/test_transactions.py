"""Tests for the connection pool, pipelined transactions and notifications."""

from typing import Any

import pytest
from psycopg import errors
from twisted.internet import reactor
from twisted.internet.defer import CancelledError, Deferred, gatherResults
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.postgres.change_notifier import ChangeNotifier
from cartnet.postgres.connection import DatabaseLost
from cartnet.postgres.pool import DATABASE_WRITERS_MAX, ConnectionPool
from cartnet.postgres.transaction import BEGIN_READ, BEGIN_WRITE, Transaction
from tests.postgres.server import Server

TABLE = "CREATE TABLE things (id bigint PRIMARY KEY, name text)"
ADD = b"INSERT INTO things VALUES ($1, $2)"
ALL = b"SELECT id, name FROM things ORDER BY id"


class TransactionTests(TestCase):
    """Each test has its own database."""

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine

    async def open_pool(self) -> ConnectionPool:
        pool = ConnectionPool(reactor, deferToThread, self.engine)
        self.addCleanup(pool.stop)
        await pool.prepare(lambda connection: connection.execute(TABLE))
        return pool

    async def run_in(self, pool: ConnectionPool, body: Any, begin=BEGIN_WRITE) -> Any:
        return await pool.run(
            lambda each: Transaction(begin).run(each, body), writes=begin == BEGIN_WRITE
        )

    async def rows(self, pool: ConnectionPool) -> list[Any]:
        def body(transaction: Transaction) -> list[Any]:
            return transaction.rows(transaction.queue(ALL))

        return await self.run_in(pool, body, BEGIN_READ)

    async def test_booleans_and_numbers_are_not_read_as_text(self) -> None:
        select = b"SELECT 1 = 2, 1 = 1, NULL::bool, 0::smallint, 0::oid, 0.5::real, 'f'"

        def body(transaction: Transaction) -> list[Any]:
            return transaction.rows(transaction.queue(select))

        rows = await self.run_in(await self.open_pool(), body, BEGIN_READ)

        self.assertEqual(rows, [(False, True, None, 0, 0, 0.5, "f")])

    async def test_small_table_gets_a_plan_that_scales(self) -> None:
        """A prepared plan outlives the table's size, so it must use the index."""
        pool = await self.open_pool()

        def body(transaction: Transaction) -> list[Any]:
            transaction.queue(ADD, (1, "only"))
            transaction.queue(b"ANALYZE things")
            explain = b"EXPLAIN SELECT name FROM things WHERE id = 1"
            return transaction.rows(transaction.queue(explain))

        self.assertIn("things_pkey", str(await self.run_in(pool, body)))

    async def test_writes_can_depend_on_reads(self) -> None:
        """Reads and writes can alternate, and each read sees the earlier writes."""
        pool = await self.open_pool()

        def body(transaction: Transaction) -> int:
            transaction.queue(ADD, (1, "it's \\ % ü"))
            first = transaction.rows(transaction.queue(ALL))
            transaction.queue(ADD, (first[0][0] + 1, None))
            second = transaction.rows(transaction.queue(ALL))
            transaction.queue(ADD, (len(second) + 1, ""))
            return len(first)

        self.assertEqual(await self.run_in(pool, body), 1)
        self.assertEqual(
            await self.rows(pool), [(1, "it's \\ % ü"), (2, None), (3, "")]
        )

    async def test_many_rows_in_one_statement(self) -> None:
        """Array parameters carry quotes, backslashes and NULL intact."""
        pool = await self.open_pool()
        texts = ['a "quoted" {one}, \\ and\n a line', "", "NULL", None, "ü€😀", "'"]
        texts += [f"row {n}" for n in range(5_000)]
        numbers = [*range(len(texts) - 1), 2**62]

        def body(transaction: Transaction) -> None:
            transaction.queue(
                b"INSERT INTO things SELECT * FROM unnest($1::bigint[], $2::text[])",
                (numbers, texts),
            )

        await self.run_in(pool, body)
        found = await self.rows(pool)
        self.assertEqual(found, list(zip(numbers, texts, strict=True)))

    async def test_failed_commit_is_reported(self) -> None:
        """A deferred constraint can fail the commit after all statements passed."""
        pool = await self.open_pool()
        self.server.sql(
            "ALTER TABLE things ADD CONSTRAINT one UNIQUE (name)"
            " DEFERRABLE INITIALLY DEFERRED",
            self.engine.rpartition("/")[2],
        )

        def body(transaction: Transaction) -> int:
            transaction.queue(ADD, (1, "one"))
            transaction.queue(ADD, (2, "one"))
            return len(transaction.rows(transaction.queue(ALL)))

        with self.assertRaises(errors.UniqueViolation):
            await self.run_in(pool, body)
        self.assertEqual(await self.rows(pool), [])

    @pytest.mark.standard
    async def test_error_rolls_back(self) -> None:
        """An error in SQL or in Python rolls back, and the connection is reused."""
        pool = await self.open_pool()

        def doubled(transaction: Transaction) -> None:
            transaction.queue(ADD, (1, "one"))
            transaction.queue(ADD, (1, "another"))
            transaction.queue(ADD, (2, "two"))

        def refused(transaction: Transaction) -> None:
            transaction.queue(ADD, (3, "three"))
            transaction.rows(transaction.queue(ALL))
            raise ZeroDivisionError

        for body, error in (
            (doubled, errors.UniqueViolation),
            (refused, ZeroDivisionError),
        ):
            with self.assertRaises(error):
                await self.run_in(pool, body)
            self.assertEqual(await self.rows(pool), [])
        self.assertEqual(self.count_connections(), 1)

    @pytest.mark.standard
    async def test_lost_connection_fails_its_job(self) -> None:
        """A read that is waiting for a lock fails too, and its outcome is known."""
        pool = await self.open_pool()
        holding: Deferred[None] = Deferred()

        async def hold(connection: Any) -> None:
            await connection.execute([(b"BEGIN", ()), (b"LOCK TABLE things", ())])
            holding.callback(None)
            await connection.closed

        holder = Deferred.fromCoroutine(pool.run(hold, writes=True))
        await holding
        waiter = Deferred.fromCoroutine(self.rows(pool))
        self.server.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            " WHERE application_name = 'cartnet'"
        )
        with self.assertRaises(DatabaseLost) as lost:
            await waiter
        self.assertFalse(lost.exception.outcome_unknown)
        await holder
        self.assertEqual(await self.rows(pool), [])

    async def test_cancelled_job_keeps_its_slot(self) -> None:
        """Cancelled writes do not free their slots early, and reads still proceed."""
        pool = await self.open_pool()

        def body(transaction: Transaction) -> None:
            transaction.queue(ADD, (1, "one"))
            transaction.rows(transaction.queue(b"SELECT pg_sleep(60)"))

        jobs = [
            Deferred.fromCoroutine(self.run_in(pool, body))
            for _ in range(3 * DATABASE_WRITERS_MAX)
        ]
        self.assertEqual(await self.rows(pool), [])
        for each in jobs:
            each.cancel()
        ended = await gatherResults(
            [each.addErrback(lambda f: f.type) for each in jobs]
        )
        self.assertEqual(set(ended), {CancelledError})
        self.assertEqual(await self.rows(pool), [])
        self.assertLessEqual(self.count_connections(), DATABASE_WRITERS_MAX + 1)

    def count_connections(self) -> int:
        return int(
            self.server.sql(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name ="
                f" 'cartnet' AND datname = '{self.engine.rpartition('/')[2]}'"
            )
        )

    @pytest.mark.standard
    async def test_notification_reaches_only_other_processes(self) -> None:
        own_notifications: list[str] = []
        first: Deferred[str] = Deferred()
        local_pool, remote_pool = (
            await self.open_pool(),
            ConnectionPool(reactor, deferToThread, self.engine),
        )
        self.addCleanup(remote_pool.stop)
        await remote_pool.prepare(lambda _: None)
        sender = ChangeNotifier(local_pool, reactor, own_notifications.append, Logger())
        listener = ChangeNotifier(remote_pool, reactor, first.callback, Logger())
        for each in (sender, listener):
            each.start()
            self.addCleanup(each.stop)
        while not (sender.is_listening and listener.is_listening):
            await self.rows(local_pool)
        sender.notify("it")
        self.assertEqual(await first, "it")
        self.assertEqual(own_notifications, [])
