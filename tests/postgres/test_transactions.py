"""Tests for the connection pool, pipelined transactions and notifications."""

from __future__ import annotations

from typing import Any

import pytest
from psycopg import errors
from twisted.internet import reactor
from twisted.internet.defer import CancelledError, Deferred, gatherResults
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base.limits import DATABASE_WRITERS_MAX
from cartnet.postgres.change_notifier import News
from cartnet.postgres.connection import Lost
from cartnet.postgres.connections import Connections
from cartnet.postgres.transaction import READ, WRITE, Transaction
from tests.postgres.server import Server

TABLE = "CREATE TABLE things (id bigint PRIMARY KEY, name text)"
ADD = b"INSERT INTO things VALUES ($1, $2)"
ALL = b"SELECT id, name FROM things ORDER BY id"


class TransactionTests(TestCase):
    """Each test has its own database."""

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine

    async def connections(self) -> Connections:
        made = Connections(reactor, deferToThread, self.engine)
        self.addCleanup(made.stop)
        await made.prepare(lambda connection: connection.execute(TABLE))
        return made

    async def run_in(self, connections: Connections, act: Any, begin=WRITE) -> Any:
        return await connections.use(
            lambda each: Transaction(begin).run(each, act), writes=begin == WRITE
        )

    async def rows(self, connections: Connections) -> list[Any]:
        def act(transaction: Transaction) -> list[Any]:
            return transaction.rows(transaction.ask(ALL))

        return await self.run_in(connections, act, READ)

    async def test_what_is_read_decides_what_is_written(self) -> None:
        """Reads and writes can alternate, and each read sees the earlier writes."""
        connections = await self.connections()

        def act(transaction: Transaction) -> int:
            transaction.ask(ADD, (1, "it's \\ % ü"))
            first = transaction.rows(transaction.ask(ALL))
            transaction.ask(ADD, (first[0][0] + 1, None))
            second = transaction.rows(transaction.ask(ALL))
            transaction.ask(ADD, (len(second) + 1, ""))
            return len(first)

        self.assertEqual(await self.run_in(connections, act), 1)
        self.assertEqual(
            await self.rows(connections), [(1, "it's \\ % ü"), (2, None), (3, "")]
        )

    async def test_many_rows_in_one_statement(self) -> None:
        """Array parameters carry quotes, backslashes and NULL intact."""
        connections = await self.connections()
        texts = ['a "quoted" {one}, \\ and\n a line', "", "NULL", None, "ü€😀", "'"]
        texts += [f"row {n}" for n in range(5_000)]
        numbers = [*range(len(texts) - 1), 2**62]

        def act(transaction: Transaction) -> None:
            transaction.ask(
                b"INSERT INTO things SELECT * FROM unnest($1::bigint[], $2::text[])",
                (numbers, texts),
            )

        await self.run_in(connections, act)
        found = await self.rows(connections)
        self.assertEqual(found, list(zip(numbers, texts, strict=True)))

    async def test_what_the_commit_says_counts(self) -> None:
        """A deferred constraint can fail the commit after all statements passed."""
        connections = await self.connections()
        self.server.sql(
            "ALTER TABLE things ADD CONSTRAINT one UNIQUE (name)"
            " DEFERRABLE INITIALLY DEFERRED",
            self.engine.rpartition("/")[2],
        )

        def act(transaction: Transaction) -> int:
            transaction.ask(ADD, (1, "one"))
            transaction.ask(ADD, (2, "one"))
            return len(transaction.rows(transaction.ask(ALL)))

        with self.assertRaises(errors.UniqueViolation):
            await self.run_in(connections, act)
        self.assertEqual(await self.rows(connections), [])

    @pytest.mark.standard
    async def test_an_error_undoes_all(self) -> None:
        """An error in SQL or in Python rolls back, and the connection is reused."""
        connections = await self.connections()

        def doubled(transaction: Transaction) -> None:
            transaction.ask(ADD, (1, "one"))
            transaction.ask(ADD, (1, "another"))
            transaction.ask(ADD, (2, "two"))

        def refused(transaction: Transaction) -> None:
            transaction.ask(ADD, (3, "three"))
            transaction.rows(transaction.ask(ALL))
            raise ZeroDivisionError

        for act, error in (
            (doubled, errors.UniqueViolation),
            (refused, ZeroDivisionError),
        ):
            with self.assertRaises(error):
                await self.run_in(connections, act)
            self.assertEqual(await self.rows(connections), [])
        self.assertEqual(self.count_connections(), 1)

    @pytest.mark.standard
    async def test_whoever_is_cut_off_hears_of_it(self) -> None:
        """A read that is waiting for a lock fails too, and its outcome is known."""
        connections = await self.connections()
        holding: Deferred[None] = Deferred()

        async def hold(connection: Any) -> None:
            await connection.ask([(b"BEGIN", ()), (b"LOCK TABLE things", ())])
            holding.callback(None)
            await connection.ended

        holder = Deferred.fromCoroutine(connections.use(hold, writes=True))
        await holding
        waiter = Deferred.fromCoroutine(self.rows(connections))
        self.server.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            " WHERE application_name = 'cartnet'"
        )
        with self.assertRaises(Lost) as lost:
            await waiter
        self.assertFalse(lost.exception.unknown)
        await holder
        self.assertEqual(await self.rows(connections), [])

    async def test_whoever_gives_up_keeps_the_turn(self) -> None:
        """Cancelled writes do not free their slots early, and reads still proceed."""
        connections = await self.connections()

        def act(transaction: Transaction) -> None:
            transaction.ask(ADD, (1, "one"))
            transaction.rows(transaction.ask(b"SELECT pg_sleep(60)"))

        asked = [
            Deferred.fromCoroutine(self.run_in(connections, act))
            for _ in range(3 * DATABASE_WRITERS_MAX)
        ]
        self.assertEqual(await self.rows(connections), [])
        for each in asked:
            each.cancel()
        ended = await gatherResults(
            [each.addErrback(lambda f: f.type) for each in asked]
        )
        self.assertEqual(set(ended), {CancelledError})
        self.assertEqual(await self.rows(connections), [])
        self.assertLessEqual(self.count_connections(), DATABASE_WRITERS_MAX + 1)

    def count_connections(self) -> int:
        return int(
            self.server.sql(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name ="
                f" 'cartnet' AND datname = '{self.engine.rpartition('/')[2]}'"
            )
        )

    @pytest.mark.standard
    async def test_news(self) -> None:
        heard: list[str] = []
        first: Deferred[str] = Deferred()
        here, there = (
            await self.connections(),
            Connections(reactor, deferToThread, self.engine),
        )
        self.addCleanup(there.stop)
        await there.prepare(lambda _: None)
        teller = News(here, reactor, heard.append, Logger())
        listener = News(there, reactor, first.callback, Logger())
        for each in (teller, listener):
            each.start()
            self.addCleanup(each.stop)
        while not (teller.comes and listener.comes):
            await self.rows(here)
        teller.tell("it")
        self.assertEqual(await first, "it")
        self.assertEqual(heard, [])
