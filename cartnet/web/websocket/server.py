"""Admits, limits and shuts down a console's WebSockets."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from autobahn.twisted.resource import WebSocketResource
from autobahn.twisted.websocket import WebSocketServerFactory
from twisted.internet.defer import Deferred, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from typing_extensions import override

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    ANSWER_BACKSTOP_SECONDS,
    CLOSE_SECONDS_MAX,
    DRAIN_SECONDS_MAX,
    LISTENER_SWEEP_SECONDS,
    REQUESTS_OF_WEBSOCKETS_MAX,
    SEND_BUFFER_BYTES_MAX,
    WEBSOCKET_FRAME_BYTES_MAX,
    WEBSOCKETS_MAX,
    WEBSOCKETS_PER_ADDRESS_MAX,
    WEBSOCKETS_PER_SESSION_MAX,
    WEBSOCKETS_UNREAD_BYTES_MAX,
)
from cartnet.base.quoting import shown
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.refusals import Refusals
from cartnet.web.http.cookies import is_foreign, session_in
from cartnet.web.http.errors import Unfit, body_of, headers_of, status_of
from cartnet.web.http.requests import header
from cartnet.web.http.responses import new_request_id
from cartnet.web.websocket.connection import Socket

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall
    from twisted.logger import Logger
    from twisted.web.resource import IResource
    from twisted.web.server import Request as HttpRequest

    from cartnet.base.environment import Seams
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.web.dispatcher import ConsoleCalls
    from cartnet.web.monitoring.load import Load

GOING_AWAY: Final = 1001
"""The close code used at shutdown (RFC 6455, 7.4)."""


class WebSockets:
    """Manages all WebSockets of a console.

    It implements :class:`cartnet.replication.replica.request_dispatcher.Service`.

    :ivar resource: the resource that serves ``/ws``.
    :ivar unread_bytes: the total output buffered for clients that are not reading.
    """

    def __init__(
        self,
        calls: ConsoleCalls,
        seams: Seams,
        request_timeout: float,
        load: Load,
        logger: Logger,
    ) -> None:
        """:param request_timeout: a request fails with ``timeout`` after this many
        seconds plus a grace period.
        """
        self.clock = seams.clock
        self.logger = logger
        self.answer_seconds_max = request_timeout + ANSWER_BACKSTOP_SECONDS
        self.unread_bytes = 0
        self.resource: IResource = _Resource(self)
        self._calls = calls
        self._token_bytes = seams.token_bytes
        self._load = load
        self._refusals = Refusals(logger, seams.clock)
        # A dict serves as an insertion-ordered set.
        self._sockets: dict[Socket, None] = {}
        self._in_flight = 0
        self._stopping = False
        self._drained: list[Deferred[None]] = []
        self._ended: list[Deferred[None]] = []
        self._sweeping: IDelayedCall | None = None
        calls.on_logout(self._logged_out)

    @property
    def count(self) -> int:
        """The number of open WebSockets."""
        return len(self._sockets)

    async def stop(self) -> None:
        """Finish the requests in flight and close all sockets, within a time limit."""
        self._stopping = True
        await self._bounded(self._in_flight > 0, self._drained, DRAIN_SECONDS_MAX)
        for socket in list(self._sockets):
            socket.close(GOING_AWAY, "the console stops")
        patience = CLOSE_SECONDS_MAX
        await self._bounded(bool(self._sockets), self._ended, patience)
        for socket in list(self._sockets):
            socket.abort()

    def _bounded(
        self, needed: bool, waiting: list[Deferred[None]], seconds: float
    ) -> Deferred[None]:
        if not needed:
            return succeed(None)
        waited: Deferred[None] = Deferred()
        waiting.append(waited)
        waited.addTimeout(seconds, self.clock)
        return waited.addErrback(lambda failure: failure.trap(DeferredTimeoutError))

    # --- Requests ---

    def refusal(self, *, trusted: bool) -> Refused | None:
        """Return the error to reject a new request with, or None to accept it."""
        if self._stopping:
            return Refused("unavailable", "this console is stopping")
        if self._in_flight >= REQUESTS_OF_WEBSOCKETS_MAX:
            many = f"{REQUESTS_OF_WEBSOCKETS_MAX} requests are in flight here already"
            return Refused("overloaded", many)
        return None

    def begin(self, request: Request, caller: Caller) -> Deferred[object]:
        self._in_flight += 1
        return self._calls.call(request, caller)

    def answered(self) -> None:
        self._in_flight -= 1
        if not self._in_flight:
            _fire(self._drained)

    # --- Connections ---

    def came(self, socket: Socket) -> None:
        """Register a connection that is starting its WebSocket handshake."""
        self._sockets[socket] = None
        self._load.socket_opened()
        if self._sweeping is None:
            self._sweep()

    def unwelcome(self, address: str, session: str | None) -> Refused | None:
        """Return the error to reject a new WebSocket with, or None to accept it."""
        if self._stopping:
            return Refused("unavailable", "this console is stopping")
        if len(self._sockets) >= WEBSOCKETS_MAX:
            return Refused("overloaded", "there are too many WebSockets already")
        if session is not None:
            count = sum(each.session == session for each in self._sockets)
            if count >= WEBSOCKETS_PER_SESSION_MAX:
                many = f"a session may have {WEBSOCKETS_PER_SESSION_MAX} WebSockets"
                return Refused("rate_limited", many)
        count = sum(each.address == address for each in self._sockets)
        if count >= WEBSOCKETS_PER_ADDRESS_MAX and not is_loopback(address):
            return Refused("rate_limited", "there are too many WebSockets from there")
        return None

    def new_id(self) -> str:
        """Generate a request id for an HTTP error response."""
        return new_request_id(self._token_bytes)

    def left(self, socket: Socket) -> None:
        """Unregister a closed connection."""
        del self._sockets[socket]
        self._load.socket_closed()
        if not self._sockets:
            if self._sweeping is not None:
                self._sweeping.cancel()
                self._sweeping = None
            _fire(self._ended)

    def refused(self, who: str, reason: str) -> None:
        """Log that a client was rejected or disconnected."""
        self._refusals.note(who, reason)

    def is_too_much(self, unread_bytes: int) -> bool:
        """Return whether a client with this much unread output must be disconnected."""
        return (
            unread_bytes > SEND_BUFFER_BYTES_MAX
            or self.unread_bytes > WEBSOCKETS_UNREAD_BYTES_MAX
        )

    def _logged_out(self, session: str) -> None:
        for socket in list(self._sockets):
            socket.logged_out(session)

    def _sweep(self) -> None:
        """Check every socket's timeouts. One timer serves all sockets."""
        self._sweeping = self.clock.callLater(LISTENER_SWEEP_SECONDS, self._sweep)
        now = self.clock.seconds()
        for socket in list(self._sockets):
            socket.sweep(now)


class _Resource(WebSocketResource):
    """Serves ``/ws``, and rejects unacceptable upgrades with ordinary HTTP errors."""

    def __init__(self, sockets: WebSockets) -> None:
        self._factory = _Factory(sockets)
        super().__init__(self._factory)
        self._sockets = sockets

    @override
    def render(self, request: HttpRequest) -> bytes | int:
        address = str(getattr(request.getClientAddress(), "host", "local socket"))
        refused = self._refusal(request, address)
        if refused is None:
            # render() builds the protocol synchronously, so this cannot apply to
            # another client.
            self._factory.asker = address, request.isSecure()
            answer: bytes | int = super().render(request)
            return answer
        self._sockets.refused(address, refused.message)
        request.setResponseCode(status_of(refused))
        for name, value in headers_of(refused).items():
            request.setHeader(name, value)
        request.setHeader("Content-Type", "application/json")
        body = body_of(refused, "")
        request.setHeader("Content-Length", str(len(body)))
        return b"" if request.method == b"HEAD" else body

    def _refusal(self, request: HttpRequest, address: str) -> Refused | None:
        secure = request.isSecure()
        origin, host = header(request, "Origin"), header(request, "Host")
        if is_foreign(origin, host, secure=secure):
            return Refused("forbidden", "this page is not the console's own")
        if request.postpath:
            return Refused("not_found", "there is nothing below /ws")
        if request.method != b"GET":
            what = f"/ws takes GET, not {shown(request.method)}"
            return Unfit(405, what, {"Allow": "GET"})
        if header(request, "Upgrade") is None:
            what = "a WebSocket is asked for by an Upgrade header"
            return Unfit(426, what, {"Upgrade": "websocket"})
        session = session_in(header(request, "Cookie"), secure=secure)
        return self._sockets.unwelcome(address, session)


class _Factory(WebSocketServerFactory):
    """Builds WebSocket connections.

    :ivar next_client: the next connection's address, and whether it uses HTTPS.
    """

    noisy = False
    asker = "", False

    def __init__(self, sockets: WebSockets) -> None:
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
            perMessageCompressionAccept=lambda _: None,
        )
        self._sockets = sockets

    @override
    def buildProtocol(self, addr: object) -> Socket:
        socket = Socket(self._sockets, *self.asker)
        socket.factory = self
        return socket


def _fire(waiting: list[Deferred[None]]) -> None:
    while waiting:
        waited = waiting.pop()
        if not waited.called:
            waited.callback(None)
