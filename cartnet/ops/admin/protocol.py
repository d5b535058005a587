"""The Twisted protocol and factory for the admin port."""

from collections import deque
from collections.abc import Callable
from typing import Any, Final, override

from twisted.internet.address import IPv4Address, IPv6Address
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import (
    IDelayedCall,
    IHalfCloseableProtocol,
    IPushProducer,
    IReactorTime,
)
from twisted.internet.protocol import Protocol, ServerFactory
from twisted.logger import Logger
from twisted.python.failure import Failure
from zope.interface import implementer

import cartnet
from cartnet.base.limits import CLOSE_SECONDS_MAX, IDLE_SECONDS_MAX
from cartnet.base.logs.rate_limit import LogRateLimit
from cartnet.ops.admin.commands import AdminCommandRunner
from cartnet.ops.admin.lines import WILL_TIMING_MARK, TelnetFilter
from cartnet.ops.admin.session import (
    AdminSession,
    ConnectionAction,
    EncodedReply,
    PasswordLock,
)
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong, is_http, is_text
from cartnet.supervisor.cluster import Cluster

ADMIN_LINE_BYTES_MAX: Final = 4_096
"""The longest line on the admin port. A longer one gets an error and closes the
connection.
"""

ADMIN_LINES_WAITING_MAX: Final = 64
"""Reading from an admin connection pauses while this many commands are queued."""

ADMIN_CONNECTIONS_MAX: Final = 64
"""The most admin connections. Further ones are closed at once."""

ADMIN_UNFINISHED_SECONDS_MAX: Final = 120.0
"""The time allowed for finishing a line on the admin port, where a person may be
typing.
"""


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
        session: AdminSession,
        logger: Logger,
    ) -> None:
        self._clock = clock
        self._factory = factory
        self._session = session
        self._logger = logger
        self._telnet = TelnetFilter()
        self._splitter = LineSplitter(ADMIN_LINE_BYTES_MAX)
        self._has_received_text = False
        self._lines: deque[bytes] = deque()
        self._busy = False
        self._output_paused = False
        self._reading = True
        self._input_ended = False
        self._too_long: str | None = None
        self._closed = False
        self._idle_timer: IDelayedCall | None = None
        self._line_timer: IDelayedCall | None = None
        self._abort_timer: IDelayedCall | None = None

    @property
    def _connection(self) -> Any:
        # Typed as Any: a TCP transport's methods span several Twisted interfaces.
        return self.transport

    @override
    def connectionMade(self) -> None:
        self._connection.registerProducer(self, True)
        self._write(self._factory.greeting + "\n" + PROMPT)
        self._reset_idle_timer()

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._closed or self._too_long is not None:
            return
        self._reset_idle_timer()
        text = self._telnet.feed(data)
        if not self._has_received_text and not is_text(text):
            self._reject("binary data, such as TLS")
            return
        self._has_received_text |= bool(text)
        try:
            lines = self._splitter.feed(text)
        except LineTooLong as error:
            lines = error.lines
            self._too_long = str(error)
        if any(map(is_http, lines)):
            self._reject("HTTP")
            return
        self._lines.extend(lines)
        self._update_line_timer()
        self._apply_backpressure()
        self._start_draining()

    def _reject(self, protocol_name: str) -> None:
        """Close a connection that speaks another protocol, without replying.

        This prevents a web page from sending admin commands through a browser.
        """
        if self._factory.log_limit.allow():
            self._logger.warn(
                "closed an admin connection that sent {what}", what=protocol_name
            )
        self._close()

    # --- Commands --------------------------------------------------------------------

    def _answer_timing_mark(self) -> None:
        """Answer at once, so that the client shows a running command's reply."""
        if self._telnet.awaits_mark and not (self._output_paused or self._closed):
            self._telnet.awaits_mark = False
            self._connection.write(WILL_TIMING_MARK)
            if not (self._busy or self._lines or self._splitter.partial_bytes):
                self._write(f"\nquit closes this connection\n{PROMPT}")

    def _start_draining(self) -> None:
        self._answer_timing_mark()
        if not self._busy and not self._closed:
            self._busy = True
            Deferred.fromCoroutine(self._drain()).addErrback(self._on_failure)

    async def _drain(self) -> None:
        try:
            while self._lines and not self._output_paused and not self._closed:
                self._send_reply(await self._session.handle_line(self._lines.popleft()))
                self._apply_backpressure()
        finally:
            self._busy = False
        if self._output_paused or self._closed:
            return
        if self._too_long is not None:
            self._write(f"error: {self._too_long}\n")
            self._close()
        elif self._input_ended:
            self._close()

    def _send_reply(self, reply: EncodedReply) -> None:
        if reply.after is ConnectionAction.STAY:
            self._write(reply.text + PROMPT)
            return
        self._write(reply.text)
        self._close()
        if reply.after is ConnectionAction.EXIT:
            self._factory.request_exit()

    def _write(self, text: str) -> None:
        if not self._closed:
            self._connection.write(text.encode())

    def _on_failure(self, failure: Failure) -> None:
        self._logger.failure("an admin connection failed", failure)
        self._close()

    # --- The connection --------------------------------------------------------------

    def _apply_backpressure(self) -> None:
        """Pause reading while the command queue is full, and resume afterwards."""
        reading = len(self._lines) < ADMIN_LINES_WAITING_MAX
        if reading is self._reading or self._closed or self._input_ended:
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
            self._cancel_timers()
            # A transport does not close while a producer is registered.
            self._connection.unregisterProducer()
            self._connection.loseConnection()
            # loseConnection() waits for the client to read, so abort if it never does.
            self._abort_timer = self._clock.callLater(
                CLOSE_SECONDS_MAX, self._connection.abortConnection
            )

    def pauseProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Stop running commands, because the client is not reading its replies."""
        self._output_paused = True

    def resumeProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Resume running commands, because the client has caught up."""
        self._output_paused = False
        self._start_draining()

    def stopProducing(self) -> None:  # noqa: N802 (Twisted's name)
        """Stop running commands, because the connection is gone."""
        self._closed = True

    @override
    def connectionLost(self, reason: object = None) -> None:
        self._closed = True
        self._lines.clear()
        self._cancel_timers()
        self._factory.on_connection_lost()

    def readConnectionLost(self) -> None:  # noqa: N802 (Twisted's name)
        """Answer the queued commands, then close (as for ``echo list | nc``)."""
        self._input_ended = True
        self._start_draining()

    def writeConnectionLost(self) -> None:  # noqa: N802 (Twisted's name)
        """Close the connection, because replies can no longer be sent."""
        self._close()

    # --- Timeouts --------------------------------------------------------------------

    def _reset_idle_timer(self) -> None:
        if self._idle_timer is None:
            self._idle_timer = self._clock.callLater(
                IDLE_SECONDS_MAX, self._on_idle_timeout
            )
        else:
            self._idle_timer.reset(IDLE_SECONDS_MAX)

    def _on_idle_timeout(self) -> None:
        self._idle_timer = None
        if self._busy:
            self._reset_idle_timer()
        else:
            self._close()

    def _update_line_timer(self) -> None:
        """Start or cancel the deadline for completing a partly received line.

        Further bytes do not extend the deadline.
        """
        if not self._splitter.partial_bytes:
            if self._line_timer is not None:
                self._line_timer.cancel()
                self._line_timer = None
        elif self._line_timer is None:
            self._line_timer = self._clock.callLater(
                ADMIN_UNFINISHED_SECONDS_MAX, self._on_line_timeout
            )

    def _on_line_timeout(self) -> None:
        self._line_timer = None
        self._close()

    def _cancel_timers(self) -> None:
        for timer in (self._idle_timer, self._line_timer, self._abort_timer):
            if timer is not None and timer.active():
                timer.cancel()
        self._idle_timer = self._line_timer = self._abort_timer = None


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
        stop_process: Callable[[], None],
        logger: Logger,
    ) -> None:
        """Create a factory whose commands act on ``cluster``.

        :param password: the admin password, or None if none is required.
        :param stop_process: stops the replicas and then this process. It is called for
            ``exit``, after the reply has been written.
        """
        count, name = len(cluster.local_names), cluster.topology.cluster
        self.greeting = (
            f"cartnet {cartnet.__version__}, cluster {name}:"
            f" {count} {'replica' if count == 1 else 'replicas'} here;"
            " help lists the commands"
        )
        self._clock = clock
        self._cluster_name = name
        self._commands = AdminCommandRunner(cluster)
        self._lock = PasswordLock(clock, password)
        self._stop_process = stop_process
        self._logger = logger
        self.log_limit = LogRateLimit(logger, clock)
        self.connections_count = 0

    @override
    def buildProtocol(self, addr: object) -> AdminProtocol | None:
        if self.connections_count >= ADMIN_CONNECTIONS_MAX:
            if self.log_limit.allow():
                self._logger.warn("rejected an admin connection: too many are open")
            return None
        self.connections_count += 1
        if isinstance(addr, IPv4Address | IPv6Address):
            peer, host = f"{addr.host}:{addr.port}", addr.host
        else:
            peer, host = "local socket", None
        session = AdminSession(
            self._clock,
            self._commands,
            self._lock,
            self._cluster_name,
            peer,
            host,
            self._logger,
            self.log_limit,
        )
        return AdminProtocol(self._clock, self, session, self._logger)

    def request_exit(self) -> None:
        """Stop the process in the next reactor turn, after the reply is sent."""
        self._clock.callLater(0, self._stop_process)

    def on_connection_lost(self) -> None:
        """Record that a connection has closed."""
        self.connections_count -= 1
