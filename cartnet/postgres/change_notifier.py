"""Announces changes between the shop's processes with LISTEN and NOTIFY."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final

from psycopg import Error
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import deferLater

from cartnet.base.limits import DATABASE_NEWS_SECONDS, DATABASE_RETRY_SECONDS
from cartnet.postgres.connection import Lost

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.postgres.connection import Connection
    from cartnet.postgres.connections import Connections

_LISTEN: Final = (b"LISTEN cartnet", ())
_TELL: Final = b"SELECT pg_notify('cartnet', $1)"

_RETRY_AFTER_ERROR_SECONDS: Final = 60.0


class News:
    """Sends and receives notifications of which groups have changed.

    A notification is sent after the change has committed, not in its transaction,
    because PostgreSQL serialises the commits of all transactions that notify.
    """

    def __init__(
        self,
        connections: Connections,
        clock: IReactorTime,
        heard: Callable[[str], None],
        logger: Logger,
    ) -> None:
        """:param on_change: called with the name of each group that another process has
        changed.
        """
        self._connections = connections
        self._clock = clock
        self._heard = heard
        self._logger = logger
        self._last_error = ""
        self._changed: set[str] = set()
        self._sending = False
        self._connection: Connection | None = None
        self._listening: Deferred[None] | None = None

    @property
    def comes(self) -> bool:
        """Whether notifications arrive. If not, the caller has to poll."""
        return self._connection is not None and not self._connection.pooled

    def start(self) -> None:
        self._listening = Deferred.fromCoroutine(self._listen())
        self._listening.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        if self._listening is not None:
            self._listening.cancel()

    async def _listen(self) -> None:
        """Listen whenever the database allows it. The heartbeat reports outages."""
        while True:
            try:
                with suppress(Lost):
                    await self._connections.lend(self._hear)
            except Error as error:
                self._report(error)
                await deferLater(self._clock, _RETRY_AFTER_ERROR_SECONDS)
            await deferLater(self._clock, 10 * DATABASE_RETRY_SECONDS)

    def _report(self, error: Error) -> None:
        why = str(error).strip()
        if why != self._last_error:
            self._last_error = why
            self._logger.warn(
                "the database passes on no notifications, so processes see each other's"
                " changes later: {why}",
                why=why,
            )

    async def _hear(self, connection: Connection) -> None:
        # Behind a pooler this process polls, but still notifies those that listen.
        if not connection.pooled:
            await connection.ask([_LISTEN])
            connection.heard = self._take
        self._connection = connection
        self._changed.clear()
        try:
            await connection.ended
        finally:
            self._connection = None
            connection.close()  # Do not return a listening connection to the pool.

    def _take(self, names: str) -> None:
        for name in names.split():
            self._heard(name)

    def tell(self, name: str) -> None:
        """Schedule a notification to the other processes that a group has changed."""
        if self._connection is None:
            return
        self._changed.add(name)
        self._schedule()

    def _schedule(self) -> None:
        """Schedule the next notification, unless one is in flight.

        A pooler needs each one to finish before the next is sent.
        """
        if self._changed and not self._sending:
            self._sending = True
            self._clock.callLater(
                DATABASE_NEWS_SECONDS, lambda: Deferred.fromCoroutine(self._send())
            )

    async def _send(self) -> None:
        names, self._changed = " ".join(sorted(self._changed)), set()
        try:
            if self._connection is not None:
                with suppress(Lost):
                    await self._connection.ask([(_TELL, (names,))])
        except Error as error:
            self._report(error)
        self._sending = False
        self._schedule()
