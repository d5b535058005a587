"""Compare with the last release: ``python -m tests.benchmark.targets``.

The two versions run alternately in the demo's layout: twelve replicas and the web
server in one process. In each round, each version starts once, on fresh data, and runs
its loads one after the other. The clients are on loopback, so no rate limit applies.

Idle memory is that of this checkout alone, in the layout that ``cartnet init`` writes.
"""

import argparse
import itertools
import json
import os
import random
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmark import layouts, load, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import Clients, Requests, Timing
from tests.benchmark.shop import (
    HERE,
    STEPS,
    add_against_option,
    checked_cluster,
    pids,
    port,
    wait_until_settled,
)
from tests.benchmark.storefront import Storefront, import_catalogue
from tests.system.clusters import ProcessCluster
from tests.system.customers import RetryingClient

CONNECTIONS: Final = 32
ROWS: Final = {
    "item": "item pages",
    "home": "the home page",
    "category": "category pages",
    "search": "search pages",
    "order": "whole orders at a balancer",
}
"""The title of each load, by its name for ``--only``."""

NAMES: Final = (*ROWS, "idle")

SEARCHES: Final = 100
"""The number of searches to choose from, of which some are equal."""

IDLE_SECONDS: Final = 3


@contextmanager
def demo(source: Path) -> Iterator[ProcessCluster]:
    """Run a source tree in the demo's layout, on fresh data."""
    with (
        TemporaryDirectory() as folder,
        checked_cluster(ProcessCluster(Path(folder), console=True)) as cluster,
    ):
        cluster.environment = {"PYTHONPATH": str(source)}
        cluster.start_all()
        wait_until_settled(cluster)
        yield cluster


def page_requests(name: str, storefront: Storefront) -> list[bytes]:
    paths = {
        "item": [f"/items/{item}" for item in storefront.items],
        "home": ["/"],
        "category": storefront.categories,
        "search": storefront.searches[:SEARCHES],
    }[name]
    headers = "Host: 127.0.0.1\r\nAccept-Encoding: gzip\r\n"
    return [f"GET {path} HTTP/1.1\r\n{headers}\r\n".encode() for path in paths]


def order_requests(session: str, items: Sequence[str]) -> Requests:
    """Yield one guest's orders in the line protocol: three adds and a checkout each."""
    keys = map(str, itertools.count())

    def encode(call: str, **args: object) -> bytes:
        request = {"id": 1, "call": call, "args": args}
        line = json.dumps({**request, "session": session, "key": next(keys)})
        return f"{line}\n".encode()

    while True:
        for item in random.choices(items, k=STEPS["order"] - 1):
            yield encode("add_to_cart", item=item, quantity=1)
        yield encode("checkout", contact={"email": "ada@example.org"})


def page_clients(cluster: ProcessCluster, requests: list[bytes]) -> Clients:
    """Return clients for these pages, after each page has been served once."""
    at, distinct = cluster.console_port, set(requests)
    with closing(load.Connection(at, iter(distinct), load.read_http)) as one:
        for _ in distinct:
            one.call()
    streams = [
        itertools.cycle(random.sample(requests, len(requests)))
        for _ in range(CONNECTIONS)
    ]
    return Clients(at, streams, Timing(0, 0), read=load.read_http)


def order_clients(cluster: ProcessCluster, items: list[str], timing: Timing) -> Clients:
    with RetryingClient("guests", cluster.balancers) as client:
        guests = [client.call("create_guest") for _ in range(CONNECTIONS)]
    streams = [order_requests(guest["session"], items) for guest in guests]
    return Clients(port(cluster, "lb0"), streams, timing, steps=STEPS["order"])


def measure(
    cluster: ProcessCluster, clients: Clients, timing: Timing, target: str = ""
) -> list[Figure]:
    measured = {"the server": pids(cluster)[0], "the clients": os.getpid()}
    with closing(clients):
        clients.run(timing.warm_up)
        before = {pid: processes.processor_seconds(pid) for pid in measured.values()}
        found = clients.run(timing.seconds)
        figures = [Figure("a second", found.rate, target)]
        for name, pid in measured.items():
            spent = processes.processor_seconds(pid) - before[pid]
            each = 1e6 * spent / max(1, len(found.took))
            figures.append(Figure(f"us of processor, {name}", each))
    return figures


def measure_loads(
    source: Path, names: Collection[str], items: int, timing: Timing
) -> Iterator[tuple[str, list[Figure]]]:
    """Yield the title and the figures of each chosen load."""
    with demo(source) as cluster:
        storefront = import_catalogue(cluster, items)
        for name, title in ROWS.items():
            if name not in names:
                continue
            processes.wait_until_calm(pids(cluster))
            if name == "order":
                clients = order_clients(cluster, storefront.items, timing)
            else:
                clients = page_clients(cluster, page_requests(name, storefront))
            yield title, measure(cluster, clients, timing)


def measure_idle() -> Iterator[Figure]:
    with layouts.one_server() as cluster:
        time.sleep(IDLE_SECONDS)
        yield Figure("MiB", processes.mebibytes(*pids(cluster)), "< 130")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.targets", description=__doc__
    )
    option = parser.add_argument
    option("--only", nargs="+", choices=NAMES, default=NAMES, help="the rows to run")
    add_against_option(parser)
    option("--items", type=int, default=997, help="the size of the catalogue")
    option("--warm-up", type=float, default=0.3, help="seconds before each load")
    option("--seconds", type=float, default=1.5, help="seconds to measure each load")
    option("--repeats", type=int, default=5, help="the number of rounds")
    options = parser.parse_args()
    if min(options.items, options.seconds, options.repeats) <= 0:
        parser.error("--items, --seconds and --repeats must be more than 0")
    return options


def main() -> None:
    options = parse()
    print(processes.describe_machine(), flush=True)
    timing = Timing(options.warm_up, options.seconds)
    versions = [("cartnet", HERE), options.against]
    for _, source in versions:
        layouts.precompile(source)
    table = Table([name for name, _ in versions])
    try:
        for turn in range(options.repeats):
            print(f"round {turn + 1} of {options.repeats}", flush=True)
            versions.reverse()
            for name, source in versions if ROWS.keys() & options.only else ():
                loads = measure_loads(source, options.only, options.items, timing)
                for title, figures in loads:
                    table.add(f"{title}, {CONNECTIONS} connections", name, figures)
            if "idle" in options.only:
                table.add("one idle server", "cartnet", measure_idle())
    finally:  # Print partial results even after a failure.
        print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
