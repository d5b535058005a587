"""Announces changes between the shop's processes with LISTEN and NOTIFY."""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

from psycopg import Error
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater
from twisted.logger import Logger

from cartnet.base.limits import DATABASE_RETRY_SECONDS
from cartnet.postgres.connection import DatabaseConnection, DatabaseLost
from cartnet.postgres.pool import ConnectionPool

DATABASE_NOTIFY_SECONDS: Final = 0.02
"""Changes are collected for this long, then announced to other processes together."""


_LISTEN: Final = (b"LISTEN cartnet", ())
_NOTIFY: Final = b"SELECT pg_notify('cartnet', $1)"

_RETRY_AFTER_ERROR_SECONDS: Final = 60.0


class ChangeNotifier:
    """Sends and receives notifications of which groups have changed.

    A notification is sent after the change has committed, not in its transaction,
    because PostgreSQL serialises the commits of all transactions that notify.
    """

    def __init__(
        self,
        pool: ConnectionPool,
        clock: IReactorTime,
        on_change: Callable[[str], None],
        logger: Logger,
    ) -> None:
        """
        :param on_change: called with the name of each group that another process has
        changed.
        """
        self._pool = pool
        self._clock = clock
        self._on_change = on_change
        self._logger = logger
        self._last_error = ""
        self._changed: set[str] = set()
        self._sending = False
        self._connection: DatabaseConnection | None = None
        self._task: Deferred[None] | None = None

    @property
    def is_listening(self) -> bool:
        """Whether notifications are being received. If not, the caller has to poll."""
        return self._connection is not None and not self._connection.pooled

    def start(self) -> None:
        self._task = Deferred.fromCoroutine(self._listen())
        self._task.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()

    async def _listen(self) -> None:
        """Keep a ``LISTEN`` connection open. Outages are logged by the heartbeat."""
        while True:
            try:
                with suppress(DatabaseLost):
                    await self._pool.run_unlimited(self._listen_on)
            except Error as error:
                self._report(error)
                await deferLater(self._clock, _RETRY_AFTER_ERROR_SECONDS)
            await deferLater(self._clock, 10 * DATABASE_RETRY_SECONDS)

    def _report(self, error: Error) -> None:
        reason = str(error).strip()
        if reason != self._last_error:
            self._last_error = reason
            self._logger.warn(
                "LISTEN/NOTIFY failed, so this process polls and sees other "
                "processes' changes later: {why}",
                why=reason,
            )

    async def _listen_on(self, connection: DatabaseConnection) -> None:
        # Behind a pooler this process polls, but still notifies those that listen.
        if not connection.pooled:
            await connection.execute([_LISTEN])
            connection.on_notification = self._on_notification
        self._connection = connection
        self._changed.clear()
        try:
            await connection.closed
        finally:
            self._connection = None
            connection.close()  # Do not return a listening connection to the pool.

    def _on_notification(self, names: str) -> None:
        for name in names.split():
            self._on_change(name)

    def notify(self, name: str) -> None:
        """Schedule a notification to the other processes that a group has changed."""
        if self._connection is None:
            return
        self._changed.add(name)
        self._schedule()

    def _schedule(self) -> None:
        """Schedule the next notification, unless one is still being sent.

        A connection pooler needs each notification to finish before the next is sent.
        """
        if self._changed and not self._sending:
            self._sending = True
            self._clock.callLater(
                DATABASE_NOTIFY_SECONDS, lambda: Deferred.fromCoroutine(self._send())
            )

    async def _send(self) -> None:
        names, self._changed = " ".join(sorted(self._changed)), set()
        try:
            if self._connection is not None:
                with suppress(DatabaseLost):
                    await self._connection.execute([(_NOTIFY, (names,))])
        except Error as error:
            self._report(error)
        self._sending = False
        self._schedule()
