"""Measure searches for orders and buyers: ``python -m tests.benchmark.order_search``.

One process runs a shop with two shards. Guests place 100 orders, which are paid,
invoiced and shipped. The shop is then stopped, and filled with copies of them. It
indexes these after its next start, as it does after an upgrade.
"""

import argparse
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from itertools import count, cycle
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

from tests.benchmark import order_copies, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.order_copies import INVOICE_SERIES, ORIGINAL, ORIGINALS, mark
from tests.benchmark.order_list import (
    GROUPS,
    PAGE,
    SYNC,
    act_as_proxy,
    milliseconds,
    read_page,
)
from tests.postgres import server as postgresql
from tests.shop.books.bookshop import ADDRESS
from tests.system.bookkeeping import Bookkeeper, running
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually

ORDERS_PER_BUYER, BUYERS_PER_PAGE = 4, 50
TWICE, SHORT = "at most 2 x", "at most 200"
APP_SEARCH: Final = "at most twice the search in all orders"
EMAIL: Final = f"buyer1@{mark(1)}.example"
MISSING: Final = "nowhere-1"

_SHOPPERS: Final = count()


def place_originals(shop: Bookkeeper) -> list[str]:
    """Sell to guests, and return their sessions."""
    shop.open_shop()
    shop.staff("start_invoice_series", **INVOICE_SERIES)
    guests = []
    for each in range(ORIGINALS):
        guests.append(shop.call("create_guest", session=None)["session"])
        email = f"buyer{each // ORDERS_PER_BUYER}@{ORIGINAL}.example"
        order = shop.buy(guests[-1], contact={"email": email})
        own = partial(shop.staff, order=order["id"])
        own("confirm_payment", amount=order["total"], reference=f"P{each}{ORIGINAL}")
        own("ship_order", tracking=f"T{each}{ORIGINAL}")
    for order in shop.staff("find_orders", limit=ORIGINALS)["orders"]:
        shop.documents(order["id"])
    return guests


def timed(task: Callable[[], object]) -> float:
    began = time.perf_counter()
    task()
    return time.perf_counter() - began


def probe_during(
    task: Callable[[], object], probe: Callable[[], float], probes_min: int = 1
) -> tuple[float, float]:
    """Run a task. Return its seconds, and the slowest probe's milliseconds."""
    with ThreadPoolExecutor(1) as pool:
        seconds, took = pool.submit(timed, task), []
        while len(took) < probes_min or not seconds.done():
            took.append(probe())
    return seconds.result(), 1000 * max(took)


def check_out(shopper: Bookkeeper) -> float:
    """Pause, place an order as a new buyer, and return the checkout's seconds."""
    time.sleep(0.05)
    call = partial(shopper.call, session=shopper.call("create_guest")["session"])
    call("add_to_cart", {"item": "mug", "quantity": 1})
    contact = {"email": f"shopper{next(_SHOPPERS)}@example.com"}
    return timed(lambda: call("checkout", {"address": ADDRESS, "contact": contact}))


def read_cart(shopper: Bookkeeper, guests: Iterator[str]) -> float:
    """Return the seconds to read a cart, or the orders of its guest if that is slower.

    A cart may be cached, but the orders always wait for the shard's other reads.
    """
    time.sleep(0.005)
    call = partial(shopper.call, session=next(guests))
    return max(
        timed(partial(call, "get_cart")),
        timed(partial(call, "list_orders", {"limit": 1})),
    )


def wait_for_index(shop: Bookkeeper) -> None:
    while shop.staff("find_buyers", text=EMAIL, limit=1).get("incomplete"):
        time.sleep(2)


def time_lookups(shop: Bookkeeper) -> Iterator[Figure]:
    def expect(expected: int, call: str, field: str, **args: Any) -> None:
        found = len(shop.staff(call, **args)[field])
        assert found == expected, (call, args, found)

    for name, text, expected in (
        ("number", "#150", 1),
        ("email address", EMAIL, ORDERS_PER_BUYER),
        ("tracking number", f"T1{mark(1)}", 1),
        ("invoice number", "R-100150", 1),
        ("SKU of every order", "mug", 50),
        ("no match", MISSING, 0),
    ):
        args = {"text": text, "exact": True, "limit": 50}
        search = partial(expect, expected, "find_orders", "orders", **args)
        yield Figure(f"exact search, {name}: ms", milliseconds(search), TWICE)

    def open_buyer() -> None:
        expect(1, "find_buyers", "buyers", text=EMAIL)
        expect(ORDERS_PER_BUYER, "find_orders", "orders", buyer=EMAIL)

    export = partial(expect, ORDERS_PER_BUYER, "export_guest", "orders", email=EMAIL)
    first_page = partial(expect, BUYERS_PER_PAGE, "find_buyers", "buyers")
    yield Figure("a buyer's page: ms", milliseconds(open_buyer), TWICE)
    yield Figure("a guest's data: ms", milliseconds(export), TWICE)
    yield Figure("the first page of buyers: ms", milliseconds(first_page), TWICE)


def connect_app(shop: Bookkeeper, port: int) -> Callable[[int], list[int]]:
    """Return a function that reads the page of a full sync at an offset."""
    app = shop.staff("create_app_key", name="sync", scope="read")
    key = b64encode(f"{app['consumer_key']}:{app['consumer_secret']}".encode()).decode()
    return partial(read_page, port, key, SYNC)


def sync(read_at: Callable[[int], list[int]], size: int) -> None:
    numbers = [each for offset in range(0, size, PAGE) for each in read_at(offset)]
    assert numbers == list(range(1, size + 1))


def measure(cluster: ProcessCluster, size: int, guests: list[str]) -> Iterator[Figure]:
    with running(cluster) as shop, Bookkeeper("guest", cluster.balancers) as shopper:
        buy = partial(check_out, shopper)
        read = partial(read_cart, shopper, cycle(guests))

        def time_search(
            name: str, call: str, target: str = "", **args: Any
        ) -> Iterator[Figure]:
            search = partial(shop.staff, call, **{"text": MISSING, **args})
            seconds, slowest = probe_during(search, read)
            yield Figure(f"{name}: ms", 1000 * seconds, target)
            yield Figure(f"{name}: slowest cart's read ms", slowest, SHORT)

        # The first requests would also measure the end of the start.
        eventually(lambda: cluster.out("all").count("serving after") == 2, "it serves")
        read_at = connect_app(shop, cluster.console_port)
        probe_during(partial(read_at, 0), read, 4)
        buy()
        yield from time_search("exact search, not indexed", "find_orders", exact=True)
        # The new buyers fill the first page, which is then alike at every size.
        seconds, slowest = probe_during(
            partial(wait_for_index, shop), buy, BUYERS_PER_PAGE
        )
        yield Figure("filling the lookup table: s", seconds)
        yield Figure("filling the lookup table: slowest checkout ms", slowest)
        processes.wait_until_calm([cluster.processes["all"].pid])
        yield Figure(
            "no load: slowest checkout ms", 1000 * max(buy() for _ in range(30))
        )
        yield from time_lookups(shop)
        yield from time_search("search in all orders", "find_orders")
        yield from time_search("search in all buyers", "find_buyers")
        yield from time_search("search by phone", "find_buyers", text="030 7654321")
        yield from time_search("an app's search", "page_orders", APP_SEARCH)
        seconds, slowest = probe_during(partial(sync, read_at, size), buy)
        yield Figure("full sync: s", seconds, "at most 15 x")
        yield Figure("full sync: slowest checkout ms", slowest)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.order_search", description=__doc__
    )
    parser.add_argument("--on-postgresql", action="store_true")
    parser.add_argument(
        "--orders",
        type=int,
        nargs="+",
        default=[10_000, 100_000],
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
            server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
        for size in sizes:
            name = f"shop{size}"
            url = server.database(name) if server else ""
            with temporary_cluster(Path(folder, name), GROUPS, engine=url) as cluster:
                act_as_proxy(cluster)
                with running(cluster) as shop:
                    guests = place_originals(shop)
                if url:
                    order_copies.copy_in_database(url, size)
                else:
                    order_copies.copy_in_files(cluster, size)
                for figure in measure(cluster, size, guests):
                    table.add(engine, f"{size:,} orders", [figure])
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
