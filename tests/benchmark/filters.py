"""Compare first pages with and without filters: ``python -m tests.benchmark.filters``.

Each product has five sizes in two colours. The items are written straight to an index,
and the searches run on it one at a time, without the rest of a shop. A filtered page
includes its list of option values, as in the storefront. An unfiltered one does not.
"""

from __future__ import annotations

import argparse
import sqlite3
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from itertools import islice, product
from pathlib import Path
from random import Random
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, Final

import psycopg
from msgspec.structs import replace
from twisted.internet.task import react
from twisted.logger import Logger

from cartnet.config.shop import Terms
from cartnet.postgres.search_index import DatabaseIndex
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.shop.catalogue.results import Item
from cartnet.shop.search import bulk, finder
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.schema import (
    TABLES,
    Index,
    Sql,
    read_state,
    run_all,
    write_state,
)
from cartnet.shop.search.sqlite_index import SqliteIndex
from tests.benchmark import processes
from tests.postgres import server as postgresql
from tests.postgres.shop import DatabaseShop

SIZES: Final = ("XS", "S", "M", "L", "XL")
COLOURS: Final = ("Blue", "Red", "Green", "Black", "White", "Grey")
LISTS: Final = {
    "all, by name": FindItemsArgs(limit=24),
    "all, by price": FindItemsArgs(limit=24, sort="price"),
    "half, by name": FindItemsArgs(limit=24, category="Men"),
    "half, dearest first": FindItemsArgs(limit=24, category="Men", sort="-price"),
    "small category": FindItemsArgs(limit=24, category="Men > Range 2"),
    "offers": FindItemsArgs(limit=24, reduced=True),
    "common word": FindItemsArgs(limit=24, text="shirt"),
}
FILTERS: Final = {
    "one size": ("Size:M",),
    "common pair": ("Size:M", "Colour:Blue"),
    "rare pair": ("Size:M", "Colour:Gold"),
    "20 unknown": tuple(f"Colour:Shade{number}" for number in range(20)),
}


def make_items(count: int, has_one_price: bool) -> Iterator[Item]:
    random = Random(count)
    for number in range(count // 10):
        name = f"{random.choice(['Shirt', 'Coat', 'Cap'])} {number}"
        price = random.randrange(1_000, 20_000, 100)
        colours = random.sample(COLOURS, 2) if number % 200 else ["Gold", "Red"]
        for at, (size, colour) in enumerate(product(SIZES, colours)):
            yield Item(
                f"i{number}-{at}",
                name,
                2_000 if has_one_price else price + 100 * SIZES.index(size),
                random.randrange(5),
                f"{'Women' if number % 2 else 'Men'} > Range {number % 50}",
                picture=f"{colour}.png" if size == "S" else None,
                group=name,
                option=f"{colour}, {size}",
                options={"Colour": colour, "Size": size},
                compare_at_price=None if number % 10 else 30_000,
            )


def build(items: Iterator[Item], sql: Sql) -> None:
    state = read_state(sql)
    run_all(bulk.PREPARE, sql)
    while batch := list(islice(items, 10_000)):
        sql.index_texts({}, bulk.append(sql, state, batch, {}))
    run_all(bulk.FINISH, sql)
    write_state(sql, state)


def copy_tables(path: Path, url: str) -> None:
    """Copy SQLite's rows to PostgreSQL, which is faster than indexing the items."""
    with closing(sqlite3.connect(path)) as source, psycopg.connect(url) as target:
        for table in TABLES.keys() - {"search_state"}:
            with target.cursor().copy(f"COPY it.{table} FROM STDIN") as copy:
                for row in source.execute(f"SELECT * FROM {table}"):
                    copy.write_row(row)


async def measure(index: Index, system: str, clock: Callable[[], float]) -> None:
    async def time_job(job: Callable[..., object], args: FindItemsArgs) -> float:
        took = []
        for _ in range(3):
            began = clock()
            await index.read(partial(job, args=args))
            took.append(1_000 * (clock() - began))
        return median(took)

    titles = ["unfiltered", "values alone", *FILTERS, "target"]
    print(f"\n| {system}, median ms | {' | '.join(titles)} | |")
    print(f"| --- |{' --: |' * len(titles)} --- |")
    for title, args in LISTS.items():
        plain = await time_job(finder.find, args)
        values = await time_job(finder.find_options, args)
        searches = [replace(args, in_stock=True, options=o) for o in FILTERS.values()]
        filtered = [values + await time_job(finder.find, each) for each in searches]
        target = max(2 * plain, 100)
        cells = " | ".join(f"{ms:.0f}" for ms in (plain, values, *filtered, target))
        verdict = "met" if max(filtered) <= target else "missed"
        print(f"| {title} | {cells} | {verdict} |", flush=True)


async def on_postgresql(path: Path) -> None:
    with postgresql.running() as server:
        url = server.database("shop")
        shop = DatabaseShop(url, Terms(payment_seconds=3_600))
        await shop.open()
        index = DatabaseIndex(shop.pool, "it", Logger())
        await index.open()
        copy_tables(path, url)
        server.sql("VACUUM ANALYZE", "shop")
        await measure(index, "PostgreSQL", time.perf_counter)
        shop.pool.stop()


async def run(reactor: Any, options: argparse.Namespace) -> None:
    print(f"{processes.describe_machine()}\n{options.items:,} items", flush=True)
    clock = time.process_time if options.cpu_time else time.perf_counter
    with TemporaryDirectory() as folder:
        path = Path(folder, "it0.search.db")
        index = SqliteIndex(ThreadedDisk(reactor), path)
        await index.open()
        await index.draft.create()
        items = make_items(options.items, options.one_price)
        await index.draft.write(partial(build, items))
        await index.draft.install()
        await measure(index, "replicas", clock)
        if options.on_postgresql:
            await on_postgresql(path)
        await index.discard()


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.filters", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, default=100_000)
    option("--one-price", action="store_true", help="the worst case for sorting")
    option("--on-postgresql", action="store_true", help="also measure on PostgreSQL")
    option("--cpu-time", action="store_true", help="for replicas, on a busy machine")
    react(run, [parser.parse_args()])


if __name__ == "__main__":
    main()
