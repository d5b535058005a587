"""What one commit holds: log rows, hard state and, now and then, the machine's tables.

What is committed is applied to objects in memory. The tables follow behind, in one
transaction with the index up to which they have done so: from there a restart applies
the log again.

The objects are used by one thread at a time: by the writer's in a transaction that asks
for them, else by the reactor's, which applies what it can at once (:func:`apply`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Generic, TypeVar

import msgspec

from cartnet.base import versions
from cartnet.base.limits import (
    APPLY_BYTES_MAX,
    APPLY_ENTRIES_MAX,
    OBJECTS_UNWRITTEN_MAX,
)
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Memory, NotInMemory, Tables
from cartnet.replication.raft.messages import Admission, Roster, Upgrade, group_command
from cartnet.replication.storage import apply as applying
from cartnet.replication.storage import digest, journal, owner, schema

if TYPE_CHECKING:
    from cartnet.base.environment import Connection, Cursor
    from cartnet.replication.objects.machine import Answer, Machine
    from cartnet.replication.objects.rows import Changes
    from cartnet.replication.raft.messages import Entry, HardState, Life

T = TypeVar("T")


class Write(msgspec.Struct, frozen=True):
    """What one Ready asks of the disk.

    :ivar hard_state: the new term and vote, or None where they stand.
    :ivar entries: to append; what stands at their indexes and behind is dropped.
    :ivar commit_index: entries through it are committed, and to be applied: whoever
        asks for that hears of each. 0 where none are.
    :ivar sync: whether it must survive a power cut once the Deferred has fired.
        Only what promises nothing (only effects, and what is compacted) may go
        without: effects are applied again from the log.
    :ivar founders: the file ids of the group's first members by name, or None.
    :ivar epoch: that comes with the founders.
    :ivar lives: the lives of the other members that were met, or None.
    :ivar compact_through: entries up to this index go, which the tables must hold by
        the end of this write; 0 where none do.
    :ivar flush: whether the tables are to hold afterwards all that is applied.
    """

    hard_state: HardState | None = None
    entries: tuple[Entry, ...] = ()
    commit_index: int = 0
    sync: bool = True
    founders: dict[str, str] | None = None
    lives: dict[str, Life] | None = None
    compact_through: int = 0
    flush: bool = False
    epoch: int = 0

    @property
    def uses_objects(self) -> bool:
        """Whether the machine's objects have to be the writer's meanwhile."""
        return self.commit_index > 0

    def __post_init__(self) -> None:
        assert self.sync or not (
            self.entries
            or self.hard_state
            or self.founders is not None
            or self.lives is not None
        ), "what is promised to others is synced"


class Applied(msgspec.Struct, frozen=True):
    """One applied entry; ``answer`` is None for a ``null`` command alone."""

    index: int
    term: int
    answer: Answer | None


class Admitted(msgspec.Struct, frozen=True):
    """A replica's new file counts from an entry of ``term`` on."""

    term: int
    name: str
    file_id: str


class Written(msgspec.Struct, frozen=True):
    """What a Write brought: at most APPLY_ENTRIES_MAX entries applied, in order.

    Where ``applied_index`` is still below the commit index, the next Write goes on. It
    is 0 where none were to be.

    :ivar admitted: the replicas whose new files were admitted, with the terms of the
        entries that did it.
    :ivar digests: those of the tables that were recorded, with their indexes.
    :ivar version: that the tables were raised to, None where no entry did.
    :ivar flushed_index: the tables hold what was applied through it.
    """

    applied_index: int
    answers: tuple[Applied, ...]
    admitted: tuple[Admitted, ...] = ()
    digests: tuple[tuple[int, str], ...] = ()
    version: int | None = None
    flushed_index: int = 0


class Fenced(Exception):
    """The storage was crashed, or an earlier transaction failed: nothing commits."""


class Fence:
    """Closed once, by the reactor's thread or by a failed transaction; never opened.

    A single attribute that only ever goes from True to False needs no lock.
    """

    def __init__(self) -> None:
        self.open = True

    def close(self) -> None:
        self.open = False

    def check(self) -> None:
        """:raises Fenced: the fence is closed."""
        if not self.open:
            raise Fenced


class Job(Generic[T]):
    """What a :class:`~cartnet.base.environment.Worker` runs: one transaction.

    :ivar sync: whether what it commits must be on the disk before its Deferred fires.
        A worker with a real disk need not look at it (the job sets SQLite's
        ``synchronous`` itself). A simulated one must keep synced jobs, with all that
        committed before them, through a power cut, and may lose a suffix of the rest.
    """

    sync: bool = False

    def __call__(self, connection: Connection) -> T:
        raise NotImplementedError


class WriterJob(Job[T]):
    """A transaction of the writer: whole, or not at all, and never past the fence.

    A failure closes the fence, because the writes behind it rely on this one.
    """

    def __init__(
        self,
        interaction: Callable[[Writer], T],
        fence: Fence,
        writer: Writer,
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
            self._writer.synchronize(cursor, self.sync)
            cursor.execute("BEGIN IMMEDIATE")
            result = self._interaction(self._writer.begin(cursor))
            # Here the race with a crash is decided: either it sees a transaction that
            # rolls back, or one whose COMMIT has begun and may end either way.
            self._fence.check()
            cursor.execute("COMMIT")
            return result
        except BaseException:
            self._fence.close()
            roll_back(connection, cursor)
            raise


class AppendJob(WriterJob[Written]):
    """A write of nothing but entries, as most are.

    Where they go on in the log's last term, one statement is the whole transaction.
    Beside a busy reactor each further one would wait for the interpreter again.
    """

    def __init__(
        self,
        interaction: Callable[[Writer], Written],
        fence: Fence,
        writer: Writer,
        entries: tuple[Entry, ...],
    ) -> None:
        super().__init__(interaction, fence, writer, sync=True)
        self._entries = entries

    def __call__(self, connection: Connection) -> Written:
        writer, first, last = self._writer, self._entries[0], self._entries[-1]
        known = writer.journal
        if (
            known is None
            or known[1] != (first.index - 1, first.term)
            or known[1] != (last.index - len(self._entries), last.term)
        ):
            return super().__call__(connection)
        try:
            writer.synchronize(writer.cursor, sync=True)
            row = journal.as_row(self._entries)
            self._fence.check()
            writer.cursor.execute(journal.INSERT, row)
        except BaseException:
            self._fence.close()
            raise
        writer.journal = known[0], (last.index, last.term)
        return Written(0, (), flushed_index=known[0].applied_index)


class Flush(msgspec.Struct, frozen=True):
    """What the tables are to follow.

    :ivar index: of the last entry applied.
    :ivar records: whether their digest there is one to record.
    """

    index: int
    changes: Changes
    records: bool


class Writer:
    """What goes with the writer's connection.

    The machine's objects, and what is said of them here, are the reactor's between the
    transactions that use them.

    :ivar cursor: of the transaction in hand.
    :ivar objects: the machine's.
    :ivar applied_index: the last entry that they have had.
    :ivar version: that the group speaks there.
    :ivar owes_digest: that of the tables there is to be recorded.
    :ivar journal: its state and its end as the last :func:`perform` has left them, None
        where they have to be read.
    :ivar left_index: of an entry that memory was not enough for.
    :ivar entries_begun: how many entries they have been given, and
    :ivar entries_done: how many of those are applied.
    """

    cursor: Cursor
    objects: Tables

    def __init__(self) -> None:
        self.applied_index = 0
        self.version = versions.FIRST
        self.owes_digest = False
        self.left_index = 0
        self.journal: tuple[journal.State, tuple[int, int]] | None = None
        self.entries_begun = self.entries_done = 0
        self._begun = False
        self._sync: bool | None = None

    def begin(self, cursor: Cursor) -> Writer:
        """Go on with a transaction that has just begun."""
        if not self._begun:
            self._begun = True
            self.objects = Tables(cursor)
        self.cursor = cursor
        return self

    @property
    def tables(self) -> Tables:
        """The machine's objects, for the transaction in hand."""
        self.objects.cursor = self.cursor
        return self.objects

    def take(self) -> Flush:
        """Hand over what the tables lack; whoever may use the objects does so."""
        flush = Flush(self.applied_index, self.objects.take(), self.owes_digest)
        self.owes_digest = False
        return flush

    def glance(self, query: Callable[[Tables], T]) -> T:
        """Run a query over the objects in memory, from another thread.

        :raises NotInMemory: it needs more than these, or another entry came meanwhile,
            of which it may have seen a part.
        """
        before = self.entries_begun
        if not self._begun or self.entries_done != before:
            raise NotInMemory
        try:
            return query(Memory(self.objects))
        finally:
            # Whatever came of it then, an error too, may come from that part.
            if self.entries_begun != before:
                raise NotInMemory

    def synchronize(self, cursor: Cursor, sync: bool) -> None:
        """Make the next transaction sync, or not; it cannot change within one."""
        if sync is not self._sync:
            cursor.execute(f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}")
            self._sync = sync


class ReaderJob(Job[T]):
    """A query that sees one moment of the file, however many statements it takes."""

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
    """End the transaction, if SQLite has not done so by itself."""
    if connection.in_transaction:
        cursor.execute("ROLLBACK")


def perform(
    writer: Writer, write: Write, machine: Machine, fence: Fence, flush: Flush | None
) -> Written:
    """Append, keep the hard state, apply what is committed; within a transaction.

    :param flush: what the reactor's thread has handed over; without it the objects are
        this one's for as long as the transaction lasts, if it applies or flushes.
    :raises cartnet.replication.storage.journal.Damaged: an entry to apply is not what
        was written.
    """
    cursor = writer.cursor
    before, end = writer.journal or (journal.state(cursor), journal.last(cursor))
    if write.entries:
        journal.append(cursor, write.entries, before.commit_index, end)
        end = write.entries[-1].index, write.entries[-1].term
    effects = _Effects(flush=write.flush)
    if flush is None and (write.uses_objects or write.flush):
        if write.uses_objects:
            # Not through what is known from before: a Write of founders, say, has
            # nobody who would pass on the answers and admissions of what it applies.
            _apply_through(writer, write.commit_index, machine, fence, effects)
        tables = writer.tables
        # A search has written some of what has changed: then all of it must follow.
        if effects.flush or tables.change or tables.unwritten > OBJECTS_UNWRITTEN_MAX:
            flush = writer.take()
    if flush is not None:
        _follow(writer, flush, effects)
    flushed_index = before.applied_index if flush is None else flush.index
    after = journal.State(
        hard_state=write.hard_state or before.hard_state,
        commit_index=max(before.commit_index, write.commit_index, flushed_index),
        applied_index=flushed_index,
    )
    assert after.hard_state.term >= before.hard_state.term, "terms never fall"
    if after != before:
        journal.save(cursor, after)
    writer.journal = after, end
    if write.founders is not None:
        owner.save_founders(cursor, write.founders)
    if write.epoch:
        owner.save_epoch(cursor, write.epoch)
    if write.lives is not None:
        owner.save_lives(cursor, write.lives)
    if write.compact_through:
        assert write.compact_through <= after.applied_index
        journal.compact(cursor, write.compact_through)
    return Written(
        effects.applied_index,
        tuple(effects.answers),
        tuple(effects.admitted),
        tuple(effects.digests),
        effects.version,
        flushed_index,
    )


def _follow(writer: Writer, flush: Flush, effects: _Effects) -> None:
    """Have the tables hold what was applied, and their digest with them."""
    cursor, tables = writer.cursor, writer.objects
    tables.write(cursor, flush.changes)
    if flush.records:
        recorded = digest.record(cursor, tables, flush.index)
        effects.digests.append((flush.index, recorded))
    digest.save(cursor, tables)


@dataclass
class _Effects:
    """What came of some entries, besides changed objects; as in :class:`Written`.

    :ivar flush: whether the tables must follow within this transaction.
    """

    applied_index: int = 0
    answers: list[Applied] = field(default_factory=list)
    admitted: list[Admitted] = field(default_factory=list)
    digests: list[tuple[int, str]] = field(default_factory=list)
    version: int | None = None
    flush: bool = False


def apply(
    writer: Writer, entries: Iterable[Entry], machine: Machine
) -> tuple[Applied, ...]:
    """Apply entries in the reactor's thread, until one needs more than memory.

    Those that storage has a part in are left to a transaction. Nothing follows an entry
    whose digest is owed: the tables have to be flushed first.
    """
    applied = []
    attempt = writer.objects.attempt
    for entry in entries:
        index, command = entry.index, bytes(entry.command)
        assert index == writer.applied_index + 1, "entries are applied in order"
        if writer.owes_digest or index == writer.left_index or group_command(command):
            break
        answer = None
        try:
            if command != journal.NULL_COMMAND:
                answer = attempt(machine.apply, index, command)
        except NotInMemory:
            writer.left_index = index
            break
        writer.applied_index = index
        writer.owes_digest = digest.due(index, command, writer.version)
        applied.append(Applied(index, entry.term, answer))
    return tuple(applied)


def _apply_through(
    writer: Writer,
    commit_index: int,
    machine: Machine,
    fence: Fence,
    effects: _Effects,
) -> None:
    """Apply what is committed, as much as one transaction may."""
    effects.applied_index = writer.applied_index
    last_index = min(commit_index, writer.applied_index + APPLY_ENTRIES_MAX)
    if last_index <= writer.applied_index:
        return
    # Read back: a replica that is behind no longer has all of them in memory.
    entries = journal.entries(
        writer.cursor, writer.applied_index + 1, last_index, APPLY_BYTES_MAX
    )
    for entry in entries:
        # A crash between two statements would not be noticed before COMMIT otherwise.
        fence.check()
        _apply(writer, entry, machine, effects)


def _apply(writer: Writer, entry: Entry, machine: Machine, effects: _Effects) -> None:
    tables, command = writer.tables, bytes(entry.command)
    writer.entries_begun += 1
    answer = applying.apply(tables, entry.index, command, machine)
    # In this order: who has glanced at the entry must find the tables behind it.
    writer.applied_index = effects.applied_index = entry.index
    writer.entries_done += 1
    effects.answers.append(Applied(entry.index, entry.term, answer))
    if digest.due(entry.index, command, writer.version):
        # Here, not at the end: what is compared is the state after this entry.
        tables.flush()
        recorded = digest.record(writer.cursor, tables, entry.index)
        effects.digests.append((entry.index, recorded))
        effects.flush = True
    match group_command(command):
        case Admission(admit=name, file=file_id):
            owner.admit(writer.cursor, name, file_id)
            effects.admitted.append(Admitted(entry.term, name, file_id))
            effects.flush = True  # It must not be done again.
        case Roster() as roster:
            owner.save_roster(writer.cursor, roster)
            effects.flush = True
        case Upgrade():
            schema.keep(writer.cursor)
            effects.version = writer.version = group.version(tables)
            effects.flush = True
