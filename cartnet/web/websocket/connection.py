"""One WebSocket, which carries the line protocol's messages as text frames."""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING, Any, Final, Protocol

from autobahn.twisted.websocket import WebSocketServerProtocol
from autobahn.websocket.protocol import PreparedMessage
from twisted.internet.interfaces import IPushProducer
from twisted.internet.protocol import connectionDone
from twisted.logger import Logger
from twisted.protocols.policies import ProtocolWrapper
from twisted.protocols.tls import TLSMemoryBIOProtocol
from typing_extensions import override
from zope.interface import implementer

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    REQUESTS_PER_WEBSOCKET_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
    WATCHES_PER_WEBSOCKET_MAX,
    WEBSOCKET_FRAME_BYTES_MAX,
    WEBSOCKET_PING_SECONDS,
    WEBSOCKET_PONG_SECONDS_MAX,
)
from cartnet.replication.replica.request_dispatcher import Bounds, Service, Serving
from cartnet.web.http.cookies import session_in
from cartnet.web.http.errors import Unfit
from cartnet.web.http.responses import raw_refusal

if TYPE_CHECKING:
    from autobahn.websocket.types import ConnectionRequest
    from twisted.python.failure import Failure

TEXT_ALONE: Final = 1003
LOGGED_OUT: Final = 4401
IDLE: Final = 4408
"""WebSocket close codes (RFC 6455, 7.4). Those from 4000 up are cartnet's own."""

_BOUNDS: Final = Bounds(REQUESTS_PER_WEBSOCKET_MAX, WATCHES_PER_WEBSOCKET_MAX)

_OF_A_SESSION: Final = frozenset({"watch_cart", "watch_cluster"})
"""The watches that end when the session that started them ends."""


class Owner(Service, Protocol):
    """The interface of ``WebSocketServer`` that a connection uses."""

    unread_bytes: int

    def came(self, socket: Socket) -> None: ...

    def left(self, socket: Socket) -> None: ...

    def new_id(self) -> str: ...

    def refused(self, who: str, reason: str) -> None: ...

    def is_too_much(self, unread_bytes: int) -> bool: ...


class _Errors:
    """A logger for Autobahn that passes only errors. Bad client input is logged
    separately.
    """

    error = Logger(namespace="autobahn").error

    def debug(self, *_: object, **__: object) -> None:
        pass

    info = warn = debug


@implementer(IPushProducer)
class Socket(WebSocketServerProtocol):
    """One WebSocket connection.

    It implements :class:`cartnet.replication.replica.request_dispatcher.Line`.

    :ivar address: the client's host.
    :ivar unread_bytes: the bytes written since the client stopped reading.
    """

    trusted = False
    supervises = False
    log = _Errors()

    def __init__(self, sockets: Owner, address: str, is_secure: bool) -> None:
        super().__init__()
        self.address = address
        self._is_secure = is_secure
        self.unread_bytes = 0
        self._sockets = sockets
        self._serving = Serving(sockets, self, _BOUNDS)
        # Received messages that wait for the client to read, or for earlier requests to
        # finish.
        self._held: deque[bytes] = deque()
        self._holding = False
        self._taking = False
        self._paused = False
        self._pinged = False
        self._unanswered_ping: bytes | None = None
        # When the incomplete message started, or when reading last resumed.
        self._begun_at: float | None = None
        self._heard_at = self._asked_at = sockets.clock.seconds()
        self._closing_since: float | None = None

    @property
    def _stream(self) -> Any:
        # Typed as Any because the transport's methods are spread over several of
        # Twisted's interfaces.
        return self.transport

    @property
    def session(self) -> str | None:
        """The session of the last login on this socket, or else the cookie's."""
        return self._serving.session

    @property
    def is_live(self) -> bool:
        return bool(self.state == self.STATE_OPEN)

    # --- Interface for the request dispatcher ---

    @property
    def writable(self) -> bool:
        """Whether the socket is open and the client keeps up with reading."""
        return self.is_live and not self._paused

    def write(self, line: bytes) -> None:
        """Send a message. A client that falls too far behind is disconnected."""
        if self.is_live:
            self._say(line)
        if self._held:
            # This response may have made room for a queued request.
            self._take_held()

    def _say(self, line: bytes) -> None:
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
            self._sockets.unread_bytes += len(line)
            if self._sockets.is_too_much(self.unread_bytes):
                self._sockets.refused(self.address, "it does not read its answers")
                self.abort()

    def idle(self) -> None:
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
        self._sockets.came(self)

    @override
    def onConnect(self, request: ConnectionRequest) -> None:
        """Take the session from the cookie of an already admitted client."""
        cookies = request.headers.get("cookie")
        self._serving.session = session_in(cookies, secure=self._is_secure)

    @override
    def sendHttpErrorResponse(
        self,
        code: int,
        reason: str,
        responseHeaders: list[tuple[str, str]] | None = None,
    ) -> None:
        """Reject an invalid handshake (RFC 6455, 4.2.1) with a JSON error."""
        self._sockets.refused(self.address, reason)
        refused = Unfit(code, reason, dict(responseHeaders or []))
        refusal = raw_refusal(refused, self._sockets.new_id(), secure=self._is_secure)
        self.sendData(refusal)

    @override
    def _fail_connection(self, code: int = 1001, reason: str = "going away") -> None:
        """Log an invalid frame, then let Autobahn close the connection."""
        self._sockets.refused(self.address, reason)
        super()._fail_connection(code, reason)

    def close(self, code: int, reason: str) -> None:
        """Start the closing handshake. Messages already written are sent first."""
        if self.is_live:
            self._end()
            self.sendCloseFrame(code, reason.encode())

    def logged_out(self, session: str) -> None:
        """Close the socket if it uses ``session``; otherwise end that session's
        watches.

        The socket that sent the logout stays open without a session.
        """
        leaving = any(
            in_hand.request.call == "logout" and in_hand.request.session == session
            for in_hand in self._serving.in_hand.values()
        )
        if session == self.session and not leaving:
            self.close(LOGGED_OUT, "logged out")
            return
        self._serving.end_watches(
            lambda begun: begun.session == session and begun.call in _OF_A_SESSION,
            Refused("unauthenticated", "the session has ended: log in"),
        )

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        super().connectionLost(reason)
        self._end()
        self._sockets.left(self)

    def _end(self) -> None:
        self._held.clear()
        self._serving.end()
        self._sockets.unread_bytes -= self.unread_bytes
        self.unread_bytes = 0

    def sweep(self, now: float) -> None:
        """Ping a silent client, and enforce the connection's timeouts."""
        if not self.is_live:
            if self._closing_since is None:
                self._closing_since = now
            elif now - self._closing_since > CLOSE_SECONDS_MAX:
                self.abort()
            return
        self._serving.expire(now)
        silent = now - self._heard_at
        if silent > WEBSOCKET_PING_SECONDS + WEBSOCKET_PONG_SECONDS_MAX:
            self._sockets.refused(self.address, "it gives no sign of life")
            self.abort()
        elif silent > WEBSOCKET_PING_SECONDS and not self._pinged:
            self._pinged = True
            self.sendPing()
        elif self._begun_at is not None and (
            now - self._begun_at > UNFINISHED_LINE_SECONDS_MAX and not self._holding
        ):
            self._sockets.refused(self.address, "its message does not end")
            self.abort()
        elif now - self._asked_at > IDLE_SECONDS_MAX and not self._serving.busy:
            self.close(IDLE, "nothing was asked for a long time")

    # --- Input ---

    @override
    def dataReceived(self, data: bytes) -> None:
        self._heard_at = self._sockets.clock.seconds()
        self._pinged = False
        super().dataReceived(data)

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
        self._begun_at = self._heard_at

    @override
    def onMessage(self, payload: bytes, isBinary: bool) -> None:
        self._begun_at = None
        if not self.is_live:
            return
        if isBinary:
            self.close(TEXT_ALONE, "messages are text")
        else:
            self._asked_at = self._heard_at
            self._held.append(payload)
            self._take_held()

    def _take_held(self) -> None:
        """Dispatch queued messages while there is room, and pause reading if any
        remain.
        """
        if self._taking:
            return  # An immediate response re-enters this method.
        self._taking = True
        try:
            while self._held and not (self._paused or self._serving.full):
                self._serving.take(self._held.popleft())
        finally:
            self._taking = False
        if self.is_live and self._holding is not bool(self._held):
            self._holding = not self._holding
            if self._holding:
                self._stream.pauseProducing()
            else:
                if self._begun_at is not None:
                    self._begun_at = self._sockets.clock.seconds()
                self._stream.resumeProducing()

    # --- IPushProducer: backpressure ---

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Stop dispatching requests until the client has read the buffered output."""
        self._paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Resume dispatching now that the output buffer has drained."""
        self._paused = False
        self._sockets.unread_bytes -= self.unread_bytes
        self.unread_bytes = 0
        ping, self._unanswered_ping = self._unanswered_ping, None
        if ping is not None:
            self.onPing(ping)
        self._serving.wake()
        self._take_held()

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""
