"""Assembles, starts and stops the console (web server) of one process."""

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from twisted.internet.defer import Deferred, gatherResults, maybeDeferred
from twisted.internet.interfaces import IListeningPort
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.resources import resource
from cartnet.config.configuration import Configuration
from cartnet.config.demo_defaults import DEMO_NAME
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.storage.owner import StartError
from cartnet.shop.assembly.router import Router
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.tally import VisitTally
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.health import ProcessHealth
from cartnet.web.cluster_rights import ClusterAuthorizer
from cartnet.web.dispatcher import ConsoleDispatcher
from cartnet.web.files.catalogue import CatalogueFileHandlers
from cartnet.web.files.sample.first_start import fill_new_shop
from cartnet.web.files.sample.handlers import SampleHandlers
from cartnet.web.http.proxies import TrustedProxies
from cartnet.web.monitoring.history import ConsoleHistory
from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.monitoring.metrics import ConsoleMetrics
from cartnet.web.monitoring.observer import ClusterObserver
from cartnet.web.monitoring.stock_levels import StockLevels
from cartnet.web.monitoring.timeline import Timeline
from cartnet.web.pages.catalogue import PageCaching
from cartnet.web.pages.lease import PageLease
from cartnet.web.pages.theme import load_theme
from cartnet.web.site.site import ConsoleSite
from cartnet.web.websocket.live_carts import LiveCarts
from cartnet.web.websocket.server import WebSocketServer
from cartnet.web.woocommerce.api import WooCommerceApi
from cartnet.web.woocommerce.approval import AppApproval


class Console:
    """The web server, which serves HTTP and WebSockets on one port.

    It routes the shop's calls to the groups as a balancer does, but has no Raft log.
    """

    def __init__(
        self,
        endpoint: str,
        configuration: Configuration,
        reactor: Any,
        environment: Environment,
        cluster: Cluster,
        clients: Mapping[str, Client],
        pictures: PictureLibrary,
        health: ProcessHealth,
        logger: Logger,
    ) -> None:
        """:param endpoint: the Twisted server endpoint string to listen on.
        :param clients: a client for each group. The console stops them when it stops.
        :raises StartError: the theme is broken, or the history files cannot be opened.
        """
        theme = load_theme(configuration.theme) if configuration.theme else None
        topology = configuration.topology
        timeout = configuration.timing.request_timeout
        self._endpoint = endpoint
        self._reactor = reactor
        self._environment = environment
        self._clients = clients
        self._pictures = pictures
        self._load = LoadMeter(environment.real_clock)
        self._clock = environment.clock
        self._inventory = inventory = clients[topology.inventory.name]
        self._settings = SettingsCache(configuration.shop)
        self._catalogue = CatalogueCache(inventory)
        logos = LogoCache(pictures.store, environment, logger)
        self._router = Router(
            topology,
            clients,
            self._catalogue,
            environment,
            timeout,
            logger,
            settings=self._settings,
            mail=configuration.can_mail_links,
            shard_map=health.shard_map,
            checkout_failures=health.checkout_failures,
            logos=logos,
        )
        self._stock = StockLevels(self._catalogue, inventory, self._clock)
        bind_address = parse_endpoint(endpoint)
        try:
            self._history = history = ConsoleHistory(
                configuration.logs,
                str(bind_address.port or bind_address.kind),
                self._stock.read,
            )
        except OSError as error:
            raise StartError(
                f"cannot write {error.filename}: {error.strerror}"
            ) from None
        timeline = Timeline(environment.wall, history.events(), history.add_event)
        self._observer = ClusterObserver(
            cluster,
            self._load,
            environment,
            logger,
            timeline,
            history.add_report,
            health,
        )
        self._carts = LiveCarts(self._router, environment.clock)
        self._settings.listen(self._carts.resend)
        self._calls = calls = ConsoleDispatcher(
            self._router,
            ClusterAuthorizer(topology, clients, environment, health.shard_map),
            cluster,
            self._observer,
            lambda seconds: environment.in_thread(
                history.read, environment.wall(), seconds
            ),
            self._carts,
            environment,
            timeout,
            logger,
        )
        metrics = ConsoleMetrics()
        calls.add_call_listener(
            lambda _, seconds, code: self._load.record_call(seconds, code)
        )
        calls.add_call_listener(metrics.record_call)
        self._sockets = WebSocketServer(calls, environment, timeout, self._load, logger)
        self._pdfs = PdfRenderer(
            environment,
            logger,
            configuration.fonts,
            configuration.shop.translations,
            partial(logos.for_document, self._settings),
        )
        lease = PageLease(inventory, self._catalogue, self._settings, environment)
        calls.add_call_listener(lease.on_call)
        approval = AppApproval(
            calls, environment, reactor, allow_private=configuration.private_webhooks
        )
        self._apps = WooCommerceApi(
            calls,
            inventory,
            self._settings,
            self._router.rate_limits,
            environment,
            approval,
        )
        self._visits = VisitTally(inventory, environment, logger)
        self._site = ConsoleSite(
            calls,
            self._sockets.resource,
            self._observer,
            metrics,
            environment,
            logger,
            resource("web_console"),
            configuration.metrics_token,
            self._settings,
            pictures,
            TrustedProxies(configuration.proxies),
            self._pdfs,
            PageCaching(lease, self._router.rate_limits, self._catalogue),
            is_demo=configuration.topology.cluster == DEMO_NAME,
            origins=configuration.origins,
            apps=self._apps,
            inventory=inventory,
            theme=theme,
            visits=self._visits,
        )
        self._port: IListeningPort | None = None

    @property
    def url(self) -> str:
        """The console's URL for a browser on this machine."""
        bind_address = parse_endpoint(self._endpoint)
        if bind_address.port is None or self._port is None:
            return self._endpoint
        # Read the port from the socket, because the operating system may have chosen
        # it.
        address: Any = self._port.getHost()
        return bind_address.local_url(address.port)

    def configure(self, configuration: Configuration) -> None:
        """Apply the settings that can be reloaded at run time."""
        self._site.monitors.metrics_token = configuration.metrics_token

    def listen(self) -> None:
        """Start listening.

        :raises StartError: the port cannot be bound.
        """
        self._port = listen(self._reactor, self._endpoint, self._site, "console")

    def start(self) -> None:
        """Follow the catalogue and the settings, and poll the replicas' statuses."""
        self._catalogue.start()
        self._settings.start(self._inventory, self._clock)
        self._pictures.start()
        self._load.start()
        self._stock.start()
        self._observer.start()

    async def fill_new_shop(
        self, configuration: Configuration, on_begin: Callable[[], None]
    ) -> str | None:
        """Load the sample shop, as :func:`.first_start.fill_new_shop` describes."""
        calls, environment = self._calls, self._environment
        files = CatalogueFileHandlers(calls, environment)
        sample = SampleHandlers(calls, environment, files, self._pictures)
        return await fill_new_shop(
            configuration, self._inventory, calls, self._clock, sample, on_begin
        )

    async def stop(self) -> None:
        """Stop listening, finish the requests in flight and close all connections."""
        if self._port is not None:
            await maybeDeferred(self._port.stopListening)
        await gatherResults(
            [
                Deferred.fromCoroutine(self._sockets.stop()),
                Deferred.fromCoroutine(self._site.stop()),
            ]
        )
        await self._visits.stop()
        self._apps.stop()
        self._carts.stop()
        self._observer.stop()
        self._history.close()
        self._stock.stop()
        self._pictures.stop()
        self._pdfs.stop()
        self._load.stop()
        self._catalogue.stop()
        self._settings.stop()
        self._router.stop()
        for client in self._clients.values():
            client.stop()
