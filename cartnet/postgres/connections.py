"""The connections that a process has to the database, and its clock."""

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
    """Hands out connections, each to one user at a time.

    :ivar reachable: whether the database has answered last time.
    :ivar trouble: why it takes no writes, according to the heartbeat, or None.
    """

    def __init__(
        self, reactor: Any, in_thread: Callable[..., Deferred[Any]], target: str
    ) -> None:
        """:param target: a URL, as libpq takes it."""
        self._reactor = reactor
        self._in_thread = in_thread
        self._target = target
        self._began = 0.0
        self._stopped = False
        # Who writes may wait for others, or for a standby: reads go on meanwhile.
        self._turns = {
            True: DeferredSemaphore(DATABASE_WRITERS_MAX),
            False: DeferredSemaphore(DATABASE_READERS_MAX),
        }
        for turns in self._turns.values():
            for _ in range(turns.limit):
                turns.acquire()  # Until it is prepared, whoever asks waits.
        self._idle: list[Connection] = []
        self._lent: set[Connection] = set()
        self.reachable = False
        self.trouble: str | None = None

    async def prepare(self, job: Callable[[psycopg.Connection[Any]], None]) -> None:
        """Do what comes before all else, in a thread, on a connection of its own."""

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
        """Learn the database's time: by it all processes go, whatever theirs is."""
        ((seconds,),) = (await connection.ask([(_CLOCK, ())]))[0]
        self._set_clock(seconds)

    def _set_clock(self, seconds: float) -> None:
        self._began = seconds - self._reactor.seconds()

    def now(self) -> int:
        """Return the database's time, in Unix seconds."""
        return int(self._began + self._reactor.seconds())

    def stop(self) -> None:
        """Close all connections, whatever is in hand, and let nobody wait."""
        self._stopped = True
        for turns in self._turns.values():
            for waiting in list(turns.waiting):
                waiting.cancel()
        for connection in (*self._idle, *self._lent):
            connection.close()

    async def use(self, job: Job[T], *, writes: bool) -> T:
        """Lend ``job`` a connection, once it is its turn.

        Whoever gives up on a job that has begun leaves it to its end, and the turn with
        it. So the database has no more to do than it was meant to.

        :raises Lost: there is none to be had.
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
        """Lend ``job`` a connection that is in no transaction, and take it back so.

        :raises Lost: there is none to be had.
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
            # To look a name up takes a thread, and so does psycopg until it is there.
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
        """Ask from the reactor: a pooler can keep a query waiting for minutes."""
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
            target_session_attrs="read-write",  # Of several hosts the one that leads.
            autocommit=True,  # Jobs say themselves where a transaction begins.
            prepare_threshold=None,  # There may be a pooler in between.
            connect_timeout=DATABASE_CONNECT_SECONDS_MAX,
            # A host that has vanished must not keep a connection.
            tcp_user_timeout=1_000 * DATABASE_SILENCE_SECONDS_MAX,
            keepalives_idle=1,
            keepalives_interval=1,
            keepalives_count=DATABASE_SILENCE_SECONDS_MAX,
            application_name="cartnet",
            client_encoding="UTF8",  # Whatever the database calls its own.
        )
