"""Mutants of the storage layer."""

import contextlib
import sqlite3
from dataclasses import replace as changed
from typing import Any

import msgspec
from twisted.internet.defer import succeed

from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.replication.replica.driver import Driver
from cartnet.replication.storage import digest, journal, owner, schema, storage
from cartnet.replication.storage.digest import ScrubResult
from cartnet.replication.storage.storage import Storage
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.replication.storage.traces import Traces
from cartnet.replication.storage.transaction import WriterJob, WriterState
from cartnet.server import replicas
from cartnet.shop.machines import idempotency
from tests.simulator.mutants.mutant import Replace, mutant


class CommitErrorSwallower:
    """Wraps a connection or cursor, and swallows the errors of failed commits."""

    def __init__(self, wrapped: Any) -> None:
        self._wrapped = wrapped

    def __getattr__(self, name: str) -> Any:
        return getattr(self._wrapped, name)

    def cursor(self) -> CommitErrorSwallower:
        return CommitErrorSwallower(self._wrapped.cursor())

    def execute(self, sql: str, *parameters: Any) -> Any:
        try:
            return self._wrapped.execute(sql, *parameters)
        except sqlite3.OperationalError, SyncFailed:
            if self._wrapped.connection.in_transaction:
                raise
            return self


@mutant("M2", "a vote is not stored")
def _(replace: Replace) -> None:
    def save(cursor: Any, new: Any) -> None:
        blank = msgspec.structs.replace(new.hard_state, vote=None)
        original(cursor, changed(new, hard_state=blank))

    original = replace(journal, "save", save)


@mutant("M5", "a restart applies the last entry again")
def _(replace: Replace) -> None:
    def recover(self: Any, writer: Any) -> Any:
        recovered, cursor = original(self, writer), writer.cursor
        again = max(recovered.base_index, recovered.applied_index - 1)
        journal.save(cursor, changed(journal.state(cursor), applied_index=again))
        writer.applied_index = again
        return changed(recovered, applied_index=again)

    original = replace(Storage, "_recover", recover)


@mutant("M7", "idempotency keys are left out of snapshots and digests")
def _(replace: Replace) -> None:
    replace(schema, "OWN_TABLES", schema.OWN_TABLES | {"remembered_keys"})


@mutant("M13", "an error during a flush is swallowed")
def _(replace: Replace) -> None:
    def write(self: Any, cursor: Any, changes: Any) -> None:
        with contextlib.suppress(sqlite3.Error):
            original(self, cursor, changes)

    original = replace(Tables, "write", write)


@mutant("M14", "nothing is synced")
def _(replace: Replace) -> None:
    def synchronize(self: Any, cursor: Any, sync: bool) -> None:
        original(self, cursor, False)

    original = replace(WriterState, "set_synchronous", synchronize)


@mutant("M27", "the checksums of log entries are not verified")
def _(replace: Replace) -> None:
    def entry(row: Any) -> Any:
        index, term, command, _ = row
        return original((index, term, command, journal.checksum(index, term, command)))

    original = replace(journal, "_verify_row", entry)


@mutant("M28", "a scrub ignores tables that differ from their digest")
def _(replace: Replace) -> None:
    replace(ScrubResult, "difference", property(lambda self: None))


@mutant("M57", "a failed commit is treated as successful")
def _(replace: Replace) -> None:
    def call(self: Any, connection: Any) -> Any:
        return original(self, CommitErrorSwallower(connection))

    original = replace(WriterJob, "__call__", call)


@mutant("M63", "log appends are not synced")
def _(replace: Replace) -> None:
    def write(self: Any, write: Any) -> Any:
        # Write's constructor would reject this combination.
        msgspec.structs.force_setattr(write, "sync", write.sync and not write.entries)
        return original(self, write)

    original = replace(Storage, "write", write)


@mutant("M64", "a replica stores no votes after it has lost a file")
def _(replace: Replace) -> None:
    first: dict[str, str] = {}

    def save(cursor: Any, new: Any) -> None:
        try:
            meta = owner.read(cursor)
        except sqlite3.OperationalError:
            return original(cursor, new)  # The file is still being created.
        if first.setdefault(meta["replica"], meta["file_id"]) != meta["file_id"]:
            blank = msgspec.structs.replace(new.hard_state, vote=None)
            new = changed(new, hard_state=blank)
        return original(cursor, new)

    original = replace(journal, "save", save)


@mutant("M65", "log compaction uses a table that does not exist")
def _(replace: Replace) -> None:
    def compact(cursor: Any, index: int) -> None:
        cursor.execute("DELETE FROM entries WHERE idx <= ?", (index,))

    replace(journal, "compact", compact)


@mutant("M66", "every restart treats the file as damaged")
def _(replace: Replace) -> None:
    def count_start(cursor: Any) -> int:
        starts: int = original(cursor)
        if starts > 1:
            raise journal.Damaged("started on before")
        return starts

    original = replace(owner, "count_start", count_start)


@mutant("M89", "a cache miss is treated as a missing row")
def _(replace: Replace) -> None:
    def read(self: Any, kind: type, key: Any) -> Any:
        always = LAYOUTS[kind].always  # No replica could start without these rows.
        return original(self, kind, key) if always else None

    original = replace(Tables, "_read", read)


@mutant("M90", "the stored applied index runs ahead of the tables")
def _(replace: Replace) -> None:
    def save(cursor: Any, new: Any) -> None:
        original(cursor, changed(new, applied_index=new.commit_index))

    original = replace(journal, "save", save)


@mutant("M91", "a query runs without flushing the tables first")
def _(replace: Replace) -> None:
    replace(Storage, "flushed", property(lambda self: True))


@mutant("M110", "idempotency keys are forgotten when evicted from the cache")
def _(replace: Replace) -> None:
    def find_outcome(tables: Any, keyed: Any, now: int) -> Any:
        if tables.generation and keyed.username not in tables.keys_used:
            return None
        return original(tables, keyed, now)

    original = replace(idempotency, "find_outcome", find_outcome)


@mutant("M111", "a digest is recorded under the wrong index")
def _(replace: Replace) -> None:
    def due(index: int, command: bytes, version: int) -> bool:
        return index % 8 == 1

    def take(self: Any) -> Any:
        flush = original(self)
        return msgspec.structs.replace(flush, index=flush.index - flush.records)

    replace(digest, "is_due", due)
    original = replace(WriterState, "take_flush", take)


@mutant("M112", "the log is compacted beyond the flushed index")
def _(replace: Replace) -> None:
    def perform(writer: Any, write: Any, **rest: Any) -> Any:
        kept = msgspec.structs.replace(write, compact_through=0)
        written = original(writer, kept, **rest)
        journal.compact(writer.cursor, write.compact_through)
        return written

    def write(self: Any, write: Any) -> Any:
        flush = write.flush and not write.compact_through
        return original_write(self, msgspec.structs.replace(write, flush=flush))

    original_write = replace(Storage, "write", write)
    original = replace(storage, "perform", perform)


@mutant("M113", "a cached read skips the round of heartbeats")
def _(replace: Replace) -> None:
    def read(self: Any, query: Any) -> Any:
        if self.raft.is_leader:
            with contextlib.suppress(NotInMemory):
                return succeed(self._storage.read_cached(query))
        return original(self, query)

    original = replace(Driver, "read", read)


@mutant("M114", "the tables are flushed ahead of the log")
def _(replace: Replace) -> None:
    def apply(self: Any, entries: Any, written_index: int) -> Any:
        return original(self, entries, entries[-1].index)

    original = replace(Storage, "apply", apply)


@mutant("M115", "later writes overtake a flush that is waiting for its turn")
def _(replace: Replace) -> None:
    def write(self: Any, write: Any) -> Any:
        captured, self._captured_flush = self._captured_flush, None
        written = original(self, write)
        self._captured_flush = captured
        return written

    original = replace(Storage, "write", write)


@mutant("M116", "a group that has lost its databases ignores its markers")
def _(replace: Replace) -> None:
    replace(Traces, "find", lambda self: None)


@mutant("M117", "a shard that has lost its disks does not ask the other groups")
def _(replace: Replace) -> None:
    replace(replicas, "find_witness", lambda *arguments: succeed(None))
