"""Puts a ``Market`` on PostgreSQL, where it still runs in simulated time.

Every statement blocks until its result has arrived, so no two transactions overlap.
"""

import select
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from types import SimpleNamespace
from unittest import mock

from twisted.internet.defer import Deferred, execute
from twisted.internet.task import LoopingCall
from twisted.internet.testing import MemoryReactorClock

from cartnet.config.shop import Terms
from cartnet.postgres import pool, schema
from cartnet.postgres.connection import DatabaseConnection
from cartnet.postgres.store import DatabaseStore
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from tests.shop import market
from tests.shop.memory import EPOCH, quiet

KINDS = {"lb": "balancer", "s1": "shard", "s2": "shard", "it": "inventory"}
TOPOLOGY = Topology(
    "test",
    tuple(
        group_of_addresses(name, kind, ("127.0.0.1:5005",))
        for name, kind in KINDS.items()
    ),
)


class BlockingConnection(DatabaseConnection):
    def execute(self, statements):
        done = super().execute(statements)
        while not done.called:
            select.select([self], [self] if self._awaits_writable else [], [])
            self.doWrite()
            self.doRead()
        return done


class DatabaseGroup:
    """Stands in for a ``MemoryGroup`` whose only member is a ``DatabaseStore``.

    :param groups: The groups so far, by name, to which this one adds itself.
    """

    def __init__(self, connections, groups, name, kind, clock, size, version):
        groups[name] = self
        self.group = next(each for each in TOPOLOGY.groups if each.name == name)
        self._groups = groups
        self._clock = clock
        connections.now = lambda: EPOCH + int(clock.seconds())
        self._store = DatabaseStore(
            self.group.names[0],
            self.group,
            TOPOLOGY,
            connections,
            SimpleNamespace(clock=clock),
            market.TIMEOUT,
            self._on_change,
            quiet(),
            Terms(),
        )
        self._store.calls = []
        self.members = {self._store.name: self._store}

    def _on_change(self, group):
        for calls in self._groups[group.name]._store.calls:
            self._clock.callLater(0, calls.on_applied, 0)

    def query(self, query):
        results = []
        self._store.read(query).addBoth(results.append)
        return results[0]

    def elect(self, name):
        for calls in self._store.calls:
            calls.on_elected()
        if self.group.kind != "balancer":
            loop = LoopingCall(lambda: Deferred.fromCoroutine(self._store.clean_up()))
            loop.clock = self._clock
            loop.start(2, now=False)


@contextmanager
def markets_on(engine: str) -> Iterator[None]:
    """Make the ``Market`` that is created in the block use an empty database."""
    connections = pool.ConnectionPool(MemoryReactorClock(), execute, engine)
    with (
        mock.patch.object(pool, "DatabaseConnection", BlockingConnection),
        mock.patch.object(
            market, "MemoryGroup", partial(DatabaseGroup, connections, {})
        ),
    ):
        Deferred.fromCoroutine(connections.prepare(partial(schema.create, TOPOLOGY)))
        try:
            yield
        finally:
            connections.stop()
