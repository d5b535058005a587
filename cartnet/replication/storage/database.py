"""Implements :class:`~cartnet.base.environment.Disk` with ``adbapi`` and threads.

SQLite 3.7.0 to 3.51.2, except for 3.44.6 and 3.50.7, can corrupt a WAL database when a
checkpoint and a commit race on two connections (sqlite.org/wal.html#walresetbug). A
library without this bug is used if one is installed. Otherwise reads share the writer's
connection.
"""

import importlib
import sqlite3
import threading
from collections.abc import Callable
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from types import NoneType
from typing import TYPE_CHECKING, Any, Final, override

from twisted.enterprise import adbapi
from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IReactorThreads
from twisted.internet.threads import deferToThreadPool
from twisted.python.failure import Failure

from cartnet.base.environment import Disk, Worker
from cartnet.replication.storage.local_files import LocalFiles
from cartnet.replication.storage.syncs import SyncWatch

SCRUB_PAUSE_SECONDS: Final = 0.003
"""The pause after each chunk of a scrub (a background check of the stored data). The
pause is about three times as long as a chunk takes. It leaves the GIL to the threads
that serve requests.
"""


FIXED_VERSIONS: Final = ((3, 44, 6), (3, 50, 7), (3, 51, 3))
"""The first release of each SQLite branch that fixes the WAL reset bug. All later
branches have the fix.
"""

WAL_PAGES_MAX: Final = 4_000
"""The size of the WAL, in 4 KiB pages, at which a commit runs a checkpoint."""

WAL_BYTES_KEPT_MAX: Final = 32 * 1024 * 1024
"""A WAL that grew during a long read is truncated to this size when it is reset."""

BUSY_SECONDS_MAX: Final = 5.0
"""The longest that a statement waits for another program's lock, such as a backup's."""

STATEMENTS_KEPT: Final = 256
"""The size of the prepared statement cache. A state machine uses about a hundred."""


def choose_library() -> tuple[str, bool]:
    """Return the DB-API module to use, and whether it has the WAL reset fix.

    A process must use only one SQLite library for a file, because two libraries do not
    see each other's POSIX locks.
    """
    if has_wal_fix(sqlite3.sqlite_version_info):
        return "sqlite3", True
    try:
        other = importlib.import_module("pysqlite3.dbapi2")
    except ImportError:
        return "sqlite3", False
    if has_wal_fix(other.sqlite_version_info):
        return "pysqlite3.dbapi2", True
    return "sqlite3", False


def has_wal_fix(version: tuple[int, ...]) -> bool:
    """Return whether this SQLite version is safe with two connections to a file."""
    return version >= FIXED_VERSIONS[-1] or any(
        fixed[:2] == version[:2] and version >= fixed for fixed in FIXED_VERSIONS
    )


def _null(_: None) -> None:
    return None


class ThreadedDisk(LocalFiles):
    """Opens SQLite files, with a dedicated thread for each connection."""

    def __init__(
        self, reactor: IReactorThreads, *, module: str = "", has_fix: bool = True
    ) -> None:
        """Use the DB-API ``module``, by default that from :func:`choose_library`.

        :param has_fix: whether the given module is safe with two connections to a file.
        """
        self._reactor = reactor
        self._module, self._has_fix = (module, has_fix) if module else choose_library()
        # Without an adapter, the driver searches for one on each null that it binds.
        # That raises two exceptions and costs fifty times as much as binding a number.
        importlib.import_module(self._module).register_adapter(NoneType, _null)
        self._writers: dict[Path, ThreadWorker] = {}
        self._never = threading.Event()

    def open(self, path: Path, *, read_only: bool) -> Worker:
        """Return a worker for ``path``. Its first job opens the file, in its thread."""
        path = path.absolute()
        if read_only and not self._has_fix and path in self._writers:
            return SharedWorker(self._writers[path])
        worker = ThreadWorker(
            self._reactor, self._module, path, read_only, self._writers
        )
        if not read_only:
            assert path not in self._writers, "a file has one writer"
            self._writers[path] = worker
        return worker

    def open_scratch(self, path: Path) -> Worker:
        """Return a worker for a scratch database, using Python's own ``sqlite3``.

        ``pysqlite3`` is not used, because it ignores ``temp_store = FILE``.
        """
        return ThreadWorker(self._reactor, "sqlite3", path.absolute(), False, {})

    def yield_to_threads(self) -> None:
        """Sleep briefly, so that a scrub does not hold the GIL half of the time."""
        self._never.wait(SCRUB_PAUSE_SECONDS)


class _OneThread:
    """A minimal single-thread replacement for Twisted's ``ThreadPool``.

    Twisted's pool coordinates its threads with locks written in Python, so submitting a
    job costs more than appending to the log.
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
            del done, job, args, outcome  # Free large values before waiting.


class _Pool(adbapi.ConnectionPool):
    """An ``adbapi`` pool with one thread, which passes jobs the raw connection."""

    connectionFactory: Any = staticmethod(adbapi.ConnectionPool.connect)  # noqa: N815 # Twisted's name

    def __init__(self, module: str, database: str, **options: Any) -> None:
        self._thread = _OneThread(database)
        super().__init__(module, database, **options)
        self.threadpool: Any = self._thread

    @override
    def start(self) -> None:
        # If the reactor is running, this is called before `__init__` has finished.
        self.threadpool = self._thread
        super().start()


class ThreadWorker:
    """A worker with one SQLite connection and one thread."""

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
            isolation_level=None,  # Jobs issue BEGIN and COMMIT themselves.
            check_same_thread=False,  # interrupt() comes from the reactor's thread.
            cached_statements=STATEMENTS_KEPT,
            cp_openfun=self._configure,
            cp_reactor=reactor,
        )

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        assert self._closed is None, "a closed worker has no jobs"
        if not self._read_only:
            job = partial(self._run_checking_syncs, job)
        done: Deferred[Any] = self._pool.runWithConnection(job)
        return done

    def _run_checking_syncs(self, job: Callable[[Any], Any], connection: Any) -> Any:
        """Run a write job, and raise :class:`SyncFailed` if an fsync has failed."""
        try:
            result = job(connection)
        except Exception:
            self._syncs.check()
            raise
        self._syncs.on_commit()
        return result

    def interrupt(self) -> None:
        # The lock keeps the worker thread from closing the connection during this call.
        # It is only held for an assignment or for this non-blocking call.
        with self._connection_lock:
            if self._connection is not None:
                self._connection.interrupt()

    def close(self) -> Deferred[None]:
        assert self._closed is None, "a worker is closed once"
        # Close in the worker thread, after the last job. Closing a file's last
        # connection checkpoints the whole WAL, which must not block the reactor.
        self._closed = deferToThreadPool(
            self._reactor, self._pool.threadpool, self._disconnect
        )
        return self._closed.addBoth(self._on_closed)

    def _on_closed(self, result: Any) -> Any:
        # The thread is idle now, so joining it does not block the reactor.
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

    def _configure(self, connection: Any) -> None:
        """Configure a new connection. This runs in its thread."""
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
    # On macOS, a plain fsync leaves the data in the drive's cache.
    "fullfsync = ON",
    "checkpoint_fullfsync = ON",
    # In KiB. The pages that one transaction changes must fit in the cache.
    "cache_size = -24000",
)
_PRAGMAS: Final = (
    "foreign_keys = ON",
    "trusted_schema = OFF",
    "cell_size_check = ON",
    "temp_store = MEMORY",
)


class SharedWorker:
    """Runs reads on the writer's connection, when two connections are unsafe."""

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
        """Do nothing, because the writer owns the connection and its thread."""
        return succeed(None)


if TYPE_CHECKING:
    _disk: type[Disk] = ThreadedDisk
    _workers: tuple[type[Worker], type[Worker]] = (ThreadWorker, SharedWorker)
