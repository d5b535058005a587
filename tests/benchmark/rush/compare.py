"""Compare the cost of guests: ``python -m tests.benchmark.rush.compare``.

This checkout and another version each run the flash sale's shop, in the layout of
"cartnet init". Both start once, and take turns in each round. No regular guests shop
meanwhile, so all of the server's processor time belongs to the measured guests.

The first page is the home page. A short visit adds an item's page and a purchase. A
long one has ten pages, and buys three items. Chromium measures the layout shift.
"""

import argparse
import asyncio
import gc
from collections.abc import Awaitable, Iterator
from contextlib import ExitStack, closing
from random import Random
from typing import Final

from playwright.sync_api import sync_playwright

from tests.benchmark import layouts, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.rush import guests, phone, watchers
from tests.benchmark.rush.browser import Site
from tests.benchmark.rush.shop import prepare, set_stock
from tests.benchmark.shop import HERE, add_against_option, pids
from tests.browser.conftest import CHROMIUM, launch
from tests.system.clusters import ProcessCluster

RUSH_RATE: Final = 400
"""The number of guests who start to buy each second, as in the flash sale."""


class Version:
    """The running shop of one version, and the measurements of a round."""

    def __init__(
        self, cluster: ProcessCluster, options: argparse.Namespace, loop: asyncio.Runner
    ) -> None:
        self._cluster, self._options, self._loop = cluster, options, loop
        self._storefront = prepare(cluster, options.items, options.units)
        self._site = Site(cluster.console_port)
        self._random = Random(0)
        with closing(self._site.proxy):
            loop.run(guests.view_every_page(self._site, self._storefront))

    def measure(self, name: str) -> list[Figure]:
        self._site.tally.begin_phase()
        with closing(self._site.proxy):
            return list(ROWS[name](self))

    def measure_first_page(self) -> Iterator[Figure]:
        site, count = self._site, self._options.guests
        spent = self._time_visits([(["/"], [])] * count)
        pictures = len(site.contents.pages["/"])
        requests = site.tally.requests / count - pictures
        yield Figure("requests besides pictures", requests, "<= 8")
        yield Figure("kB of scripts", site.contents.script_bytes / 1e3, "<= 60")
        yield Figure("ms of processor", spent)

    def measure_visits(self) -> Iterator[Figure]:
        plans = [
            guests.plan_visit(self._storefront, self._random, guests.LINES_PER_ORDER)
            for _ in range(self._options.guests)
        ]
        short = [(["/", wanted[0]], wanted[:1]) for _, wanted in plans]
        yield Figure("ms of processor, short", self._time_visits(short))
        yield Figure("ms of processor, long", self._time_visits(plans))

    def measure_rush(self) -> Iterator[Figure]:
        count, units = self._options.rush, self._options.units
        with self._cluster.operator() as operator:
            set_stock(operator, units)
        rush = guests.Rush(self._site, count)
        orders: list[str] = []
        arriving = self._time(rush.arrive()) / count
        buying = self._time(rush.buy(count / RUSH_RATE, orders.append)) / count
        assert len(orders) == units, f"{len(orders)} of {units} units were sold"
        yield Figure("ms of processor for a guest", arriving + buying)
        yield Figure("of which arriving", arriving)
        yield Figure("of which buying", buying)
        yield Figure("errors retried", self._site.tally.retried.total())

    def measure_stock(self) -> Iterator[Figure]:
        with self._cluster.operator() as operator:
            count = self._options.watchers
            yield from self._loop.run(
                watchers.count_messages(self._site, operator, count)
            )

    def measure_checkout(self) -> Iterator[Figure]:
        with (
            sync_playwright() as playwright,
            launch(playwright) as chromium,
            phone.new_phone(chromium, self._cluster.console_port) as page,
        ):
            shift = phone.measure_layout_shift(page, self._storefront.items[0])
        yield Figure("layout shift on a phone", shift, "<= 0.1")

    def _time_visits(self, plans: list[guests.Plan]) -> float:
        visits = (guests.visit(self._site, *plan) for plan in plans)
        return self._time(guests.run_concurrently(visits)) / len(plans)

    def _time(self, work: Awaitable[None]) -> float:
        """Return the server's processor time in ms, until it is calm after the work."""
        [pid] = pids(self._cluster)

        async def finish() -> None:
            await work
            await asyncio.to_thread(processes.wait_until_calm, [pid])

        before = processes.processor_seconds(pid)
        self._loop.run(finish())
        assert not self._site.tally.shown, self._site.tally.shown
        return 1e3 * (processes.processor_seconds(pid) - before)


ROWS: Final = {
    "first-page": Version.measure_first_page,
    "visit": Version.measure_visits,
    "rush": Version.measure_rush,
    "stock": Version.measure_stock,
    "checkout": Version.measure_checkout,
}


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.rush.compare", description=__doc__
    )
    add_against_option(parser)
    option = parser.add_argument
    option("--only", nargs="+", choices=ROWS, default=ROWS, help="the rows to run")
    sizes = (
        ("repeats", 5, "the number of rounds"),
        ("items", 300, "the size of the catalogue"),
        ("guests", 64, "the number of first pages, and of visits of each length"),
        ("rush", 500, "the number of guests in the rush"),
        ("units", 25, "the stock of the item that they want"),
        ("watchers", 1_000, "the number of guests who watch 40 stock changes in 5 s"),
    )
    for name, default, meaning in sizes:
        option(f"--{name}", type=int, default=default, help=f"{meaning} ({default})")
    options = parser.parse_args()
    if min(getattr(options, name) for name, _, _ in sizes) <= 0:
        parser.error("all numbers must be more than 0")
    if options.rush < options.units:
        parser.error("--rush must be at least --units")
    if "checkout" in options.only and CHROMIUM is None:
        parser.error("Chromium is not installed: leave out the checkout with --only")
    return options


def main() -> None:
    options = parse()
    processes.raise_file_limit()
    print(processes.describe_machine(), flush=True)
    sources = [("cartnet", HERE), options.against]
    table = Table([name for name, _ in sources])
    with ExitStack() as stack, asyncio.Runner() as loop:
        stack.callback(lambda: print(f"\n{table.markdown()}"))
        versions = []
        for name, source in sources:
            cluster = stack.enter_context(layouts.one_server(source))
            versions.append((name, Version(cluster, options, loop)))
        gc.freeze()
        for turn in range(options.repeats):
            print(f"round {turn + 1} of {options.repeats}", flush=True)
            versions.reverse()
            for row in options.only:
                for name, version in versions:
                    table.add(row, name, version.measure(row))


if __name__ == "__main__":
    main()
