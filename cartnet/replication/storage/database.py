"""Threads and connections: :class:`~cartnet.base.environment.Disk` over ``adbapi``.

SQLite 3.7.0 to 3.51.2, but for 3.44.6 and 3.50.7, can corrupt a WAL file that two
connections use when a checkpoint and a commit race (sqlite.org/wal.html#walresetbug).
So the library is chosen, and where none is sound a file has one connection, which reads
too.
"""

from __future__ import annotations

import importlib
import sqlite3
import threading
from collections.abc import Callable
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from types import NoneType
from typing import TYPE_CHECKING, Any, Final

from twisted.enterprise import adbapi
from twisted.internet.defer import Deferred, succeed
from twisted.internet.threads import deferToThreadPool
from twisted.python.failure import Failure
from typing_extensions import override

from cartnet.base.limits import REST_SECONDS
from cartnet.replication.storage import join_marker
from cartnet.replication.storage.syncs import SyncWatch

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorThreads

    from cartnet.base.environment import Disk, Worker

SOUND_VERSIONS: Final = ((3, 44, 6), (3, 50, 7), (3, 51, 3))
"""The first sound one of each branch that was mended; all later branches are."""

WAL_PAGES_MAX: Final = 4_000
"""Pages (4 KiB) of WAL after which a commit copies them into the database."""

WAL_BYTES_KEPT_MAX: Final = 32 * 1024 * 1024
"""A WAL that a long read let grow is cut back to this when it starts over."""

BUSY_SECONDS_MAX: Final = 5.0
"""How long a statement waits for another program's lock, such as a backup's."""

STATEMENTS_KEPT: Final = 256
"""Prepared statements a connection keeps; a machine uses about a hundred."""


def library() -> tuple[str, bool]:
    """Choose the DB-API module, and say whether its SQLite is sound for two
    connections.

    One process must use one library for a file: two of them do not see each other's
    POSIX locks.
    """
    if is_sound(sqlite3.sqlite_version_info):
        return "sqlite3", True
    try:
        other = importlib.import_module("pysqlite3.dbapi2")
    except ImportError:
        return "sqlite3", False
    if is_sound(other.sqlite_version_info):
        return "pysqlite3.dbapi2", True
    return "sqlite3", False


def is_sound(version: tuple[int, ...]) -> bool:
    """Say whether two connections of this SQLite may share a file."""
    return version >= SOUND_VERSIONS[-1] or any(
        sound[:2] == version[:2] and version >= sound for sound in SOUND_VERSIONS
    )


def _null(_: None) -> None:
    return None


class ThreadedDisk:
    """Opens SQLite files, each connection in one thread of its own."""

    def __init__(
        self, reactor: IReactorThreads, *, module: str = "", sound: bool = True
    ) -> None:
        """Use ``module``, by default what :func:`library` chooses.

        ``sound`` says of a given module whether two connections may share a file.
        """
        self._reactor = reactor
        self._module, self._sound = (module, sound) if module else library()
        # Without an adapter the driver searches for one at each null that it binds, by
        # way of two exceptions: fifty times what a number costs.
        importlib.import_module(self._module).register_adapter(NoneType, _null)
        self._writers: dict[Path, ThreadWorker] = {}
        self._never = threading.Event()

    def open(self, path: Path, *, read_only: bool) -> Worker:
        """Open ``path``; it is touched by the first job, in the worker's thread."""
        path = path.absolute()
        if read_only and not self._sound and path in self._writers:
            return SharedWorker(self._writers[path])
        worker = ThreadWorker(
            self._reactor, self._module, path, read_only, self._writers
        )
        if not read_only:
            assert path not in self._writers, "a file has one writer"
            self._writers[path] = worker
        return worker

    def mark(self, path: Path, epoch: int) -> None:
        join_marker.write(path, epoch)

    def marked(self, path: Path) -> int | None:
        return join_marker.read(path)

    def rest(self) -> None:
        """Threads share one interpreter: without a pause a count takes half of it."""
        self._never.wait(REST_SECONDS)


class _OneThread:
    """As much of Twisted's ``ThreadPool`` as ``adbapi`` uses, for a pool of one.

    That one coordinates a team, under locks written in Python: to hand it a job costs
    more than the job that appends to the log.
    """

    def __init__(self, name: str) -> None:
        self._jobs: SimpleQueue[Any] = SimpleQueue()
        self._thread = threading.Thread(target=self._work, name=name)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        if self._thread.is_alive():
            self._jobs.put(None)
            self._thread.join()

    def callInThreadWithCallback(  # noqa: N802 # Twisted's name
        self, done: Callable[[bool, Any], None], job: Callable[..., Any], *args: Any
    ) -> None:
        self._jobs.put((done, job, args))

    def _work(self) -> None:
        for done, job, args in iter(self._jobs.get, None):
            try:
                outcome = True, job(*args)
            except BaseException:
                outcome = False, Failure()
            done(*outcome)
            del done, job, args, outcome  # They may be large, and the next job far.


class _Pool(adbapi.ConnectionPool):
    """One connection in one thread, which jobs get without a wrapper around it."""

    connectionFactory: Any = staticmethod(adbapi.ConnectionPool.connect)  # noqa: N815 # Twisted's name

    def __init__(self, module: str, database: str, **options: Any) -> None:
        self._thread = _OneThread(database)
        super().__init__(module, database, **options)
        self.threadpool: Any = self._thread

    @override
    def start(self) -> None:
        # Where the reactor runs, this comes before `__init__` has ended.
        self.threadpool = self._thread
        super().start()


class ThreadWorker:
    """One connection and its thread: an ``adbapi`` pool of one."""

    def __init__(
        self,
        reactor: IReactorThreads,
        module: str,
        path: Path,
        read_only: bool,
        writers: dict[Path, ThreadWorker],
    ) -> None:
        self._reactor = reactor
        self._path = path
        self._read_only = read_only
        self._writers = writers
        self._syncs = SyncWatch(path.with_name(f"{path.name}-wal"))
        self._connection: Any = None
        self._connection_lock = threading.Lock()
        self._closed: Deferred[None] | None = None
        self._pool = _Pool(
            module,
            f"{path.as_uri()}?mode={'ro' if read_only else 'rwc'}",
            uri=True,
            timeout=BUSY_SECONDS_MAX,
            isolation_level=None,  # Jobs say BEGIN and COMMIT themselves.
            check_same_thread=False,  # interrupt() comes from the reactor's thread.
            cached_statements=STATEMENTS_KEPT,
            cp_openfun=self._opened,
            cp_reactor=reactor,
        )

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        assert self._closed is None, "a closed worker has no jobs"
        if not self._read_only:
            job = partial(self._watched, job)
        done: Deferred[Any] = self._pool.runWithConnection(job)
        return done

    def _watched(self, job: Callable[[Any], Any], connection: Any) -> Any:
        """:raises SyncFailed: whatever the job says of it."""
        try:
            result = job(connection)
        except Exception:
            self._syncs.check()
            raise
        self._syncs.committed()
        return result

    def interrupt(self) -> None:
        # The lock keeps the thread from closing the connection meanwhile; it is never
        # held for longer than an assignment or this call, which does not wait.
        with self._connection_lock:
            if self._connection is not None:
                self._connection.interrupt()

    def close(self) -> Deferred[None]:
        assert self._closed is None, "a worker is closed once"
        # The connection is closed in its own thread, behind the last job, because the
        # last one of a file copies the whole WAL: the reactor must not wait for that.
        self._closed = deferToThreadPool(
            self._reactor, self._pool.threadpool, self._disconnect
        )
        return self._closed.addBoth(self._ended)

    def _ended(self, result: Any) -> Any:
        # The thread is idle now, so joining it does not hold the reactor.
        self._pool.close()
        if self._writers.get(self._path) is self:
            del self._writers[self._path]
        return result

    def _disconnect(self) -> None:
        with self._connection_lock:
            connection, self._connection = self._connection, None
        if connection is not None:
            self._pool.disconnect(connection)
        self._syncs.close()

    def _opened(self, connection: Any) -> None:
        """Set a new connection up, in its thread."""
        try:
            if self._read_only:
                connection.execute("PRAGMA query_only = ON")
                connection.execute("PRAGMA cache_size = -8000")
            else:
                # SQLite gives -wal and -shm the mode of the database.
                self._path.chmod(0o600)
                for pragma in _WRITER_PRAGMAS:
                    connection.execute(f"PRAGMA {pragma}")
            for pragma in _PRAGMAS:
                connection.execute(f"PRAGMA {pragma}")
        except BaseException:
            connection.close()
            raise
        self._connection = connection


_WRITER_PRAGMAS: Final = (
    "journal_mode = WAL",
    "synchronous = FULL",
    f"wal_autocheckpoint = {WAL_PAGES_MAX}",
    f"journal_size_limit = {WAL_BYTES_KEPT_MAX}",
    # macOS alone: its fsync leaves the data in the drive's cache.
    "fullfsync = ON",
    "checkpoint_fullfsync = ON",
    # In KiB: the pages that one transaction changes must not spill.
    "cache_size = -24000",
)
_PRAGMAS: Final = (
    "foreign_keys = ON",
    "trusted_schema = OFF",
    "cell_size_check = ON",
    "temp_store = MEMORY",
)


class SharedWorker:
    """The writer's connection lent to readers, where two would not be safe."""

    def __init__(self, writer: ThreadWorker) -> None:
        self._writer = writer

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        def read(connection: Any) -> Any:
            connection.execute("PRAGMA query_only = ON")
            try:
                return job(connection)
            finally:
                connection.execute("PRAGMA query_only = OFF")

        return self._writer.run(read)

    def interrupt(self) -> None:
        self._writer.interrupt()

    def close(self) -> Deferred[None]:
        """Fire at once: the connection and its thread are the writer's."""
        return succeed(None)


if TYPE_CHECKING:
    _disk: type[Disk] = ThreadedDisk
    _workers: tuple[type[Worker], type[Worker]] = (ThreadWorker, SharedWorker)
