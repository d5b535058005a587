"""Simulated disks: in-memory SQLite with simulated latency and power cuts."""

import sqlite3
import weakref
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any, Final, override

from twisted.internet.base import DelayedCall
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.replication.storage.syncs import SyncFailed
from cartnet.shop.search.sqlite_index import is_index
from cartnet.verification.simulator.clock import SimulatedClock
from cartnet.verification.simulator.process import SimulatedProcess
from cartnet.verification.workload.findings import GuaranteeViolation

Job = Callable[[Any], Any]
Hook = Callable[[str], None]


class Killed(BaseException):
    """Raised by a fault hook to kill the process at the current SQL statement.

    The result of the running database job is never delivered.

    :ivar end: a function that kills the process. It is called after the exception has
        left the job.
    """

    def __init__(self, end: Callable[[], None]) -> None:
        super().__init__()
        self.end = end


LEVEL_FULL: Final = 2
"""At this ``PRAGMA synchronous`` level and above, every commit syncs the WAL."""


@dataclass
class DiskSpeed:
    """The mean seconds that a database job and an fsync take. The actual durations are
    exponentially distributed.
    """

    job: float = 0.000_2
    sync: float = 0.001


class SimulatedDisk:
    """One host's ``Disk``. Its files survive the host's processes.

    Faults are injected through hooks, the callbacks in ``before``, ``after`` and
    ``after_sync``. Code that adds a hook must remove that hook, and no other.

    :ivar files: the database files, by path.
    :ivar indexes: the search indexes, by path. Hooks and checkers do not see them, and
        :meth:`restore` leaves them as they are.
    :ivar marks: the epoch in each join marker, a file that makes a replica join its
        existing group instead of forming a new one. Join markers survive :meth:`wipe`.
    :ivar markers: the empty marker files, which also survive :meth:`wipe`.
    :ivar before: hooks called before each SQL statement. If a hook raises (a full disk,
        an I/O error, :class:`Killed`), the statement raises the same exception.
    :ivar after: hooks called after each SQL statement, which may also raise.
    :ivar after_sync: hooks called after a job's sync, before its result is delivered.
    :ivar on_written: the checkers' callback. It runs after each write job and its sync,
        before the result is delivered.
    :ivar process: the process that currently uses the disk.
    :ivar has_failed_statement: whether a hook has failed a statement of that process.
    :ivar damaged: whether the files are old copies or corrupt. Only a wipe resets this.
    :ivar generation: incremented whenever the files are wiped, replaced or corrupted.
    :ivar tearing: if set, the next power cut loses all or the last part of the unsynced
        writes. Writes whose sync has not finished count as unsynced.
    :ivar lost: the number of power cuts that lost data. ``torn`` counts those that kept
        a part of the unsynced writes.
    """

    def __init__(self, clock: SimulatedClock, random: Random, speed: DiskSpeed) -> None:
        self.clock = clock
        self.random = random
        self.speed = speed
        self.files: dict[Path, SimulatedFile] = {}
        self.indexes: dict[Path, SimulatedFile] = {}
        self.marks: dict[Path, int] = {}
        self.markers: set[Path] = set()
        # These dicts serve as ordered sets.
        self.before: dict[Hook, None] = {}
        self.after: dict[Hook, None] = {}
        self.after_sync: dict[Callable[[], None], None] = {}
        self.on_written: Callable[[SimulatedFile], None] | None = None
        self.process = SimulatedProcess()
        self.has_failed_statement = self.damaged = False
        self.generation = 0
        self.tearing = False
        self.lost = self.torn = 0
        self._stalled_until = 0.0
        self._stalled: list[DelayedCall] = []
        self._workers: dict[SimulatedWorker, None] = {}

    def stall(self, seconds: float) -> None:
        """Keep every new sync from finishing until ``seconds`` from now."""
        self._stalled_until = self.clock.seconds() + seconds

    def end_stall(self) -> None:
        """End the stall and let the delayed syncs finish."""
        self._stalled_until = 0.0
        for sync in self._stalled:
            if sync.active():
                sync.reset(0)
        self._stalled.clear()

    @property
    def sync_seconds_min(self) -> float:
        """The minimum duration of a sync that starts now."""
        return max(0.0, self._stalled_until - self.clock.seconds())

    def add_stalled_sync(self, sync: DelayedCall) -> None:
        """Register a stalled sync, so that :meth:`end_stall` can finish it."""
        self._stalled.append(sync)

    def open(self, path: Path, *, read_only: bool) -> SimulatedWorker:
        if is_index(path):
            if path not in self.indexes:
                self.indexes[path] = SimulatedIndexFile(self)
            return SimulatedWorker(self, self.indexes[path], read_only)
        if path not in self.files:
            if read_only:
                raise sqlite3.OperationalError(f"unable to open database file: {path}")
            self.files[path] = SimulatedFile(self)
        worker = SimulatedWorker(self, self.files[path], read_only)
        self._workers[worker] = None
        return worker

    def open_scratch(self, path: Path) -> SimulatedWorker:
        return self.open(path, read_only=False)

    def free_bytes(self, folder: Path) -> int:
        return 2**40

    def exists(self, path: Path) -> bool:
        return path in self.files or path in self.indexes or path in self.markers

    def remove(self, path: Path) -> None:
        self.files.pop(path, None)
        self.indexes.pop(path, None)

    def replace(self, source: Path, target: Path) -> None:
        files = self.indexes if is_index(source) else self.files
        files[target] = files.pop(source)

    def inode(self, path: Path) -> tuple[int, int] | None:
        return (0, id(self.files[path])) if path in self.files else None

    def list_folder(self, folder: Path) -> list[str]:
        paths = (*self.files, *self.indexes, *self.markers)
        return sorted(path.name for path in paths if path.parent == folder)

    def create_marker(self, path: Path) -> None:
        self.markers.add(path)

    def delete_marker(self, path: Path) -> None:
        self.markers.discard(path)

    def write_join_marker(self, path: Path, epoch: int) -> None:
        self.marks[path] = epoch

    def read_join_marker(self, path: Path) -> int | None:
        return self.marks.get(path)

    def yield_to_threads(self) -> None:
        """Do nothing: simulated jobs use no CPU time, so other threads never wait."""

    def remove_worker(self, worker: SimulatedWorker) -> None:
        self._workers.pop(worker, None)

    def crash(self, *, power_lost: bool) -> None:
        """Drop all jobs and connections. A power cut may also lose unsynced writes."""
        self.process.end()
        self.process = SimulatedProcess()
        self.has_failed_statement = False
        self._stalled.clear()
        self._workers.clear()
        for file in self.files.values():
            loses = power_lost and (self.tearing or self.random.random() < 0.75)
            file.crash(lose_unsynced=loses)
        self.tearing = False

    def copy(self) -> dict[Path, bytes]:
        """Return the contents of every file. Call this only while no process runs."""
        assert not self._workers
        return {path: file.connection.image() for path, file in self.files.items()}

    def restore(self, copy: dict[Path, bytes], *, is_current: bool = False) -> None:
        """Replace all files with a copy, while no process runs.

        :param is_current: whether the copy is neither old nor corrupt.
        """
        assert not self._workers
        self.generation += 1
        self.damaged = not is_current
        self.files = {path: SimulatedFile(self, image) for path, image in copy.items()}

    def wipe(self) -> None:
        """Delete all databases. Call this only while no process runs."""
        assert not self._workers
        self.generation += 1
        self.damaged = False
        self.files.clear()
        self.indexes.clear()

    def erase(self) -> None:
        """Delete all databases and markers, as the loss of the whole disk would."""
        self.wipe()
        self.marks.clear()
        self.markers.clear()

    def run_hooks(self, hooks: dict[Hook, None], sql: str) -> None:
        """Call each hook with an SQL statement. A hook may raise to fail it."""
        try:
            for hook in tuple(hooks):
                hook(sql)
        except sqlite3.Error, SyncFailed:
            self.has_failed_statement = True
            raise


class HookedCursor(sqlite3.Cursor):
    connection: HookedConnection

    @override
    def execute(self, sql: str, parameters: Any = (), /) -> HookedCursor:
        if sql.startswith("INSERT") and not self.connection.in_transaction:
            # SQLite would commit implicitly. Commit explicitly so that fault hooks see
            # it.
            self.execute("BEGIN IMMEDIATE")
            self.execute(sql, parameters)
            return self.execute("COMMIT")
        self.connection.before_statement(sql)
        super().execute(sql, parameters)
        self.connection.after_statement(sql)
        return self

    @override
    def executemany(self, sql: str, parameters: Any, /) -> HookedCursor:
        self.connection.before_statement(sql)
        super().executemany(sql, parameters)
        self.connection.after_statement(sql)
        return self


class HookedConnection(sqlite3.Connection):
    """An SQLite connection that calls the fault injection hooks for every statement."""

    file: SimulatedFile

    @override
    def cursor(self, factory: Any = HookedCursor) -> Any:
        return super().cursor(factory)

    @override
    def close(self) -> None:
        """Do nothing: closing the connection would destroy the in-memory database."""

    def before_statement(self, sql: str) -> None:
        self.file.before_statement(sql)

    def after_statement(self, sql: str) -> None:
        self.file.after_statement(sql)

    def plain_cursor(self) -> sqlite3.Cursor:
        """Return a cursor whose statements bypass the hooks."""
        return super().cursor(sqlite3.Cursor)

    def image(self) -> bytes:
        """Return the committed database as bytes, even if it is corrupt.

        An empty database gives ``b""``.
        """
        try:
            return self.serialize()
        except sqlite3.OperationalError:
            return b""

    def synchronous_level(self) -> int:
        """Return the value of ``PRAGMA synchronous``."""
        found = self.plain_cursor().execute("PRAGMA synchronous").fetchone()
        level = found[0]
        assert isinstance(level, int)
        return level


class SimulatedFile:
    """One in-memory SQLite database, whose simulated threads share one connection.

    Each job runs at a single simulated instant, so no other job sees it half done. This
    gives the same isolation as WAL mode.
    """

    def __init__(self, disk: SimulatedDisk, image: bytes | None = None) -> None:
        self.interrupted = False
        self._is_read_job = False
        self.disk = disk
        # The versions of the database that a power cut may leave, oldest first. Empty
        # if all is synced.
        self._crash_images: list[bytes] = []
        self._connect(image)

    def run(self, job: Job, *, read_only: bool) -> tuple[Any, bool]:
        """Run a job. Return its result or Failure, and whether it needs a sync.

        :raises GuaranteeViolation: a check on the job's statements failed.
        """
        self._level_at_commit = 0
        self._is_read_job = read_only
        tearing = self.disk.tearing and not read_only
        if tearing and not self._crash_images:
            self._crash_images.append(self.connection.image())
        try:
            result = job(self.connection)
            assert not self.connection.in_transaction, "a job must end its transaction"
            synced = self._level_at_commit >= LEVEL_FULL and not read_only
        except GuaranteeViolation:
            raise  # A failed check must not look like a disk error.
        except BaseException:
            result, synced = Failure(), False
            self.connection.rollback()
        self.interrupted = False
        if tearing and self._level_at_commit and not synced:
            self._crash_images.append(self.connection.image())
        return result, synced

    def mark_synced(self) -> None:
        """Record that everything committed so far is durable."""
        self._crash_images.clear()

    @property
    def is_synced(self) -> bool:
        """Whether everything committed would survive a power cut."""
        return not self._crash_images

    def plain_cursor(self) -> sqlite3.Cursor:
        """Return a cursor whose statements bypass the hooks."""
        return self.connection.plain_cursor()

    def before_statement(self, sql: str) -> None:
        head = sql.lstrip()[:18].upper()
        # A reader's COMMIT does not touch the disk.
        if not (self._is_read_job and head.startswith("COMMIT")):
            self.disk.run_hooks(self.disk.before, sql)
        if self.interrupted and not head.startswith("ROLLBACK"):
            raise sqlite3.OperationalError("interrupted")
        if head.startswith("PRAGMA SYNCHRONOUS"):
            # From now on, commits at a lower level may be lost.
            if not self._crash_images:
                self._crash_images.append(self.connection.image())
        elif head.startswith("COMMIT"):
            self._level_at_commit = self.connection.synchronous_level()

    def after_statement(self, sql: str) -> None:
        if not self._is_read_job:
            self.disk.run_hooks(self.disk.after, sql)

    def crash(self, *, lose_unsynced: bool) -> None:
        """Roll back the open transaction.

        With ``lose_unsynced``, also revert to the last sync or to a random commit after
        it.
        """
        self.connection.rollback()
        image = self.connection.image()
        if lose_unsynced and self._crash_images:
            chosen = self.disk.random.randrange(len(self._crash_images))
            self.disk.lost += self._crash_images[chosen] != image
            self.disk.torn += chosen > 0
            image = self._crash_images[chosen]
        self._crash_images.clear()
        self._close()
        self._connect(image)

    def _connect(self, image: bytes | None) -> None:
        self.connection = sqlite3.connect(
            ":memory:",
            isolation_level=None,
            factory=HookedConnection,
            # Any thread may garbage-collect the connection and close it.
            check_same_thread=False,
        )
        self.connection.file = weakref.proxy(self)
        # Close the connection at the latest when this file is garbage-collected.
        self._close = weakref.finalize(self, sqlite3.Connection.close, self.connection)
        self.interrupted = False
        if image:
            self.connection.deserialize(image)


class SimulatedIndexFile(SimulatedFile):
    """A search index. It bypasses the fault hooks, which target replica databases."""

    @override
    def before_statement(self, sql: str) -> None:
        pass

    @override
    def after_statement(self, sql: str) -> None:
        pass

    @override
    def run(self, job: Job, *, read_only: bool) -> tuple[Any, bool]:
        return super().run(job, read_only=True)  # It never waits for a sync.


class SimulatedWorker:
    """A simulated ``Worker``: a database thread with its connection.

    A job runs after a simulated delay, and its result is delivered after its sync, if
    it needs one. A crash in between leaves the commit in the file without delivering
    the result.
    """

    def __init__(
        self, disk: SimulatedDisk, file: SimulatedFile, read_only: bool
    ) -> None:
        self._disk = disk
        self._file = file
        self._read_only = read_only
        self._process = disk.process
        self._waiting: deque[tuple[Job, Deferred[Any]]] = deque()
        self._busy = self._started = False
        self._closing: Deferred[None] | None = None

    def run(self, job: Job) -> Deferred[Any]:
        assert self._closing is None, "the worker is closed"
        done: Deferred[Any] = Deferred()
        self._waiting.append((job, done))
        self._next()
        return done

    def interrupt(self) -> None:
        if self._started:
            self._file.interrupted = True

    def close(self) -> Deferred[None]:
        assert self._closing is None
        self._closing = Deferred()
        if not self._process.alive:
            # A dead process's coroutine is being garbage-collected and must not wait.
            self._closing.callback(None)
        self._next()
        return self._closing

    def _next(self) -> None:
        if self._busy or not self._process.alive:
            return
        if self._waiting:
            self._busy = self._started = True
            self._schedule(self._disk.speed.job, self._run, *self._waiting.popleft())
        elif self._closing is not None:
            self._busy = True
            self._disk.remove_worker(self)
            self._schedule(self._disk.speed.job, self._closing.callback, None)

    def _run(self, job: Job, done: Deferred[Any]) -> None:
        result, synced = self._file.run(job, read_only=self._read_only)
        self._started = False
        if isinstance(result, Failure) and isinstance(result.value, Killed):
            result.value.end()
            return
        if synced:
            seconds_min = self._disk.sync_seconds_min
            sync = self._schedule(
                self._disk.speed.sync,
                self._on_synced,
                done,
                result,
                seconds_min=seconds_min,
            )
            if seconds_min:
                self._disk.add_stalled_sync(sync)
        else:
            self._finish(done, result)

    def _on_synced(self, done: Deferred[Any], result: Any) -> None:
        self._file.mark_synced()
        for hook in tuple(self._disk.after_sync):
            hook()
        if self._process.alive:
            self._finish(done, result)

    def _finish(self, done: Deferred[Any], result: Any) -> None:
        self._busy = False
        failed = isinstance(result, Failure)
        is_checked = not (self._read_only or isinstance(self._file, SimulatedIndexFile))
        if self._disk.on_written is not None and is_checked and not failed:
            self._disk.on_written(self._file)
        self._next()
        if not done.called:  # It may have been cancelled.
            done.callback(result)

    def _schedule(
        self,
        mean: float,
        function: Callable[..., None],
        *args: Any,
        seconds_min: float = 0.0,
    ) -> DelayedCall:
        delay = seconds_min + mean * self._disk.random.expovariate(1)
        return self._disk.clock.callLater(delay, self._process.enter, function, *args)
