"""The interface to a replica's database: open, write, read, close and crash.

One connection writes and one reads, each in its own thread. Except in
:meth:`Storage.claim`, the connections go through the injected
:class:`~cartnet.base.environment.Disk`, so the same class runs in the simulator.
"""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from msgspec.structs import replace
from twisted.internet.defer import Deferred, succeed
from twisted.python.failure import Failure

from cartnet.base.dbapi import Cursor
from cartnet.base.environment import Disk
from cartnet.base.limits import STARTUP_SCRUB_BYTES_MAX
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.machine import Machine, ReadAhead
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import ClusterConfiguration, Entry
from cartnet.replication.storage import (
    claims,
    digest,
    incoming_snapshot,
    journal,
    opening,
    schema,
)
from cartnet.replication.storage.digest import StateDamaged
from cartnet.replication.storage.files import DatabaseFiles
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.opening import RecoveredState
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.replication.storage.scans import Scans
from cartnet.replication.storage.transaction import (
    AppliedEntry,
    Fenced,
    Flush,
    Write,
    WriteResult,
    WriterState,
    apply,
    perform,
)
from cartnet.replication.storage.workers import StorageClosedError, Workers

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


class Storage:
    """One replica's database.

    Call :meth:`claim` (on a real file system), then :meth:`open`, then any reads and
    writes, and finally :meth:`close` or :meth:`crash`. After that another ``Storage``
    may open the file.

    :ivar flushed_index: the last index whose effects are in the tables.
    :ivar files: the database's files, and the markers beside them.
    :ivar scans: takes snapshots of the tables, and checks them for damage.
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
        self._machine = machine
        self._owner = owner
        self._token_bytes = token_bytes
        self._writer_state = WriterState()
        self._workers = Workers(path, disk, self._writer_state)
        self.files = DatabaseFiles(path, owner, disk, self._workers)
        self.scans = Scans(self._workers, disk)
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
        self._read_ahead: ReadAhead | None = None
        self._incoming = incoming_snapshot.IncomingSnapshot()

    def claim(self) -> None:
        """Create the folder, lock the database and check its owner.

        This blocks briefly, so call it before the reactor starts.

        :raises StartError: if the replica cannot start.
        """
        assert self._workers.lock is None, "a file is claimed once"
        self._workers.lock = claims.claim(self._path, self._owner)

    def open(self) -> Deferred[RecoveredState]:
        """Open or create the database, and read the replica's state.

        Fails with :class:`StartError` if the database has another owner or foreign
        tables, and with :class:`Damaged` if it is damaged.
        """
        return self._workers.open(self._recover).addCallback(self._on_opened)

    def _recover(self, writer: WriterState) -> RecoveredState:
        cursor = writer.cursor
        opening.create_or_check(cursor, self._path, self._owner, self._token_bytes)
        create(cursor, self._machine.kinds)
        self.scans.is_unverified = not digest.open_tables(
            cursor,
            bytes_max=self._startup_scrub_bytes,
            check=self._workers.raise_if_stopped,
        )
        schema.save_definitions(cursor)
        self._read_ahead = self._machine.plan_read_ahead(cursor)
        recovered = opening.recover_state(writer, self._path)
        self.files.on_opened(has_data=recovered.last_index > 0)
        return recovered

    def _on_opened(self, recovered: RecoveredState) -> RecoveredState:
        self.flushed_index = recovered.applied_index
        return recovered

    def write(self, write: Write) -> Deferred[WriteResult]:
        """Store one batch of Raft's output atomically, and apply committed entries.

        Writes commit in the order in which they are requested. If one fails, all later
        ones fail too, and the database keeps the state that it had before the failed
        write.
        """
        if self._workers.is_closing:
            return self._workers.fail_closed()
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
            fence=self._workers.fence,
            flush=flush,
        )
        if write.entries and write == Write(None, write.entries):
            return self._workers.append(interaction, write.entries)
        begin = self._write_tables if uses_cache else self._workers.write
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
        if self._cache_writes or self._membership_writes or self._workers.is_closing:
            return ()
        try:
            applied = apply(self._writer_state, entries, self._machine)
        except BaseException:
            self._workers.fence.close()  # The cache may hold a half-applied entry.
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

    def _write_tables[T](
        self, interaction: Callable[[WriterState], T], *, sync: bool
    ) -> Deferred[T]:
        """Run a transaction that has exclusive use of the object cache."""

        def done(result: T | Failure) -> T | Failure:
            self._cache_writes -= 1
            return result

        self.write_captured()
        self._cache_writes += 1
        return self._workers.write(interaction, sync=sync).addBoth(done)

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

    def read_cached[T](self, query: Callable[[Tables], T]) -> T:
        """Run a query synchronously on the object cache.

        :raises NotInMemory: on a cache miss. Use :meth:`read_objects` then.
        """
        return self._writer_state.read_cached(query)

    def read[T](self, query: Callable[[Cursor], T]) -> Deferred[T]:
        """Run a query in one transaction on the reader connection.

        It sees only flushed changes. Cancelling the Deferred discards the result but
        does not stop the query. After a write has failed, the Deferred never fires.
        """
        return self._workers.read(query)

    def read_objects[T](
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

    def stage(self, part: int, rows: bytes) -> Deferred[None]:
        """Store a received snapshot part. Part 0 discards all earlier parts."""

        stage = partial(self._incoming.stage, part=part, rows=rows)
        return self._workers.write(stage, sync=False)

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
            check=self._workers.raise_if_stopped,
        )
        # Flush in a separate transaction, because the installation's transaction is
        # rolled back if the snapshot is invalid.
        flushed = self.flush()
        if configuration is not None:
            flushed.addCallback(lambda _: self.files.write_join_marker(0))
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
        if self._workers.is_open:
            # This fails harmlessly if an earlier write has failed.
            self.flush().addErrback(lambda _: None)
        return self._workers.close()

    def crash(self) -> Deferred[None]:
        """Stop as if the process had been killed.

        No transaction starts to commit after this returns. One that is already
        committing may or may not succeed. Pending and later operations never fire. The
        result fires once the threads and connections are gone and the lock is free.
        """
        # Do not interrupt SQLite if files were lost. That would also abort the final
        # checkpoint, which is the last chance to save the writes in a deleted WAL.
        return self._workers.crash(interrupt=not self.files.are_lost)
