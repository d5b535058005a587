"""Assembles, starts and stops the console of one process."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred, gatherResults, maybeDeferred

from cartnet.base.resources import resource
from cartnet.replication.cluster.endpoint_strings import listening
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.storage.owner import StartError
from cartnet.shop.api.router import Router
from cartnet.shop.catalogue.cache import Catalogue
from cartnet.web.cluster_rights import Operators
from cartnet.web.dispatcher import ConsoleCalls
from cartnet.web.http.proxies import Proxies
from cartnet.web.http.site import Site
from cartnet.web.monitoring.history import History
from cartnet.web.monitoring.load import Load
from cartnet.web.monitoring.metrics import Meters
from cartnet.web.monitoring.observer import Observer
from cartnet.web.monitoring.timeline import Timeline
from cartnet.web.websocket.live_carts import Carts
from cartnet.web.websocket.server import WebSockets

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IListeningPort
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.config.configuration import Configuration
    from cartnet.replication.client.interfaces import Client
    from cartnet.supervisor.cluster import Cluster
    from cartnet.supervisor.health import ProcessHealth


class Console:
    """The web server, which serves HTTP and WebSockets on one port.

    It routes the shop's calls to the groups as a balancer does, but has no Raft log.
    """

    def __init__(
        self,
        endpoint: str,
        configuration: Configuration,
        reactor: Any,
        seams: Seams,
        cluster: Cluster,
        clients: Mapping[str, Client],
        health: ProcessHealth,
        logger: Logger,
    ) -> None:
        """:param endpoint: the Twisted server endpoint string to listen on.
        :param clients: a client for each group. The console stops them when it stops.
        :raises StartError: the history files cannot be opened.
        """
        topology = configuration.topology
        timeout = configuration.timing.request_timeout
        self._endpoint = endpoint
        self._reactor = reactor
        self._clients = clients
        self._load = Load(seams.clock)
        inventory = clients[topology.inventory.name]
        self._catalogue = Catalogue(inventory)
        self._router = Router(
            topology,
            clients,
            self._catalogue,
            seams,
            timeout,
            logger,
            shop=configuration.shop,
            mail=configuration.mails_links,
            shard_check=health.shard_check,
        )
        place = listening(endpoint)
        try:
            self._history = history = History(
                configuration.logs, str(place.port or place.kind), self._stock
            )
        except OSError as error:
            raise StartError(
                f"cannot write {error.filename}: {error.strerror}"
            ) from None
        timeline = Timeline(seams.wall, history.events(), history.happened)
        self._observer = Observer(
            cluster, self._load, seams, logger, timeline, history.looked, health
        )
        self._carts = Carts(self._router, self._catalogue, seams.clock)
        calls = ConsoleCalls(
            self._router,
            Operators(topology, clients, seams.clock, health.shard_check),
            cluster,
            self._observer,
            lambda seconds: seams.in_thread(history.read, seams.wall(), seconds),
            self._carts,
            seams,
            timeout,
            logger,
        )
        meters = Meters()
        calls.on_answer(lambda _, seconds, code: self._load.answered(seconds, code))
        calls.on_answer(meters.answered)
        self._sockets = WebSockets(calls, seams, timeout, self._load, logger)
        self._site = Site(
            calls,
            self._sockets.resource,
            self._observer,
            meters,
            seams,
            logger,
            resource("web_console"),
            configuration.metrics_token,
            configuration.shop,
            configuration.picture_folder,
            Proxies(configuration.proxies),
        )
        self._port: IListeningPort | None = None

    def _stock(self) -> dict[str, int]:
        return {name: item.stock for name, item in self._catalogue.items.items()}

    @property
    def url(self) -> str:
        """The console's URL for a browser on this machine."""
        place = listening(self._endpoint)
        if place.port is None or self._port is None:
            return self._endpoint
        scheme = "https" if place.encrypted else "http"
        host = place.host if place.host not in (None, "0.0.0.0", "::") else "127.0.0.1"  # noqa: S104 (only compared with)
        shown = f"[{host}]" if ":" in str(host) else host
        # Read the port from the socket, because the operating system may have chosen
        # it.
        address: Any = self._port.getHost()
        return f"{scheme}://{shown}:{address.port}/"

    def configure(self, configuration: Configuration) -> None:
        """Apply the settings that can be reloaded at run time."""
        self._site.monitors.metrics_token = configuration.metrics_token

    def listen(self) -> None:
        """Start listening.

        :raises StartError: the port cannot be bound.
        """
        self._port = listen(self._reactor, self._endpoint, self._site, "console")

    def start(self) -> None:
        """Start following the catalogue and polling the cluster."""
        self._catalogue.start()
        self._load.start()
        self._observer.start()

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
        self._carts.stop()
        self._observer.stop()
        self._history.close()
        self._load.stop()
        self._catalogue.stop()
        self._router.stop()
        for client in self._clients.values():
            client.stop()
