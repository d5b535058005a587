"""The interface to a replica's database: open, write, read, close and crash.

One connection writes and one reads, each in its own thread. Except in
:meth:`Storage.claim`, the connections go through the injected
:class:`~cartnet.base.environment.Disk`, so the same class runs in the simulator.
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
    STARTUP_SCRUB_BYTES_MAX,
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
from cartnet.replication.storage.digest import ScrubResult, StateDamaged
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.open_files import FileLostError, OpenFiles
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.replication.storage.recovery import read_configurations
from cartnet.replication.storage.traces import QUARANTINE_INFIX, Traces
from cartnet.replication.storage.transaction import (
    AppendJob,
    AppliedEntry,
    Fence,
    Fenced,
    Flush,
    Job,
    ReaderJob,
    Write,
    WriteResult,
    WriterJob,
    WriterState,
    apply,
    perform,
)

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor, Disk, Worker
    from cartnet.replication.objects.machine import Machine, ReadAhead
    from cartnet.replication.raft.messages import (
        ClusterConfiguration,
        Entry,
        HardState,
        Incarnation,
    )
    from cartnet.replication.storage.lock import FileLock
    from cartnet.replication.storage.snapshot import Snapshot

__all__ = [
    "AppliedEntry",
    "Damaged",
    "Fenced",
    "Owner",
    "RecoveredState",
    "StartError",
    "StateDamaged",
    "Storage",
    "StorageClosedError",
    "Write",
    "WriteResult",
]

T = TypeVar("T")


@dataclass(frozen=True)
class RecoveredState:
    """The state that a database held when it was opened.

    :ivar base_index: the last compacted index.
    :ivar term_runs: ``(first index, term)`` for each term in the log.
    :ivar tail: the most recent entries that fit in the cache, oldest first.
    :ivar commit_index: an index known to be committed; at least ``applied_index``.
    :ivar file_id: the random database id, chosen when the database was created.
    :ivar starts: how often a replica has started with this database, including now.
    :ivar incarnations: the last known incarnation of each other member.
    :ivar founders: the registered database ids by replica; empty before the bootstrap.
    :ivar group_id: the group's original id; None until its first command is applied.
    :ivar version: the format version of the state tables.
    :ivar configurations: the applied cluster configuration, if any, and later ones.
    :ivar epoch: the epoch of the last restore or recovery, or 0.
    :ivar marker_epoch: the epoch in the join marker (the file which records that the
        replica has joined its group), or None if there is no marker.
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
    incarnations: dict[str, Incarnation] = field(default_factory=dict)
    version: int = versions.FIRST
    configurations: tuple[ClusterConfiguration, ...] = ()
    epoch: int = 0
    marker_epoch: int | None = None


def _raise_undecodable(reason: Failure) -> NoReturn:
    """Convert a ``UnicodeDecodeError`` to :class:`Damaged`.

    It occurs when an SQLite error quotes a table definition that is not valid text.
    """
    reason.trap(UnicodeDecodeError)
    raise Damaged("a table definition is not valid text") from None


def _existing_parts(database: Path) -> dict[str, Path]:
    """Return those of a database's files that exist, by the suffix of their names."""
    suffixes = ("", "-wal", "-shm")
    parts = {each: database.with_name(database.name + each) for each in suffixes}
    return {suffix: path for suffix, path in parts.items() if path.exists()}


class StorageClosedError(Exception):
    """The storage is closed and accepts no more reads or writes."""


class Storage:
    """One replica's database.

    Call :meth:`claim` (on a real file system), then :meth:`open`, then any reads and
    writes, and finally :meth:`close` or :meth:`crash`. After that another ``Storage``
    may open the file.

    :ivar flushed_index: the last index whose effects are in the tables.
    :ivar is_unverified: True until the tables have been checked for damage (scrubbed)
        for the first time since the database was opened.
    :ivar traces: the files beside the database that show that it once had data.
    """

    def __init__(
        self,
        path: Path,
        disk: Disk,
        machine: Machine,
        owner: Owner,
        token_bytes: Callable[[int], bytes],
        startup_scrub_bytes: int = STARTUP_SCRUB_BYTES_MAX,
    ) -> None:
        """Prepare the storage without touching the disk.

        :param token_bytes: generates the random id of a new database.
        :param startup_scrub_bytes: a database above this size is opened without being
            checked for damage first.
        """
        self._startup_scrub_bytes = startup_scrub_bytes
        self._path = path
        self._disk = disk
        self._machine = machine
        self._owner = owner
        self._token_bytes = token_bytes
        self.traces = Traces(path, owner, disk)
        self._has_data_marker = False
        self._open_files: OpenFiles | None = None
        self._has_lost_files = False
        self._fence = Fence()
        self._writer_state = WriterState()
        self.flushed_index = 0
        # The number of pending writes that use the cache. The reactor thread must not
        # use it meanwhile.
        self._cache_writes = 0
        # The number of pending writes of incarnations or storage ids. No entry may be
        # applied, and so answered, before they are durable.
        self._membership_writes = 0
        # Entries that are applied but not yet in any write, and the index of the last
        # such entry that a flush had to write to the log early.
        self._unlogged: list[Entry] = []
        self._logged_index = 0
        self._captured_flush: tuple[Flush, Deferred[WriteResult]] | None = None
        self._marker_epoch: int | None = None
        self._read_ahead: ReadAhead | None = None
        self._incoming = incoming_snapshot.IncomingSnapshot()
        self._writer: Worker | None = None
        self._reader: Worker | None = None
        self._scan_workers: list[Worker] = []
        self._lock: FileLock | None = None
        self._crashed = self.is_unverified = False
        self._is_closing = False
        self._is_closed = False
        self._close_waiters: list[Deferred[None]] = []

    def claim(self) -> None:
        """Create the folder, lock the database and check its owner.

        This blocks briefly, so call it before the reactor starts.

        :raises StartError: if the replica cannot start.
        """
        assert self._lock is None, "a file is claimed once"
        self._lock = claims.claim(self._path, self._owner)

    def open(self) -> Deferred[RecoveredState]:
        """Open or create the database, and read the replica's state.

        Fails with :class:`StartError` if the database has another owner or foreign
        tables, and with :class:`Damaged` if it is damaged.
        """
        assert self._writer is None, "a storage is opened once"
        if self._is_closing:
            return self._fail_closed()
        self._writer = self._disk.open(self._path, read_only=False)
        recovered = self._run(self._writer, self._writer_job(self._recover, sync=True))
        recovered.addErrback(_raise_undecodable)
        return recovered.addCallback(self._open_reader)

    def write(self, write: Write) -> Deferred[WriteResult]:
        """Store one batch of Raft's output atomically, and apply committed entries.

        Writes commit in the order in which they are requested. If one fails, all later
        ones fail too, and the database keeps the state that it had before the failed
        write.
        """
        if self._is_closing:
            return self._fail_closed()
        if write.flush or write.uses_objects:
            self.write_captured()
        uses_cache = write.uses_objects or (write.flush and self._cache_writes > 0)
        flush = (
            self._writer_state.take_flush() if write.flush and not uses_cache else None
        )
        written = self._perform(write, flush, uses_cache=uses_cache)
        if write.lives is not None or write.founders is not None:
            self._membership_writes += 1
            written.addCallback(self._on_membership_written)
        return written

    def _perform(
        self, write: Write, flush: Flush | None, *, uses_cache: bool = False
    ) -> Deferred[WriteResult]:
        if write.entries:
            if (logged := self._logged_index - write.entries[0].index + 1) > 0:
                write = replace(write, entries=write.entries[logged:])
        elif self._unlogged:
            # On disk, the tables must never be ahead of the log.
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
            assert self._writer is not None, "open() must be called first"
            job = AppendJob(interaction, self._fence, self._writer_state, write.entries)
            return self._run(self._writer, job)
        begin = self._write_tables if uses_cache else self._write
        return begin(interaction, sync=write.sync).addCallback(self._on_written)

    def _on_membership_written(self, written: WriteResult) -> WriteResult:
        self._membership_writes -= 1
        return written

    def capture_flush(self) -> Deferred[WriteResult]:
        """Capture the unflushed changes now, and fire once they are written.

        They are written by :meth:`write_captured`, or before anything that needs the
        tables.
        """
        assert not self._cache_writes, "the writer thread is using the cache"
        self.write_captured()
        written: Deferred[WriteResult] = Deferred()
        self._captured_flush = self._writer_state.take_flush(), written
        return written

    def write_captured(self) -> None:
        """Write the changes from :meth:`capture_flush`, if any are waiting."""
        if self._captured_flush is not None:
            (flush, written), self._captured_flush = self._captured_flush, None
            self._perform(Write(sync=False, flush=True), flush).chainDeferred(written)

    def write_join_marker(self, epoch: int) -> Deferred[None]:
        """Write the join marker, unless it already records this epoch or a later one.

        The marker is a file which records that the replica has joined its group. It is
        written before any write that is requested after this call.
        """
        if self._marker_epoch is not None and self._marker_epoch >= epoch:
            return succeed(None)
        self._marker_epoch = epoch
        return self._write(
            lambda _: self._disk.write_join_marker(self._path, epoch), sync=False
        )

    def write_data_marker(self) -> Deferred[None]:
        """Record, before all later writes, that the replica's group has had data."""
        if self._has_data_marker:
            return succeed(None)
        self._has_data_marker = True
        return self._write(lambda _: self.traces.write_marker(), sync=False)

    def delete_start_empty_file(self) -> Deferred[None]:
        """Withdraw the operator's permission to start the group without data."""
        path = self.traces.start_empty_file
        return self._write(lambda _: self._disk.delete_marker(path), sync=False)

    def check_files(self) -> None:
        """Check that the open database's files are still in the data folder.

        :raises FileLostError: if one was deleted, moved or replaced.
        """
        assert self._open_files is not None, "open() must be called first"
        try:
            self._open_files.check()
        except FileLostError:
            self._has_lost_files = True
            raise

    def _on_written(self, written: WriteResult) -> WriteResult:
        self.flushed_index = written.flushed_index
        return written

    def apply(
        self, entries: Sequence[Entry], written_index: int
    ) -> tuple[AppliedEntry, ...]:
        """Apply entries in the reactor thread until one misses the cache.

        The remaining entries must be applied through :meth:`write`. Nothing is applied
        while a write uses the cache.

        :param written_index: the last index that has been passed to :meth:`write`. The
            next write with entries must include all applied entries after it.
        """
        if self._cache_writes or self._membership_writes or self._is_closing:
            return ()
        try:
            applied = apply(self._writer_state, entries, self._machine)
        except BaseException:
            self._fence.close()  # The cache may hold a half-applied entry.
            raise
        if applied and applied[-1].index > written_index:
            logged = max(0, written_index - applied[0].index + 1)
            self._unlogged += entries[logged : len(applied)]
        return applied

    @property
    def is_digest_due(self) -> bool:
        """Whether a flush must record the digest before more entries are applied."""
        return self._writer_state.is_digest_due

    @property
    def minimum_version(self) -> int:
        """The format version that the group's clients must support, or 0."""
        return self._writer_state.minimum_version

    @property
    def flushed(self) -> bool:
        """Whether the tables contain all applied entries."""
        return self.flushed_index == self._writer_state.applied_index

    def flush(self) -> Deferred[WriteResult]:
        """Write all applied changes to the tables."""
        return self.write(Write(sync=False, flush=True))

    def _write(
        self, interaction: Callable[[WriterState], T], *, sync: bool
    ) -> Deferred[T]:
        if self._is_closing:
            return self._fail_closed()
        assert self._writer is not None, "open() must be called first"
        return self._run(self._writer, self._writer_job(interaction, sync=sync))

    def _write_tables(
        self, interaction: Callable[[WriterState], T], *, sync: bool
    ) -> Deferred[T]:
        """Run a transaction that has exclusive use of the object cache."""

        def done(result: T | Failure) -> T | Failure:
            self._cache_writes -= 1
            return result

        self.write_captured()
        self._cache_writes += 1
        return self._write(interaction, sync=sync).addBoth(done)

    @property
    def may_read_ahead(self) -> bool:
        """Whether :meth:`read_ahead` has work left and no write is using the cache."""
        return self._read_ahead is not None and not self._cache_writes

    def read_ahead(self) -> Deferred[None]:
        """Preload the next batch of objects that the state machine expects to need."""
        return self._write_tables(self._load_batch, sync=False)

    def _load_batch(self, writer: WriterState) -> None:
        if self._read_ahead is not None and not self._read_ahead(writer.tables):
            self._read_ahead = None

    def read_cached(self, query: Callable[[Tables], T]) -> T:
        """Run a query synchronously on the object cache.

        :raises NotInMemory: on a cache miss. Use :meth:`read_objects` then.
        """
        return self._writer_state.read_cached(query)

    def read(self, query: Callable[[Cursor], T]) -> Deferred[T]:
        """Run a query in one transaction on the reader connection.

        It sees only flushed changes. Cancelling the Deferred discards the result but
        does not stop the query. After a write has failed, the Deferred never fires.
        """
        if self._is_closing:
            return self._fail_closed()
        assert self._reader is not None, "open() must be called first"
        return self._run(self._reader, ReaderJob(query, self._fence))

    def read_objects(
        self, query: Callable[[Tables], T], on_flush_error: Callable[[Failure], object]
    ) -> Deferred[T]:
        """Flush the applied state, then run a query on the reader connection.

        The objects that it reads are cached for :meth:`read_cached`.

        :param on_flush_error: called if the flush fails.
        """
        objects = self._writer_state.objects
        generation = None if self._cache_writes else objects.generation

        def run(cursor: Cursor) -> tuple[Tables, T]:
            tables = Tables(cursor)
            return tables, query(tables)

        def cache_objects(ran: tuple[Tables, T]) -> T:
            if not self._cache_writes and objects.generation == generation:
                objects.merge_cache(ran[0])
            return ran[1]

        flushed: Deferred[Any] = succeed(None) if self.flushed else self.flush()
        flushed.addErrback(on_flush_error)
        return flushed.addCallback(lambda _: self.read(run)).addCallback(cache_objects)

    def read_entries(
        self, first_index: int, last_index: int, bytes_max: int
    ) -> Deferred[tuple[Entry, ...]]:
        """Read an inclusive range of entries: as many as fit, but at least one.

        Fails with :class:`Damaged` if an entry is missing or fails its checksum.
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
        """Return the size of the database and its WAL, or 0 if they do not exist."""
        return sum(
            path.stat().st_size
            for path in (self._path, self._path.with_name(f"{self._path.name}-wal"))
            if path.exists()
        )

    def snapshot(self) -> Deferred[Snapshot]:
        """Take a snapshot of the flushed tables, without blocking reads or writes."""
        return self._run_scan(snapshot.take)

    def scrub(self) -> Deferred[ScrubResult]:
        """Verify the tables on disk against their digest.

        This takes seconds per million rows, so it runs alongside reads and writes, and
        :meth:`close` cancels it. It uses a new connection, because cached pages could
        hide damage on disk.
        """

        def check() -> None:
            self._raise_if_stopped()
            self._disk.yield_to_threads()

        def on_scrubbed(result: ScrubResult) -> ScrubResult:
            if result.difference is None:
                self.is_unverified = False
            return result

        return self._run_scan(partial(digest.scrub, check=check)).addCallback(
            on_scrubbed
        )

    def scrub_after_failure(self) -> Deferred[ScrubResult]:
        """Check the database for damage, even after a failed write has stopped it."""

        def check() -> None:
            if self._is_closing:
                raise StorageClosedError

        return self._run_scan(partial(digest.scrub, check=check), Fence())

    def _raise_if_stopped(self) -> None:
        """Raise an error to end a long job if the storage has failed or is closing."""
        self._fence.check()
        if self._is_closing:
            raise StorageClosedError

    def _run_scan(
        self, query: Callable[[Cursor], T], fence: Fence | None = None
    ) -> Deferred[T]:
        """Run a long query on its own connection and thread."""
        if self._is_closing:
            return self._fail_closed()
        worker = self._disk.open(self._path, read_only=True)
        self._scan_workers.append(worker)

        def on_done(result: T | Failure) -> Any:
            if worker not in self._scan_workers:
                return result  # The storage is closing, and closes this worker too.
            self._scan_workers.remove(worker)
            return worker.close().addCallback(lambda _: result)

        scan = self._run(worker, ReaderJob(query, fence or self._fence))
        return scan.addErrback(_raise_undecodable).addBoth(on_done)

    def stage(self, part: int, rows: bytes) -> Deferred[None]:
        """Store a received snapshot part. Part 0 discards all earlier parts."""

        stage = partial(self._incoming.stage, part=part, rows=rows)
        return self._write(stage, sync=False)

    def install(
        self,
        last_index: int,
        last_term: int,
        founders: dict[str, str],
        expected_digest: str,
        version: int,
        configuration: ClusterConfiguration | None = None,
    ) -> Deferred[bool]:
        """Durably replace the tables and the log with the staged snapshot.

        This takes seconds per million rows, so :meth:`close` cancels it.

        :return: whether the snapshot was installed. One that does not match its digest
            is discarded, and the database is unchanged.
        """
        install = partial(
            self._incoming.install,
            last_index=last_index,
            last_term=last_term,
            founders=founders,
            expected_digest=expected_digest,
            version=version,
            configuration=configuration,
            check=self._raise_if_stopped,
        )
        # Flush in a separate transaction, because the installation's transaction is
        # rolled back if the snapshot is invalid.
        flushed = self.flush()
        if configuration is not None:
            flushed.addCallback(lambda _: self.write_join_marker(0))
        installed = flushed.addCallback(
            lambda _: self._write_tables(install, sync=True)
        )
        return installed.addCallback(self._on_installed)

    def _on_installed(self, done: bool) -> bool:
        self.flushed_index = self._writer_state.applied_index
        return done

    def close(self) -> Deferred[None]:
        """Finish pending work, close the database and release the lock.

        Later reads and writes fail with :class:`StorageClosedError`.
        """
        if self._reader is not None and not self._is_closing:
            # This fails harmlessly if an earlier write has failed.
            self.flush().addErrback(lambda _: None)
        return self._shut_down()

    def crash(self) -> Deferred[None]:
        """Stop as if the process had been killed.

        No transaction starts to commit after this returns. One that is already
        committing may or may not succeed. Pending and later operations never fire. The
        result fires once the threads and connections are gone and the lock is free.
        """
        self._crashed = True
        self._fence.close()
        # Do not interrupt SQLite if files were lost. That would also abort the final
        # checkpoint, which is the last chance to save the writes in a deleted WAL.
        if not (self._is_closed or self._has_lost_files):
            for worker in (self._writer, self._reader, *self._scan_workers):
                if worker is not None:
                    worker.interrupt()
        return self._shut_down()

    def quarantine(self) -> Path | None:
        """Rename the closed database so that a new one can be created.

        The old files are kept for the operator. Return the new path of the first of
        them, or None if none exists. The database is renamed before its WAL, because
        without the WAL it would pass for a valid older copy. If a crash leaves the WAL
        behind, SQLite discards it with the next database.
        """
        assert self._is_closed, "close() or crash() must be called first"
        if not (parts := _existing_parts(self._path)):
            return None
        for number in count(1):
            name = f"{self._path.name}{QUARANTINE_INFIX}{number}"
            if not _existing_parts(target := self._path.with_name(name)):
                break
        for suffix, source in parts.items():
            source.rename(target.with_name(target.name + suffix))
        sync_folder(self._path.parent)
        return target.with_name(target.name + next(iter(parts)))

    def _writer_job(
        self, interaction: Callable[[WriterState], T], *, sync: bool
    ) -> WriterJob[T]:
        return WriterJob(interaction, self._fence, self._writer_state, sync=sync)

    def _recover(self, writer: WriterState) -> RecoveredState:
        cursor, tables = writer.cursor, writer.tables
        if owner.is_fresh(cursor):
            owner.create(cursor, self._owner, self._token_bytes)
            journal.create(cursor)
            incoming_snapshot.create(cursor)
        else:
            owner.check(cursor, self._owner, str(self._path))
            schema.check(cursor)
            schema.reject_additions(cursor, str(self._path))
            owner.renew(cursor, self._owner)
            incoming_snapshot.discard_staged(cursor)
        create(cursor, self._machine.kinds)
        self.is_unverified = not digest.open_tables(
            cursor, bytes_max=self._startup_scrub_bytes, check=self._raise_if_stopped
        )
        schema.save_definitions(cursor)
        self._read_ahead = self._machine.plan_read_ahead(cursor)
        state = journal.state(cursor)
        writer.applied_index = state.applied_index
        writer.version = group.version(tables)
        writer.minimum_version = group.minimum_version(tables)
        starts = owner.count_start(cursor)
        meta = owner.read(cursor)
        base_index, base_term = journal.base(cursor)
        last_index, last_term = journal.last(cursor)
        term_runs = journal.term_runs(cursor)
        commit_index = max(state.commit_index, state.applied_index)
        if last_index < commit_index:
            raise Damaged(f"{self._path}: committed entries are missing from the log")
        if state.applied_index < base_index or state.hard_state.term < last_term:
            # Each row passes its checksum, but a lost write can leave pages of
            # different ages.
            raise Damaged(f"{self._path}: the row of hard_state is older than the log")
        if last_index:
            # The data marker is still missing if the database was restored, or was
            # written by an older release.
            self.traces.write_marker()
            self._has_data_marker = True
        self._open_files = OpenFiles(self._path, self._disk)
        return RecoveredState(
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
            group_id=group.original_id(tables),
            starts=starts,
            incarnations=owner.incarnations(meta),
            configurations=read_configurations(cursor),
            epoch=owner.epoch(meta),
            marker_epoch=self._disk.read_join_marker(self._path),
            version=writer.version,
        )

    def _open_reader(self, recovered: RecoveredState) -> RecoveredState:
        self.flushed_index = recovered.applied_index
        self._marker_epoch = recovered.marker_epoch
        if not self._is_closing:
            self._reader = self._disk.open(self._path, read_only=True)
        return recovered

    def _run(self, worker: Worker, job: Job[T]) -> Deferred[T]:
        """Run a job, dropping its result after a cancellation or a crash."""
        outcome: Deferred[T] = Deferred()

        def done(result: T | Failure) -> None:
            if self._crashed or outcome.called:
                return
            if not isinstance(result, Failure):
                outcome.callback(result)
            elif not (isinstance(job, ReaderJob) and result.check(Fenced)):
                outcome.errback(result)
            # Otherwise a write has failed, and its error will stop the replica. Drop
            # this read's error, which could arrive first and would hide the cause.

        worker.run(job).addBoth(done)
        return outcome

    def _fail_closed(self) -> Deferred[Any]:
        return Deferred() if self._crashed else fail(StorageClosedError())

    def _shut_down(self) -> Deferred[None]:
        if self._is_closed:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._close_waiters.append(waiting)
        if not self._is_closing:
            self._is_closing = True
            Deferred.fromCoroutine(self._close_workers()).addBoth(self._release)
        return waiting

    async def _close_workers(self) -> None:
        # Close the readers first. The last connection checkpoints the WAL, which a
        # read-only one cannot do.
        try:
            while self._scan_workers:
                await self._scan_workers.pop().close()
            if self._reader is not None:
                await self._reader.close()
        finally:
            if self._writer is not None:
                await self._writer.close()

    def _release(self, result: Failure | None) -> None:
        self._is_closed = True
        if self._lock is not None:
            self._lock.release()
        waiting, self._close_waiters = self._close_waiters, []
        for end in waiting:
            end.callback(result)
