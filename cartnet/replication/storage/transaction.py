"""The transactions that write log entries, hard state and the state tables.

Committed entries are applied to cached objects. The tables are flushed later, in one
transaction with their applied index, and a restart replays the log from there.

Only one thread uses the cache at a time: the writer thread during a transaction that
needs it, and otherwise the reactor thread (:func:`apply`).
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, Final

import msgspec

from cartnet.base import versions
from cartnet.base.dbapi import Connection, Cursor
from cartnet.base.limits import APPLY_BYTES_MAX, APPLY_ENTRIES_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.machine import CommandResult, Machine
from cartnet.replication.objects.rows import ObjectChanges
from cartnet.replication.objects.tables import CacheView, NotInMemory, Tables
from cartnet.replication.raft.messages import (
    Admission,
    ClusterConfiguration,
    Entry,
    HardState,
    Incarnation,
    Upgrade,
    decode_group_command,
)
from cartnet.replication.storage import apply as applying
from cartnet.replication.storage import digest, journal, owner, schema

OBJECTS_DIRTY_MAX: Final = 16_384
"""A transaction that applies entries also flushes if more than this many objects are
dirty. Entries applied in the reactor thread are flushed on a schedule instead.
"""


class Write(msgspec.Struct, frozen=True):
    """A request to store a batch of Raft's output, or other state, atomically.

    :ivar hard_state: the new term and vote, or None if they are unchanged.
    :ivar entries: the entries to append, replacing any from the first one's index on.
    :ivar commit_index: the index up to which to apply entries, or 0 to apply none. The
        caller must handle their results.
    :ivar sync: whether the write must survive a power failure. Only flushes and
        compactions may skip this, because the log can be replayed.
    :ivar founders: the members' registered database ids, or None if unchanged.
    :ivar epoch: the number that identifies the group's last restore or recovery. It is
        stored with ``founders``.
    :ivar lives: the other members' incarnations to store, or None.
    :ivar compact_through: the index up to which to delete entries, or 0. Their effects
        must be in the tables by the end of this write.
    :ivar flush: whether to write all applied changes to the tables.
    """

    hard_state: HardState | None = None
    entries: tuple[Entry, ...] = ()
    commit_index: int = 0
    sync: bool = True
    founders: dict[str, str] | None = None
    lives: dict[str, Incarnation] | None = None
    compact_through: int = 0
    flush: bool = False
    epoch: int = 0

    @property
    def uses_objects(self) -> bool:
        """Whether the writer thread needs the object cache for this write."""
        return self.commit_index > 0

    def __post_init__(self) -> None:
        assert self.sync or not (
            self.entries
            or self.hard_state
            or self.founders is not None
            or self.lives is not None
        ), "state that peers rely on must be synced"


class AppliedEntry(msgspec.Struct, frozen=True):
    """An applied entry. ``answer`` is None for a no-op or a group command."""

    index: int
    term: int
    answer: CommandResult | None


class AppliedAdmission(msgspec.Struct, frozen=True):
    """An applied log entry that registered a replica's new database, with its term."""

    term: int
    name: str
    file_id: str


class WriteResult(msgspec.Struct, frozen=True):
    """The result of a :class:`Write`.

    At most ``APPLY_ENTRIES_MAX`` entries are applied per write. The next write
    continues with the rest.

    :ivar applied_index: the last applied index, or 0 if the write did not ask to apply.
    :ivar admitted: the applied entries that registered a replica's new database.
    :ivar digests: ``(index, digest)`` for each digest that was recorded.
    :ivar version: the format version after a migration, or None if there was none.
    :ivar flushed_index: the last index whose effects are in the tables.
    """

    applied_index: int
    answers: tuple[AppliedEntry, ...]
    admitted: tuple[AppliedAdmission, ...] = ()
    digests: tuple[tuple[int, str], ...] = ()
    version: int | None = None
    flushed_index: int = 0


class Fenced(Exception):
    """Nothing may commit, because the storage crashed or a transaction failed."""


class Fence:
    """A flag that stops all further commits once it is closed.

    The reactor thread or a failed transaction closes it. It never reopens, so it needs
    no lock.
    """

    def __init__(self) -> None:
        self.open = True

    def close(self) -> None:
        self.open = False

    def check(self) -> None:
        """Raise :class:`Fenced` if the fence is closed."""
        if not self.open:
            raise Fenced


class Job[T]:
    """One transaction for a :class:`~cartnet.base.environment.Worker` to run.

    :ivar sync: whether the commit must be durable before the Deferred fires. Real
        workers ignore this, because the job sets SQLite's ``synchronous`` itself. A
        simulated power failure must preserve the last synced job and all jobs before
        it. It may lose any later job, together with all that follow.
    """

    sync: bool = False

    def __call__(self, connection: Connection) -> T:
        raise NotImplementedError


class WriterJob[T](Job[T]):
    """A write transaction, which commits only while the fence is open.

    A failure closes the fence, because later writes depend on this one.
    """

    def __init__(
        self,
        interaction: Callable[[WriterState], T],
        fence: Fence,
        writer: WriterState,
        *,
        sync: bool,
    ) -> None:
        self._interaction = interaction
        self._fence = fence
        self._writer = writer
        self.sync = sync

    def __call__(self, connection: Connection) -> T:
        self._fence.check()
        cursor = connection.cursor()
        try:
            self._writer.set_synchronous(cursor, self.sync)
            cursor.execute("BEGIN IMMEDIATE")
            result = self._interaction(self._writer.begin(cursor))
            # This check decides the race with a crash: either the transaction rolls
            # back, or its COMMIT has begun and may go either way.
            self._fence.check()
            cursor.execute("COMMIT")
            return result
        except BaseException:
            self._fence.close()
            roll_back(connection, cursor)
            raise


class AppendJob(WriterJob[WriteResult]):
    """A fast path for the most common write, which only appends entries.

    If they continue the log's last term, one statement is the whole transaction. Each
    further statement would have to wait for the GIL again.
    """

    def __init__(
        self,
        interaction: Callable[[WriterState], WriteResult],
        fence: Fence,
        writer: WriterState,
        entries: tuple[Entry, ...],
    ) -> None:
        super().__init__(interaction, fence, writer, sync=True)
        self._entries = entries

    def __call__(self, connection: Connection) -> WriteResult:
        writer, first, last = self._writer, self._entries[0], self._entries[-1]
        known = writer.journal
        if (
            known is None
            or known[1] != (first.index - 1, first.term)
            or known[1] != (last.index - len(self._entries), last.term)
        ):
            return super().__call__(connection)
        try:
            writer.set_synchronous(writer.cursor, sync=True)
            row = journal.as_row(self._entries)
            self._fence.check()
            writer.cursor.execute(journal.INSERT, row)
        except BaseException:
            self._fence.close()
            raise
        writer.journal = known[0], (last.index, last.term)
        return WriteResult(0, (), flushed_index=known[0].applied_index)


class Flush(msgspec.Struct, frozen=True):
    """Changes that are ready to be written to the tables.

    :ivar index: the last applied index that they include.
    :ivar records: whether to record the digest at that index.
    """

    index: int
    changes: ObjectChanges
    records: bool


class WriterState:
    """The state that belongs to the writer connection.

    The reactor thread owns the object cache and its related attributes, except during a
    transaction that uses the cache.

    :ivar cursor: the cursor of the current transaction.
    :ivar objects: the object cache.
    :ivar applied_index: the last entry applied to the cache.
    :ivar version: the group's format version at that index.
    :ivar minimum_version: the format version that the group's clients must support, as
        of ``applied_index``.
    :ivar is_digest_due: whether the digest at ``applied_index`` has yet to be recorded.
    :ivar journal: the journal's state and last ``(index, term)`` after the previous
        write, or None if they must be read.
    :ivar missed_index: the last index that could not be applied from the cache alone.
    :ivar entries_begun: the number of entries that the writer thread has begun to
        apply.
    :ivar entries_done: the number of those that it has finished.
    """

    cursor: Cursor
    objects: Tables

    def __init__(self) -> None:
        self.applied_index = 0
        self.version = versions.FIRST
        self.minimum_version = 0
        self.is_digest_due = False
        self.missed_index = 0
        self.journal: tuple[journal.JournalState, tuple[int, int]] | None = None
        self.entries_begun = self.entries_done = 0
        self._begun = False
        self._sync: bool | None = None

    def begin(self, cursor: Cursor) -> WriterState:
        """Attach the cursor of a transaction that has just begun."""
        if not self._begun:
            self._begun = True
            self.objects = Tables(cursor)
        self.cursor = cursor
        return self

    @property
    def tables(self) -> Tables:
        """The object cache, bound to the current transaction's cursor."""
        self.objects.cursor = self.cursor
        return self.objects

    def take_flush(self) -> Flush:
        """Detach the unflushed changes. The caller must own the cache."""
        flush = Flush(
            self.applied_index, self.objects.take_changes(), self.is_digest_due
        )
        self.is_digest_due = False
        return flush

    def read_cached[T](self, query: Callable[[Tables], T]) -> T:
        """Run a query on the cache from outside the writer thread.

        :raises NotInMemory: on a cache miss, or if the query may have seen a partly
            applied entry.
        """
        before = self.entries_begun
        if not self._begun or self.entries_done != before:
            raise NotInMemory
        try:
            return query(CacheView(self.objects))
        finally:
            # Any result or error may stem from a half-applied entry, so discard it.
            if self.entries_begun != before:
                raise NotInMemory

    def set_synchronous(self, cursor: Cursor, sync: bool) -> None:
        """Set whether the next transaction syncs. Call it between transactions."""
        if sync is not self._sync:
            cursor.execute(f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}")
            self._sync = sync


class ReaderJob[T](Job[T]):
    """A read transaction, in which all statements see the same state."""

    def __init__(self, query: Callable[[Cursor], T], fence: Fence) -> None:
        self._query = query
        self._fence = fence

    def __call__(self, connection: Connection) -> T:
        self._fence.check()
        cursor = connection.cursor()
        try:
            cursor.execute("BEGIN")
            result = self._query(cursor)
            cursor.execute("COMMIT")
            return result
        except BaseException:
            roll_back(connection, cursor)
            raise


def roll_back(connection: Any, cursor: Cursor) -> None:
    """Roll back the transaction, unless SQLite has already done so."""
    if connection.in_transaction:
        cursor.execute("ROLLBACK")


def perform(
    writer: WriterState,
    write: Write,
    machine: Machine,
    fence: Fence,
    flush: Flush | None,
) -> WriteResult:
    """Perform a :class:`Write` in the current transaction.

    :param flush: changed rows that the reactor thread has already taken from the cache.
        If it is None, a write that applies entries or flushes needs exclusive use of
        the cache for the whole transaction.
    :raises cartnet.replication.storage.journal.Damaged: if an entry to apply fails its
        checksum.
    """
    cursor = writer.cursor
    before, end = writer.journal or (journal.state(cursor), journal.last(cursor))
    if write.entries:
        journal.append(cursor, write.entries, before.commit_index, end)
        end = write.entries[-1].index, write.entries[-1].term
    effects = _Effects(flush=write.flush)
    if flush is None and (write.uses_objects or write.flush):
        if write.uses_objects:
            # Apply only up to this write's commit index, not the stored one. Otherwise
            # a write of another kind could apply entries, and its caller would discard
            # their results and admissions.
            _apply_through(writer, write.commit_index, machine, fence, effects)
        tables = writer.tables
        # A query may already have flushed some changed objects to the tables. In that
        # case the remaining changes must be flushed too.
        if (
            effects.flush
            or tables.digest_delta
            or tables.dirty_count > OBJECTS_DIRTY_MAX
        ):
            flush = writer.take_flush()
    if flush is not None:
        _write_flush(writer, flush, effects)
    flushed_index = before.applied_index if flush is None else flush.index
    after = journal.JournalState(
        hard_state=write.hard_state or before.hard_state,
        commit_index=max(before.commit_index, write.commit_index, flushed_index),
        applied_index=flushed_index,
    )
    assert after.hard_state.term >= before.hard_state.term, "terms never decrease"
    if after != before:
        journal.save(cursor, after)
    writer.journal = after, end
    if write.founders is not None:
        owner.save_founders(cursor, write.founders)
    if write.epoch:
        owner.save_epoch(cursor, write.epoch)
    if write.lives is not None:
        owner.save_incarnations(cursor, write.lives)
    if write.compact_through:
        assert write.compact_through <= after.applied_index
        journal.compact(cursor, write.compact_through)
    return WriteResult(
        effects.applied_index,
        tuple(effects.answers),
        tuple(effects.admitted),
        tuple(effects.digests),
        effects.version,
        flushed_index,
    )


def _write_flush(writer: WriterState, flush: Flush, effects: _Effects) -> None:
    """Write detached changes to the tables, and update the digest."""
    cursor, tables = writer.cursor, writer.objects
    tables.write(cursor, flush.changes)
    if flush.records:
        recorded = digest.record(cursor, tables, flush.index)
        effects.digests.append((flush.index, recorded))
    digest.save(cursor, tables)


@dataclass
class _Effects:
    """Collects the fields of a :class:`WriteResult` while entries are applied.

    :ivar flush: whether the tables must be flushed in this transaction.
    """

    applied_index: int = 0
    answers: list[AppliedEntry] = field(default_factory=list)
    admitted: list[AppliedAdmission] = field(default_factory=list)
    digests: list[tuple[int, str]] = field(default_factory=list)
    version: int | None = None
    flush: bool = False


def apply(
    writer: WriterState, entries: Iterable[Entry], machine: Machine
) -> tuple[AppliedEntry, ...]:
    """Apply entries in the reactor thread until one needs a transaction.

    That is the case for a cache miss, for a group command, and after an entry whose
    digest has yet to be recorded.
    """
    applied = []
    attempt = writer.objects.run_in_memory
    for entry in entries:
        index, command = entry.index, bytes(entry.command)
        assert index == writer.applied_index + 1, "entries are applied in order"
        if (
            writer.is_digest_due
            or index == writer.missed_index
            or decode_group_command(command)
        ):
            break
        answer = None
        try:
            if command != journal.NULL_COMMAND:
                answer = attempt(machine.apply, index, command)
        except NotInMemory:
            writer.missed_index = index
            break
        writer.applied_index = index
        writer.is_digest_due = digest.is_due(index, command, writer.version)
        applied.append(AppliedEntry(index, entry.term, answer))
    return tuple(applied)


def _apply_through(
    writer: WriterState,
    commit_index: int,
    machine: Machine,
    fence: Fence,
    effects: _Effects,
) -> None:
    """Apply committed entries, up to the limits of one transaction."""
    effects.applied_index = writer.applied_index
    last_index = min(commit_index, writer.applied_index + APPLY_ENTRIES_MAX)
    if last_index <= writer.applied_index:
        return
    # Read from disk, because a lagging replica no longer has them all in memory.
    entries = journal.entries(
        writer.cursor, writer.applied_index + 1, last_index, APPLY_BYTES_MAX
    )
    for entry in entries:
        # Notice a crash between entries, instead of only at COMMIT.
        fence.check()
        _apply(writer, entry, machine, effects)


def _apply(
    writer: WriterState, entry: Entry, machine: Machine, effects: _Effects
) -> None:
    tables, command = writer.tables, bytes(entry.command)
    writer.entries_begun += 1
    answer = applying.apply(tables, entry.index, command, machine)
    # Set applied_index first: a reader that sees this entry must also see that the
    # tables lag behind it.
    writer.applied_index = effects.applied_index = entry.index
    writer.entries_done += 1
    effects.answers.append(AppliedEntry(entry.index, entry.term, answer))
    if digest.is_due(entry.index, command, writer.version):
        # Record now, because replicas compare the state after exactly this entry.
        tables.flush()
        recorded = digest.record(writer.cursor, tables, entry.index)
        effects.digests.append((entry.index, recorded))
        effects.flush = True
    match decode_group_command(command):
        case Admission(admit=name, file=file_id):
            owner.admit(writer.cursor, name, file_id)
            effects.admitted.append(AppliedAdmission(entry.term, name, file_id))
            # Flush, so that the admission is not replayed from the log at a restart.
            effects.flush = True
        case ClusterConfiguration() as configuration:
            owner.save_configuration(writer.cursor, configuration)
            effects.flush = True
        case Upgrade():
            schema.save_definitions(writer.cursor)
            effects.version = writer.version = group.version(tables)
            writer.minimum_version = group.minimum_version(tables)
            effects.flush = True
