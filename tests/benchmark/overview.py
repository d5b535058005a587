"""Measure what sources add to the overview: ``python -m tests.benchmark.overview``.

One process runs a shop with two shards, first on replicas and then on PostgreSQL. It
has 230 sources, each with visits on all of 400 days and an equal share of the orders.
Like the console for its longest period, the requests ask for the sales of 180 days and
the sources of 90. By default, every order lies within those 90 days, which is the
dearest case.
"""

import argparse
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from statistics import mean, median
from tempfile import TemporaryDirectory
from typing import Final

import psycopg

from tests.benchmark import order_copies, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.filling import sqlite
from tests.benchmark.order_list import GROUPS
from tests.benchmark.order_search import place_originals, timed
from tests.postgres import server as postgresql
from tests.postgres.shop import BY_HAND
from tests.system.bookkeeping import OPERATOR, Bookkeeper, running
from tests.system.clusters import ProcessCluster, temporary_cluster

NAMES, CAMPAIGNS, VISIT_DAYS = 23, 10, 400
DAYS, SOURCE_DAYS, ROUNDS = 180, 90, 11
TARGET: Final = "at most 100"


def finish_orders(size: int, days: int) -> str:
    """Return the SQL that spreads the orders over some days, and gives them sources.

    It also marks them as indexed, so that no job runs during the measurement.
    """
    seconds = (days - 1) * 86_400
    return f"""UPDATE orders SET lookup_revision = changes + documents + 1,
    placed_at = {int(time.time())} - ({size} - number) * {seconds} / {size},
    source = '{{"name":"site' || (number % {NAMES}) || '.example","medium":"email",'
      || '"campaign":"autumn' || (number % {CAMPAIGNS}) || '"}}'"""


def add_visits() -> Iterator[str]:
    """Yield the SQL that adds each day's visits."""
    today = datetime.now(UTC).date()
    for age in range(VISIT_DAYS):
        rows = ", ".join(
            f"('{today - timedelta(age)}', 'site{name}.example', 'email',"
            f" 'autumn{campaign}', {1 + name + campaign}, 0)"
            for name in range(NAMES)
            for campaign in range(CAMPAIGNS)
        )
        columns = "day, name, medium, campaign, visits, is_built_in"
        yield f"INSERT INTO visit_counts ({columns}) VALUES {rows}"


def fill_files(cluster: ProcessCluster, size: int, days: int) -> None:
    order_copies.copy_in_files(cluster, size)
    for group in ("s1", "s2", "it"):
        (member,) = cluster.members(group)
        with closing(sqlite.connect(cluster.folder / "db" / f"{member}.db")) as file:
            for sql in add_visits() if group == "it" else [finish_orders(size, days)]:
                file.execute(sql)
            file.commit()


def fill_database(url: str, size: int, days: int) -> None:
    order_copies.copy_in_database(url, size)
    with psycopg.connect(url, autocommit=True, options=BY_HAND) as connection:
        for group in ("s1", "s2", "it"):
            connection.execute(f"SET search_path = {group}")
            for sql in add_visits() if group == "it" else [finish_orders(size, days)]:
                connection.execute(sql)
        connection.execute("VACUUM ANALYZE")


def list_backends(url: str) -> list[int]:
    """Return the ids of the processes that serve the shop's connections."""
    with psycopg.connect(url) as connection:
        rows = connection.execute(
            "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'"
            " AND datname = current_database() AND pid <> pg_backend_pid()"
        )
        return [pid for (pid,) in rows]


def time_once(task: Callable[[], object], pids: Sequence[int]) -> tuple[float, float]:
    """Return a task's milliseconds on the clock, and those that the processes used."""
    before = sum(map(processes.processor_seconds, pids))
    seconds = timed(task)
    return 1000 * seconds, 1000 * (sum(map(processes.processor_seconds, pids)) - before)


def check_figures(shop: Bookkeeper, size: int, days: int) -> None:
    overview = shop.staff("get_overview", days=DAYS, source_days=SOURCE_DAYS)
    sources = overview["sources"]
    orders = sum(row["orders"] for row in [*sources["sources"], sources["other"]])
    assert orders >= min(size, size * (SOURCE_DAYS - 1) // (days - 1)), orders
    assert all(row["visits"] for row in sources["sources"])


def measure(
    cluster: ProcessCluster, size: int, days: int, url: str
) -> Iterator[Figure]:
    with running(cluster) as shop:
        pids = [cluster.processes["all"].pid]
        processes.wait_until_calm(pids)
        check_figures(shop, size, days)
        pids += list_backends(url) if url else []
        plain = partial(shop.staff, "get_overview", days=DAYS)
        full = partial(plain, source_days=SOURCE_DAYS)
        rounds = [
            (time_once(plain, pids), time_once(full, pids)) for _ in range(ROUNDS)
        ]
    # The kernel counts processor time in ticks, which only a mean evens out.
    for at, (unit, average) in enumerate((("ms", median), ("CPU ms", mean))):
        without = average([first[at] for first, _ in rounds])
        with_sources = average([second[at] for _, second in rounds])
        yield Figure(f"without sources: {unit}", without)
        yield Figure(f"with sources: {unit}", with_sources)
        goal = TARGET if unit == "ms" else ""
        yield Figure(f"difference: {unit}", with_sources - without, goal)


def run_shop(folder: Path, size: int, days: int, url: str = "") -> list[Figure]:
    with temporary_cluster(folder, GROUPS, engine=url) as cluster:
        cluster.configure(extra=OPERATOR)
        with running(cluster) as shop:
            place_originals(shop)
            shop.change_settings(statistics="all")
        if url:
            fill_database(url, size, days)
        else:
            fill_files(cluster, size, days)
        return list(measure(cluster, size, days, url))


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.overview", description=__doc__
    )
    parser.add_argument("--orders", type=int, default=100_000, help="whole hundreds")
    parser.add_argument(
        "--days", type=int, default=SOURCE_DAYS, help="the days that the orders span"
    )
    options = parser.parse_args()
    size, days = options.orders, options.days
    table, title = Table(["replicas", "PostgreSQL"]), f"{size:,} orders in {days} days"
    with TemporaryDirectory() as folder:
        table.add(title, "replicas", run_shop(Path(folder, "files"), size, days))
        with postgresql.running() as server:
            figures = run_shop(
                Path(folder, "shop"), size, days, server.database("shop")
            )
            table.add(title, "PostgreSQL", figures)
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
