"""Measure WooCommerce's order list: ``python -m tests.benchmark.order_list``.

One process runs a shop with two shards. Guests place orders until it has the next size,
and it is copied to PostgreSQL. A page has 100 orders. The time of its count is that
of ``page_orders`` for one order number, so it includes finding the first sort key.
"""

import argparse
import json
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from timeit import repeat
from typing import Final

from cartnet.server.marker_files import NUMBERS_TO_SKIP
from tests.benchmark import processes
from tests.benchmark.books import IDLE_SECONDS, check_out_during
from tests.benchmark.figures import Figure, Table
from tests.postgres import server as postgresql
from tests.system.bookkeeping import OPERATOR, Bookkeeper, run_tool, running
from tests.system.clusters import ProcessCluster, temporary_cluster

GROUPS: Final = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
CUSTOMERS, PAGE, REPEATS = 50, 100, 15
SYNC: Final = "orderby=id&order=asc&modified_after=2020-01-01T00:00:00Z"
NEWEST: Final = {"sort": "placed_at", "descending": True}
LISTS: Final[dict[str, tuple[str, dict[str, object]]]] = {
    "newest": ("", NEWEST),
    "processing": ("status=processing", NEWEST | {"statuses": ["processing"]}),
    "sync": (SYNC, {"modified_since": 1}),
}
"""Each list's query, and the same filters as arguments of ``page_orders``."""


def act_as_proxy(cluster: ProcessCluster) -> None:
    """Configure a console that believes this program's ``X-Forwarded-Proto``."""
    listen = f"listen = tcp:{cluster.console_port}:interface=127.0.0.1"
    cluster.configure(extra=f"{OPERATOR}[console]\n{listen}\nproxies = 127.0.0.1\n")


def place_orders(cluster: ProcessCluster, count: int) -> None:
    def buy(first: int) -> None:
        shop = Bookkeeper(f"guest{first}", cluster.balancers)
        with shop:
            guest = shop.call("create_guest", session=None)["session"]
            for _ in range(first, count, CUSTOMERS):
                shop.buy(guest)

    with ThreadPoolExecutor(CUSTOMERS) as pool:
        list(pool.map(buy, range(CUSTOMERS)))


def read_page(port: int, key: str, query: str, offset: int = 0) -> list[int]:
    """Return the ids on a page, which must be full."""
    headers = {"Authorization": f"Basic {key}", "X-Forwarded-Proto": "https"}
    path = f"/wp-json/wc/v3/orders?per_page={PAGE}&offset={offset}&{query}"
    with closing(HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        body = json.load(response)
    assert (response.status, len(body)) == (200, PAGE), body
    return [order["id"] for order in body]


def milliseconds(task: Callable[[], object]) -> float:
    return 1000 * median(repeat(task, number=1, repeat=REPEATS))


def measure(cluster: ProcessCluster, size: int) -> Iterator[Figure]:
    with running(cluster) as shop:
        app = shop.staff("create_app_key", name=f"sync{size}", scope="read")
        key = b64encode(f"{app['consumer_key']}:{app['consumer_secret']}".encode())
        read = partial(read_page, cluster.console_port, key.decode())
        processes.wait_until_calm([cluster.processes["all"].pid])
        for name, (query, args) in LISTS.items():
            page = milliseconds(partial(read, query))
            count = milliseconds(partial(shop.staff, "page_orders", limit=1, **args))
            yield Figure(f"{name}: first page ms", page)
            yield Figure(f"{name}: without its count ms", page - count)
        last = milliseconds(partial(read, SYNC, size - PAGE))
        yield Figure("sync: last page ms", last)

        def sync() -> None:
            ids = {each for at in range(0, size, PAGE) for each in read(SYNC, at)}
            assert len(ids) == size

        yield from check_out_during(shop, partial(time.sleep, IDLE_SECONDS), "no sync")
        yield from check_out_during(shop, sync, "full sync")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.order_list", description=__doc__
    )
    parser.add_argument(
        "--orders",
        type=int,
        nargs="+",
        default=[10_000, 100_000],
        help="whole hundreds",
    )
    sizes = sorted(parser.parse_args().orders)
    table = Table([f"{size:,} orders" for size in reversed(sizes)])
    with (
        TemporaryDirectory() as folder,
        postgresql.running() as server,
        temporary_cluster(Path(folder, "files"), GROUPS) as files,
    ):
        server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
        act_as_proxy(files)
        with running(files) as shop:
            shop.open_shop()
            shop.change_settings(payment_methods=[], payment="none")
        for size in sizes:
            with running(files) as shop:
                place_orders(files, size - shop.staff("page_orders")["total"])
            name, column = f"shop{size}", f"{size:,} orders"
            engine = server.database(name)
            url = f"postgresql://postgres@127.0.0.1:{server.port}/{name}"
            run_tool(files, "copy", "--to", url)
            (files.folder / "db" / NUMBERS_TO_SKIP).unlink()  # Both are measured.
            server.sql("VACUUM ANALYZE", name)
            table.add("replicas", column, measure(files, size))
            with temporary_cluster(Path(folder, name), GROUPS, engine=engine) as copy:
                act_as_proxy(copy)
                table.add("PostgreSQL", column, measure(copy, size))
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
