"""A replica's disk: claimed, opened, written in whole transactions, closed or crashed.

One connection writes and one reads, each in a thread of its own, behind the
:class:`~cartnet.base.environment.Disk` that is handed in. Everything but
:meth:`Storage.claim` goes through its workers, so the same class runs on a simulated
disk.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from msgspec.structs import replace
from twisted.internet.defer import Deferred, fail, succeed
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.limits import (
    CACHE_BYTES_MAX,
    CACHE_ENTRIES_MAX,
    CHECKED_FIRST_BYTES_MAX,
)
from cartnet.replication.objects import group
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import (
    claims,
    digest,
    incoming_snapshot,
    journal,
    owner,
    schema,
    snapshot,
)
from cartnet.replication.storage.digest import Comparison, StateDamaged
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.replication.storage.read_ahead import newest_sessions, read_some
from cartnet.replication.storage.recovery import rosters
from cartnet.replication.storage.transaction import (
    AppendJob,
    Applied,
    Fence,
    Fenced,
    Flush,
    Job,
    ReaderJob,
    Write,
    Writer,
    WriterJob,
    Written,
    apply,
    perform,
)
from cartnet.shop.machines.state import Cart

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor, Disk, Worker
    from cartnet.replication.objects.machine import Machine
    from cartnet.replication.raft.messages import Entry, HardState, Life, Roster
    from cartnet.replication.storage.lock import FileLock
    from cartnet.replication.storage.snapshot import Snapshot

__all__ = [
    "Applied",
    "Closed",
    "Damaged",
    "Fenced",
    "Owner",
    "Recovered",
    "StartError",
    "StateDamaged",
    "Storage",
    "Write",
    "Written",
]

T = TypeVar("T")


@dataclass(frozen=True)
class Recovered:
    """What a file held when it was opened.

    :ivar base_index: entries through it are compacted away.
    :ivar term_runs: the first index of every term in the log, with that term.
    :ivar tail: the newest entries, oldest first, within the cache's bounds.
    :ivar commit_index: known to be committed, at least ``applied_index``.
    :ivar file_id: random, made with the file: a replaced file is another one.
    :ivar starts: how often a replica has started on it, this time included.
    :ivar lives: of the other members, as they were last met.
    :ivar founders: file ids of the group's first members by name; empty before.
    :ivar group_id: the group's founding id; None before its first command is applied.
    :ivar version: of the machine's tables.
    :ivar rosters: the applied one, if one was, and those behind it in the log.
    :ivar epoch: of the restore or recovery that it goes on from; 0 for none.
    :ivar mark: the epoch of the mark beside it, None without one.
    """

    hard_state: HardState
    last_index: int
    term_runs: tuple[tuple[int, int], ...]
    tail: tuple[Entry, ...]
    commit_index: int
    applied_index: int
    file_id: str
    founders: dict[str, str]
    group_id: str | None
    base_index: int = 0
    base_term: int = 0
    starts: int = 1
    lives: dict[str, Life] = field(default_factory=dict)
    version: int = versions.FIRST
    rosters: tuple[Roster, ...] = ()
    epoch: int = 0
    mark: int | None = None


def _undecodable(reason: Failure) -> NoReturn:
    """Call damage what a first statement meets: a definition that is no text, which
    SQLite quotes, and Python cannot decode."""
    reason.trap(UnicodeDecodeError)
    raise Damaged("a definition is no text") from None


class Closed(Exception):
    """The storage has been closed: no more reads and writes."""


class Storage:
    """One replica's file.

    The order is :meth:`claim` (where there is a real file system), :meth:`open`, any
    number of reads and writes, then :meth:`close` or :meth:`crash`, after which
    another Storage may open the file.

    :ivar flushed_index: the tables hold what was applied through it.
    :ivar unchecked: it was opened without a look at its rows, and no recount has found
        them right since.
    """

    def __init__(
        self,
        path: Path,
        disk: Disk,
        machine: Machine,
        owner: Owner,
        token_bytes: Callable[[int], bytes],
        checked_first_bytes: int = CHECKED_FIRST_BYTES_MAX,
    ) -> None:
        """Touch nothing yet.

        :param token_bytes: chance, for the id of a fresh file.
        :param checked_first_bytes: a file that holds more is opened unchecked.
        """
        self._checked_first_bytes = checked_first_bytes
        self._path = path
        self._disk = disk
        self._machine = machine
        self._owner = owner
        self._token_bytes = token_bytes
        self._fence = Fence()
        self._behind = Writer()
        self.flushed_index = 0
        # How many writes in hand use the machine's objects; the reactor may not then.
        self._taking = 0
        # How many keep lives or founders; nothing may be answered ahead of these.
        self._promising = 0
        # Applied, but in no write yet; and the last one that went ahead of its own.
        self._unlogged: list[Entry] = []
        self._logged_index = 0
        self._cut: tuple[Flush, Deferred[Written]] | None = None
        self._mark: int | None = None
        self._unread: list[str] = []
        self._incoming = incoming_snapshot.Incoming()
        self._writer: Worker | None = None
        self._reader: Worker | None = None
        self._passing: list[Worker] = []
        self._lock: FileLock | None = None
        self._crashed = self.unchecked = False
        self._ending = False
        self._ended = False
        self._waiting_for_end: list[Deferred[None]] = []

    def claim(self) -> None:
        """Make the folder, lock the file for this process, and look whose it is.

        Blocks for a moment; meant for before the reactor runs.

        :raises StartError: the replica cannot start; one line says what to do.
        """
        assert self._lock is None, "a file is claimed once"
        self._lock = claims.claim(self._path, self._owner)

    def open(self) -> Deferred[Recovered]:
        """Open or make the file and read what a replica needs to go on.

        Fails with :class:`StartError` where the file is another's, and with
        :class:`Damaged` where anything in it is not what was written.
        """
        assert self._writer is None, "a storage is opened once"
        if self._ending:
            return self._refuse()
        self._writer = self._disk.open(self._path, read_only=False)
        recovered = self._run(self._writer, self._writer_job(self._recover, sync=True))
        recovered.addErrback(_undecodable)
        return recovered.addCallback(self._open_reader)

    def write(self, write: Write) -> Deferred[Written]:
        """Commit one Ready in one transaction, and apply what is committed.

        Writes commit in the order in which they are asked for. A failed one fails its
        Deferred and all later ones; the file then holds the state before it.
        """
        if self._ending:
            return self._refuse()
        if write.flush or write.uses_objects:
            self.write_cut()
        takes = write.uses_objects or (write.flush and self._taking > 0)
        flush = self._behind.take() if write.flush and not takes else None
        written = self._perform(write, flush, takes=takes)
        if write.lives is not None or write.founders is not None:
            self._promising += 1
            written.addCallback(self._promised)
        return written

    def _perform(
        self, write: Write, flush: Flush | None, *, takes: bool = False
    ) -> Deferred[Written]:
        if write.entries:
            if (logged := self._logged_index - write.entries[0].index + 1) > 0:
                write = replace(write, entries=write.entries[logged:])
        elif self._unlogged:
            # In the file the tables are never ahead of the log.
            write = replace(write, entries=tuple(self._unlogged), sync=True)
            self._logged_index = write.entries[-1].index
        self._unlogged.clear()
        interaction = partial(
            perform,
            write=write,
            machine=self._machine,
            fence=self._fence,
            flush=flush,
        )
        if write.entries and write == Write(None, write.entries):
            assert self._writer is not None, "opened first"
            job = AppendJob(interaction, self._fence, self._behind, write.entries)
            return self._run(self._writer, job)
        begin = self._write_tables if takes else self._write
        return begin(interaction, sync=write.sync).addCallback(self._written)

    def _promised(self, written: Written) -> Written:
        self._promising -= 1
        return written

    def cut(self) -> Deferred[Written]:
        """Put aside what the tables lack as of now; fire once they hold it.

        It is written by :meth:`write_cut`, or ahead of whatever needs the tables.
        """
        assert not self._taking, "the objects are the reactor's"
        self.write_cut()
        written: Deferred[Written] = Deferred()
        self._cut = self._behind.take(), written
        return written

    def write_cut(self) -> None:
        """Have the tables hold what was :meth:`cut`, if anything waits."""
        if self._cut is not None:
            (flush, written), self._cut = self._cut, None
            self._perform(Write(sync=False, flush=True), flush).chainDeferred(written)

    def mark(self, epoch: int) -> Deferred[None]:
        """Have a mark (:mod:`~cartnet.replication.storage.join_marker`), ahead of all
        later writes."""
        if self._mark is not None and self._mark >= epoch:
            return succeed(None)
        self._mark = epoch
        return self._write(lambda _: self._disk.mark(self._path, epoch), sync=False)

    def _written(self, written: Written) -> Written:
        self.flushed_index = written.flushed_index
        return written

    def apply(
        self, entries: Sequence[Entry], written_index: int
    ) -> tuple[Applied, ...]:
        """Apply the next entries here and now, as far as memory is enough for them.

        Those that are left need a :meth:`write`. While one uses the objects, all are.

        :param written_index: the last entry that has been in a write. The next write
            with entries has to bring all that are applied behind it.
        """
        if self._taking or self._promising or self._ending:
            return ()
        try:
            applied = apply(self._behind, entries, self._machine)
        except BaseException:
            self._fence.close()  # The objects may have half of an entry.
            raise
        if applied and applied[-1].index > written_index:
            logged = max(0, written_index - applied[0].index + 1)
            self._unlogged += entries[logged : len(applied)]
        return applied

    @property
    def owes_digest(self) -> bool:
        """Whether the tables have to be cut or flushed before more is applied."""
        return self._behind.owes_digest

    @property
    def flushed(self) -> bool:
        """Whether the tables hold all that was applied."""
        return self.flushed_index == self._behind.applied_index

    def flush(self) -> Deferred[Written]:
        """Have the tables hold all that is applied: they follow behind."""
        return self.write(Write(sync=False, flush=True))

    def _write(self, interaction: Callable[[Writer], T], *, sync: bool) -> Deferred[T]:
        if self._ending:
            return self._refuse()
        assert self._writer is not None, "opened first"
        return self._run(self._writer, self._writer_job(interaction, sync=sync))

    def _write_tables(
        self, interaction: Callable[[Writer], T], *, sync: bool
    ) -> Deferred[T]:
        """Run what uses the machine's objects: they are the writer's meanwhile."""

        def done(result: T | Failure) -> T | Failure:
            self._taking -= 1
            return result

        self.write_cut()
        self._taking += 1
        return self._write(interaction, sync=sync).addBoth(done)

    @property
    def may_read_ahead(self) -> bool:
        """Whether there is more to :meth:`read_ahead`, and nobody uses the objects."""
        return bool(self._unread) and not self._taking

    def read_ahead(self) -> Deferred[None]:
        """Bring some of the objects into memory that are likely to be needed."""
        return self._write_tables(partial(read_some, sessions=self._unread), sync=False)

    def glance(self, query: Callable[[Tables], T]) -> T:
        """Run a query here and now, over what the writer has in memory.

        :raises NotInMemory: that does not answer it: read it.
        """
        return self._behind.glance(query)

    def read(self, query: Callable[[Cursor], T]) -> Deferred[T]:
        """Run a query over one moment of the file, beside the writer.

        It sees of what was applied as much as was flushed. Cancelling the Deferred
        forgets the answer; the query itself goes on. Once a write has failed, nothing
        is heard of it.
        """
        if self._ending:
            return self._refuse()
        assert self._reader is not None, "opened first"
        return self._run(self._reader, ReaderJob(query, self._fence))

    def read_objects(
        self, query: Callable[[Tables], T], failed: Callable[[Failure], object]
    ) -> Deferred[T]:
        """Run a query over all that is applied by now, beside the writer.

        The objects that it reads stay in memory, for a :meth:`glance` the next time.

        :param failed: told if the tables cannot be written first.
        """
        objects = self._behind.objects
        generation = None if self._taking else objects.generation

        def run(cursor: Cursor) -> tuple[Tables, T]:
            tables = Tables(cursor)
            return tables, query(tables)

        def keep(ran: tuple[Tables, T]) -> T:
            if not self._taking and objects.generation == generation:
                objects.adopt(ran[0])
            return ran[1]

        flushed: Deferred[Any] = succeed(None) if self.flushed else self.flush()
        flushed.addErrback(failed)
        return flushed.addCallback(lambda _: self.read(run)).addCallback(keep)

    def read_entries(
        self, first_index: int, last_index: int, bytes_max: int
    ) -> Deferred[tuple[Entry, ...]]:
        """Read log entries, both ends included: as many as fit, at least the first.

        Fails with :class:`Damaged` where one is missing or not what was written.
        """
        return self.read(
            partial(
                journal.entries,
                first_index=first_index,
                last_index=last_index,
                bytes_max=bytes_max,
            )
        )

    def file_bytes(self) -> int:
        """Return the size of the file with its write-ahead log; 0 where it has none."""
        return sum(
            path.stat().st_size
            for path in (self._path, self._path.with_name(f"{self._path.name}-wal"))
            if path.exists()
        )

    def snapshot(self) -> Deferred[Snapshot]:
        """Copy the machine's tables out as they are, beside writers and readers."""
        return self._pass(snapshot.take)

    def recount(self) -> Deferred[Comparison]:
        """Hold the tables, as they are on the disk, against their digest.

        Beside writers and readers, and ended by :meth:`close`, since it takes seconds
        for a million rows. The connection is a fresh one: it has no pages in memory,
        which might be right where those on the disk are not.
        """

        def check() -> None:
            self._check_goes_on()
            self._disk.rest()

        def recounted(comparison: Comparison) -> Comparison:
            if comparison.difference is None:
                self.unchecked = False
            return comparison

        return self._pass(partial(digest.compare, check=check)).addCallback(recounted)

    def examine(self) -> Deferred[Comparison]:
        """Recount for a replica that has failed: also behind a write that has."""

        def check() -> None:
            if self._ending:
                raise Closed

        return self._pass(partial(digest.compare, check=check), Fence())

    def _check_goes_on(self) -> None:
        """:raises Closed, Fenced: nobody waits any more for what takes long."""
        self._fence.check()
        if self._ending:
            raise Closed

    def _pass(
        self, query: Callable[[Cursor], T], fence: Fence | None = None
    ) -> Deferred[T]:
        """Run a long query on a connection, and in a thread, of its own."""
        if self._ending:
            return self._refuse()
        worker = self._disk.open(self._path, read_only=True)
        self._passing.append(worker)

        def passed(result: T | Failure) -> Any:
            if worker not in self._passing:
                return result  # The storage is being closed, and this worker with it.
            self._passing.remove(worker)
            return worker.close().addCallback(lambda _: result)

        passing = self._run(worker, ReaderJob(query, fence or self._fence))
        return passing.addErrback(_undecodable).addBoth(passed)

    def stage(self, part: int, rows: bytes) -> Deferred[None]:
        """Keep a part of a snapshot that has come; part 0 forgets all before."""

        stage = partial(self._incoming.stage, part=part, rows=rows)
        return self._write(stage, sync=False)

    def install(
        self,
        last_index: int,
        last_term: int,
        founders: dict[str, str],
        expected_digest: str,
        version: int,
        roster: Roster | None = None,
    ) -> Deferred[bool]:
        """Put the parts that have come in place of tables and log; synced.

        Ended by :meth:`close`, since it takes seconds for a million rows.

        :return: whether that was done. Where the rows differ from their digest, the
            parts are dropped, and the file stays as it was: it is not the damaged one.
        """
        install = partial(
            self._incoming.install,
            last_index=last_index,
            last_term=last_term,
            founders=founders,
            expected_digest=expected_digest,
            version=version,
            roster=roster,
            check=self._check_goes_on,
        )
        # In a transaction of its own: what an unsound snapshot does is taken back.
        flushed = self.flush()
        if roster is not None:
            flushed.addCallback(lambda _: self.mark(0))
        installed = flushed.addCallback(
            lambda _: self._write_tables(install, sync=True)
        )
        return installed.addCallback(self._installed)

    def _installed(self, done: bool) -> bool:
        self.flushed_index = self._behind.applied_index
        return done

    def close(self) -> Deferred[None]:
        """Finish what is in hand, close the file, give the lock back, then fire.

        Reads and writes asked for later fail with :class:`Closed`.
        """
        if self._reader is not None and not self._ending:
            # In vain where a write has failed before.
            self.flush().addErrback(lambda _: None)
        return self._end()

    def crash(self) -> Deferred[None]:
        """Stop as a killed process does.

        No transaction reaches COMMIT after this returns; one whose COMMIT has begun
        may end either way, as under a real kill. What is pending or asked for later
        never hears. Fires once threads and connections are gone and the lock is free.
        """
        self._crashed = True
        self._fence.close()
        if not self._ended:
            for worker in (self._writer, self._reader, *self._passing):
                if worker is not None:
                    worker.interrupt()
        return self._end()

    def set_aside(self) -> Path:
        """Move the closed file away, so that a new one takes its place; say where to.

        It is kept: an operator may want to know what has become of it. The database
        goes first: without its write-ahead log it would be a sound older copy. A log
        that a kill leaves behind is nobody's: SQLite drops it with the next database.
        """
        assert self._ended, "crashed or closed first"
        for number in count(1):
            aside = self._path.with_name(f"{self._path.name}.set-aside-{number}")
            if not aside.exists():
                break
        for suffix in ("", "-wal", "-shm"):
            source = self._path.with_name(self._path.name + suffix)
            if source.exists():
                source.rename(aside.with_name(aside.name + suffix))
        sync_folder(self._path.parent)
        return aside

    def _writer_job(
        self, interaction: Callable[[Writer], T], *, sync: bool
    ) -> WriterJob[T]:
        return WriterJob(interaction, self._fence, self._behind, sync=sync)

    def _recover(self, writer: Writer) -> Recovered:
        cursor, tables = writer.cursor, writer.tables
        if owner.is_fresh(cursor):
            owner.create(cursor, self._owner, self._token_bytes)
            journal.create(cursor)
            incoming_snapshot.create(cursor)
        else:
            owner.check(cursor, self._owner, str(self._path))
            schema.check(cursor)
            owner.renew(cursor, self._owner)
            incoming_snapshot.forget(cursor)
        create(cursor, self._machine.kinds)
        self.unchecked = not digest.open_tables(
            cursor, bytes_max=self._checked_first_bytes, check=self._check_goes_on
        )
        schema.keep(cursor)
        if Cart in self._machine.kinds:
            self._unread = newest_sessions(cursor)
        state = journal.state(cursor)
        writer.applied_index = state.applied_index
        writer.version = group.version(tables)
        starts = owner.count_start(cursor)
        meta = owner.read(cursor)
        base_index, base_term = journal.base(cursor)
        last_index, last_term = journal.last(cursor)
        term_runs = journal.term_runs(cursor)
        commit_index = max(state.commit_index, state.applied_index)
        if last_index < commit_index:
            raise Damaged(f"{self._path}: committed entries are missing from the log")
        if state.applied_index < base_index or state.hard_state.term < last_term:
            # Each row has its checksum, but pages may be of different times.
            raise Damaged(f"{self._path}: the row of hard_state is older than the log")
        return Recovered(
            hard_state=state.hard_state,
            base_index=base_index,
            base_term=base_term,
            last_index=last_index,
            term_runs=term_runs,
            tail=journal.tail(cursor, CACHE_ENTRIES_MAX, CACHE_BYTES_MAX),
            commit_index=commit_index,
            applied_index=state.applied_index,
            file_id=meta["file_id"],
            founders=owner.founders(meta),
            group_id=group.founding_id(tables),
            starts=starts,
            lives=owner.lives(meta),
            rosters=rosters(cursor),
            epoch=owner.epoch(meta),
            mark=self._disk.marked(self._path),
            version=writer.version,
        )

    def _open_reader(self, recovered: Recovered) -> Recovered:
        self.flushed_index = recovered.applied_index
        self._mark = recovered.mark
        if not self._ending:
            self._reader = self._disk.open(self._path, read_only=True)
        return recovered

    def _run(self, worker: Worker, job: Job[T]) -> Deferred[T]:
        """Run a job for somebody who may have gone when it ends, or been killed."""
        heard: Deferred[T] = Deferred()

        def done(result: T | Failure) -> None:
            if self._crashed or heard.called:
                return
            if not isinstance(result, Failure):
                heard.callback(result)
            elif not (isinstance(job, ReaderJob) and result.check(Fenced)):
                heard.errback(result)
            # Else a write has failed, and will say why, which ends the replica. A read
            # behind it may be over first, and knows less: was it the sync?

        worker.run(job).addBoth(done)
        return heard

    def _refuse(self) -> Deferred[Any]:
        return Deferred() if self._crashed else fail(Closed())

    def _end(self) -> Deferred[None]:
        if self._ended:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._waiting_for_end.append(waiting)
        if not self._ending:
            self._ending = True
            Deferred.fromCoroutine(self._close_workers()).addBoth(self._release)
        return waiting

    async def _close_workers(self) -> None:
        # The reader first: the last connection of a file to go copies its WAL, and a
        # read-only one cannot.
        try:
            while self._passing:
                await self._passing.pop().close()
            if self._reader is not None:
                await self._reader.close()
        finally:
            if self._writer is not None:
                await self._writer.close()

    def _release(self, result: Failure | None) -> None:
        self._ended = True
        if self._lock is not None:
            self._lock.release()
        waiting, self._waiting_for_end = self._waiting_for_end, []
        for end in waiting:
            end.callback(result)
