"""The HTTP site of the web server, with connection limits and graceful shutdown."""

import contextlib
from collections import Counter
from pathlib import Path
from typing import Any, Final, override

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IAddress, IProtocolNegotiationFactory
from twisted.internet.protocol import connectionDone
from twisted.logger import Logger
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.python.failure import Failure
from twisted.web import http, server
from twisted.web.resource import IResource, Resource
from zope.interface import implementer

from cartnet.base.counters import decrement
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    DRAIN_SECONDS_MAX,
    UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX,
)
from cartnet.base.timeouts import with_timeout
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.address import is_loopback
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.tally import VisitTally
from cartnet.web.files.upload_limits import UploadLimiter
from cartnet.web.http.channel import HttpChannel, HttpRequest
from cartnet.web.http.proxies import TrustedProxies
from cartnet.web.http.requests import CallDispatcher
from cartnet.web.http.responses import new_request_id
from cartnet.web.monitoring.health_routes import MonitoringEndpoints, ReportSource
from cartnet.web.monitoring.metrics import ConsoleMetrics
from cartnet.web.pages.catalogue import PageCaching
from cartnet.web.pages.static_files import StaticFiles
from cartnet.web.pages.theme import Theme
from cartnet.web.site.app import HttpApp
from cartnet.web.woocommerce.api import WooCommerceApi

HTTP_CONNECTIONS_MAX: Final = 10_000
"""The most connections to a web server, including WebSockets. Further ones are closed
at once.
"""

HTTP_IDLE_SECONDS_MAX: Final = 150.0
"""An HTTP connection is closed after this long without a request. That is longer than
Caddy keeps one, so that Caddy never sends a request into a closing connection.
"""


class _TwistedSite(server.Site):
    """Twisted's ``Site`` without the access log, whose timer fires every second."""

    protocol: Any = HttpChannel
    noisy = False

    def __init__(
        self,
        resource: IResource,
        environment: Environment,
        metrics: ConsoleMetrics,
        logger: Logger,
        proxies: TrustedProxies,
        origins: tuple[str, ...],
        uploads: UploadLimiter,
        app: HttpApp,
    ) -> None:
        super().__init__(
            resource,
            requestFactory=HttpRequest,
            timeout=HTTP_IDLE_SECONDS_MAX,
            # Twisted replaces the idle timer at each request, which costs less on the
            # real clock. A stall is short compared with that timeout.
            reactor=environment.real_clock,
            parsePOSTFormSubmission=False,
        )
        self.proxies = proxies
        self.origins = origins
        self.send_cached = app.send_cached
        self.serve_literal = app.serve_literal
        self.record_request = metrics.record_request
        self.call_later = environment.clock.callLater
        self.seconds = environment.real_clock.seconds
        self._token_bytes = environment.token_bytes
        self._logger = logger
        self.body_limit = uploads.body_limit
        self.acquire_upload_slot = uploads.acquire_upload_slot

    def new_id(self) -> str:
        return new_request_id(self._token_bytes)

    def log_failure(self, request_id: str, failure: Failure) -> None:
        self._logger.failure("request {id} failed", failure, id=request_id)

    @override
    def startFactory(self) -> None:
        pass

    @override
    def stopFactory(self) -> None:
        pass

    @override
    def log(self, request: http.Request) -> None:
        """Record a finished request in the metrics instead of an access log."""
        assert isinstance(request, HttpRequest), "this site creates only HttpRequests"
        method = request.method.decode("latin-1")
        seconds = self.seconds() - request.started_at
        self.record_request(request.route, method, request.code, seconds)


class _Root(Resource):
    """Routes ``/ws`` to the WebSocket resource and all other paths to the app."""

    def __init__(self, sockets: IResource, app: HttpApp) -> None:
        super().__init__()
        self.putChild(b"ws", sockets)
        self._app = app

    @override
    def getChild(self, path: bytes, request: Any) -> IResource:
        return self._app.resource_for(request)


class _TrackedConnection(ProtocolWrapper):
    """Tracks one connection, including after it is upgraded to a WebSocket.

    :ivar host: the peer's address.
    :ivar aborted: the connection was aborted, but ``connectionLost`` is still to come.
    """

    factory: ConsoleSite
    host = ""
    aborted = False

    @property
    def is_http(self) -> bool:
        """True until the connection is upgraded to a WebSocket."""
        return isinstance(self.wrappedProtocol, HttpChannel)

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        super().connectionLost(reason)
        self.factory.on_connection_lost(self)


@implementer(IProtocolNegotiationFactory)
class ConsoleSite(WrappingFactory):
    """The factory for the console's port, which limits the number of connections.

    :ivar monitors: the handlers of the health and metrics endpoints.
    """

    protocol = _TrackedConnection
    noisy = False

    def __init__(
        self,
        calls: CallDispatcher,
        sockets: IResource,
        reporter: ReportSource,
        metrics: ConsoleMetrics,
        environment: Environment,
        logger: Logger,
        folder: Path,
        metrics_token: str | None = None,
        settings: SettingsCache | None = None,
        pictures: PictureLibrary | None = None,
        proxies: TrustedProxies | None = None,
        pdfs: PdfRenderer | None = None,
        caching: PageCaching | None = None,
        *,
        is_demo: bool = False,
        origins: tuple[str, ...] = (),
        apps: WooCommerceApi | None = None,
        inventory: Client | None = None,
        theme: Theme | None = None,
        visits: VisitTally | None = None,
    ) -> None:
        """:param sockets: the resource that serves ``/ws``.
        :param reporter: the source of cluster reports.
        :param folder: the folder that holds the pages.
        :param metrics_token: the token that lets other machines read ``/metrics``.
        :param settings: the shop's settings, which supply the shop's name for the
            pages.
        :param pictures: the item pictures. Without them, their routes are absent.
        :param proxies: the proxies whose ``X-Forwarded-*`` headers are trusted.
        :param pdfs: makes PDF files of invoices. Without it, their routes are absent.
        :param caching: the caches for shop pages. Without them, every page request
            reads the catalogue.
        :param is_demo: whether the home page may suggest the sample catalogue, and the
            operator's page leaves out its welcome step.
        :param origins: the other sites whose pages may call the API.
        :param apps: serves WooCommerce's API. Without it, those routes are absent.
        :param inventory: supplies the product feed. Without it, there is no feed.
        :param theme: restyles the storefront.
        :param visits: the tally of arrivals. Without it, none are counted.
        """
        self._proxies = proxies = proxies or TrustedProxies()
        self._clock = environment.clock
        self._crowded = environment.is_low_on_descriptors
        self.monitors = MonitoringEndpoints(reporter, metrics, metrics_token)
        settings = settings or SettingsCache(ShopConfig())
        self._api = HttpApp(
            calls,
            self.monitors,
            StaticFiles(
                folder, settings, environment.outside, theme=theme, is_demo=is_demo
            ),
            environment,
            logger,
            settings,
            pictures,
            pdfs,
            caching,
            is_demo=is_demo,
            apps=apps,
            inventory=inventory,
            visits=visits,
        )
        self._by_address: Counter[str] = Counter()
        self._all_closed: Deferred[None] | None = None
        root = _Root(sockets, self._api)
        uploads = UploadLimiter(
            calls, environment.clock, apps.authenticate if apps else None
        )
        super().__init__(
            _TwistedSite(
                root,
                environment,
                metrics,
                logger,
                proxies,
                origins,
                uploads,
                self._api,
            )
        )

    @override
    def logPrefix(self) -> str:
        return "web port"

    def acceptableProtocols(self) -> list[bytes]:  # noqa: N802 # Twisted's name
        """Offer only HTTP/1.1 by ALPN, since :class:`HttpChannel` lacks HTTP/2.

        Twisted's site would also offer HTTP/2 whenever the h2 package is installed.
        """
        return [b"http/1.1"]

    @override
    def buildProtocol(self, addr: IAddress | None) -> Any:
        host = getattr(addr, "host", "")
        at_address_limit = self._by_address[host] >= CONNECTIONS_PER_ADDRESS_MAX
        if len(self.protocols) >= HTTP_CONNECTIONS_MAX:
            return None
        is_exempt = is_loopback(host) or self._proxies.is_trusted(host)
        if host and at_address_limit and not is_exempt:
            return None
        if not self._make_room():
            return None
        self._by_address[host] += 1
        connection: Any = super().buildProtocol(addr)
        connection.host = host
        return connection

    def _make_room(self) -> bool:
        """Drop a connection if file descriptors are running out.

        If most connections are WebSockets, drop the oldest WebSocket, because the
        storefront works without them. Otherwise drop the oldest idle HTTP connection.

        Return whether a new connection can be accepted.
        """
        if (
            len(self.protocols) < UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX
            or not self._crowded()
        ):
            return True
        connections: list[Any] = [each for each in self.protocols if not each.aborted]
        sockets = [each for each in connections if not each.is_http]
        if 2 * len(sockets) > len(connections):
            oldest = sockets[0]
        else:
            idle = (e for e in connections if e.is_http and e.wrappedProtocol.is_idle)
            if (oldest := next(idle, None)) is None:
                return False
        oldest.aborted = True
        oldest.abortConnection()
        return True

    def on_connection_lost(self, connection: _TrackedConnection) -> None:
        """Update the connection counts after a connection has closed."""
        decrement(self._by_address, connection.host)
        if self._all_closed is not None and not any(e.is_http for e in self.protocols):
            closed, self._all_closed = self._all_closed, None
            closed.callback(None)

    async def stop(self) -> None:
        """Finish the requests in flight, then close every HTTP connection.

        The caller must have stopped listening. WebSockets are closed separately.
        """
        self.monitors.stopping = True
        for connection in self._http_connections():
            connection.wrappedProtocol.close_when_idle()
        await self._wait(DRAIN_SECONDS_MAX, self._api.when_idle())
        for connection in self._http_connections():
            if (before_stop := connection.wrappedProtocol.before_stop) is not None:
                before_stop()
            connection.loseConnection()
        if self._http_connections():
            self._all_closed = Deferred()
            await self._wait(CLOSE_SECONDS_MAX, self._all_closed)
        for connection in self._http_connections():
            connection.abortConnection()

    def _http_connections(self) -> list[Any]:
        """Return the connections that have not been upgraded to WebSockets."""
        return [connection for connection in self.protocols if connection.is_http]

    async def _wait(self, seconds: float, deferred: Deferred[None]) -> None:
        with contextlib.suppress(ApiError):
            await with_timeout(self._clock, seconds, deferred, _timeout_error)


def _timeout_error() -> ApiError:
    return ApiError("timeout", "timed out waiting for connections to finish")
