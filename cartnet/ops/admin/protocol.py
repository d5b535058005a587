"""The Twisted protocol and factory for the admin port."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.address import IPv4Address, IPv6Address
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IHalfCloseableProtocol, IPushProducer
from twisted.internet.protocol import Protocol, ServerFactory
from typing_extensions import override
from zope.interface import implementer

import cartnet
from cartnet.base.limits import (
    ADMIN_CONNECTIONS_MAX,
    ADMIN_LINE_BYTES_MAX,
    ADMIN_LINES_WAITING_MAX,
    ADMIN_UNFINISHED_SECONDS_MAX,
    CLOSE_SECONDS_MAX,
    IDLE_SECONDS_MAX,
)
from cartnet.base.logs.rate_limit import Ration
from cartnet.ops.admin.commands import Commands
from cartnet.ops.admin.lines import TelnetFilter
from cartnet.ops.admin.session import After, PasswordLock, Said, Session
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong, is_http, is_text

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.supervisor.cluster import Cluster

PROMPT: Final = "> "


@implementer(IHalfCloseableProtocol, IPushProducer)
class AdminProtocol(Protocol):
    """Reads command lines and answers them one at a time, in order.

    If the client stops reading replies, the protocol stops reading commands, so that
    replies do not pile up in memory.
    """

    def __init__(
        self,
        clock: IReactorTime,
        factory: AdminFactory,
        session: Session,
        logger: Logger,
    ) -> None:
        self._clock = clock
        self._owner = factory
        self._session = session
        self._logger = logger
        self._telnet = TelnetFilter()
        self._splitter = LineSplitter(ADMIN_LINE_BYTES_MAX)
        self._has_begun = False
        self._lines: deque[bytes] = deque()
        self._busy = False
        self._held = False
        self._reading = True
        self._ended = False
        self._too_long: str | None = None
        self._closed = False
        self._idle: IDelayedCall | None = None
        self._unfinished: IDelayedCall | None = None
        self._unread: IDelayedCall | None = None

    @property
    def _connection(self) -> Any:
        # Typed as Any: a TCP transport's methods span several Twisted interfaces.
        return self.transport

    @override
    def connectionMade(self) -> None:
        self._connection.registerProducer(self, True)
        self._write(self._owner.greeting + "\n" + PROMPT)
        self._still_here()

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._closed or self._too_long is not None:
            return
        self._still_here()
        text = self._telnet.feed(data)
        if not self._has_begun and not is_text(text):
            self._turn_away("TLS or the like")
            return
        self._has_begun |= bool(text)
        try:
            lines = self._splitter.feed(text)
        except LineTooLong as error:
            lines = error.lines
            self._too_long = str(error)
        if any(map(is_http, lines)):
            self._turn_away("HTTP")
            return
        self._lines.extend(lines)
        self._time_line()
        self._pace()
        self._work()

    def _turn_away(self, what: str) -> None:
        """Close the connection unanswered, so that web pages cannot send commands."""
        if self._owner.ration.admits():
            self._logger.warn("{what} on the admin port: closed", what=what)
        self._close()

    # --- Commands --------------------------------------------------------------------

    def _work(self) -> None:
        if not self._busy and not self._closed:
            self._busy = True
            Deferred.fromCoroutine(self._drain()).addErrback(self._broken)

    async def _drain(self) -> None:
        try:
            while self._lines and not self._held and not self._closed:
                self._say(await self._session.answer(self._lines.popleft()))
                self._pace()
        finally:
            self._busy = False
        if self._held or self._closed:
            return
        if self._too_long is not None:
            self._write(f"error: {self._too_long}\n")
            self._close()
        elif self._ended:
            self._close()

    def _say(self, said: Said) -> None:
        if said.after is After.STAY:
            self._write(said.text + PROMPT)
            return
        self._write(said.text)
        self._close()
        if said.after is After.EXIT:
            self._owner.leave()

    def _write(self, text: str) -> None:
        if not self._closed:
            self._connection.write(text.encode())

    def _broken(self, failure: Failure) -> None:
        self._logger.failure("an admin connection failed", failure)
        self._close()

    # --- The connection --------------------------------------------------------------

    def _pace(self) -> None:
        """Pause reading while the command queue is full, and resume afterwards."""
        reading = len(self._lines) < ADMIN_LINES_WAITING_MAX
        if reading is self._reading or self._closed or self._ended:
            return
        self._reading = reading
        if reading:
            self._connection.resumeProducing()
        else:
            self._connection.pauseProducing()

    def _close(self) -> None:
        if not self._closed:
            self._closed = True
            self._lines.clear()
            self._forget_timers()
            # A transport does not close while a producer is registered.
            self._connection.unregisterProducer()
            self._connection.loseConnection()
            # loseConnection() waits for the client to read, so abort if it never does.
            self._unread = self._clock.callLater(
                CLOSE_SECONDS_MAX, self._connection.abortConnection
            )

    def pauseProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Stop running commands, because the client is not reading its replies."""
        self._held = True

    def resumeProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Resume running commands, because the client has caught up."""
        self._held = False
        self._work()

    def stopProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Stop running commands, because the connection is gone."""
        self._closed = True

    @override
    def connectionLost(self, reason: object = None) -> None:
        self._closed = True
        self._lines.clear()
        self._forget_timers()
        self._owner.lost()

    def readConnectionLost(self) -> None:  # noqa: N802 (Twisted's name)
        """Answer the queued commands, then close (as for ``echo list | nc``)."""
        self._ended = True
        self._work()

    def writeConnectionLost(self) -> None:  # noqa: N802 (Twisted's name)
        """Close the connection, because replies can no longer be sent."""
        self._close()

    # --- Timeouts --------------------------------------------------------------------

    def _still_here(self) -> None:
        if self._idle is None:
            self._idle = self._clock.callLater(IDLE_SECONDS_MAX, self._is_idle)
        else:
            self._idle.reset(IDLE_SECONDS_MAX)

    def _is_idle(self) -> None:
        self._idle = None
        if self._busy:
            self._still_here()
        else:
            self._close()

    def _time_line(self) -> None:
        """Start or cancel the deadline for completing a partly received line.

        Further bytes do not extend the deadline.
        """
        if not self._splitter.unfinished:
            if self._unfinished is not None:
                self._unfinished.cancel()
                self._unfinished = None
        elif self._unfinished is None:
            self._unfinished = self._clock.callLater(
                ADMIN_UNFINISHED_SECONDS_MAX, self._line_is_late
            )

    def _line_is_late(self) -> None:
        self._unfinished = None
        self._close()

    def _forget_timers(self) -> None:
        for timer in (self._idle, self._unfinished, self._unread):
            if timer is not None and timer.active():
                timer.cancel()
        self._idle = self._unfinished = self._unread = None


class AdminFactory(ServerFactory):
    """Serves the admin line protocol.

    :ivar greeting: the first line sent on every connection.
    :ivar connections_count: the number of open connections.
    :ivar log_limit: limits log lines about events that changed nothing.
    """

    noisy = False

    def __init__(
        self,
        clock: IReactorTime,
        cluster: Cluster,
        password: str | None,
        leave: Callable[[], None],
        logger: Logger,
    ) -> None:
        """Create a factory whose commands act on ``cluster``.

        :param password: the admin password, or None if none is required.
        :param stop_process: stops the replicas and then this process. It is called for
            ``exit``, after the reply has been written.
        """
        count, name = len(cluster.here), cluster.topology.cluster
        self.greeting = (
            f"cartnet {cartnet.__version__}, cluster {name}:"
            f" {count} {'replica' if count == 1 else 'replicas'} here;"
            " help lists the commands"
        )
        self._clock = clock
        self._cluster_name = name
        self._commands = Commands(cluster)
        self._lock = PasswordLock(clock, password)
        self._leave = leave
        self._logger = logger
        self.ration = Ration(logger, clock)
        self.connections_count = 0

    @override
    def buildProtocol(self, addr: object) -> AdminProtocol | None:
        if self.connections_count >= ADMIN_CONNECTIONS_MAX:
            if self.ration.admits():
                self._logger.warn("too many admin connections: one more is closed")
            return None
        self.connections_count += 1
        if isinstance(addr, IPv4Address | IPv6Address):
            who, host = f"{addr.host}:{addr.port}", addr.host
        else:
            who, host = "local socket", None
        session = Session(
            self._clock,
            self._commands,
            self._lock,
            self._cluster_name,
            who,
            host,
            self._logger,
            self.ration,
        )
        return AdminProtocol(self._clock, self, session, self._logger)

    def leave(self) -> None:
        """Stop the process in the next reactor turn, so that the reply is sent first."""
        self._clock.callLater(0, self._leave)

    def lost(self) -> None:
        """Record that a connection has closed."""
        self.connections_count -= 1
