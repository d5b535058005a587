"""The connection pool of a process, and the database's clock."""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from typing import Any, Final, TypeVar

import psycopg
from twisted.internet.defer import CancelledError, Deferred, DeferredSemaphore
from twisted.python.failure import Failure

from cartnet.base.limits import (
    DATABASE_CONNECT_SECONDS_MAX,
    DATABASE_READERS_MAX,
    DATABASE_SILENCE_SECONDS_MAX,
    DATABASE_WRITERS_MAX,
)
from cartnet.postgres.connection import BACKEND_PID, Connection, Lost, ReadOnly
from cartnet.postgres.transaction import set_timeouts

T = TypeVar("T")

Job = Callable[[Connection], Coroutine[Any, Any, T]]

_CLOCK: Final = b"SELECT extract(epoch FROM clock_timestamp())::float8"


class Connections:
    """Lends connections to jobs, with separate limits for readers and writers.

    :ivar reachable: whether the most recent query reached the database.
    :ivar not_ready_reason: why the database does not accept writes, or None if it does.
        The heartbeat keeps it up to date.
    """

    def __init__(
        self, reactor: Any, in_thread: Callable[..., Deferred[Any]], target: str
    ) -> None:
        """:param target: a libpq connection URL."""
        self._reactor = reactor
        self._in_thread = in_thread
        self._target = target
        self._began = 0.0
        self._stopped = False
        # Keyed by whether the job writes. Writers may wait for locks or for a standby,
        # and must not hold up readers.
        self._turns = {
            True: DeferredSemaphore(DATABASE_WRITERS_MAX),
            False: DeferredSemaphore(DATABASE_READERS_MAX),
        }
        for turns in self._turns.values():
            for _ in range(turns.limit):
                turns.acquire()  # Block all jobs until `prepare` has run.
        self._idle: list[Connection] = []
        self._lent: set[Connection] = set()
        self.reachable = False
        self.trouble: str | None = None

    async def prepare(self, job: Callable[[psycopg.Connection[Any]], None]) -> None:
        """Run a blocking set-up job in a thread, then open the pool to other jobs."""

        def do() -> float:
            with self._connect() as connection:
                pid = connection.execute(BACKEND_PID).fetchone()
                if pid == (connection.info.backend_pid,):  # There is no pooler.
                    connection.execute(set_timeouts(local=False))
                job(connection)
                (row,) = connection.execute(_CLOCK).fetchall()
                return float(row[0])

        self._set_clock(await self._in_thread(do))
        self.reachable = True
        for turns in self._turns.values():
            for _ in range(turns.limit):
                turns.release()

    async def look_at_clock(self, connection: Connection) -> None:
        """Read the database's clock, which all processes use instead of their own."""
        ((seconds,),) = (await connection.ask([(_CLOCK, ())]))[0]
        self._set_clock(seconds)

    def _set_clock(self, seconds: float) -> None:
        self._began = seconds - self._reactor.seconds()

    def now(self) -> int:
        """Return the database's time, in Unix seconds."""
        return int(self._began + self._reactor.seconds())

    def stop(self) -> None:
        """Close all connections, even those in use, and fail the waiting jobs."""
        self._stopped = True
        for turns in self._turns.values():
            for waiting in list(turns.waiting):
                waiting.cancel()
        for connection in (*self._idle, *self._lent):
            connection.close()

    async def use(self, job: Job[T], *, writes: bool) -> T:
        """Wait for a free reader or writer slot, then run ``job`` on a connection.

        If the caller cancels after the job has started, the job still runs to its end
        and keeps its slot. This keeps the load on the database within the limits.

        :raises DatabaseLost: if no connection can be opened.
        """
        turns = self._turns[writes]
        try:
            await turns.acquire()
        except CancelledError:
            if self._stopped:
                raise Lost from None
            raise
        done: Deferred[T] = Deferred()

        def ended(result: T | Failure) -> None:
            turns.release()
            if not done.called:
                done.callback(result)

        Deferred.fromCoroutine(self.lend(job)).addBoth(ended)
        return await done

    async def lend(self, job: Job[T]) -> T:
        """Run ``job`` on a connection at once, without taking a slot.

        The job gets an idle connection and must not leave a transaction open on it.

        :raises DatabaseLost: if no connection can be opened.
        """
        connection = await self._one()
        self._lent.add(connection)
        try:
            return await job(connection)
        finally:
            self._lent.remove(connection)
            self._idle.append(connection)

    async def _one(self) -> Connection:
        while self._idle:
            idle = self._idle.pop()
            if idle.open:
                return idle
        try:
            # Name resolution and psycopg's connect both block, so use a thread.
            made = await self._in_thread(self._connect)
        except psycopg.OperationalError as error:
            # Only libpq's message tells why it rejected a host.
            kind = ReadOnly if "session is read-only" in str(error) else Lost
            raise kind(str(error)) from None
        if self._stopped:
            made.close()
            raise Lost
        return await self._set_up(Connection(self._reactor, made))

    async def _set_up(self, connection: Connection) -> Connection:
        """Set up without a thread, since a pooler can stall a query for minutes."""
        self._lent.add(connection)
        try:
            await connection.detect_pooler()
            if not connection.pooled:
                await connection.ask([(set_timeouts(local=False), ())])
        except Exception:
            connection.close()
            raise
        finally:
            self._lent.remove(connection)
        return connection

    def _connect(self) -> psycopg.Connection[Any]:
        return psycopg.connect(
            self._target,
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
