"""Benchmark cartnet against PostgreSQL and etcd: ``python -m tests.benchmark``."""

import argparse
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmark import events, rates
from tests.benchmark.etcd import Etcd
from tests.benchmark.figures import Table
from tests.benchmark.load import Timing
from tests.benchmark.postgresql import PostgreSQL
from tests.benchmark.processes import describe_machine
from tests.benchmark.shop import HERE, BenchmarkShop, ShopOnPostgreSQL, source_tree
from tests.benchmark.work import Sizes, System
from tests.postgres import server
from tests.released import LATEST

LOADS: Final = dict.fromkeys(name for row in rates.ROWS for name in row.names)
NAMES: Final = (*LOADS, *events.ROWS, "failover")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark",
        description="Benchmark cartnet against PostgreSQL and etcd, if installed.",
        epilog="python -m tests.benchmark.targets compares it with"
        f" release {LATEST}."
        " python -m tests.benchmark.shards measures the inventory's cost per order.",
    )
    option = parser.add_argument
    option(
        "--only",
        nargs="+",
        choices=NAMES,
        default=NAMES,
        metavar="ROW",
        help="the rows to measure: %(choices)s",
    )
    option("--users", type=int, default=Sizes.users)
    option("--items", type=int, default=Sizes.items)
    option(
        "--lines",
        type=int,
        default=Sizes.lines,
        help="the initial number of lines in each cart",
    )
    option("--rows", type=int, default=0, help="the number of extra, unused rows")
    option(
        "--warm-up", type=float, default=4, help="seconds of warm-up before each load"
    )
    option("--seconds", type=float, default=4, help="seconds to measure each load")
    option("--repeats", type=int, default=3, help="the number of rounds")
    option(
        "--kills", type=int, default=30, help="the number of leader kills for failover"
    )
    option("--alone", action="store_true", help="leave PostgreSQL and etcd out")
    option(
        "--on-postgresql", action="store_true", help="also run cartnet on PostgreSQL"
    )
    option(
        "--against",
        type=source_tree,
        metavar="SOURCE",
        help=f"also run release {LATEST}, or the checkout in a folder",
    )
    options = parser.parse_args()
    if min(options.items, options.seconds, options.repeats, options.kills) <= 0:
        parser.error("--items, --seconds, --repeats and --kills must be more than 0")
    clients = max((row.work.clients for row in rates.chosen(options.only)), default=1)
    if options.users < clients:
        parser.error(f"these rows need {clients} users: one for each connection")
    if options.on_postgresql and server.BIN is None:
        parser.error("PostgreSQL is not installed")
    return options


def create_systems(options: argparse.Namespace, folders: ExitStack) -> Iterator[System]:
    """Create and fill each system that the chosen rows need, this checkout first."""

    def folder() -> Path:
        return Path(folders.enter_context(TemporaryDirectory()))

    sizes = Sizes(options.users, options.items, options.lines, options.rows)
    wanted = {row.work.kind for row in rates.chosen(options.only)}
    shop = BenchmarkShop(folder(), sizes, "cartnet", HERE)
    yield shop
    if options.against:
        yield BenchmarkShop(folder(), sizes, "the other version", options.against)
    if options.on_postgresql and wanted:
        yield ShopOnPostgreSQL(folders.enter_context(server.folder()), shop)
    if options.alone:
        return
    if not (shutil.which("etcd") and shutil.which("etcdctl")):
        print("etcd: not installed")
    elif wanted.intersection(Etcd.workloads) or "failover" in options.only:
        yield Etcd(folder(), sizes)
    if server.BIN is None:
        print("PostgreSQL: not installed")
    elif wanted.intersection(PostgreSQL.workloads):
        yield PostgreSQL(folders.enter_context(server.folder()), sizes)


def measure(options: argparse.Namespace, systems: list[System], table: Table) -> None:
    timing = Timing(options.warm_up, options.seconds)
    for turn in range(options.repeats):
        print(f"round {turn + 1} of {options.repeats}", flush=True)
        in_order = systems[::-1] if turn % 2 else systems
        rates.run_round(rates.chosen(options.only), in_order, timing, table)
        for name, (title, event) in events.ROWS.items():
            for system in in_order:
                if name in options.only and isinstance(system, BenchmarkShop):
                    table.add(title, system.name, event(system, timing))
    title = f"SIGKILL of the leader to the next add, {options.kills} kills"
    for system in systems:
        if "failover" in options.only and isinstance(system, BenchmarkShop | Etcd):
            table.add(title, system.name, events.failover(system, options.kills))


def main() -> None:
    options = parse()
    print(
        f"{describe_machine()}\n"
        f"{options.users:,} users, {options.items:,} items, carts of {options.lines}"
        f" lines, {options.rows:,} extra rows\n"
        f"repeats: {options.repeats}; each load on fresh data once the processes are"
        " idle, between two scrubs;"
        f" {options.warm_up:g} s of warm-up, then {options.seconds:g} s",
        flush=True,
    )
    with ExitStack() as folders:
        systems = list(create_systems(options, folders))
        for system in systems:
            print(f"{system.name}: {system.describe()}")
        table = Table([system.name for system in systems])
        try:
            measure(options, systems, table)
        finally:  # Print partial results even after a failure.
            print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
