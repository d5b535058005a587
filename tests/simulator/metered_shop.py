"""A simulated shop with a web server, which counts the work that operations take."""

import json
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.testing import MemoryReactor

from cartnet.config.shop import Terms
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.web.console import Console
from tests.benchmark.purchase import CHOICES
from tests.benchmark.rush.shop import SETTINGS
from tests.simulator.shopper import Shopper
from tests.web.http_harness import HttpConnection

COLUMNS = ("log entries", "messages", "rows", "SQL statements")

ITEMS = "ABC"

SETTLE_SECONDS = 1.5
"""Long enough for every replica to apply its entries and to flush them."""


class MeteredShop:
    """A simulated shop that awaits payment, with its customers and a web server."""

    def __init__(self, logs: Path) -> None:
        self.cluster = cluster = SimulatedCluster(
            seed=1,
            new_link=partial(NetworkLink, delay_min=0, delay_mean=0, split=0),
            terms=Terms(payment_seconds=3600),
        )
        self._counts: Counter[str] = Counter()
        cluster.world.delivery_observers.append(self._on_delivery)
        for host in cluster.world.hosts.values():
            host.disk.speed = DiskSpeed(job=0, sync=0)
            host.disk.before[self._on_statement] = None
        cluster.start()
        cluster.run_until_serving()
        self._web = self._start_web_server(logs)
        client, environment = cluster.client(), cluster.environment("client")
        self._client = client
        self.shoppers = [Shopper(f"user{n}", client, environment) for n in range(8)]
        for shopper in self.shoppers:
            account = {"username": shopper.name, "password": "password1"}
            self.call([shopper], "create_account", **account)
            cluster.run_until_complete(shopper.log_in())
        self.order(self.shoppers)  # Open the connections, and fill the caches.
        cluster.run_for(SETTLE_SECONDS)

    def _start_web_server(self, logs: Path) -> HttpConnection:
        cluster, reactor = self.cluster, MemoryReactor()
        console = Console(
            "tcp:8080",
            replace(cluster.configuration, logs=logs),
            reactor,
            cluster.environment("web"),
            Mock(topology=cluster.topology),
            cluster.clients("web"),
            pictures=Mock(),
            health=Mock(shard_map=None, checkout_failures=None),
            logger=cluster.logs.replica_logger("web", lambda: 0),
        )
        console.listen()
        console.start()
        self.stop = lambda: cluster.run_until_complete(console.stop())
        server = SimpleNamespace(site=reactor.tcpServers[0][1])
        return HttpConnection(server, "127.0.0.1")

    def _on_delivery(self, source: str, target: str, data: bytes) -> None:
        self._counts["messages"] += data.count(b"\n")

    def _on_statement(self, sql: str) -> None:
        if not sql.startswith(("BEGIN", "COMMIT", "PRAGMA")):
            self._counts["SQL statements"] += 1

    def call(self, shoppers: list[Shopper], call: str, **args: object) -> None:
        """Let each of the shoppers make a call, all at the same moment."""
        calls = [each.call_with_retry(call, args) for each in shoppers]
        done = gatherResults(list(map(Deferred.fromCoroutine, calls)))
        self.cluster.run_until_complete(done)

    def order(self, shoppers: list[Shopper]) -> None:
        for item in ITEMS:
            self.call(shoppers, "add_to_cart", item=item, quantity=1)
        self.call(shoppers, "checkout")

    def add_as_new_guest(self) -> None:
        async def visit() -> None:
            guest = await self._client.call("create_guest", resend=False)
            session, args = (
                json.loads(bytes(guest))["session"],
                {"item": "A", "quantity": 1},
            )
            await self._client.call(
                "add_to_cart", args, session=session, key="1", resend=True
            )

        self.cluster.run_until_complete(Deferred.fromCoroutine(visit()))

    def add_tax_and_shipping(self) -> None:
        login = {"username": "operator", "password": OPERATOR_PASSWORD}
        session = self._request("POST", "/session", login)["session"]
        version = self._request("GET", "/settings", None, session)["version"]
        settings = {**SETTINGS, "currency": "USD", "expected_version": version}
        self._request("PATCH", "/settings", settings, session)
        self.cluster.run_for(SETTLE_SECONDS)

    def buy_as_stranger(self) -> None:
        """Make the purchase of ``tests.benchmark.purchase``."""
        session = self._request("POST", "/session/guest", {})["session"]
        for item in ITEMS:
            self._request("POST", "/cart/items", {"item": item, "quantity": 1}, session)
        choices = {**CHOICES, "contact": {"email": "ann@example.org"}}
        assert self._request("POST", "/checkout", choices, session)["tax"]

    def _request(self, method, path, body, session=None):
        bearer = session and f"Bearer {session}"
        self._web.send(method, f"/api/v1{path}", body, Authorization=bearer)
        self.cluster.run_until(lambda: self._web.has_response, seconds_max=5)
        response = self._web.read_response()
        assert response.status in (200, 201), response.body
        return json.loads(response.body)

    def view(self, path: str) -> None:
        self._web.send("GET", path)
        self.cluster.run_until(lambda: self._web.has_response, seconds_max=1)
        assert self._web.read_response().status == 200

    def _leaders(self) -> list[str]:
        return [self.cluster.leader(each.name) for each in self.cluster.topology.groups]

    def _entries(self) -> int:
        replicas = self.cluster.replicas
        return sum(replicas[name].raft.log.last_index for name in self._leaders())

    def _rows(self) -> set[tuple[object, ...]]:
        return {
            (name, table, row)
            for name in self._leaders()
            for table, rows in self.cluster.tables(name).items()
            for row in rows
        }

    def measure(self, operation, *, warm: bool = False) -> list[int]:
        """Return an operation's counts.

        :param warm: run the operation once more just before.
        """
        if warm:
            operation()
            self.cluster.run_for(0)
        rows, entries = self._rows(), self._entries()
        self._counts.clear()
        operation()
        self.cluster.run_for(0)
        counts = self._counts.copy()
        counts["log entries"] = self._entries() - entries
        if counts["log entries"]:
            self.cluster.run_for(SETTLE_SECONDS)
            counts["rows"] = len(self._rows() - rows)
        return [counts[column] for column in COLUMNS]
