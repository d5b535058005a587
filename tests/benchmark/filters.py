"""Compare first pages with and without filters: ``python -m tests.benchmark.filters``.

Each product has five sizes in two colours. The pages are requested from a running shop,
one at a time. Before each request, a variant's stock changes, which outdates all cached
pages. In the rows marked "sold out", the variant sells out or returns, so that the shop
must also collect the list's option values again.
"""

import argparse
import csv
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from itertools import product
from random import Random
from statistics import median
from typing import Any, Final
from urllib.parse import urlencode

from cartnet.base.categories import category_url
from cartnet.web.pages.urls import OFFERS_PATH
from tests.benchmark import processes
from tests.benchmark.catalogue import (
    import_catalogue,
    is_merged,
    is_searchable,
    wait_for,
    wait_until_calm,
)
from tests.benchmark.layouts import LAYOUTS
from tests.system.clusters import ProcessCluster

SIZES: Final = ("XS", "S", "M", "L", "XL")
COLOURS: Final = ("Blue", "Red", "Green", "Black", "White", "Grey")
LISTS: Final = {
    "all": "/?",
    "all, by price": "/?sort=price&",
    "half": f"{category_url(['Men'])}?",
    "half, dearest first": f"{category_url(['Men'])}?sort=-price&",
    "small category": f"{category_url(['Men', 'Range 2'])}?",
    "offers": f"{OFFERS_PATH}?",
    "common word": "/search?q=shirt&",
}
FILTERS: Final = {
    "one size": ("Size:M",),
    "common pair": ("Size:M", "Colour:Blue"),
    "rare pair": ("Size:M", "Colour:Gold"),
    "20 unknown": tuple(f"Colour:Shade{number}" for number in range(20)),
}
COLUMNS: Final = ("filters off", "cached", "unfiltered", *FILTERS)


def make_rows(count: int, has_one_price: bool) -> Iterator[dict[str, object]]:
    random = Random(count)
    for number in range(count // 10):
        name = f"{random.choice(['Shirt', 'Coat', 'Cap'])} {number}"
        price = random.randrange(10, 200)
        colours = random.sample(COLOURS, 2) if number % 200 else ["Gold", "Red"]
        for at, (size, colour) in enumerate(product(SIZES, colours)):
            yield {
                "id": f"i{number}-{at}",
                "name": name,
                "price": f"{20 if has_one_price else price + SIZES.index(size)}.00",
                "stock": random.randrange(5),
                "category": f"{'Women' if number % 2 else 'Men'} > Range {number % 50}",
                "picture": f"/{colour}.png" if size == "S" else "",
                "group": name,
                "option": f"{colour}, {size}",
                "options": f"Colour: {colour} | Size: {size}",
                "compare_at_price": "" if number % 10 else "300.00",
            }


def fill(cluster: ProcessCluster, rows: list[dict[str, object]]) -> None:
    path = cluster.folder / "catalogue.csv"
    with path.open("w", newline="") as file:
        writer = csv.DictWriter(file, rows[0])
        writer.writeheader()
        writer.writerows(rows)
    import_catalogue(cluster, path)
    with cluster.operator() as operator:
        wait_for(lambda: is_searchable(operator, len(rows)) and is_merged(operator))
    wait_until_calm(cluster)


class PageTimer:
    """Times the pages of one shop."""

    def __init__(self, port: int, operator: Any) -> None:
        self._port = port
        self._operator = operator

    def time_round(self, url: str, *, sells_out: bool) -> Iterator[tuple[str, float]]:
        """Yield each of ``COLUMNS`` with its time in milliseconds."""
        self._offer_filters()
        self._outdate_pages(sells_out)
        yield "filters off", self._time(url)
        self._offer_filters("Size", "Colour")
        self._time(url)
        yield "cached", self._time(url)
        for title, options in {"unfiltered": (), **FILTERS}.items():
            self._outdate_pages(sells_out)
            yield title, self._time(url + urlencode({"options": options}, doseq=True))

    def _offer_filters(self, *names: str) -> None:
        version = self._operator.call("get_settings")["version"]
        change = {"expected_version": version, "filter_options": names}
        self._operator.call("change_settings", change)

    def _outdate_pages(self, sells_out: bool) -> None:
        for stock in (0 if sells_out else 1, 2):
            self._operator.call("change_item", {"item": "i0-0", "stock": stock})
            self._operator.call("find_items", {"limit": 1})  # Waits for the index.

    def _time(self, url: str) -> float:
        with closing(HTTPConnection("127.0.0.1", self._port)) as connection:
            began = time.perf_counter()
            # A reload makes the web server ask whether its pages are current.
            connection.request("GET", url, headers={"Cache-Control": "max-age=0"})
            response = connection.getresponse()
            page = response.read()
            assert response.status == 200, (url, response.status)
            assert b"/items/" in page or "Gold" in url or "Shade" in url, url
            return 1_000 * (time.perf_counter() - began)


def measure(timer: PageTimer, layout: str, repeats: int) -> None:
    print(f"\n| {layout}, median ms | {' | '.join(COLUMNS)} | target | |")
    print(f"| --- |{' --: |' * (len(COLUMNS) + 1)} --- |")
    for sells_out, (title, url) in product((False, True), LISTS.items()):
        times = defaultdict(list)
        for _ in range(repeats):
            for column, took in timer.time_round(url, sells_out=sells_out):
                times[column].append(took)
        medians = {column: median(times[column]) for column in COLUMNS}
        target = max(2 * medians["unfiltered"], 100)
        cells = " | ".join(f"{ms:.0f}" for ms in (*medians.values(), target))
        verdict = "met" if all(medians[f] <= target for f in FILTERS) else "missed"
        label = f"{title}, sold out" if sells_out else title
        print(f"| {label} | {cells} | {verdict} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.filters", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, default=100_000)
    option(
        "--layouts", nargs="+", choices=LAYOUTS, default=["one-server", "postgresql"]
    )
    option("--repeats", type=int, default=5)
    option("--one-price", action="store_true", help="the worst case for sorting")
    options = parser.parse_args()
    print(f"{processes.describe_machine()}\n{options.items:,} items", flush=True)
    for layout in options.layouts:
        with LAYOUTS[layout]() as cluster:
            fill(cluster, list(make_rows(options.items, options.one_price)))
            with cluster.operator() as operator:
                timer = PageTimer(cluster.console_port, operator)
                measure(timer, layout, options.repeats)


if __name__ == "__main__":
    main()
