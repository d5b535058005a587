"""Run a flash sale over HTTP: ``python -m tests.benchmark.rush``.

Regular guests browse, search, fill carts and buy in a shop with tax and shipping, at
twenty pages to an order. They never pause, so the first phase finds the capacity.
In the second phase, further guests open the page of an item that is not available yet,
and wait there. The third begins a second before the item opens. A few impatient guests
check out again and again from then on. Each of the others rushes to buy one unit once
her WebSocket has reported the opening. On replicas, the process of the inventory's
leader is killed when half the units are sold, unless you pass --no-fault. With
--isolate, that leader is cut off instead, so the others must notice its silence. Every
page has been viewed once before, as in a shop that has been running for a while. The
exit status is 1 unless the shop has sold exactly the units that it had, and none early.

Each guest is new, and fetches what Chromium fetches on a phone: pages, scripts, styles,
pictures and API calls. A page's time is that of its HTML. Guests each hold a WebSocket,
on which they watch their cart and the items on the screen, unless you pass
--no-websockets. Their requests arrive as from the proxy of a public shop, with an
address for each visit, so all rate limits apply.

With --against, this checkout and another version take turns in each round, and each
layout gets a table that compares them. Every run starts a new shop.

With --against or --no-websockets, the item is available from the start, because older
versions have no drops, and pages would not hear of the opening.
"""

import argparse
import asyncio
import gc
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from time import perf_counter
from typing import Final

from tests.benchmark import processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.layouts import LAYOUTS
from tests.benchmark.rush.browser import Site
from tests.benchmark.rush.drop import Drop
from tests.benchmark.rush.guests import Rush, view_every_page, visit_repeatedly
from tests.benchmark.rush.shop import count_units, prepare
from tests.benchmark.shop import HERE, pids, source_tree
from tests.benchmark.storefront import Storefront
from tests.postgres import server
from tests.system.clusters import ProcessCluster

RUSH_SECONDS_MAX: Final = 300


class Sale:
    """One run of the sale on a prepared shop.

    :param column: the name of the table's column for the figures.
    :ivar orders: the ids of the orders that the guests of the rush have received.
    :ivar opening: the Unix time before which no unit may be sold, or 0.
    """

    def __init__(
        self,
        cluster: ProcessCluster,
        options: argparse.Namespace,
        layout: str,
        column: str,
    ) -> None:
        self.orders: list[str] = []
        self.opening = 0
        self._cluster, self._options, self._layout = cluster, options, layout
        self._column = column
        self._site = Site(cluster.console_port, has_websockets=options.websockets)
        self._halfway = asyncio.Event()

    async def run(self, storefront: Storefront, table: Table) -> None:
        options, site = self._options, self._site
        with closing(site.proxy):
            await view_every_page(site, storefront)
            async with asyncio.TaskGroup() as tasks:
                regulars = [
                    tasks.create_task(visit_repeatedly(site, storefront, seed))
                    for seed in range(options.regulars)
                ]
                await asyncio.sleep(options.warm_up)
                with self._phase("before the rush", table):
                    await asyncio.sleep(options.seconds)
                if options.against or not options.websockets:
                    rush = Rush(site, options.rush)
                else:
                    rush = Drop(self._cluster, site, options.rush, options.impatient)
                with profiling(self._cluster, options.profile):
                    with self._phase("while the guests arrive", table):
                        await asyncio.wait_for(rush.arrive(), RUSH_SECONDS_MAX)
                    with self._phase("during the rush", table):
                        await asyncio.wait_for(self._sell(rush), RUSH_SECONDS_MAX)
                if isinstance(rush, Drop):
                    self.opening = rush.opening
                    table.add("the opening", self._column, rush.figures())
                for regular in regulars:
                    regular.cancel()

    @contextmanager
    def _phase(self, title: str, table: Table) -> Iterator[None]:
        tally, guests = self._site.tally, os.getpid()
        before = {
            pid: processes.processor_seconds(pid)
            for pid in (guests, *pids(self._cluster))
        }
        tally.begin_phase()
        yield

        def cores(*chosen: int) -> float:
            used = sum(processes.processor_seconds(pid) - before[pid] for pid in chosen)
            return used / (perf_counter() - tally.began)

        costs = (
            Figure("cores, cartnet's running processes", cores(*pids(self._cluster))),
            Figure("cores, the guests", cores(guests)),
        )
        table.add(title, self._column, [*costs, *tally.figures()])

    async def _sell(self, rush: Rush) -> None:
        has_fault = self._layout == "replicas" and self._options.fault
        fault = asyncio.create_task(self._remove_leader()) if has_fault else None
        await rush.buy(self._options.rush_seconds, self._on_order)
        if fault is not None and self._halfway.is_set():
            await fault

    def _on_order(self, order: str) -> None:
        self.orders.append(order)
        if 2 * len(self.orders) >= self._options.units:
            self._halfway.set()

    async def _remove_leader(self) -> None:
        """Keep track of the leader, because the sale may end while we ask for it."""
        while True:
            leader = await asyncio.to_thread(self._cluster.wait_for_leader, "it")
            with suppress(TimeoutError):
                await asyncio.wait_for(self._halfway.wait(), 1)
                break
        if self._options.isolate:
            command = f"isolate {leader}"
            done = await asyncio.to_thread(self._cluster.admin_command, command)
            assert done.startswith(f"isolated {leader}"), done
            print(f"  isolated {leader} at {len(self.orders)} units sold")
        else:
            self._cluster.kill(leader)
            print(f"  killed the process of {leader} at {len(self.orders)} units sold")


@contextmanager
def profiling(cluster: ProcessCluster, path: str | None) -> Iterator[None]:
    """Sample the web server, and write its collapsed stacks to ``path``, if any."""
    if path is None:
        yield
        return
    pid = (cluster.processes.get("console") or cluster.processes["all"]).pid
    command = ["py-spy", "record", "--nonblocking", "--gil", "--format=raw"]
    with subprocess.Popen([*command, f"--output={path}", f"--pid={pid}"]) as spy:
        try:
            yield
        finally:
            spy.send_signal(signal.SIGINT)


def measure(
    layout: str, source: Path, options: argparse.Namespace, table: Table, column: str
) -> bool:
    """Run the sale on one layout, and return whether it sold the right units."""
    with LAYOUTS[layout](source) as cluster:
        storefront = prepare(cluster, options.items, options.units)
        sale = Sale(cluster, options, layout, column)
        gc.freeze()
        asyncio.run(sale.run(storefront, table))
        sold, stock = count_units(cluster)
    early = sum(order["placed_at"] < sale.opening for order in sold)
    figures = (
        Figure("units in the shop's orders", len(sold)),
        Figure("units sold early", early),
        Figure("units confirmed to guests", len(sale.orders)),
        Figure("units left", stock),
    )
    table.add("after the rush", column, figures)
    is_confirmed = sorted(order["id"] for order in sold) == sorted(sale.orders)
    return is_confirmed and (len(sold), early, stock) == (options.units, 0, 0)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.rush",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    option = parser.add_argument
    option("--layout", nargs="+", choices=LAYOUTS, default=list(LAYOUTS))
    option(
        "--against",
        type=lambda name: (name, source_tree(name)),
        metavar="SOURCE",
        help="compare with a release, or with the checkout in a folder",
    )
    for name, default, meaning in (
        ("--repeats", 1, "the number of rounds"),
        ("--items", 1_000, "the size of the catalogue"),
        ("--regulars", 32, "the number of regular guests at any time"),
        ("--warm-up", 3.0, "seconds before the first phase"),
        ("--seconds", 15.0, "the length of the first phase"),
        ("--rush", 2_000, "the number of guests in the rush"),
        ("--rush-seconds", 5.0, "the time within which they start to buy"),
        ("--impatient", 5, "the number of further guests who check out early"),
        ("--units", 100, "the stock of the item that they want"),
    ):
        option(name, type=type(default), default=default, help=f"{meaning} ({default})")
    option("--websockets", action=argparse.BooleanOptionalAction, default=True)
    option("--no-fault", dest="fault", action="store_false", help="spare the leader")
    option("--isolate", action="store_true", help="cut the leader off, not kill it")
    option("--profile", metavar="FILE", help="sample arrival and rush with py-spy")
    options = parser.parse_args()
    if min(options.repeats, options.items, options.seconds, options.units) <= 0:
        parser.error("--repeats, --items, --seconds and --units must be more than 0")
    if options.rush < options.units:
        parser.error("--rush must be at least --units")
    if options.isolate and not options.fault:
        parser.error("give only one of --isolate and --no-fault")
    if "postgresql" in options.layout and server.BIN is None:
        parser.error("PostgreSQL is not installed: name the others with --layout")
    if options.profile and (len(options.layout) > 1 or not shutil.which("py-spy")):
        parser.error("--profile needs one --layout, and py-spy on the PATH")
    if options.profile and (options.against or options.repeats > 1):
        parser.error("--profile records one run: leave out --against and --repeats")
    return options


def compare(
    columns: dict[str, tuple[str, Path]], options: argparse.Namespace
) -> list[str]:
    """Run each column's layout and source in alternating rounds, and print the table.

    Return the names of the runs that sold the wrong units.
    """
    table, order, wrong = Table(list(columns)), list(columns), []
    try:
        for turn in range(1, options.repeats + 1):
            print(f"round {turn} of {options.repeats}", flush=True)
            for column in order:
                if not measure(*columns[column], options, table, column):
                    wrong.append(f"{column} in round {turn}")
            order.reverse()
    finally:
        print(f"\n{table.markdown()}\n")
    return wrong


def main() -> None:
    options = parse()
    processes.raise_file_limit()
    print(processes.describe_machine(), flush=True)
    if options.against:
        name, source = options.against
        tables = [
            {layout: (layout, HERE), f"{layout} of {name}": (layout, source)}
            for layout in options.layout
        ]
    else:
        tables = [{layout: (layout, HERE) for layout in options.layout}]
    wrong = [run for columns in tables for run in compare(columns, options)]
    if wrong:
        sys.exit(f"The units sold are wrong on: {', '.join(wrong)}.")
    print(f"Exactly {options.units} units were sold, and none early.")


if __name__ == "__main__":
    main()
