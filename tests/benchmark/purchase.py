"""Compare the cost of a stranger's purchase: ``python -m tests.benchmark.purchase``.

A purchase is a new guest, three additions and a checkout with an address, tax and
shipping. It arrives over HTTP, as from the proxy of a public shop. This checkout and
another version run on the same interpreter, and take turns in each round. With
--together, both are loaded at the same moment, so that a change in the machine's speed
affects both alike. Compare only their processor times then, round by round.

The processor time is that of all of cartnet's processes, until they are calm again, so
it includes the background jobs. On PostgreSQL, the database's processes have a figure
of their own, and the indexing of orders counts only if it falls within a round.
"""

import argparse
import asyncio
import socket
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from random import Random
from statistics import median
from typing import Any, Final

from msgspec import json
lazy import psycopg

from cartnet.replication.cluster.address import split
from cartnet.replication.rpc.handshake import Handshake, Identity
from tests.benchmark import layouts, processes
from tests.benchmark.figures import Figure, Table, spread
from tests.benchmark.rush.connections import Proxy
from tests.benchmark.rush.contents import HEADERS
from tests.benchmark.rush.guests import ADDRESS, LINES_PER_ORDER
from tests.benchmark.rush.shop import prepare
from tests.benchmark.shop import HERE, add_against_option, pids, wait_until_settled
from tests.system.clusters import FOUR_GROUPS, ProcessCluster

ITEMS: Final = 20
CONNECTIONS: Final = 32
LONE_PURCHASES: Final = 15
IDLE_SECONDS: Final = 5.0
PROCESSOR_TIME: Final = "ms of processor for a purchase"
CHOICES: Final = {
    "address": ADDRESS,
    "shipping_method": "de",
    "payment_method": "bank_transfer",
}

JOBS_SECONDS: Final = 0.75
"""Long enough for the flushes and reports that follow an order to have started."""


class Strangers:
    """Guests who each buy once, with a network address and an email of their own."""

    def __init__(self, port: int, items: Sequence[str]) -> None:
        self._proxy, self._items, self._random = Proxy(port), items, Random(0)

    def buy(self, count: int, connections: int) -> list[float]:
        """Make ``count`` purchases, and return the seconds that each took."""
        remaining = iter(range(count))

        async def buy_in_turn() -> list[float]:
            return [await self._buy_once() for _ in remaining]

        async def buy_all() -> list[list[float]]:
            with closing(self._proxy):
                return await asyncio.gather(
                    *(buy_in_turn() for _ in range(connections))
                )

        return [seconds for each in asyncio.run(buy_all()) for seconds in each]

    async def _buy_once(self) -> float:
        began, address = time.perf_counter(), self._proxy.new_address()
        headers = f"{HEADERS}X-Forwarded-For: {address}\r\n"
        guest = await self._post("/session/guest", headers, {})
        headers += f"Authorization: Bearer {guest['session']}\r\n"
        for item in self._random.sample(self._items, LINES_PER_ORDER):
            await self._post("/cart/items", headers, {"item": item, "quantity": 1})
        contact = {"email": f"guest{int(address)}@example.org"}
        order = await self._post("/checkout", headers, {**CHOICES, "contact": contact})
        assert order["status"] == "unpaid", order
        return time.perf_counter() - began

    async def _post(self, path: str, headers: str, arguments: object) -> Any:
        body = json.encode(arguments)
        head = (
            f"POST /api/v1{path} HTTP/1.1\r\n{headers}"
            f"Idempotency-Key: {self._random.getrandbits(128):032x}\r\n"
            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
        )
        response = await self._proxy.exchange(head.encode() + body)
        assert response.status in (200, 201), response
        return json.decode(response.body)


@contextmanager
def demo(source: Path) -> Iterator[ProcessCluster]:
    """Run one process with two shards, and three replicas in each group."""
    with layouts.configured(FOUR_GROUPS, source) as cluster:
        cluster.start_all()
        wait_until_settled(cluster)
        layouts.wait_until_ready(cluster)
        yield cluster


LAYOUTS: Final = {**layouts.LAYOUTS, "demo": demo}


def index_orders(address: str) -> None:
    """Index the orders of the shard leader at ``address``, ahead of its own job."""
    identity = Identity("test", "benchmark", "client")
    handshake = Handshake("dialer", lambda: identity, "0", (b"",), lambda _: None)
    with socket.create_connection(split(address)) as peer, peer.makefile("rb") as lines:

        def exchange(line: bytes) -> bytes:
            peer.sendall(line + b"\n")
            return lines.readline().rstrip()

        line: bytes | None = handshake.start()
        while line is not None:
            line = handshake.receive(exchange(line))
        request = b'{"id":1,"call":"index_orders"}'
        while json.decode(exchange(request))["ok"]["has_more"]:
            pass


def database_seconds(cluster: ProcessCluster) -> dict[int, float]:
    """Return the CPU time that each process of the cluster's database has used."""
    if not cluster.engine:
        return {}
    others = "SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid()"
    with psycopg.connect(cluster.engine) as connection:
        rows = connection.execute(others).fetchall()
    seconds = {}
    for (pid,) in rows:
        with suppress(FileNotFoundError, ProcessLookupError):  # It has just ended.
            seconds[pid] = processes.processor_seconds(pid)
    return seconds


def measure(
    cluster: ProcessCluster, strangers: Strangers, count: int
) -> Iterator[Figure]:
    """Run one round."""
    shop = pids(cluster)
    yield Figure("% of a core, idle", 100 * processes.cores(shop, IDLE_SECONDS))
    database_before = database_seconds(cluster)
    before, began = sum(map(processes.processor_seconds, shop)), time.perf_counter()
    strangers.buy(count, CONNECTIONS)
    yield Figure("purchases a second", count / (time.perf_counter() - began))
    if "it" in cluster.groups:  # On PostgreSQL, shards have no ports.
        for shard in cluster.groups.keys() - {"lb", "it"}:
            index_orders(cluster.addresses[cluster.members(shard)[0]])
    time.sleep(JOBS_SECONDS)
    processes.wait_until_calm(shop)
    spent = sum(map(processes.processor_seconds, shop)) - before
    yield Figure(PROCESSOR_TIME, 1e3 * spent / count)
    if used := database_seconds(cluster):
        spent = sum(used[pid] - database_before.get(pid, 0) for pid in used)
        yield Figure("ms of the database's processor for one", 1e3 * spent / count)
    alone = strangers.buy(LONE_PURCHASES, 1)
    yield Figure("ms for a lone purchase", 1e3 * median(alone))
    yield Figure("MiB of memory", sum(map(processes.mebibytes, shop)))


def compare(layout: str, options: argparse.Namespace, table: Table) -> None:
    with ExitStack() as stack:
        versions = []
        for name, source in ("cartnet", HERE), options.against:
            cluster = stack.enter_context(LAYOUTS[layout](source))
            items = prepare(cluster, ITEMS, units=1).items
            strangers = Strangers(cluster.console_port, items)
            strangers.buy(2 * CONNECTIONS, CONNECTIONS)  # Fill the caches.
            versions.append((name, cluster, strangers))
        pool = stack.enter_context(ThreadPoolExecutor(2 if options.together else 1))
        for _ in range(options.repeats):
            rounds = [
                (name, pool.submit(list, measure(cluster, strangers, options.count)))
                for name, cluster, strangers in versions
            ]
            for name, figures in rounds:
                table.add(layout, name, figures.result())
            versions.reverse()


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.purchase", description=__doc__
    )
    add_against_option(parser)
    parser.add_argument("--layout", nargs="+", choices=LAYOUTS, default=list(LAYOUTS))
    parser.add_argument("--count", type=int, default=500, help="purchases in a round")
    parser.add_argument("--repeats", type=int, default=7, help="the number of rounds")
    parser.add_argument("--together", action="store_true", help="load both at once")
    options = parser.parse_args()
    if min(options.count, options.repeats) <= 0:
        parser.error("--count and --repeats must be more than 0")
    print(processes.describe_machine(), flush=True)
    table = Table(["cartnet", options.against[0]])
    for layout in options.layout:
        compare(layout, options, table)
    print(f"\n{table.markdown()}\n")
    for layout in options.layout:
        ratios = spread(table.ratios_by_round(layout, PROCESSOR_TIME))
        print(f"{layout}: the ratio of processor times, round by round, is {ratios}")


if __name__ == "__main__":
    main()
