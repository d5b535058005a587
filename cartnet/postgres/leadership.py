"""Elects the one process that runs mail, webhooks and scheduled backups."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from psycopg import Error
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as NoAnswer
from twisted.internet.task import deferLater

from cartnet.base.limits import DATABASE_LEADER_SECONDS, DATABASE_SILENCE_SECONDS_MAX
from cartnet.postgres.connection import Lost
from cartnet.postgres.transaction import WRITE

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.postgres.connection import Connection
    from cartnet.postgres.connections import Connections

_KEY: Final = int.from_bytes(b"cartnet")
"""The id of the advisory lock, chosen not to clash with other applications."""

_IDLE_SECONDS: Final = 2 * DATABASE_SILENCE_SECONDS_MAX
"""The server releases the lock of a silent leader after this long.

The leader steps down sooner than that, so two processes never lead at once.
"""

_TRY_IN_SESSION: Final = (
    (f"SET idle_session_timeout = '{_IDLE_SECONDS}s'".encode(), ()),
    (b"SELECT pg_try_advisory_lock($1::bigint)::int", (_KEY,)),
)
_TRY_IN_TRANSACTION: Final = (
    (WRITE, ()),
    (
        f"SET LOCAL idle_in_transaction_session_timeout = '{_IDLE_SECONDS}s'".encode(),
        (),
    ),
    (b"SELECT pg_try_advisory_xact_lock($1::bigint)::int", (_KEY,)),
)

_IDLE_SESSION_TIMEOUT_SINCE: Final = 14_00_00


class Leadership:
    """Makes this process the leader for as long as it holds an advisory lock.

    The lock belongs to a connection. When that closes for any reason, another process
    can take over.
    """

    def __init__(
        self,
        connections: Connections,
        clock: IReactorTime,
        began: Callable[[], None],
        ended: Callable[[], None],
        logger: Logger,
    ) -> None:
        """:param on_step_down: called once after each ``on_elected``, even when this is
        stopped.
        """
        self._connections = connections
        self._clock = clock
        self._began = began
        self._ended = ended
        self._logger = logger
        self._last_error = ""
        self._standing: Deferred[None] | None = None

    def start(self) -> None:
        """Start competing for the lock."""
        self._standing = Deferred.fromCoroutine(self._stand())
        self._standing.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        """Stop competing, and release the lock if this process holds it."""
        if self._standing is not None:
            self._standing.cancel()

    async def _stand(self) -> None:
        while True:
            try:
                await self._connections.lend(self._lead)
            except (Lost, NoAnswer, Error) as error:
                self._report(error)
            # Wait longer than the others do, so that one of them takes over.
            await deferLater(self._clock, 2 * DATABASE_LEADER_SECONDS)

    def _report(self, error: Exception) -> None:
        why = "no answer" if isinstance(error, NoAnswer) else str(error).strip()
        if why != self._last_error:
            self._last_error = why
            self._logger.warn(
                "this process cannot run mail, webhooks and backups: {why}", why=why
            )

    async def _lead(self, connection: Connection) -> None:
        try:
            while not await _try_lock(connection):
                self._last_error = ""
                await deferLater(self._clock, DATABASE_LEADER_SECONDS)
            self._last_error = ""
            connection.ended.addCallback(lambda _: self._ended())
            self._began()
            while True:
                await deferLater(self._clock, DATABASE_LEADER_SECONDS)
                # A pooler keeps the connection open even if its server has vanished.
                await connection.ask([(b"SELECT 1", ())]).addTimeout(
                    _IDLE_SECONDS - 2 * DATABASE_LEADER_SECONDS, self._clock
                )
        finally:
            connection.close()


async def _try_lock(connection: Connection) -> bool:
    """Try to take the lock, and return whether that succeeded.

    A session-level lock is preferred, since administrators monitor long transactions.
    But a pooler shares sessions, and PostgreSQL 13 cannot time out an idle one. In
    those cases an open transaction holds the lock. The two kinds of lock exclude each
    other.
    """
    in_session = (
        not connection.pooled
        and connection.server_version >= _IDLE_SESSION_TIMEOUT_SINCE
    )
    *_, ((taken,),) = await connection.ask(
        _TRY_IN_SESSION if in_session else _TRY_IN_TRANSACTION
    )
    if not taken and not in_session:
        await connection.ask([(b"ROLLBACK", ())])
    return bool(taken)
