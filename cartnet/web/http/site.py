"""The server on the console's port: connection limits and graceful shutdown."""

from __future__ import annotations

import contextlib
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, unquote_to_bytes

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IProtocolNegotiationFactory
from twisted.internet.protocol import connectionDone
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.web import http, server
from twisted.web.resource import Resource
from typing_extensions import override
from zope.interface import implementer

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    CONNECTIONS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    DRAIN_SECONDS_MAX,
    HTTP_IDLE_SECONDS_MAX,
    STRANGERS_WHEN_CROWDED,
)
from cartnet.base.timeouts import within
from cartnet.config.shop import Shop
from cartnet.replication.cluster.address import is_loopback
from cartnet.web.files.upload_limits import Uploads
from cartnet.web.http.app import Api
from cartnet.web.http.channel import Channel, HttpRequest
from cartnet.web.http.proxies import Proxies
from cartnet.web.http.responses import new_request_id
from cartnet.web.monitoring.endpoints import Monitors
from cartnet.web.pages.static_files import Pages

if TYPE_CHECKING:
    from twisted.internet.interfaces import IAddress
    from twisted.logger import Logger
    from twisted.python.failure import Failure
    from twisted.web.resource import IResource

    from cartnet.base.environment import Seams
    from cartnet.web.http.requests import Calls
    from cartnet.web.monitoring.endpoints import Reporter
    from cartnet.web.monitoring.metrics import Meters


class _Site(server.Site):
    """Twisted's site without its access log and that log's once-a-second timer."""

    protocol: Any = Channel
    noisy = False

    def __init__(
        self,
        resource: IResource,
        seams: Seams,
        meters: Meters,
        logger: Logger,
        proxies: Proxies,
        uploads: Uploads,
    ) -> None:
        super().__init__(
            resource,
            requestFactory=HttpRequest,
            timeout=HTTP_IDLE_SECONDS_MAX,
            reactor=seams.clock,
            parsePOSTFormSubmission=False,
        )
        self.proxies = proxies
        self.count = meters.requested
        self.seconds = seams.clock.seconds
        self._token_bytes = seams.token_bytes
        self._logger = logger
        self.admit = uploads.admit
        self.seat = uploads.seat

    def new_id(self) -> str:
        return new_request_id(self._token_bytes)

    def log_failure(self, request_id: str, failure: Failure) -> None:
        self._logger.failure("request {id} broke", failure, id=request_id)

    @override
    def startFactory(self) -> None:
        pass

    @override
    def stopFactory(self) -> None:
        pass

    @override
    def log(self, request: http.Request) -> None:
        """Record a finished request in the metrics instead of an access log."""
        assert isinstance(request, HttpRequest), "they are all made here"
        method = request.method.decode("latin-1")
        seconds = self.seconds() - request.began
        self.count(request.route, method, request.code, seconds)


class _Root(Resource):
    """Routes ``/ws`` to the WebSocket resource and all other paths to Klein."""

    def __init__(self, sockets: IResource, rest: IResource) -> None:
        super().__init__()
        self.putChild(b"ws", sockets)
        self._rest = rest

    @override
    def getChild(self, path: bytes, request: Any) -> IResource:
        # Re-encode the segments, so that Klein does not treat an encoded slash as a
        # separator or ignore an extra leading slash.
        path = request.path[1:]
        if path.startswith(b"/"):
            path = b"%2F" + path[1:]
        request.prepath = []
        request.postpath = [
            quote(unquote_to_bytes(segment), safe="").encode()
            for segment in path.split(b"/")
        ]
        return self._rest


class _Connection(ProtocolWrapper):
    """Tracks one connection, including after it is upgraded to a WebSocket.

    :ivar host: the peer's address.
    :ivar aborted: the connection was aborted, but ``connectionLost`` is still to come.
    """

    factory: Site
    host = ""
    ended = False

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        super().connectionLost(reason)
        self.factory.left(self)


@implementer(IProtocolNegotiationFactory)
class Site(WrappingFactory):
    """The factory for the console's port, which limits the number of connections.

    :ivar monitors: the handlers of the health and metrics endpoints.
    """

    protocol = _Connection
    noisy = False

    def __init__(
        self,
        calls: Calls,
        sockets: IResource,
        reporter: Reporter,
        meters: Meters,
        seams: Seams,
        logger: Logger,
        folder: Path,
        metrics_token: str | None = None,
        shop: Shop | None = None,
        pictures: Path = Path("pictures"),
        proxies: Proxies | None = None,
    ) -> None:
        """:param sockets: the resource that serves ``/ws``.
        :param reporter: the source of cluster reports.
        :param folder: the folder that holds the pages.
        :param metrics_token: the token that lets other machines read ``/metrics``.
        :param shop: the shop's settings, whose name appears in the pages.
        :param pictures: the folder that holds item pictures.
        :param proxies: the proxies whose ``X-Forwarded-*`` headers are trusted.
        """
        self._proxies = proxies = proxies or Proxies()
        self._clock = seams.clock
        self._crowded = seams.crowded
        self.monitors = Monitors(reporter, meters, metrics_token)
        self._api = Api(
            calls,
            self.monitors,
            Pages(folder, shop),
            seams,
            logger,
            shop or Shop(),
            pictures,
        )
        self._by_address: Counter[str] = Counter()
        self._all_gone: Deferred[None] | None = None
        root = _Root(sockets, self._api.resource)
        uploads = Uploads(calls, seams.clock)
        super().__init__(_Site(root, seams, meters, logger, proxies, uploads))

    def acceptableProtocols(self) -> list[bytes]:  # noqa: N802 # Twisted's name
        """Offer only HTTP/1.1 by ALPN, since :class:`HttpChannel` lacks HTTP/2.

        Twisted's site would also offer HTTP/2 whenever the h2 package is installed.
        """
        return [b"http/1.1"]

    @override
    def buildProtocol(self, addr: IAddress | None) -> Any:
        host = getattr(addr, "host", "")
        crowded = self._by_address[host] >= CONNECTIONS_PER_ADDRESS_MAX
        if len(self.protocols) >= CONNECTIONS_MAX:
            return None
        spared = is_loopback(host) or self._proxies.trust(host)
        if host and crowded and not spared:
            return None
        if not self._make_room():
            return None
        self._by_address[host] += 1
        connection: Any = super().buildProtocol(addr)
        connection.host = host
        return connection

    def _make_room(self) -> bool:
        """Drop the oldest idle connection if file descriptors are running out.

        Return whether a new connection can be accepted.
        """
        if len(self.protocols) < STRANGERS_WHEN_CROWDED or not self._crowded():
            return True
        for connection in self._http():
            if connection.wrappedProtocol.idle and not connection.ended:
                connection.ended = True
                connection.abortConnection()
                return True
        return False

    def left(self, connection: _Connection) -> None:
        """Update the connection counts after a connection has closed."""
        self._by_address[connection.host] -= 1
        if not self._by_address[connection.host]:
            del self._by_address[connection.host]
        if self._all_gone is not None and not self._http():
            gone, self._all_gone = self._all_gone, None
            gone.callback(None)

    async def stop(self) -> None:
        """Finish the requests in flight, then close every HTTP connection.

        The caller must have stopped listening. WebSockets are closed separately.
        """
        self.monitors.stopping = True
        for connection in self._http():
            connection.wrappedProtocol.wind_up()
        await self._wait(DRAIN_SECONDS_MAX, self._api.idle())
        for connection in self._http():
            connection.loseConnection()
        if self._http():
            self._all_gone = Deferred()
            await self._wait(CLOSE_SECONDS_MAX, self._all_gone)
        for connection in self._http():
            connection.abortConnection()

    def _http(self) -> list[Any]:
        """Return the connections that have not been upgraded to WebSockets."""
        return [
            connection
            for connection in self.protocols
            if isinstance(connection.wrappedProtocol, Channel)
        ]

    async def _wait(self, seconds: float, waited: Deferred[None]) -> None:
        with contextlib.suppress(Refused):
            await within(self._clock, seconds, waited, _too_long)


def _too_long() -> Refused:
    return Refused("timeout", "it took too long")
