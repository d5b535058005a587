"""One WebSocket, which carries the line protocol's messages as text frames."""

from collections import deque
from typing import Any, Final, Protocol, override

from autobahn.twisted.websocket import WebSocketServerProtocol
from autobahn.websocket.protocol import PreparedMessage
from twisted.internet.interfaces import IPushProducer
from twisted.internet.protocol import connectionDone
from twisted.logger import Logger
from twisted.protocols.policies import ProtocolWrapper
from twisted.protocols.tls import TLSMemoryBIOProtocol
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
    WEBSOCKET_FRAME_BYTES_MAX,
)
from cartnet.replication.replica.request_dispatcher import (
    ConnectionLimits,
    RequestDispatcher,
    RequestService,
)
from cartnet.web.http.errors import HttpStatusError
from cartnet.web.http.responses import raw_error_response

REQUESTS_PER_WEBSOCKET_MAX: Final = 32
"""The most requests in flight on one WebSocket. Further ones get ``overloaded``."""

WATCHES_PER_WEBSOCKET_MAX: Final = 32
"""The most subscriptions on one WebSocket. Further ones get ``overloaded``."""

WEBSOCKET_PING_SECONDS: Final = 20.0
"""A WebSocket is pinged after it has been silent for this long."""

WEBSOCKET_PONG_SECONDS_MAX: Final = 20.0
"""A WebSocket is closed if it does not answer a ping within this time."""


UNSUPPORTED_DATA: Final = 1003
LOGGED_OUT: Final = 4401
IDLE: Final = 4408
"""WebSocket close codes (RFC 6455, 7.4). Those from 4000 up are cartnet's own."""

_LIMITS: Final = ConnectionLimits(REQUESTS_PER_WEBSOCKET_MAX, WATCHES_PER_WEBSOCKET_MAX)

_SESSION_WATCHES: Final = frozenset({"watch_cart", "watch_cluster"})
"""The subscription calls that end when the session that made them ends."""

PARSING_STEPS_PER_TURN_MAX: Final = 1_024
"""The most frame headers and payloads that are parsed in one turn of the reactor."""


class SocketOwner(RequestService, Protocol):
    """The interface of ``WebSocketServer`` that a connection uses."""

    unread_bytes: int

    def on_socket_opened(self, socket: WebSocketConnection) -> None: ...

    def on_socket_closed(self, socket: WebSocketConnection) -> None: ...

    def on_session_changed(self, socket: WebSocketConnection) -> None: ...

    def new_id(self) -> str: ...

    def log_rejection(self, address: str, reason: str) -> None: ...

    def exceeds_buffer_limit(self, unread_bytes: int) -> bool: ...


class _ErrorOnlyLogger:
    """Passes on only Autobahn's errors. Bad client input is logged elsewhere."""

    error = Logger(namespace="autobahn").error

    def debug(self, *_: object, **__: object) -> None:
        pass

    info = warn = debug


@implementer(IPushProducer)
class WebSocketConnection(WebSocketServerProtocol):
    """One WebSocket connection.

    It implements
    :class:`cartnet.replication.replica.request_dispatcher.RequestConnection`.

    :ivar address: the client's host.
    :ivar counted_session: the session that this connection counts towards, for the
        limit on WebSockets per session.
    :ivar unread_bytes: the bytes written since the client stopped reading.
    """

    trusted = False
    is_supervisor = False
    log = _ErrorOnlyLogger()
    # Autobahn would copy these options from the factory, and pretty-print them for a
    # debug line. That takes a third of a handshake, so the factory copies them itself.
    CONFIG_ATTRS = ()  # type: ignore[assignment]

    def __init__(
        self, server: SocketOwner, address: str, is_secure: bool, cookie: str | None
    ) -> None:
        super().__init__()
        self.address = address
        self.counted_session = cookie
        self._is_secure = is_secure
        self.unread_bytes = 0
        self._server = server
        self._dispatcher = RequestDispatcher(server, self, _LIMITS)
        self._dispatcher.session = cookie
        # Received messages that wait for the client to read, or for earlier requests to
        # finish.
        self._queued: deque[bytes] = deque()
        self._reading_paused = False
        self._dispatching = False
        self._parsing_steps = 0
        self._awaits_turn = False
        self._paused = False
        self._pinged = False
        self._unanswered_ping: bytes | None = None
        # When the incomplete message started, or when reading last resumed.
        self._message_started_at: float | None = None
        self._last_data_at = self._last_request_at = server.clock.seconds()
        self._closing_since: float | None = None

    @property
    def _stream(self) -> Any:
        # Typed as Any because the transport's methods are spread over several of
        # Twisted's interfaces.
        return self.transport

    @property
    def session(self) -> str | None:
        """The default session for requests. A login or logout changes it."""
        return self._dispatcher.session

    @property
    def is_connected(self) -> bool:
        return bool(self.state == self.STATE_OPEN)

    # --- Interface for the request dispatcher ---

    @property
    def writable(self) -> bool:
        """Whether the socket is open and the client keeps up with reading."""
        return self.is_connected and not self._paused

    def write(self, line: bytes) -> None:
        """Send a message. A client that falls too far behind is disconnected."""
        if self.session != self.counted_session:  # This answers a login or a logout.
            self._server.on_session_changed(self)
        if self.is_connected:
            self._write_frames(line)
        if self._queued:
            # This response may have made room for a queued request.
            self._dispatch_queued()

    def _write_frames(self, line: bytes) -> None:
        if len(line) <= WEBSOCKET_FRAME_BYTES_MAX:
            # Avoid sendMessage, which formats a debug log line even if logging is off.
            # With many subscribers that takes half of the process's time.
            frame = PreparedMessage(
                line, isBinary=False, applyMask=False, doNotCompress=True
            )
            self._stream.write(frame.payloadHybi)
        else:
            # sendMessage applies the size limit for incoming messages to outgoing ones
            # too.
            self.beginMessage()
            for at in range(0, len(line), WEBSOCKET_FRAME_BYTES_MAX):
                self.sendMessageFrame(line[at : at + WEBSOCKET_FRAME_BYTES_MAX])
            self.endMessage()
        if self._paused:
            self.unread_bytes += len(line)
            self._server.unread_bytes += len(line)
            if self._server.exceeds_buffer_limit(self.unread_bytes):
                self._server.log_rejection(
                    self.address, "the client is not reading its responses"
                )
                self.abort()

    def on_idle(self) -> None:
        """Do nothing: a WebSocket stays open when no request is in flight."""

    def abort(self) -> None:
        """Drop the connection without a closing handshake."""
        self._end()
        self._stream.abortConnection()

    # --- Opening and closing ---

    @override
    def makeConnection(self, transport: Any) -> None:
        # Unwrap the transport, because Autobahn does not detect TLS through wrappers.
        while isinstance(transport, ProtocolWrapper) and not isinstance(
            transport, TLSMemoryBIOProtocol
        ):
            transport = transport.transport
        super().makeConnection(transport)

    @override
    def connectionMade(self) -> None:
        # The HTTP channel that handled the upgrade is still registered as producer.
        self._stream.unregisterProducer()
        self._stream.registerProducer(self, True)
        super().connectionMade()
        self._server.on_socket_opened(self)

    @override
    def sendHttpErrorResponse(
        self,
        code: int,
        reason: str,
        responseHeaders: list[tuple[str, str]] | None = None,
    ) -> None:
        """Reject an invalid handshake (RFC 6455, 4.2.1) with a JSON error."""
        self._server.log_rejection(self.address, reason)
        error = HttpStatusError(code, reason, dict(responseHeaders or []))
        response = raw_error_response(
            error, self._server.new_id(), secure=self._is_secure
        )
        self.sendData(response)

    @override
    def _fail_connection(self, code: int = 1001, reason: str = "going away") -> None:
        """Log an invalid frame, then let Autobahn close the connection."""
        self._server.log_rejection(self.address, reason)
        super()._fail_connection(code, reason)

    def close(self, code: int, reason: str) -> None:
        """Start the closing handshake. Messages already written are sent first."""
        if self.is_connected:
            self._end()
            self.sendCloseFrame(code, reason.encode())

    def on_logout(self, session: str) -> None:
        """Close the socket if it uses ``session``; else end that session's
        subscriptions.

        The socket that sent the logout stays open without a session.
        """
        sent_logout = any(
            in_flight.request.call == "logout" and in_flight.request.session == session
            for in_flight in self._dispatcher.in_flight.values()
        )
        if session == self.session and not sent_logout:
            self.close(LOGGED_OUT, "logged out")
            return
        self._dispatcher.end_watches(
            lambda request: (
                request.session == session and request.call in _SESSION_WATCHES
            ),
            ApiError("unauthenticated", "the session has ended: log in"),
        )

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        super().connectionLost(reason)
        self._end()
        self._server.on_socket_closed(self)

    def _end(self) -> None:
        self._queued.clear()
        self._dispatcher.end()
        self._server.unread_bytes -= self.unread_bytes
        self.unread_bytes = 0

    def sweep(self, now: float) -> None:
        """Ping a silent client, and enforce the connection's timeouts."""
        if not self.is_connected:
            if self._closing_since is None:
                self._closing_since = now
            elif now - self._closing_since > CLOSE_SECONDS_MAX:
                self.abort()
            return
        if self._dispatcher.in_flight:
            self._dispatcher.expire(now)
        silent_seconds = now - self._last_data_at
        if silent_seconds > WEBSOCKET_PING_SECONDS + WEBSOCKET_PONG_SECONDS_MAX:
            self._server.log_rejection(
                self.address, "the client did not respond to a ping"
            )
            self.abort()
        elif silent_seconds > WEBSOCKET_PING_SECONDS and not self._pinged:
            self._pinged = True
            self.sendPing()
        elif self._message_started_at is not None and (
            now - self._message_started_at > UNFINISHED_LINE_SECONDS_MAX
            and not self._reading_paused
        ):
            self._server.log_rejection(
                self.address, "the client did not finish its message in time"
            )
            self.abort()
        elif (
            now - self._last_request_at > IDLE_SECONDS_MAX
            and not self._dispatcher.is_busy
        ):
            self.close(IDLE, "idle for too long")

    # --- Input ---

    @override
    def dataReceived(self, data: bytes) -> None:
        self._last_data_at = self._server.clock.seconds()
        self._pinged = False
        self._parse(data)

    def _parse(self, data: bytes) -> None:
        self._parsing_steps, self._awaits_turn = 0, False
        self._dataReceived(data)  # The inherited method only adds a slow debug line.
        if self._reading_paused or self._parsing_steps > PARSING_STEPS_PER_TURN_MAX:
            self._dispatch_queued()

    @override
    def processData(self) -> bool:
        self._parsing_steps += 1
        is_allowed = self._parsing_steps <= PARSING_STEPS_PER_TURN_MAX
        return is_allowed and bool(super().processData())

    @override
    def onPing(self, payload: bytes) -> None:
        if self._paused:
            # One pong may answer all pending pings (RFC 6455, 5.5.3).
            self._unanswered_ping = payload
        else:
            super().onPing(payload)

    @override
    def onMessageBegin(self, isBinary: bool) -> None:
        super().onMessageBegin(isBinary)
        self._message_started_at = self._last_data_at

    @override
    def onMessage(self, payload: bytes, isBinary: bool) -> None:
        self._message_started_at = None
        if not self.is_connected:
            return
        if isBinary:
            self.close(UNSUPPORTED_DATA, "only text messages are supported")
        else:
            self._last_request_at = self._last_data_at
            self._queued.append(payload)
            self._dispatch_queued()

    def _dispatch_queued(self) -> None:
        """Dispatch queued messages, and pause reading if some have to wait."""
        if self._dispatching:
            return  # An immediate response re-enters this method.
        self._dispatching = True
        try:
            while self._queued and not (self._paused or self._dispatcher.is_full):
                self._dispatcher.handle_line(self._queued.popleft())
        finally:
            self._dispatching = False
        has_unparsed = self._parsing_steps > PARSING_STEPS_PER_TURN_MAX
        if has_unparsed and not (self._queued or self._awaits_turn):
            self._awaits_turn = True
            self._server.clock.callLater(0, self._parse, b"")
        is_behind = has_unparsed or bool(self._queued)
        if self.is_connected and self._reading_paused is not is_behind:
            self._reading_paused = not self._reading_paused
            if self._reading_paused:
                self._stream.pauseProducing()
            else:
                if self._message_started_at is not None:
                    self._message_started_at = self._server.clock.seconds()
                self._stream.resumeProducing()

    # --- IPushProducer: backpressure ---

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Stop dispatching requests until the client has read the buffered output."""
        self._paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Resume dispatching now that the output buffer has drained."""
        self._paused = False
        self._server.unread_bytes -= self.unread_bytes
        self.unread_bytes = 0
        ping, self._unanswered_ping = self._unanswered_ping, None
        if ping is not None:
            self.onPing(ping)
        self._dispatcher.wake()
        self._dispatch_queued()

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""
