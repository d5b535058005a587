"""Measure the first build of the search index: ``python -m tests.benchmark.index``.

The synthetic items of the catalogue benchmark are written once to an inventory's file.
Each round starts a process that runs only the indexer on it, with real threads and
files, until the index is ready. ``TMPDIR`` must be on the disk to be measured.
"""

import argparse
import json
import os
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import InitGroup, TimestampedCommand
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.apply import migrate
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.catalogue import fields
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.tables import CatalogueRow, DescriptionRow
from tests import released
from tests.benchmark import processes
from tests.benchmark.catalogue import category, words
from tests.benchmark.figures import Figure, Table
from tests.benchmark.shop import HERE


def write_catalogue(path: Path, count: int) -> None:
    """Write an inventory's tables, in a format that the latest release reads too."""
    random, machine = Random(count), machine_for("inventory")
    with closing(sqlite3.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        cursor.execute("BEGIN")
        create(cursor, machine.kinds)
        tables = Tables(cursor)
        migrate(tables, versions.OLDEST_SERVED)
        start = TimestampedCommand(0, InitGroup("shop"))
        machine.apply(tables, 1, msgspec.json.encode(start))
        tables.flush()
        cursor.execute("DELETE FROM items")  # The items that a new shop starts with.
        for number in range(count):
            item = StagedItem(
                f"i{number}",
                name=words(random, 4).title(),
                price=random.randrange(100, 50_000),
                stock=1_000_000,
                category=category(random),
            )
            tables.add(fields.updated(None, item, 1))
            tables.add(DescriptionRow(item.item, words(random, 15)))
            if number % 1_000 == 0:
                tables.flush()
        tables.put(CatalogueRow(1, count, 200 * count))
        tables.flush()
        cursor.execute("COMMIT")


def measure(source: Path, catalogue: Path, count: int) -> Iterator[Figure]:
    script = Path(__file__).with_name("index_timer.py")
    with TemporaryDirectory() as folder:
        index = Path(folder, "it0.search.db")
        output = subprocess.check_output(
            [sys.executable, "-P", script, catalogue, index],
            env=os.environ | {"PYTHONPATH": str(source)},
        )
        size = index.stat().st_size
    cost = json.loads(output)
    assert cost["items"] == count, cost
    yield Figure("elapsed µs an item", 1e6 * cost["elapsed"] / count)
    yield Figure("CPU µs an item", 1e6 * cost["cpu"] / count)
    yield Figure("MB written by system calls", cost["written"] / 1e6)
    yield Figure("MB written to the disk", cost["stored"] / 1e6)
    yield Figure("MB of the file", size / 1e6)
    yield Figure("peak MiB", cost["peak_kib"] / 1024)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.index", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, default=100_000)
    option("--repeats", type=int, default=5, help="the number of rounds")
    option("--release", action="store_true", help=f"alternate with {released.LATEST}")
    options = parser.parse_args()
    sources = {"this checkout": HERE}
    if options.release:
        sources[released.LATEST] = released.source(released.LATEST)
    print(processes.describe_machine(), flush=True)
    table = Table(list(sources))
    with TemporaryDirectory() as folder:
        catalogue = Path(folder, "it0.db")
        write_catalogue(catalogue, options.items)
        for _ in range(options.repeats):
            for name, source in sources.items():
                figures = measure(source, catalogue, options.items)
                table.add(f"{options.items:,} items", name, figures)
    print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
