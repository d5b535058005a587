"""Compare catalogues of several sizes: ``python -m tests.benchmark.catalogue``.

Each catalogue is imported into a running shop while a customer places orders. The shops
are then started and measured in turn. Customers first buy 1,000 popular items. Then
they choose among all items with equal probability, which is the worst case for caches.
"""

import argparse
import csv
import itertools
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, Final
from urllib.parse import urlencode

from tests.benchmark import load, processes
from tests.benchmark.events import status
from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import Connection, Timing, quantile
from tests.benchmark.shop import (
    HERE,
    BenchmarkShop,
    pids,
    port,
    requests,
    start_console,
    wait_until_settled,
)
from tests.benchmark.work import Sizes, Work
from tests.system.clusters import ProcessCluster
from tests.system.line_clients import ErrorResponse

SIZES: Final = Sizes()
SEARCHES: Final = 300
LOADS: Final = {
    "adds": Work("add", 64, balancer=True),
    "orders": Work("order", 32, balancer=True),
}

_SYLLABLES: Final = [c + v for c in "bdfgklmnprstvz" for v in "aeiou"]
WORDS: Final = [
    "".join(Random(n).choices(_SYLLABLES, k=2 + n % 3)) for n in range(8192)
]


def words(random: Random, count: int) -> str:
    """Return words of which a few are very common, as in real texts."""
    ranks = [int(len(WORDS) ** random.random()) - 1 for _ in range(count)]
    return " ".join(WORDS[rank] for rank in ranks)


def category(random: Random) -> str:
    return " > ".join(WORDS[random.randrange(12)].title() for _ in range(2))


def write_catalogue(path: Path, count: int, pictures: Sequence[str] = ()) -> None:
    """Write a price list. Its items take turns to use the pictures, if any."""
    random = Random(count)
    columns = ["id", "name", "price", "stock", "category", "description"]
    with path.open("w", newline="") as file:
        rows = csv.writer(file)
        rows.writerow([*columns, "picture"] if pictures else columns)
        for number in range(count):
            name, price = words(random, 4).title(), f"{random.uniform(1, 500):.2f}"
            details = [category(random), words(random, 15)]
            if pictures:
                details.append(pictures[number % len(pictures)])
            rows.writerow([f"i{number}", name, price, 1_000_000, *details])


def import_catalogue(cluster: ProcessCluster, path: Path) -> None:
    """Replace a shop's catalogue, without the time limit that tests give a command."""
    command = [sys.executable, "-m", "cartnet", "import-catalog", path, "--replace"]
    subprocess.run(command, cwd=cluster.folder, check=True, capture_output=True)


def wait_for(condition: Callable[[], bool]) -> None:
    """Wait without a time limit, because the duration is the result."""
    while not condition():
        time.sleep(0.5)


def is_merged(operator: Any) -> bool:
    try:
        return bool(operator.call("get_import")["state"] == "done")
    except ErrorResponse:
        return True  # A small import needs no job.


def is_searchable(operator: Any, count: int) -> bool:
    with suppress(ErrorResponse):
        return bool(operator.call("get_stock_summary")["items"] == count)
    return False


def wait_until_calm(cluster: ProcessCluster) -> None:
    wait_for(lambda: processes.cores(pids(cluster), 5) < processes.CALM_CORES)


def start_and_settle(cluster: ProcessCluster) -> None:
    """Start the replicas, and wait until they have checked their tables and indexes."""
    cluster.start_each()
    wait_until_settled(cluster)
    wait_until_calm(cluster)


def peak_memory(cluster: ProcessCluster) -> Iterator[Figure]:
    for kind in ("it", "lb", "console"):
        ids = [p.pid for name, p in cluster.processes.items() if name.startswith(kind)]
        peak = max(map(processes.peak_mebibytes, ids))
        yield Figure(f"peak MiB, {kind}", peak, "<= 300")


def measure_import(shop: BenchmarkShop, cluster: ProcessCluster) -> Iterator[Figure]:
    """Import the catalogue, and wait until it is merged and can be searched."""
    count, path = shop.sizes.items, cluster.folder / "catalogue.csv"
    write_catalogue(path, count)

    def terms() -> int:
        return sum(status(cluster, f"{group}0")["term"] for group in ("lb", "it"))

    def run_import() -> list[float]:
        began = time.perf_counter()
        import_catalogue(cluster, path)
        ends = [time.perf_counter()]
        with cluster.operator() as operator:
            wait_for(lambda: is_searchable(operator, count))
            ends.append(time.perf_counter())
            wait_for(lambda: is_merged(operator))
        return [end - began for end in (*ends, time.perf_counter())]

    before = terms()
    orders = [requests(Work("order", 1), SIZES)]
    customer = load.Clients(port(cluster, "lb0"), orders, Timing(0, 0), steps=4, rate=5)
    with closing(customer), ThreadPoolExecutor() as pool:
        importing = pool.submit(run_import)
        meanwhile = customer.run_until(importing.done)
    imported, searchable, merged = importing.result()
    yield Figure("s until it takes effect", imported, "<= 60; a million: <= 600")
    yield Figure("s until it can be searched", searchable)
    yield Figure("s until it is merged too", merged)
    yield Figure("longest checkout, ms", quantile(meanwhile.last_took, 1), "< 1,000")
    yield Figure("elections", terms() - before, "0")


def get(path: str) -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode()


def searches(random: Random) -> Iterator[bytes]:
    while True:
        query = random.choice(
            [
                {"text": words(random, 1)},
                {"text": words(random, 2)},
                {"text": words(random, 1)[:2]},
                {"text": words(random, 1), "category": category(random)},
                {"category": category(random), "in_stock": "true"},
            ]
        )
        query["sort"] = random.choice(["relevance", "name", "price", "-price"])
        yield get(f"/api/v1/search?{urlencode(query)}")


def measure_pages(console: int, seed: int) -> Iterator[Figure]:
    failures = []

    def read_search(received: bytes) -> bytes | None:
        try:
            return load.read_http(received)
        except load.RequestFailed as failure:
            failures.append(failure)
            return b""

    with closing(Connection(console, searches(Random(seed)), read_search)) as one:
        took = [one.call() for _ in range(SEARCHES)]
    yield Figure("searches that failed", len(failures), "0")
    yield Figure("search, p50 ms", quantile(took, 0.5), "< 50")
    yield Figure("search, p99 ms", quantile(took, 0.99), "< 250")
    sizes = []

    def read(received: bytes) -> bytes | None:
        sizes.append(len(received))
        return load.read_http(received)

    with closing(Connection(console, itertools.repeat(get("/")), read)) as one:
        took = [one.call() for _ in range(50)]
    yield Figure("first page, p50 ms", quantile(took, 0.5))
    yield Figure("first page, kB", sizes[-1] / 1000)


def measure_loads(
    shop: BenchmarkShop, cluster: ProcessCluster, timing: Timing
) -> Iterator[Figure]:
    all_items = shop.sizes
    for choice, sizes in (("popular", SIZES), ("any", all_items)):
        shop.sizes = sizes
        for name, work in LOADS.items():
            with shop.clients(port(cluster, "lb0"), work, timing) as clients:
                rate = clients.run(timing.seconds).rate
            yield Figure(f"{name} a second, {choice} items", rate, "0.8 x")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.catalogue", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, nargs="+", default=[1_000_000, 100_000, 1_000])
    option("--seconds", type=float, default=6, help="seconds to measure each load")
    option("--repeats", type=int, default=3, help="the number of rounds")
    options = parser.parse_args()
    if min(options.items) < SIZES.items:
        parser.error(f"the customers' carts need {SIZES.items} items")
    timing = Timing(options.seconds, options.seconds)
    table = Table([f"{count:,} items" for count in options.items])
    with ExitStack() as stack:
        stack.callback(lambda: print(f"\n{table.markdown()}"))
        shops = []
        for count in options.items:
            folder = Path(stack.enter_context(TemporaryDirectory()))
            shop = BenchmarkShop(folder, SIZES, f"{count:,} items", HERE)
            shop.sizes = replace(SIZES, items=count)
            cluster = stack.enter_context(shop.copied())
            shops.append((shop, cluster))
            start_and_settle(cluster)
            start_console(cluster)
            table.add("import", shop.name, measure_import(shop, cluster))
            wait_until_calm(cluster)
            table.add("import", shop.name, peak_memory(cluster))
            cluster.stop()
        for turn, (shop, cluster) in itertools.product(range(options.repeats), shops):
            start_and_settle(cluster)
            console = start_console(cluster)
            table.add("use", shop.name, measure_pages(console, turn))
            table.add("use", shop.name, measure_loads(shop, cluster, timing))
            table.add("use", shop.name, peak_memory(cluster))
            cluster.stop()


if __name__ == "__main__":
    main()
