"""A trivial state machine and a disk without threads, for storage tests."""

import importlib
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
from twisted.internet.defer import Deferred, fail, succeed

from cartnet.base.dbapi import Cursor
from cartnet.base.environment import Disk
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.machine import CommandResult, Machine
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import Entry
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.local_files import LocalFiles
from cartnet.replication.storage.storage import Owner, Storage
from cartnet.shop.accounts.results import ShardAssigned

# Use the product's SQLite library, because two libraries do not share locks.
sqlite: Any = importlib.import_module(choose_library()[0])

OWNER = Owner(
    cluster="demo",
    group="s1",
    replica="s1r0",
    members=(("s1r0", "127.0.0.1:5005"), ("s1r1", "127.0.0.1:5006")),
    members_hash="5e1f",
)


@stored("till", "one", indexes=("by_sum ON till (sum)",), always=True, kept=True)
class Contents(msgspec.Struct, frozen=True):
    one: int = 1
    sum: int = 0
    commands: int = 0


class Till:
    """A state machine that sums and counts its commands, which are JSON integers."""

    kinds = (GroupRow, Contents)

    def plan_read_ahead(self, cursor: Cursor) -> None:
        """Load nothing in advance."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        amount = int(bytes(payload))
        held = tables.get(Contents, 1)
        assert held is not None
        tables.put(Contents(1, held.sum + amount, held.commands + 1))
        return ShardAssigned(shard=f"{index}:{amount}")


def till(cursor: Cursor) -> tuple[int, int]:
    """Query the sum and the number of commands."""
    cursor.execute("SELECT sum, commands FROM till")
    total, commands = cursor.fetchone()
    return total, commands


def entry(index: int, term: int = 1, command: bytes = b"1") -> Entry:
    return Entry(index, term, msgspec.Raw(command))


def numbered(first: int, last: int, term: int = 1) -> tuple[Entry, ...]:
    """Return entries whose commands are their own indexes."""
    return tuple(
        entry(index, term, str(index).encode()) for index in range(first, last + 1)
    )


def storage(
    path: Path, disk: Disk, machine: Machine | None = None, owner: Owner = OWNER
) -> Storage:
    return Storage(path, disk, machine or Till(), owner, lambda count: b"\x07" * count)


class InlineWorker:
    """Runs every job at once, in the caller's thread."""

    def __init__(self, connection: Any, set_up: Callable[[], object]) -> None:
        self._connection = connection
        self._set_up = set_up
        self.jobs: list[Any] = []

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        self.jobs.append(job)
        try:
            if len(self.jobs) == 1:
                self._set_up()
            return succeed(job(self._connection))
        except Exception:
            return fail()

    def interrupt(self) -> None:
        """Do nothing, because no statement can be running during this call."""

    def close(self) -> Deferred[None]:
        self._connection.close()
        return succeed(None)


class InlineDisk(LocalFiles):
    """A disk with real files but no threads. ``wrap`` wraps each write connection."""

    def __init__(self, wrap: Callable[[Any], Any] = lambda connection: connection):
        self._wrap = wrap
        self.workers: list[InlineWorker] = []

    def open(self, path: Path, *, read_only: bool) -> InlineWorker:
        connection = sqlite.connect(path, isolation_level=None)
        # Syncing would only cost time, because faults are injected between statements.
        set_up = partial(connection.execute, "PRAGMA journal_mode = WAL")
        worker = InlineWorker(
            connection if read_only else self._wrap(connection), set_up
        )
        self.workers.append(worker)
        return worker

    def open_scratch(self, path: Path) -> InlineWorker:
        return self.open(path, read_only=False)

    def yield_to_threads(self) -> None:
        """Do nothing, because there is only one thread."""


def read_flushed(store: Storage, query: Callable[[Any], Any]) -> Deferred[Any]:
    """Flush the storage, then run a query."""
    if store.flushed:
        return store.read(query)
    return store.flush().addCallback(lambda _: store.read(query))
