"""Measure a year's tax report and journal: ``python -m tests.benchmark.books``.

Both read only the inventory's ledger, so only that is filled: each order has an invoice
with two tax rates, and every tenth a credit note. One process runs the whole shop, with
one replica per group or on PostgreSQL. Meanwhile a customer places one order after
another, and the time of each checkout is measured.
"""

import argparse
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import date, timedelta
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import digest
from cartnet.server.marker_files import NUMBERS_TO_SKIP
from cartnet.shop.books import ledger
from cartnet.shop.books.commands import NumberDocuments
from cartnet.shop.books.results import LedgerEntry
from cartnet.shop.documents.results import RateTotal
from tests.benchmark import processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.filling import sqlite
from tests.benchmark.load import quantile
from tests.postgres import server as postgresql
from tests.shop.books.bookshop import ADDRESS
from tests.system.bookkeeping import OPERATOR, Bookkeeper, bookkeeper, run_tool, running
from tests.system.clusters import ProcessCluster, temporary_cluster

GROUPS: Final = {"lb": 1, "s1": 1, "it": 1}
FIRST_DAY, DAYS = date(2025, 1, 1), 365
PERIOD: Final = "since=2025-01-01&until=2025-12-31"
COUNTRIES: Final = ("DE", "DE", "DE", "FR", "AT", "NL", "IT")
IDLE_SECONDS: Final = 3


def entries(order: int) -> Iterator[LedgerEntry]:
    for part, sign in enumerate((1, -1) if order % 10 == 0 else (1,)):
        taxes = [RateTotal("19", 4835, 919), RateTotal("7", 1530, 107)][part:]
        yield LedgerEntry(
            id=f"{order}-{part}",
            kind="credit_note" if part else "invoice",
            order=f"0123456789abcdef-{order}",
            order_number=order,
            currency="EUR",
            decimals=2,
            total=sign * sum(each.net + each.tax for each in taxes),
            taxes=tuple(RateTotal(t.rate, sign * t.net, sign * t.tax) for t in taxes),
            country=COUNTRIES[order % len(COUNTRIES)],
        )


def fill_ledger(path: Path, orders: int) -> None:
    """Number a year's documents directly in the stopped inventory's file."""
    with closing(sqlite.connect(path)) as file:
        tables = Tables(file.cursor())
        for day in range(DAYS):
            numbers = range(orders * day // DAYS, orders * (day + 1) // DAYS)
            if batch := tuple(each for n in numbers for each in entries(n + 1)):
                today = (FIRST_DAY + timedelta(day)).isoformat()
                ledger.number(tables, 0, NumberDocuments(today, batch))
        tables.flush()
        digest.save(tables.cursor, tables)
        file.commit()


def download(cluster: ProcessCluster, session: str, path: str) -> bytes:
    with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as connection:
        headers = {"Authorization": f"Bearer {session}"}
        connection.request("GET", f"/api/v1/{path}?{PERIOD}", headers=headers)
        response = connection.getresponse()
        body = response.read()
    assert response.status == 200, body
    return body


def check_out_during(
    shop: Bookkeeper,
    task: Callable[[], object],
    name: str,
    address: dict[str, str] = ADDRESS,
) -> Iterator[Figure]:
    """Run a task, and place orders until it has finished."""

    def timed(function: Callable[[], object]) -> float:
        began = time.perf_counter()
        function()
        return time.perf_counter() - began

    args = {"address": address, "contact": {"email": "ada@example.com"}}
    with ThreadPoolExecutor(1) as pool:
        task_seconds, took = pool.submit(timed, task), []
        while not (took and task_seconds.done()):
            guest = shop.call("create_guest", session=None)["session"]
            shop.call("add_to_cart", {"item": "mug", "quantity": 1}, session=guest)
            took.append(timed(partial(shop.call, "checkout", args, session=guest)))
    yield Figure(f"{name}: seconds", task_seconds.result())
    for label, share in (("p50", 0.5), ("longest", 1)):
        yield Figure(f"{name}: checkout {label} ms", quantile(took, share))


def measure(cluster: ProcessCluster, orders: int) -> Iterator[Figure]:
    with bookkeeper(cluster) as shop:
        get = partial(download, cluster, shop.session)

        def read_journal() -> None:
            assert get("documents.csv").count(b"\n") > 2 * orders

        yield from check_out_during(
            shop, partial(time.sleep, IDLE_SECONDS), "no report"
        )
        yield from check_out_during(shop, partial(get, "tax-report"), "tax report")
        yield from check_out_during(shop, read_journal, "journal")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.books", description=__doc__
    )
    parser.add_argument("--orders", type=int, default=100_000)
    parser.add_argument("--repeats", type=int, default=3)
    options, table = parser.parse_args(), Table(["replicas", "PostgreSQL"])
    settings = {"console": True, "extra": OPERATOR}
    print(processes.describe_machine())
    with (
        TemporaryDirectory() as folder,
        postgresql.running() as server,
        temporary_cluster(Path(folder, "files"), GROUPS, **settings) as files,
        temporary_cluster(
            Path(folder, "database"), GROUPS, engine=server.database("shop"), **settings
        ) as database,
    ):
        with running(files) as shop:
            shop.open_shop()
        fill_ledger(files.folder / "db" / "it0.db", options.orders)
        url = f"postgresql://postgres@127.0.0.1:{server.port}/shop"
        run_tool(files, "copy", "--to", url)
        (files.folder / "db" / NUMBERS_TO_SKIP).unlink()  # Both are measured.
        server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
        server.sql("VACUUM ANALYZE", "shop")
        for system, cluster in (("replicas", files), ("PostgreSQL", database)):
            with running(cluster):
                processes.wait_until_calm([cluster.processes["all"].pid])
                for _ in range(options.repeats):
                    figures = measure(cluster, options.orders)
                    table.add(f"{options.orders:,} orders", system, figures)
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
