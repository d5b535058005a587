"""Applies commands directly to a state machine, as storage would, without Raft."""

from collections.abc import Callable
from typing import Any

import msgspec

from cartnet.base import versions
from cartnet.replication.cluster.topology import Kind
from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import (
    CreateAccount,
    OpenSession,
    SetOperatorPassword,
)
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartRow
from tests.databases import machine_cursor

START = 1_700_000_000
"""The time at which the tests' logs begin, in Unix seconds."""


class MachineFixture:
    """A state machine on an in-memory database."""

    def __init__(self, kind: Kind, version: int = versions.NEWEST) -> None:
        self.machine = machine_for(kind)
        self.cursor = machine_cursor(self.machine.kinds, version)
        self._tables = Tables(self.cursor)

    def apply(self, index: int, payload: bytes) -> CommandResult:
        """Apply a command, and flush its changes."""
        result = self.machine.apply(self._tables, index, payload)
        self._tables.flush()
        return result

    def tables(self) -> dict[str, list[tuple[Any, ...]]]:
        """Return the sorted rows of every table."""
        self.cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        names = sorted(row[0] for row in self.cursor.fetchall())
        return {name: self.rows(name) for name in names}

    def rows(self, table: str) -> list[tuple[Any, ...]]:
        self.cursor.execute(f"SELECT * FROM {table}")
        return sorted(self.cursor.fetchall(), key=repr)


class LogFixture:
    """A group whose log the test writes. ``time`` is the leader's clock."""

    def __init__(
        self, kind: Kind, group_id: str = "feed", version: int = versions.NEWEST
    ) -> None:
        self.kind: Kind = kind
        self.replica = MachineFixture(kind, version)
        self.index = 0
        self.time = START
        self.log: list[tuple[int, bytes]] = []
        self.do(InitGroup(group_id))

    def do(self, command: Command) -> CommandResult:
        """Append a command to the log, apply it, and return its response."""
        self.index += 1
        payload = msgspec.json.encode(TimestampedCommand(self.time, command))
        self.log.append((self.index, payload))
        result = self.replica.apply(self.index, payload)
        return carts.to_response(result) if isinstance(result, CartRow) else result

    def read[T](self, query: Callable[[Tables], T]) -> T:
        """Run a query against the flushed tables."""
        return query(Tables(self.replica.cursor))

    def replay(self) -> MachineFixture:
        """Return a second replica that has applied the same log."""
        other = MachineFixture(self.kind)
        for index, payload in self.log:
            other.apply(index, payload)
        return other

    def log_in(self, username: str, session: str | None = None) -> str:
        """Create the account if necessary, log in, and return the session."""
        session = session or f"session-of-{username}"
        self.do(CreateAccount(username, f"hash-of-{username}", None))
        self.do(OpenSession(username, f"hash-of-{username}", session))
        return session

    def log_in_operator(self) -> str:
        """Create the operator's account, log in, and return the session."""
        self.do(SetOperatorPassword("hash-of-operator"))
        self.do(OpenSession("operator", "hash-of-operator", "session-of-operator"))
        return "session-of-operator"


def shard(group_id: str = "feed") -> LogFixture:
    return LogFixture("shard", group_id)


def inventory() -> LogFixture:
    return LogFixture("inventory", "stock")
