"""One process at a time holds the leader's lock, and another takes over."""

from typing import Any

import psycopg
import pytest
from twisted.internet import reactor
from twisted.internet.task import deferLater
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.postgres import leader_election, schema
from cartnet.postgres.leader_election import LeaderElection
from cartnet.postgres.pool import ConnectionPool
from tests.postgres.server import Server
from tests.postgres.shop import BY_HAND, TOPOLOGY

TERMINATE_LEADER = """
SELECT count(pg_terminate_backend(pid)) FROM pg_locks
WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND database =
  (SELECT oid FROM pg_database WHERE datname = '{}')
"""


class LeaderElectionTests(TestCase):
    """Each test has its own database.

    :ivar events: in order, the name of each elected process, or ``-name`` when it
        stepped down.
    """

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine
        self.events: list[str] = []

    async def start_candidate(self, name: str) -> LeaderElection:
        """Start a candidate process."""
        pool = ConnectionPool(reactor, deferToThread, self.engine)
        self.addCleanup(pool.stop)
        await pool.prepare(lambda connection: schema.create(TOPOLOGY, connection))
        election = LeaderElection(
            pool,
            reactor,
            lambda: self.events.append(name),
            lambda: self.events.append(f"-{name}"),
            Logger(),
        )
        election.start()
        self.addCleanup(election.stop)
        return election

    async def wait_for(self, *events: str) -> None:
        while self.events != list(events):
            self.assertEqual(self.events, list(events[: len(self.events)]))
            await deferLater(reactor, 0.01)

    async def test_another_takes_over(self) -> None:
        """Another process takes over when the leader loses its connection or stops."""
        await self.start_candidate("a")
        await self.wait_for("a")
        b: Any = await self.start_candidate("b")
        cut = self.server.sql(TERMINATE_LEADER.format(self.engine.rpartition("/")[2]))
        self.assertEqual(int(cut), 1)
        while len(self.events) < 3:
            await deferLater(reactor, 0.01)
        # The database may release the lock before the old leader notices.
        self.assertEqual([self.events[0], *sorted(self.events[1:])], ["a", "-a", "b"])
        self.events.clear()
        b.stop()
        await self.wait_for("-b", "a")

    async def test_evicts_only_a_leader_that_is_shut_out(self) -> None:
        """The previous release leads until it is shut out. This release stays."""
        self.patch(leader_election, "DATABASE_LEADER_SECONDS", 0.01)
        attempts = []
        try_lock = leader_election._try_lock
        self.patch(
            leader_election, "_try_lock", lambda c: attempts.append(c) or try_lock(c)
        )

        async def watch_attempts() -> None:
            attempts.clear()
            while len(attempts) < 5:
                await deferLater(reactor, 0.01)

        owner = psycopg.connect(self.engine, autocommit=True, options=BY_HAND)
        self.addCleanup(owner.close)
        schema.create(TOPOLOGY, owner)
        require = "UPDATE it.machine SET minimum_version = %s"
        owner.execute(require, (versions.OLDEST_SERVED,))
        older = psycopg.connect(
            self.engine, autocommit=True, application_name="cartnet jobs"
        )
        self.addCleanup(older.close)
        older.execute(
            "SELECT pg_advisory_lock_shared(%s::int, %s::int)",
            (int.from_bytes(b"cart"), versions.OLDEST_SERVED),
        )
        older.execute("SELECT pg_advisory_lock(%s)", (int.from_bytes(b"cartnet"),))
        await self.start_candidate("a")
        await watch_attempts()
        self.assertEqual(self.events, [])

        owner.execute(require, (versions.NEWEST,))
        await self.wait_for("a")
        await self.start_candidate("b")
        await watch_attempts()
        self.assertEqual(self.events, ["a"])
