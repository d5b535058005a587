"""Accepts, limits and shuts down the web server's WebSockets."""

from collections import Counter
from typing import Final, override

from autobahn.twisted.resource import WebSocketResource
from autobahn.twisted.websocket import WebSocketServerFactory, WebSocketServerProtocol
from twisted.internet.defer import Deferred, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IDelayedCall
from twisted.logger import Logger
from twisted.web.resource import IResource
from twisted.web.server import Request as HttpRequest

from cartnet.base.counters import decrement
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    DRAIN_SECONDS_MAX,
    LISTENER_SWEEP_SECONDS,
    RESPONSE_BACKSTOP_SECONDS,
    SEND_BUFFER_BYTES_MAX,
    WEBSOCKET_FRAME_BYTES_MAX,
    WEBSOCKETS_UNREAD_BYTES_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.rejection_log import RejectionLog
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.web.dispatcher import ConsoleDispatcher
from cartnet.web.http.cookies import is_cross_origin, session_from_cookies
from cartnet.web.http.errors import HttpStatusError, body_of, headers_of, status_of
from cartnet.web.http.requests import header
from cartnet.web.http.responses import new_request_id
from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.websocket.connection import WebSocketConnection

WEBSOCKET_REQUESTS_TOTAL_MAX: Final = 4_096
"""The most requests in flight on all of a console's WebSockets. Further ones get
``overloaded``.
"""

WEBSOCKETS_MAX: Final = 4_000
"""The most WebSockets per console. Further ones get status 503."""

WEBSOCKETS_PER_ADDRESS_MAX: Final = 256
"""The most WebSockets from one client address. Further ones get status 429. Loopback is
exempt.
"""

WEBSOCKETS_PER_SESSION_MAX: Final = 5
"""The most WebSockets per session. Further ones get status 429."""


GOING_AWAY: Final = 1001
"""The close code used at shutdown (RFC 6455, 7.4)."""


class WebSocketServer:
    """Manages all WebSockets of one web server.

    It implements
    :class:`cartnet.replication.replica.request_dispatcher.RequestService`.

    :ivar resource: the resource that serves ``/ws``.
    :ivar unread_bytes: the total output buffered for clients that are not reading.
    """

    def __init__(
        self,
        calls: ConsoleDispatcher,
        environment: Environment,
        request_timeout: float,
        load: LoadMeter,
        logger: Logger,
    ) -> None:
        """:param request_timeout: a request fails with ``timeout`` after this many
        seconds plus a grace period.
        """
        self.clock = environment.clock
        self.logger = logger
        self.calls = CALL_TABLE
        self.request_seconds_max = request_timeout + RESPONSE_BACKSTOP_SECONDS
        self.unread_bytes = 0
        self.resource: IResource = _UpgradeResource(self)
        self._calls = calls
        self._token_bytes = environment.token_bytes
        self._is_low_on_descriptors = environment.is_low_on_descriptors
        self._load = load
        self._rejection_log = RejectionLog(logger, environment.clock)
        # A dict serves as an insertion-ordered set.
        self._sockets: dict[WebSocketConnection, None] = {}
        self._by_address: Counter[str] = Counter()
        self._by_session: Counter[str | None] = Counter()
        self._in_flight = 0
        self._stopping = False
        self._drain_waiters: list[Deferred[None]] = []
        self._close_waiters: list[Deferred[None]] = []
        self._sweep_timer: IDelayedCall | None = None
        calls.add_logout_listener(self._on_logout)

    @property
    def count(self) -> int:
        """The number of open WebSockets."""
        return len(self._sockets)

    async def stop(self) -> None:
        """Finish the requests in flight and close all sockets, within a time limit."""
        self._stopping = True
        await self._wait_with_timeout(
            self._in_flight > 0, self._drain_waiters, DRAIN_SECONDS_MAX
        )
        for socket in list(self._sockets):
            socket.close(GOING_AWAY, "the console is stopping")
        timeout = CLOSE_SECONDS_MAX
        await self._wait_with_timeout(bool(self._sockets), self._close_waiters, timeout)
        for socket in list(self._sockets):
            socket.abort()

    def _wait_with_timeout(
        self, needed: bool, waiting: list[Deferred[None]], seconds: float
    ) -> Deferred[None]:
        if not needed:
            return succeed(None)
        waiter: Deferred[None] = Deferred()
        waiting.append(waiter)
        waiter.addTimeout(seconds, self.clock)
        return waiter.addErrback(lambda failure: failure.trap(DeferredTimeoutError))

    # --- Requests ---

    def admission_error(self, *, trusted: bool) -> ApiError | None:
        """Return the error to reject a new request with, or None to accept it."""
        if self._stopping:
            return ApiError("unavailable", "this console is stopping")
        if self._in_flight >= WEBSOCKET_REQUESTS_TOTAL_MAX:
            message = (
                "too many requests in flight (the limit is "
                f"{WEBSOCKET_REQUESTS_TOTAL_MAX}); try again later"
            )
            return ApiError("overloaded", message)
        return None

    def start_request(self, request: Request, caller: Caller) -> Deferred[object]:
        self._in_flight += 1
        return self._calls.call(request, caller)

    def finish_request(self) -> None:
        self._in_flight -= 1
        if not self._in_flight:
            _fire_waiters(self._drain_waiters)

    # --- Connections ---

    def on_socket_opened(self, socket: WebSocketConnection) -> None:
        """Register a connection that is starting its WebSocket handshake."""
        self._sockets[socket] = None
        self._by_address[socket.address] += 1
        self._by_session[socket.counted_session] += 1
        self._load.socket_opened()
        if self._sweep_timer is None:
            self._sweep()

    def handshake_error(self, address: str, session: str | None) -> ApiError | None:
        """Return the error to reject a new WebSocket with, or None to accept it."""
        if self._stopping:
            return ApiError("unavailable", "this console is stopping")
        if len(self._sockets) >= WEBSOCKETS_MAX or self._is_low_on_descriptors():
            return ApiError("overloaded", "too many open WebSockets")
        if session and self._by_session[session] >= WEBSOCKETS_PER_SESSION_MAX:
            message = (
                f"a session may have at most {WEBSOCKETS_PER_SESSION_MAX} WebSockets"
            )
            return ApiError("rate_limited", message)
        count = self._by_address[address]
        if count >= WEBSOCKETS_PER_ADDRESS_MAX and not is_loopback(address):
            return ApiError(
                "rate_limited", "too many open WebSockets from this address"
            )
        return None

    def new_id(self) -> str:
        """Generate a request id for an HTTP error response."""
        return new_request_id(self._token_bytes)

    def on_session_changed(self, socket: WebSocketConnection) -> None:
        """Update the number of WebSockets per session, after a login or a logout."""
        if socket in self._sockets:
            decrement(self._by_session, socket.counted_session)
            self._by_session[socket.session] += 1
            socket.counted_session = socket.session

    def on_socket_closed(self, socket: WebSocketConnection) -> None:
        """Unregister a closed connection."""
        del self._sockets[socket]
        decrement(self._by_address, socket.address)
        decrement(self._by_session, socket.counted_session)
        self._load.socket_closed()
        if not self._sockets:
            if self._sweep_timer is not None:
                self._sweep_timer.cancel()
                self._sweep_timer = None
            _fire_waiters(self._close_waiters)

    def log_rejection(self, address: str, reason: str) -> None:
        """Log that a client was rejected or disconnected."""
        self._rejection_log.log(address, reason)

    def exceeds_buffer_limit(self, unread_bytes: int) -> bool:
        """Return whether a client with this much unread output must be disconnected."""
        return (
            unread_bytes > SEND_BUFFER_BYTES_MAX
            or self.unread_bytes > WEBSOCKETS_UNREAD_BYTES_MAX
        )

    def _on_logout(self, session: str) -> None:
        for socket in list(self._sockets):
            socket.on_logout(session)

    def _sweep(self) -> None:
        """Check every socket's timeouts. One timer serves all sockets."""
        self._sweep_timer = self.clock.callLater(LISTENER_SWEEP_SECONDS, self._sweep)
        now = self.clock.seconds()
        for socket in list(self._sockets):
            socket.sweep(now)


class _UpgradeResource(WebSocketResource):
    """Serves ``/ws``, and rejects unacceptable upgrades with ordinary HTTP errors."""

    def __init__(self, sockets: WebSocketServer) -> None:
        self._factory = _WebSocketFactory(sockets)
        super().__init__(self._factory)
        self._sockets = sockets

    @override
    def render(self, request: HttpRequest) -> bytes | int:
        address = str(getattr(request.getClientAddress(), "host", "local socket"))
        secure = request.isSecure()
        session = session_from_cookies(header(request, "Cookie"), secure=secure)
        error = _check_upgrade(request) or self._sockets.handshake_error(
            address, session
        )
        if error is None:
            # render() builds the protocol synchronously, so no other client's
            # connection can pick up these values.
            self._factory.next_client = address, secure, session
            result: bytes | int = super().render(request)
            return result
        self._sockets.log_rejection(address, error.message)
        request.setResponseCode(status_of(error))
        for name, value in headers_of(error).items():
            request.setHeader(name, value)
        request.setHeader("Content-Type", "application/json")
        body = body_of(error, "")
        request.setHeader("Content-Length", str(len(body)))
        return b"" if request.method == b"HEAD" else body


def _check_upgrade(request: HttpRequest) -> ApiError | None:
    """Return why a request cannot become a WebSocket, or None if it can."""
    secure = request.isSecure()
    origin, host = header(request, "Origin"), header(request, "Host")
    if is_cross_origin(origin, host, secure=secure):
        return ApiError(
            "forbidden",
            "cross-site requests are not allowed: this request comes from "
            "another site's page",
        )
    if request.postpath:
        return ApiError(
            "not_found", "there is no such path; the WebSocket endpoint is /ws"
        )
    if request.method != b"GET":
        message = f"/ws takes GET, not {quote_value(request.method)}"
        return HttpStatusError(405, message, {"Allow": "GET"})
    if header(request, "Upgrade") is None:
        message = "/ws needs the header Upgrade: websocket"
        return HttpStatusError(426, message, {"Upgrade": "websocket"})
    return None


class _WebSocketFactory(WebSocketServerFactory):
    """Builds WebSocket connections.

    :ivar next_client: the next connection's address, whether it uses HTTPS, and the
        session in its cookie.
    """

    noisy = False
    next_client: tuple[str, bool, str | None] = "", False, None

    def __init__(self, sockets: WebSocketServer) -> None:
        super().__init__(server="cartnet", reactor=sockets.clock)
        # Autobahn's own timers are disabled, because the server's sweep enforces all
        # timeouts.
        self.setProtocolOptions(
            webStatus=False,
            maxFramePayloadSize=WEBSOCKET_FRAME_BYTES_MAX,
            maxMessagePayloadSize=WEBSOCKET_FRAME_BYTES_MAX,
            failByDrop=False,
            openHandshakeTimeout=0,
            closeHandshakeTimeout=0,
            autoPingInterval=0,
            perMessageCompressionAccept=lambda _: None,
        )
        self._sockets = sockets

    @override
    def buildProtocol(self, addr: object) -> WebSocketConnection:
        socket = WebSocketConnection(self._sockets, *self.next_client)
        socket.factory = self
        for name in WebSocketServerProtocol.CONFIG_ATTRS:
            setattr(socket, name, getattr(self, name))
        return socket


def _fire_waiters(waiting: list[Deferred[None]]) -> None:
    while waiting:
        waiter = waiting.pop()
        if not waiter.called:
            waiter.callback(None)
