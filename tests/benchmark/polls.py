"""Measure a poll and the tax report at two sizes: ``python -m tests.benchmark.polls``.

One process runs a shop with two shards. It is filled with copies of 100 shipped orders,
whose invoices all have the same date. Then 40 orders are reopened, and an app asks for
``status=processing``.
"""

import argparse
import json
from base64 import b64encode
from collections.abc import Iterator
from contextlib import ExitStack, closing
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmark import order_copies, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.order_list import GROUPS, act_as_proxy, milliseconds
from tests.benchmark.order_search import place_originals, timed, wait_for_index
from tests.postgres import server as postgresql
from tests.system.bookkeeping import running
from tests.system.clusters import ProcessCluster, temporary_cluster

OPEN_ORDERS: Final = 40
ROUNDS: Final = 3


def poll(port: int, key: bytes) -> None:
    headers = {"Authorization": f"Basic {key.decode()}", "X-Forwarded-Proto": "https"}
    path = "/wp-json/wc/v3/orders?per_page=100&status=processing"
    with closing(HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path, headers=headers)
        body = json.load(connection.getresponse())
    assert len(body) == OPEN_ORDERS, body


def measure(cluster: ProcessCluster) -> Iterator[Figure]:
    with running(cluster) as shop:
        wait_for_index(shop)
        numbers = list(range(1, OPEN_ORDERS + 1))
        for order in shop.staff("find_orders", numbers=numbers)["orders"]:
            delivery = "open" if order["number"] % 4 else "packed"
            shop.staff("mark_order", order=order["id"], delivery=delivery)
        app = shop.staff("create_app_key", name="labels", scope="read")
        key = b64encode(f"{app['consumer_key']}:{app['consumer_secret']}".encode())
        read = partial(poll, cluster.console_port, key)
        report = partial(shop.staff, "get_tax_report")
        processes.wait_until_calm([cluster.processes["all"].pid])
        for _ in range(ROUNDS):
            yield Figure("poll: ms", milliseconds(read), "flat")
            yield Figure("tax report: ms", 1000 * timed(report), "proportional")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.polls", description=__doc__
    )
    parser.add_argument("--on-postgresql", action="store_true")
    parser.add_argument(
        "--orders",
        type=int,
        nargs="+",
        default=[2_000, 20_000],
        help="whole hundreds, from 200",
    )
    options = parser.parse_args()
    engine = "PostgreSQL" if options.on_postgresql else "replicas"
    sizes = sorted(options.orders)
    table = Table([f"{size:,} orders" for size in reversed(sizes)])
    with ExitStack() as stack:
        folder, server = stack.enter_context(TemporaryDirectory()), None
        if options.on_postgresql:
            server = stack.enter_context(postgresql.running())
        for size in sizes:
            name = f"shop{size}"
            url = server.database(name) if server else ""
            with temporary_cluster(Path(folder, name), GROUPS, engine=url) as cluster:
                act_as_proxy(cluster)
                with running(cluster) as shop:
                    place_originals(shop)
                if url:
                    order_copies.copy_in_database(url, size)
                else:
                    order_copies.copy_in_files(cluster, size)
                table.add(engine, f"{size:,} orders", measure(cluster))
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
