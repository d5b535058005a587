"""One process at a time holds the leader's lock, and another takes over."""

from __future__ import annotations

from typing import Any

import pytest
from twisted.internet import reactor
from twisted.internet.task import deferLater
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.postgres.connections import Connections
from cartnet.postgres.leadership import Leadership
from tests.postgres.server import Server

CUT = """
SELECT count(pg_terminate_backend(pid)) FROM pg_locks
WHERE locktype = 'advisory' AND database =
  (SELECT oid FROM pg_database WHERE datname = '{}')
"""


class LeadershipTests(TestCase):
    """Each test has its own database.

    :ivar events: in order, the name of each elected process, or ``-name`` when it
        stepped down.
    """

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine
        self.told: list[str] = []

    async def stand(self, name: str) -> Leadership:
        """Start a candidate process."""
        connections = Connections(reactor, deferToThread, self.engine)
        self.addCleanup(connections.stop)
        await connections.prepare(lambda _: None)
        standing = Leadership(
            connections,
            reactor,
            lambda: self.told.append(name),
            lambda: self.told.append(f"-{name}"),
            Logger(),
        )
        standing.start()
        self.addCleanup(standing.stop)
        return standing

    async def until(self, *told: str) -> None:
        while self.told != list(told):
            self.assertEqual(self.told, list(told[: len(self.told)]))
            await deferLater(reactor, 0.01)

    async def test_another_takes_over(self) -> None:
        """Another process takes over when the leader loses its connection or stops."""
        await self.stand("a")
        await self.until("a")
        b: Any = await self.stand("b")
        cut = self.server.sql(CUT.format(self.engine.rpartition("/")[2]))
        self.assertEqual(int(cut), 1)
        while len(self.told) < 3:
            await deferLater(reactor, 0.01)
        # The database may release the lock before the old leader notices.
        self.assertEqual([self.told[0], *sorted(self.told[1:])], ["a", "-a", "b"])
        self.told.clear()
        b.stop()
        await self.until("-b", "a")
