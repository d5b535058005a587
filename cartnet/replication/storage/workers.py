"""The connections to a replica's database, each in its own thread."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn

from twisted.internet.defer import Deferred, fail, succeed
from twisted.python.failure import Failure

from cartnet.base.dbapi import Cursor
from cartnet.base.environment import Disk, Worker
from cartnet.replication.raft.messages import Entry
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.lock import FileLock
from cartnet.replication.storage.transaction import (
    AppendJob,
    Fence,
    Fenced,
    Job,
    ReaderJob,
    WriteResult,
    WriterJob,
    WriterState,
)


class StorageClosedError(Exception):
    """The storage is closed and accepts no more reads or writes."""


def _raise_undecodable(reason: Failure) -> NoReturn:
    """Convert a ``UnicodeDecodeError`` to :class:`Damaged`.

    It occurs when an SQLite error quotes a table definition that is not valid text.
    """
    reason.trap(UnicodeDecodeError)
    raise Damaged("a table definition is not valid text") from None


class Workers:
    """Runs jobs on a database's connections, and closes them in the right order.

    One connection writes and one reads. Each long scan gets another one.

    :ivar lock: the database's lock, which is released after the last connection closes.
    :ivar is_closing: True from the first call of :meth:`close` or :meth:`crash`.
    """

    def __init__(self, path: Path, disk: Disk, writer_state: WriterState) -> None:
        self._path = path
        self._disk = disk
        self._writer_state = writer_state
        self.fence = Fence()
        self.lock: FileLock | None = None
        self._writer: Worker | None = None
        self._reader: Worker | None = None
        self._scan_workers: list[Worker] = []
        self.is_closing = self.is_closed = self._crashed = False
        self._close_waiters: list[Deferred[None]] = []

    def open[T](self, prepare: Callable[[WriterState], T]) -> Deferred[T]:
        """Open the writer, run a first transaction on it, and then open the reader."""
        assert self._writer is None, "a storage is opened once"
        if self.is_closing:
            return self.fail_closed()
        self._writer = self._disk.open(self._path, read_only=False)
        prepared = self.write(prepare, sync=True).addErrback(_raise_undecodable)
        return prepared.addCallback(self._open_reader)

    def _open_reader[T](self, result: T) -> T:
        if not self.is_closing:
            self._reader = self._disk.open(self._path, read_only=True)
        return result

    @property
    def is_open(self) -> bool:
        """Whether :meth:`open` has succeeded and closing has not begun."""
        return self._reader is not None and not self.is_closing

    def write[T](
        self, interaction: Callable[[WriterState], T], *, sync: bool
    ) -> Deferred[T]:
        """Run a transaction on the writer connection, after all earlier ones."""
        if self.is_closing:
            return self.fail_closed()
        job = WriterJob(interaction, self.fence, self._writer_state, sync=sync)
        return self._run(self._writer, job)

    def append(
        self,
        interaction: Callable[[WriterState], WriteResult],
        entries: tuple[Entry, ...],
    ) -> Deferred[WriteResult]:
        """Run a write that does nothing but append entries to the log."""
        job = AppendJob(interaction, self.fence, self._writer_state, entries)
        return self._run(self._writer, job)

    def read[T](self, query: Callable[[Cursor], T]) -> Deferred[T]:
        """Run a query in one transaction on the reader connection."""
        if self.is_closing:
            return self.fail_closed()
        return self._run(self._reader, ReaderJob(query, self.fence))

    def scan[T](
        self, query: Callable[[Cursor], T], fence: Fence | None = None
    ) -> Deferred[T]:
        """Run a long query on its own connection and thread."""
        if self.is_closing:
            return self.fail_closed()
        worker = self._disk.open(self._path, read_only=True)
        self._scan_workers.append(worker)

        def on_done(result: T | Failure) -> Any:
            if worker not in self._scan_workers:
                return result  # The storage is closing, and closes this worker too.
            self._scan_workers.remove(worker)
            return worker.close().addCallback(lambda _: result)

        scan = self._run(worker, ReaderJob(query, fence or self.fence))
        return scan.addErrback(_raise_undecodable).addBoth(on_done)

    def _run[T](self, worker: Worker | None, job: Job[T]) -> Deferred[T]:
        """Run a job, dropping its result after a cancellation or a crash."""
        assert worker is not None, "open() must be called first"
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

    def raise_if_stopped(self) -> None:
        """Raise an error to end a long job if the storage has failed or is closing."""
        self.fence.check()
        if self.is_closing:
            raise StorageClosedError

    def fail_closed(self) -> Deferred[Any]:
        """Refuse a job that comes too late. After a crash, the result never fires."""
        return Deferred() if self._crashed else fail(StorageClosedError())

    def crash(self, *, interrupt: bool) -> Deferred[None]:
        """Close without committing pending jobs, and drop their results.

        :param interrupt: whether to abort the statements that SQLite is running.
        """
        self._crashed = True
        self.fence.close()
        if interrupt and not self.is_closed:
            for worker in (self._writer, self._reader, *self._scan_workers):
                if worker is not None:
                    worker.interrupt()
        return self.close()

    def close(self) -> Deferred[None]:
        """Finish pending jobs, close the connections and release the lock."""
        if self.is_closed:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._close_waiters.append(waiting)
        if not self.is_closing:
            self.is_closing = True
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
        self.is_closed = True
        if self.lock is not None:
            self.lock.release()
        waiting, self._close_waiters = self._close_waiters, []
        for end in waiting:
            end.callback(result)
