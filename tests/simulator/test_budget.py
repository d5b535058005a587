"""Counts the work of orders and pages, and fails if it exceeds ``budget.txt``.

The network and the disks take no simulated time here. An operation is therefore over
before any timer fires, and heartbeats, scans and flushes are not counted.
"""

from __future__ import annotations

import json
import os
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.testing import MemoryReactor

from cartnet.config.shop import Terms
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.web.console import Console
from cartnet.web.monitoring.observer import ClusterObserver
from tests.benchmark.purchase import CHOICES
from tests.benchmark.rush.shop import SETTINGS
from tests.simulator.shopper import Shopper
from tests.web.http_harness import HttpConnection

BUDGET = Path(__file__).with_name("budget.txt")
HEADER = """\
# The most work that each operation may take, on three groups of three replicas.
# Messages and SQL statements are those of all replicas, until the operation is over.
# Log entries and rows are counted once for each group.
"""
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


def measure_all(shop: MeteredShop) -> dict[str, list[int]]:
    """Take the least of three runs, because a timer can be due at the same instant."""

    def least(operations, **options) -> list[int]:
        runs = [shop.measure(each, **options) for each in operations]
        return [min(column) for column in zip(*runs, strict=True)]

    items = [partial(shop.view, f"/items/{item}") for item in ITEMS]
    searches = [partial(shop.view, f"/search?q={item}") for item in ITEMS]
    counts = {
        "an order of three items": least([partial(shop.order, shop.shoppers[:1])] * 3),
        "eight such orders at once": least([partial(shop.order, shop.shoppers)] * 3),
        "a new guest's first add": least([shop.add_as_new_guest] * 3),
        "an item page, uncached": least(items),
        "an item page, cached": least(items, warm=True),
        "a search page, uncached": least(searches),
        "a search page, cached": least(searches, warm=True),
    }
    shop.add_tax_and_shipping()
    return counts | {"a stranger's purchase": least([shop.buy_as_stranger] * 3)}


def format_budget(counts: dict[str, list[int]]) -> str:
    rows = {"#": COLUMNS, **counts}
    return HEADER + "".join(
        f"{name:26}" + "".join(f"{cell:>16}" for cell in cells) + "\n"
        for name, cells in rows.items()
    )


def parse_budget(text: str) -> dict[str, list[int]]:
    lines = [line for line in text.splitlines() if not line.startswith("#")]
    rows = [line.rsplit(maxsplit=len(COLUMNS)) for line in lines]
    return {name: list(map(int, cells)) for name, *cells in rows}


@pytest.mark.standard
def test_work_stays_within_the_budget(tmp_path, monkeypatch):
    # The operator's view polls the admin ports, which simulated replicas do not have.
    monkeypatch.setattr(ClusterObserver, "start", lambda self: None)
    shop = MeteredShop(tmp_path)
    counts = measure_all(shop)
    shop.stop()

    if os.environ.get("CARTNET_REWRITE") == "1":
        BUDGET.write_text(format_budget(counts), encoding="utf-8")
    budget = parse_budget(BUDGET.read_text(encoding="utf-8"))
    assert budget.keys() == counts.keys()
    excess = [
        f"{name}: {count} {column} instead of {limit}"
        for name in counts
        for column, count, limit in zip(
            COLUMNS, counts[name], budget[name], strict=True
        )
        if count > limit
    ]
    assert not excess, (
        "The work has grown:\n" + "\n".join(excess) + "\nIf that is intended, run this "
        f"test with CARTNET_REWRITE=1, and commit {BUDGET.name} with the reason."
    )
