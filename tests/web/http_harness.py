"""An in-memory console and shop for HTTP tests, and a raw HTTP test client."""

import http.client
import io
import shutil
from collections.abc import Awaitable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, cast

import msgspec
from twisted.internet.address import IPv4Address
from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import ISSLTransport
from twisted.internet.testing import StringTransportWithDisconnection
from twisted.logger import LogEvent, Logger
from zope.interface import directlyProvides

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.resources import resource
from cartnet.base.versions import NEWEST
from cartnet.config.shop import ShopConfig as Settings
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.router import Router
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.results import Inventory
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.tally import VisitTally
from cartnet.supervisor.shard_admin import ChangedShard, ShardSuggestion, ShardSummary
from cartnet.web.cluster_rights import ClusterAuthorizer
from cartnet.web.dispatcher import ConsoleDispatcher
from cartnet.web.http.proxies import TrustedProxies
from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.monitoring.metrics import ConsoleMetrics
from cartnet.web.pages.catalogue import PageCaching
from cartnet.web.pages.lease import PageLease
from cartnet.web.pages.theme import Theme
from cartnet.web.report import (
    ClusterReport,
    Conservation,
    Event,
    GroupReport,
    HistoryReport,
    LoadReport,
    ReplicaReport,
)
from cartnet.web.site.site import ConsoleSite
from cartnet.web.websocket.live_carts import LiveCarts
from cartnet.web.websocket.server import WebSocketServer
from cartnet.web.woocommerce.api import WooCommerceApi
from cartnet.web.woocommerce.approval import AppApproval
from tests.shop.api.groups_fixture import REQUEST_TIMEOUT, ShopFixture
from tests.shop.market import Market
from tests.shop.memory import MemoryGroup, counting_bytes, memory_seams

HOST = "shop.example:8080"
OPERATOR_PASSWORD = "operator's own"
PASSWORD = "correct horse"


class FakeGroupClient:
    """A fake group client that calls the in-memory leader directly."""

    def __init__(self, console: ConsoleHarness, memory: MemoryGroup) -> None:
        self.group = memory.group
        self._console = console
        self._memory = memory

    def call(self, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
        return Deferred.fromCoroutine(self._call(*args, **options))

    async def call_any_member(
        self, call: str, args: Any, *, deadline: float
    ) -> msgspec.Raw:
        return await self._call(call, args)

    async def call_members(self, call: str, *, timeout: float) -> list[msgspec.Raw]:
        """Shut out older processes, and report that to the release gate."""
        await self._memory.members[self.group.names[0]].require_version(NEWEST)
        return [
            msgspec.Raw(msgspec.json.encode({"version": NEWEST, "minimum": NEWEST}))
        ]

    async def _call(
        self,
        call: str,
        args: Any = None,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
        resend: bool = False,
        deadline: float | None = None,
    ) -> msgspec.Raw:
        name = self.group.name
        if name == "lb":
            return msgspec.Raw(b'{"shard":"s1"}')
        leader = self._memory.leader
        if leader is None:
            raise ApiError("unavailable", f"{name} has no leader at the moment")
        if isinstance(args, msgspec.Raw | msgspec.Struct):
            args = msgspec.json.decode(msgspec.json.encode(args))
        fields = {"session": session, "key": key, "stale": stale}
        response = await self._console.shop.send(leader, call, args, **fields)
        return msgspec.Raw(msgspec.json.encode(response))


class FakeShards:
    """A fake ``ShardAdmin`` that accepts every change."""

    def known(self) -> tuple[ShardSummary, ...]:
        return (ShardSummary("s1", "open", ("127.0.0.1:1",), 7),)

    def suggest(self) -> ShardSuggestion:
        return ShardSuggestion("s2", ("127.0.0.1:2",), starts_here=True)

    async def add(self, name: str, addresses: Any, *, wait: bool) -> ShardSummary:
        return ShardSummary(name, "joining", addresses)

    async def change(self, verb: str, name: str, *, wait: bool) -> ChangedShard:
        return ChangedShard(**msgspec.structs.asdict(self.known()[0]))


class FakeCluster:
    """A fake cluster that records the commands it receives."""

    def __init__(self, topology: Topology) -> None:
        self.topology = self.combined_topology = topology
        self.shards = FakeShards()
        self.commands: list[tuple[str, str]] = []

    async def control(self, verb: str, name: str) -> None:
        self._record(verb, name)

    async def transfer(self, group: str, target: str) -> None:
        self._record(f"transfer {group}", target)

    def _record(self, command: str, name: str) -> None:
        if name not in {each for g in self.topology.groups for each in g.names}:
            raise ApiError("not_found", f"there is no replica {name}")
        self.commands.append((command, name))


class FakeObserver:
    """A fake observer whose report the test controls."""

    def __init__(self) -> None:
        self.leaders: dict[str, str | None] = {"s1": "s1r0", "it": "it0"}
        self.silences: dict[str, Any] = {}
        self.timeline: list[Event] = []
        self.action_texts: list[str] = []

    def report(self) -> Awaitable[ClusterReport]:
        groups = tuple(
            GroupReport(
                name=name,
                kind="shard" if name == "s1" else "inventory",
                leader=leader,
                term=3,
                members=(f"{name}r0",),
                alive=3,
                majority=2,
                quorum="full",
                commit=120,
                writes_per_second=1.5,
                write_p50_ms=2.0,
                write_p99_ms=8.0,
                digests="equal",
                digest_index=100,
                version=None if leader is None else 3,
                awaited={},
                silence=self.silences.get(name, None if leader else "no leader"),
            )
            for name, leader in self.leaders.items()
        )
        replica = ReplicaReport(
            name="s1r0",
            address="127.0.0.1:5005",
            group="s1",
            state="alive",
            role="leader",
            term=3,
            commit=120,
            applied=119,
            lag=1,
            queue_depth=4,
        )
        load = LoadReport(websockets=3, loop_delay_ms=0.5)
        conservation = Conservation(True, 3, 4)
        return succeed(
            ClusterReport(
                1_795_362_524.25,
                True,
                "test",
                groups,
                (replica,),
                conservation,
                load,
                tuple(self.timeline),
            )
        )

    def subscribe(self, sink: Any) -> Any:
        raise NotImplementedError

    def has_problem(self, kind: str) -> bool:
        return False

    def record_action(
        self, kind: str, group: str, replica: Any, text: str, by: str
    ) -> None:
        self.action_texts.append(text)


class HoldingDispatcher:
    """Forwards calls to the dispatcher, but holds back the call named by ``holds``."""

    def __init__(self, calls: ConsoleDispatcher) -> None:
        self.requests: list[Request] = []
        self.holds: str | None = None
        self.broken = False
        self._calls = calls
        self._held: list[tuple[Deferred[Any], Request, Caller]] = []

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        self.requests.append(request)
        if self.broken:
            raise RuntimeError("the secret of /etc/passwd")
        if request.call != self.holds:
            return self._calls.call(request, caller)
        held: Deferred[object] = Deferred()
        self._held.append((held, request, caller))
        return held

    def release(self) -> None:
        """Forward all held calls."""
        waiting, self._held = self._held, []
        for held, request, caller in waiting:
            self._calls.call(request, caller).chainDeferred(held)


class ConsoleHarness:
    """The console under test, on top of an in-memory shop.

    :ivar crowded: set this to simulate a shortage of file descriptors.
    """

    def __init__(
        self,
        folder: Path,
        metrics_token: str | None = None,
        pictures: PictureLibrary | None = None,
        proxies: TrustedProxies | None = None,
        settings: Settings | None = None,
        *,
        caches_pages: bool = False,
        is_demo: bool = False,
        origins: tuple[str, ...] = (),
        theme: Theme | None = None,
    ) -> None:
        self.crowded = False
        self.events: list[LogEvent] = []
        log = Logger(observer=self.events.append)  # type: ignore[arg-type]
        clients, environment = self._open_shop(settings or Settings(), log)
        self.cluster = FakeCluster(self.topology)
        self.observer = FakeObserver()
        self.meters = ConsoleMetrics()
        calls = ConsoleDispatcher(
            self.router,
            ClusterAuthorizer(self.topology, cast("Any", clients), environment),
            cast("Any", self.cluster),
            self.observer,
            lambda seconds: succeed(HistoryReport([], [])),
            LiveCarts(self.router, environment.clock),
            environment,
            REQUEST_TIMEOUT,
            log,
        )
        calls.add_call_listener(self.meters.record_call)
        self.calls = HoldingDispatcher(calls)
        load = LoadMeter(cast("Any", self.clock))
        self.sockets = WebSocketServer(calls, environment, REQUEST_TIMEOUT, load, log)
        self.inventory = clients["it"]
        caching = None
        if caches_pages:
            lease = PageLease(
                cast("Any", self.inventory),
                self.catalogue,
                self.settings,
                environment,
            )
            calls.add_call_listener(lease.on_call)
            caching = PageCaching(lease, self.router.rate_limits, self.catalogue)
        self.outside = environment.outside
        approval = AppApproval(self.calls, environment, None, allow_private=False)
        apps = WooCommerceApi(
            self.calls,
            cast("Any", self.inventory),
            self.settings,
            self.router.rate_limits,
            environment,
            approval,
        )
        self._pdfs = PdfRenderer(environment, log)
        self.visits = VisitTally(cast("Any", self.inventory), environment, log)
        self.site = ConsoleSite(
            self.calls,
            self.sockets.resource,
            self.observer,
            self.meters,
            environment,
            log,
            folder,
            metrics_token,
            pictures=pictures,
            settings=self.settings,
            proxies=proxies,
            pdfs=self._pdfs,
            caching=caching,
            is_demo=is_demo,
            origins=origins,
            apps=apps,
            inventory=cast("Any", self.inventory),
            theme=theme,
            visits=self.visits,
        )
        self.refresh_catalogue()

    def _open_shop(
        self, settings: Settings, log: Logger
    ) -> tuple[dict[str, Any], Environment]:
        """Set up the shop, and return its group clients and its environment."""
        self.shop = ShopFixture(OPERATOR_PASSWORD).open()
        self.clock = self.shop.clock
        balancers = MemoryGroup("lb", "balancer", self.clock)
        memories = (balancers, self.shop.shard, self.shop.inventory)
        clients = {each.name: FakeGroupClient(self, each) for each in memories}
        self.topology = Topology("test", tuple(each.group for each in memories))
        environment = replace(
            memory_seams(self.clock, counting_bytes()),
            is_low_on_descriptors=lambda: self.crowded,
        )
        self.catalogue = CatalogueCache(cast("Any", clients["it"]))
        self.settings = SettingsCache(settings)
        self.router = Router(
            self.topology,
            cast("Any", clients),
            self.catalogue,
            environment,
            REQUEST_TIMEOUT,
            log,
            settings=self.settings,
        )
        return clients, environment

    def refresh_catalogue(self) -> None:
        """Update the console's cached catalogue from the inventory."""
        leader = self.shop.inventory.leader
        assert leader is not None
        response: Any = self.shop.send(leader, "get_inventory").result
        self.catalogue.advance(msgspec.convert(response, Inventory))

    def connect(
        self, address: str = "127.0.0.1", *, secure: bool = False
    ) -> HttpConnection:
        """Open a connection."""
        return HttpConnection(self, address, secure=secure)

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        address: str = "127.0.0.1",
        secure: bool = False,
        **headers: str,
    ) -> HttpResponse:
        """Send one request on a new connection and return the response."""
        return self.connect(address, secure=secure).request(
            method, path, body, **headers
        )

    def api(
        self, method: str, path: str, body: Any = None, **headers: str
    ) -> HttpResponse:
        return self.request(method, f"/api/v1{path}", body, **headers)

    def token(self, username: str = "ann") -> str:
        """Create an account if necessary, log in and return the session token."""
        account = {"username": username, "password": PASSWORD}
        self.api("POST", "/accounts", account)
        return str(self.api("POST", "/session", account).json["session"])

    def operator(self) -> str:
        login = {"username": "operator", "password": OPERATOR_PASSWORD}
        return str(self.api("POST", "/session", login).json["session"])

    def logged(self) -> str:
        """Return the log as text."""
        return "\n".join(
            f"{str(each['log_format']).format(**each)} {each.get('log_failure', '')}"
            for each in self.events
        )

    def stop(self) -> None:
        self._pdfs.stop()
        self.router.stop()
        self.shop.stop()


class MarketConsole(ConsoleHarness):
    """The console on top of a ``Market``, which can have jobs, mail and Stripe."""

    def __init__(self, market: Market, folder: Path, **options: Any) -> None:
        self.market = market
        super().__init__(folder, **options)

    def _open_shop(
        self, settings: Settings, log: Logger
    ) -> tuple[dict[str, Any], Environment]:
        market = self.market
        self.clock, self.topology = market.clock, market.topology
        self.catalogue, self.settings = market.catalogue, market.settings
        self.router = market.router
        return market.clients, market.environment

    def refresh_catalogue(self) -> None:
        """Do nothing, because a market's catalogue follows the inventory."""

    def stop(self) -> None:
        self._pdfs.stop()
        self.market.stop()


@dataclass
class HttpResponse:
    """An HTTP response.

    :ivar headers: the last value of each header, by lower-case name.
    """

    status: int
    headers: dict[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return msgspec.json.decode(self.body)

    @property
    def status_and_code(self) -> tuple[int, str]:
        """The status and the error code."""
        return self.status, self.json["error"]["code"]


class _ReceivedBytes(io.BytesIO):
    """Stands in for the socket of ``http.client``, and for that socket's file."""

    def makefile(self, mode: str) -> _ReceivedBytes:
        return self

    def flush(self) -> None:
        """Do nothing, even if closed.

        The garbage collector may close this file before it closes an unread response,
        which then flushes it.
        """


class HttpConnection:
    """The client's side of one in-memory HTTP connection."""

    def __init__(
        self, console: ConsoleHarness, address: str, *, secure: bool = False
    ) -> None:
        self.transport = StringTransportWithDisconnection(
            peerAddress=IPv4Address("TCP", address, 40_000)
        )
        if secure:
            directlyProvides(self.transport, ISSLTransport)
            self.transport.setTcpNoDelay = lambda _: None  # type: ignore[attr-defined]
        self.protocol: Any = console.site.buildProtocol(self.transport.getPeer())
        if self.protocol is not None:
            self.transport.protocol = self.protocol
            self.protocol.makeConnection(self.transport)

    @property
    def is_open(self) -> bool:
        return bool(self.transport.connected) and self.protocol is not None

    def send_raw(self, data: bytes) -> None:
        self.protocol.dataReceived(data)

    def send(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        http_version: str = "1.1",
        **headers: str | None,
    ) -> None:
        """Send a request, omitting headers whose value is None."""
        data = body if isinstance(body, bytes) else b""
        given: dict[str, str | None] = {"Host": HOST}
        if body is not None:
            if not isinstance(body, bytes):
                data = msgspec.json.encode(body)
            given["Content-Type"] = "application/json"
            given["Content-Length"] = str(len(data))
        given |= {name.replace("_", "-"): value for name, value in headers.items()}
        lines = [f"{n}: {v}" for n, v in given.items() if v is not None]
        head = "\r\n".join([f"{method} {path} HTTP/{http_version}", *lines, "", ""])
        self.send_raw(head.encode("latin-1") + data)

    def request(
        self, method: str, path: str, body: Any = None, **headers: str | None
    ) -> HttpResponse:
        self.send(method, path, body, **headers)
        return self.read_response(head_only=method == "HEAD")

    def read_response(self, *, head_only: bool = False) -> HttpResponse:
        """Remove and parse the next response, which must be complete."""
        data = self.transport.value()
        head, found, rest = data.partition(b"\r\n\r\n")
        assert found, data
        first, *lines = head.decode("latin-1").split("\r\n")
        headers = {}
        for line in lines:
            name, _, value = line.partition(": ")
            headers[name.lower()] = value
        length = 0 if head_only else int(headers.get("content-length", "0"))
        assert len(rest) >= length, data
        self.transport.clear()
        self.transport.write(rest[length:])
        return HttpResponse(int(first.split()[1]), headers, rest[:length])

    def open_response(self) -> http.client.HTTPResponse:
        """Return the response so far, as the standard library reads it.

        It may be chunked or incomplete, and is not removed.
        """
        received: Any = _ReceivedBytes(self.transport.value())
        response = http.client.HTTPResponse(received)
        response.begin()
        return response

    @property
    def has_response(self) -> bool:
        return b"\r\n\r\n" in self.transport.value()


def asset_folder(folder: Path) -> Path:
    """Create a folder with minimal pages and assets, and the real templates."""
    (folder / "js").mkdir(parents=True)
    page = '<!doctype html><script src="/static/js/a.js"></script>' + " " * 400
    (folder / "operator.html").write_text(page)
    shutil.copytree(resource("web_console") / "templates", folder / "templates")
    (folder / "icon.svg").write_text("<svg xmlns='http://www.w3.org/2000/svg'/>")
    (folder / "js" / "a.js").write_text("// a script\n" * 40)
    return folder
