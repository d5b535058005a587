"""A process's pool of PostgreSQL connections, which also tracks the server's clock."""

from collections.abc import Callable, Coroutine
from typing import Any, Final

import psycopg
from twisted.internet.defer import CancelledError, Deferred, DeferredSemaphore
from twisted.python.failure import Failure

from cartnet.base.limits import (
    DATABASE_CONNECT_SECONDS_MAX,
    DATABASE_SILENCE_SECONDS_MAX,
)
from cartnet.postgres.connection import (
    BACKEND_PID,
    DatabaseConnection,
    DatabaseLost,
    DatabaseReadOnly,
)
from cartnet.postgres.encoding import read_encoding
from cartnet.postgres.transaction import configure

DATABASE_WRITERS_MAX: Final = 16
"""The most concurrent write transactions per process, each on its own connection."""

DATABASE_READERS_MAX: Final = 8
"""The most concurrent PostgreSQL read transactions per process."""

type Job[T] = Callable[[DatabaseConnection], Coroutine[Any, Any, T]]

_CLOCK: Final = b"SELECT extract(epoch FROM clock_timestamp())::float8"


class ConnectionPool:
    """Lends connections to jobs, with separate limits for readers and writers.

    :ivar reachable: whether the most recent query reached the database.
    :ivar not_ready_reason: why the database does not accept writes, or None if it does.
        The heartbeat keeps it up to date.
    :ivar encoding: the database's encoding, once :meth:`prepare` has run.
    :ivar stopped: whether the pool has been closed for good.
    :ivar on_connect: a job that runs on each new connection before any other.
    """

    def __init__(
        self, reactor: Any, in_thread: Callable[..., Deferred[Any]], target: str
    ) -> None:
        """:param target: a libpq connection URL."""
        self._reactor = reactor
        self._in_thread = in_thread
        self._target = target
        self._clock_offset = 0.0
        self.stopped = False
        # Keyed by whether the job writes. Writers may wait for locks or for a standby,
        # and must not hold up readers.
        self._slots = {
            True: DeferredSemaphore(DATABASE_WRITERS_MAX),
            False: DeferredSemaphore(DATABASE_READERS_MAX),
        }
        for slots in self._slots.values():
            for _ in range(slots.limit):
                slots.acquire()  # Block all jobs until `prepare` has run.
        self._idle: list[DatabaseConnection] = []
        self._lent: set[DatabaseConnection] = set()
        self.on_connect: Job[None] | None = None
        self.encoding = ""
        self.reachable = False
        self.not_ready_reason: str | None = None

    async def prepare(self, job: Callable[[psycopg.Connection[Any]], None]) -> None:
        """Run a blocking set-up job in a thread, then open the pool to other jobs."""

        def run_job() -> float:
            with connect(self._target) as connection:
                pid = connection.execute(BACKEND_PID).fetchone()
                if pid == (connection.info.backend_pid,):  # There is no pooler.
                    connection.execute(configure(local=False))
                job(connection)
                self.encoding = read_encoding(connection)
                (row,) = connection.execute(_CLOCK).fetchall()
                return float(row[0])

        self._set_clock(await self._in_thread(run_job))
        self.reachable = True
        for slots in self._slots.values():
            for _ in range(slots.limit):
                slots.release()

    async def sync_clock(self, connection: DatabaseConnection) -> None:
        """Read the database's clock, which all processes use instead of their own."""
        ((seconds,),) = (await connection.execute([(_CLOCK, ())]))[0]
        self._set_clock(seconds)

    def _set_clock(self, seconds: float) -> None:
        self._clock_offset = seconds - self._reactor.seconds()

    def now(self) -> int:
        """Return the database's time, in Unix seconds."""
        return int(self._clock_offset + self._reactor.seconds())

    def stop(self) -> None:
        """Close all connections, even those in use, and fail the waiting jobs."""
        self.stopped = True
        for slots in self._slots.values():
            for waiting in list(slots.waiting):
                waiting.cancel()
        for connection in (*self._idle, *self._lent):
            connection.close()

    async def run[T](self, job: Job[T], *, writes: bool) -> T:
        """Wait for a free reader or writer slot, then run ``job`` on a connection.

        If the caller cancels after the job has started, the job still runs to its end
        and keeps its slot. This keeps the load on the database within the limits.

        :raises DatabaseLost: if no connection can be opened.
        """
        slots = self._slots[writes]
        try:
            await slots.acquire()
        except CancelledError:
            if self.stopped:
                raise DatabaseLost from None
            raise
        done: Deferred[T] = Deferred()

        def on_done(result: T | Failure) -> None:
            slots.release()
            if not done.called:
                done.callback(result)

        Deferred.fromCoroutine(self.run_unlimited(job)).addBoth(on_done)
        return await done

    async def run_unlimited[T](self, job: Job[T]) -> T:
        """Run ``job`` on a connection at once, without taking a slot.

        The job gets an idle connection and must not leave a transaction open on it.

        :raises DatabaseLost: if no connection can be opened.
        """
        connection = await self._acquire()
        self._lent.add(connection)
        try:
            return await job(connection)
        finally:
            self._lent.remove(connection)
            self._idle.append(connection)

    async def _acquire(self) -> DatabaseConnection:
        while self._idle:
            idle = self._idle.pop()
            if idle.is_open:
                return idle
        try:
            # Name resolution and psycopg's connect both block, so use a thread.
            raw = await self._in_thread(connect, self._target)
        except psycopg.OperationalError as error:
            # Only libpq's message tells why it rejected a host.
            kind = (
                DatabaseReadOnly
                if "session is read-only" in str(error)
                else DatabaseLost
            )
            raise kind(str(error)) from None
        if self.stopped:
            raw.close()
            raise DatabaseLost
        return await self._set_up(DatabaseConnection(self._reactor, raw))

    async def _set_up(self, connection: DatabaseConnection) -> DatabaseConnection:
        """Set up a new connection on the reactor, not in a thread.

        A connection pooler can stall a query for minutes, which would block the thread.
        """
        self._lent.add(connection)
        try:
            await connection.detect_pooler()
            if not connection.pooled:
                await connection.execute([(configure(local=False), ())])
            if self.on_connect is not None:
                await self.on_connect(connection)
        except Exception:
            connection.close()
            raise
        finally:
            self._lent.remove(connection)
        return connection


def connect(target: str) -> psycopg.Connection[Any]:
    """Open a connection to the primary that a libpq URL names. This blocks."""
    return psycopg.connect(
        target,
        target_session_attrs="read-write",  # Of several hosts, pick the primary.
        autocommit=True,  # Jobs send BEGIN themselves.
        prepare_threshold=None,  # Prepared statements break behind a pooler.
        connect_timeout=DATABASE_CONNECT_SECONDS_MAX,
        # Notice quickly when the server's host has vanished.
        tcp_user_timeout=1_000 * DATABASE_SILENCE_SECONDS_MAX,
        keepalives_idle=1,
        keepalives_interval=1,
        keepalives_count=DATABASE_SILENCE_SECONDS_MAX,
        application_name="cartnet",
        client_encoding="UTF8",  # Regardless of the database's own encoding.
    )
