"""Measure a sale on a large catalogue: ``python -m tests.benchmark.dated_sale``.

A sale halves every price but one, while one guest after another orders. Its start
and its end are both scheduled, and the delays are counted from the scheduled second.
The watched item pages are requested beforehand, so that they are cached.
"""

import argparse
import itertools
import json
import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from typing import Final

from tests.benchmark import processes
from tests.benchmark.catalogue import (
    import_catalogue,
    is_merged,
    is_searchable,
    wait_for,
    wait_until_calm,
    write_catalogue,
)
from tests.benchmark.figures import Figure, Table
from tests.benchmark.layouts import LAYOUTS
from tests.system.clusters import ProcessCluster
from tests.system.line_clients import LineClient

LAST: Final = "z"
"""The dearest item at regular prices. The index reaches its id last."""

EXCLUDED: Final = "y"
"""The dearest item during the sale, which leaves it out."""

NOTICE_SECONDS: Final = 3
STABLE_POLLS: Final = 20
"""A result must hold this often in a row, since each replica has its own index."""


def fill(cluster: ProcessCluster, count: int) -> None:
    path = cluster.folder / "catalogue.csv"
    write_catalogue(path, count)
    import_catalogue(cluster, path)
    with cluster.operator() as operator:
        for item in (
            {"item": LAST, "price": 100_000},
            {"item": EXCLUDED, "price": 75_000, "compare_at_price": 80_000},
        ):
            operator.call("put_item", {"name": "Dear", "stock": 1, **item})
        wait_for(lambda: is_searchable(operator, count + 2) and is_merged(operator))


def get(cluster: ProcessCluster, path: str) -> bytes:
    with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as console:
        console.request("GET", path)
        response = console.getresponse()
        assert response.status == 200, (path, response.status)
        return response.read()


def time_when(condition: Callable[[], bool]) -> float:
    """Return the Unix time from which a condition has held."""
    held: list[float] = []
    while len(held) < STABLE_POLLS:
        held = [*held, time.time()] if condition() else []
        time.sleep(0.1)
    return held[0]


def time_order(shop: LineClient, item: str) -> float:
    """Order as a new guest. The add is timed too, or it could hide a stall."""
    guest = shop.call("create_guest", session=None)["session"]
    began = time.perf_counter()
    shop.call("add_to_cart", {"item": item, "quantity": 1}, session=guest)
    shop.call("checkout", {"contact": {"email": "ada@example.org"}}, session=guest)
    return time.perf_counter() - began


def measure(
    cluster: ProcessCluster, count: int, sale: str, *, starts: bool
) -> Iterator[Figure]:
    """Start or end a sale, and wait until the shop shows that everywhere."""
    items = [f"i{number}" for number in range(0, count, max(1, count // 1_000))]

    def is_on_pages() -> bool:
        pages = [get(cluster, f"/items/{each}") for each in (items[0], items[-1], LAST)]
        return all((b"StrikethroughPrice" in page) == starts for page in pages)

    def is_sorted() -> bool:
        found = json.loads(get(cluster, "/api/v1/search?sort=-price&limit=1"))
        return bool(found["items"][0]["id"] == (EXCLUDED if starts else LAST))

    with cluster.operator() as operator:
        at = int(time.time()) + NOTICE_SECONDS
        terms = {"sale": sale, "percent": "50", "exclude_reduced": True}
        operator.call("put_sale", {**terms, "starts_at" if starts else "ends_at": at})
    with LineClient(cluster.balancers[0]) as shop, ThreadPoolExecutor() as pool:
        pages, sorting = (
            pool.submit(time_when, each) for each in (is_on_pages, is_sorted)
        )
        longest = 0.0
        while not (pages.done() and sorting.done()):
            longest = max(longest, time_order(shop, random.choice(items)))
            time.sleep(0.1)
    yield Figure("s until item pages show it", pages.result() - at, "<= 3")
    yield Figure("longest add and checkout, ms", 1e3 * longest, "< 1,000")
    yield Figure("s until sorting by price is right", sorting.result() - at)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.dated_sale", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, default=100_000)
    option("--layouts", nargs="+", choices=LAYOUTS, default=list(LAYOUTS))
    option("--repeats", type=int, default=1, help="the number of sales")
    options = parser.parse_args()
    print(f"{processes.describe_machine()}\n{options.items:,} items", flush=True)
    table = Table(options.layouts)
    for layout in options.layouts:
        with LAYOUTS[layout]() as cluster:
            fill(cluster, options.items)
            for turn, starts in itertools.product(
                range(options.repeats), (True, False)
            ):
                wait_until_calm(cluster)
                figures = measure(cluster, options.items, f"sale{turn}", starts=starts)
                table.add("start" if starts else "end", layout, figures)
    print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
