"""Measure checkouts during an upgrade: ``python -m tests.benchmark.order_upgrade``.

Three hosts run 0.8.0 with many orders in two shards, and are replaced one by one. The
figures cover the building of the SQL indexes and the filling of the lookup table, but
not the elections after a host has stopped.
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmark import order_copies, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.order_search import (
    check_out,
    place_originals,
    probe_during,
    wait_for_index,
)
from tests.postgres import server as postgresql
from tests.released import BEFORE_V10
from tests.released.rolling_shop import start
from tests.system.bookkeeping import OPERATOR, Bookkeeper, bookkeeper
from tests.system.clusters import ProcessCluster, temporary_cluster

GROUPS = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
SETTLE_SECONDS = 3


def start_old_hosts(cluster: ProcessCluster) -> None:
    for host in range(3):
        start(cluster, host, is_old=True, release=BEFORE_V10)
        if "it" not in cluster.groups:  # The first host creates the tables.
            cluster.wait_for_output(f"host{host}", "serving after")
    cluster.wait_until_serving()


def measure(cluster: ProcessCluster, *, has_replicas: bool) -> Iterator[Figure]:
    def during(name: str, task: partial[None], host: int) -> Iterator[Figure]:
        with Bookkeeper("guest", [cluster.balancers[host]]) as shopper:
            check_out(shopper)  # This waits for any election.
            seconds, slowest = probe_during(task, partial(check_out, shopper))
        yield Figure(f"{name}: s", seconds)
        yield Figure(f"{name}: slowest checkout ms", slowest)

    def start_new(host: int) -> None:
        starts = cluster.out(f"host{host}").count("serving after")
        start(cluster, host)
        while cluster.out(f"host{host}").count("serving after") == starts:
            cluster.check_running()
            time.sleep(0.1)
        time.sleep(SETTLE_SECONDS)
        if has_replicas and host == 2:
            cluster.wait_until_upgraded()

    start_old_hosts(cluster)
    yield from during("before", partial(time.sleep, SETTLE_SECONDS), 0)
    # The first new host builds the indexes on PostgreSQL, and the last on replicas.
    for host in range(3):
        cluster.stop(f"host{host}")
        time.sleep(SETTLE_SECONDS)
        yield from during(
            f"starting host {host + 1}", partial(start_new, host), host - 1
        )
    with bookkeeper(cluster) as shop:
        yield from during("filling the lookup table", partial(wait_for_index, shop), 0)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.order_upgrade", description=__doc__
    )
    parser.add_argument("--on-postgresql", action="store_true")
    parser.add_argument(
        "--orders", type=int, default=100_000, help="whole hundreds, from 200"
    )
    options, url = parser.parse_args(), ""
    table = Table(["cartnet"])
    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory()), "shop")
        if options.on_postgresql:
            server = stack.enter_context(postgresql.running())
            server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
            url = server.database("shop")
        cluster = stack.enter_context(
            temporary_cluster(folder, GROUPS, engine=url, extra=OPERATOR)
        )
        if url:
            cluster.groups = {"lb": 3}  # The shards have no replicas to start.
        start_old_hosts(cluster)
        with bookkeeper(cluster) as shop:
            place_originals(shop)
        time.sleep(SETTLE_SECONDS)  # All replicas must have the same rows.
        cluster.stop()
        if url:
            order_copies.copy_in_database(url, options.orders)
        else:
            order_copies.copy_in_files(cluster, options.orders)
        figures = measure(cluster, has_replicas=not url)
        table.add(f"{options.orders:,} orders", "cartnet", figures)
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
