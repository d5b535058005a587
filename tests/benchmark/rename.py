"""Rename a large category during its sale: ``python -m tests.benchmark.rename``.

One guest after another orders. The process of the inventory's leader is killed and
restarted while nothing else runs, then during the scan, and then during the merge. The
exit status is 1 if a price changes, or if an order that no failover affects takes more
than a second.
"""

import argparse
import random
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from math import inf
from typing import Any, Final

from tests.benchmark import processes
from tests.benchmark.catalogue import is_merged, is_searchable, wait_for
from tests.benchmark.figures import Figure, Table
from tests.benchmark.layouts import HOSTS, LAYOUTS
from tests.system.clusters import ProcessCluster
from tests.system.customers import RetryingClient

PRICE: Final = 800
"""Every item's price during the sale."""


def fill(cluster: ProcessCluster, operator: RetryingClient, count: int) -> None:
    rows = (f"i{n},Hat {n},10.00,1000000,Men > Hats {n % 50}\n" for n in range(count))
    path = cluster.folder / "catalogue.csv"
    path.write_text("id,name,price,stock,category\n" + "".join(rows))
    done = cluster.tool("import-catalog", path.name, "--replace")
    assert not done.returncode, done.stderr
    wait_for(lambda: is_merged(operator))
    version = operator.call("get_settings")["version"]
    operator.call(
        "change_settings", {"expected_version": version, "prior_prices": True}
    )
    operator.call("put_sale", {"sale": "s", "percent": "20", "categories": ["Men"]})
    wait_for(lambda: is_searchable(operator, count))


def read_prices(operator: RetryingClient, count: int, category: str) -> list[Any]:
    prices = []
    for start in range(0, count, 200):
        ids = [f"i{n}" for n in range(start, min(count, start + 200))]
        for item in operator.call("get_items", {"ids": ids})["items"]:
            assert item.pop("category").startswith(f"{category} > "), item
            prices.append((item["price"], item["regular_price"], item["prior_price"]))
    assert len(prices) == count
    return prices


class Guests:
    """Orders until it is stopped.

    :ivar orders: The start and end of each order.
    """

    def __init__(self, cluster: ProcessCluster, count: int) -> None:
        self.orders: list[tuple[float, float]] = []
        self.is_stopped = False
        self._cluster, self._count = cluster, count

    def run(self) -> None:
        with RetryingClient("guest", self._cluster.balancers) as shop:
            while not self.is_stopped:
                began, item = time.monotonic(), f"i{random.randrange(self._count)}"
                shop.session = ""
                shop.session = shop.call("create_guest")["session"]
                shop.call("add_to_cart", {"item": item, "quantity": 1})
                order = shop.call("checkout", {"contact": {"email": "a@example.org"}})
                assert order["lines"][0]["price"] == PRICE, order
                self.orders.append((began, time.monotonic()))
                time.sleep(0.1)

    def longest(self, start: float, end: float) -> float:
        """Return the longest duration of the orders that ended between two times."""
        return max((b - a for a, b in self.orders if start < b <= end), default=0.0)


def restart_leader(cluster: ProcessCluster) -> None:
    if "all" in cluster.processes:
        cluster.kill("all")
        cluster.start("all", "--role", "all")
        return
    name = cluster.wait_for_leader("it")
    host = HOSTS[cluster.members("it").index(name)]
    cluster.kill(name)
    roles = ("--role", "balancer", "--role", "shard", "--role", "inventory")
    cluster.start(name, "--host", host, *roles, "--admin", "none")


def measure(cluster: ProcessCluster, count: int) -> Iterator[Figure]:
    guests, failovers = Guests(cluster, count), {}

    def await_order() -> float:
        """Wait for an order that begins from now on, and return when it ended."""
        now = time.monotonic()
        while not (guests.orders and guests.orders[-1][0] > now):
            assert not ordering.done(), ordering.result()
            time.sleep(0.05)
        return guests.orders[-1][1]

    def fail_over(when: str) -> None:
        start = time.monotonic()
        restart_leader(cluster)
        failovers[when] = start, await_order()
        if "all" not in cluster.processes:  # Another death must not cost the majority.
            cluster.wait_until_caught_up("it")

    def await_state(*states: str) -> str:
        while (job := operator.call("get_import"))["state"] not in states:
            assert job["state"] != "cancelled", job
            time.sleep(0.05)
        return str(job["state"])

    with cluster.operator() as operator, ThreadPoolExecutor() as pool:
        fill(cluster, operator, count)
        before = read_prices(operator, count, "Men")
        ordering = pool.submit(guests.run)
        try:
            await_order()
            fail_over("alone")
            began = time.monotonic()
            job = operator.call("rename_category", {"category": "Men", "to": "Gents"})
            if job["state"] == "staging":
                fail_over("in the scan")
            state = await_state("merging", "done")
            yield Figure("s until it takes effect", time.monotonic() - began)
            if state == "merging":
                fail_over("in the merge")
            await_state("done")
            yield Figure("s until the job is done", time.monotonic() - began)
            await_order()
        finally:
            guests.is_stopped = True
        ordering.result()
        assert read_prices(operator, count, "Gents") == before
    for when, span in failovers.items():
        yield Figure(f"longest order, failover {when}, s", guests.longest(*span))
    edges = [began, *(t for span in failovers.values() for t in span if t > began), inf]
    longest = max(map(guests.longest, edges[::2], edges[1::2], strict=False))
    yield Figure("longest other order, s", longest, "< 1")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.rename", description=__doc__
    )
    parser.add_argument("--items", type=int, default=100_000)
    parser.add_argument("--layouts", nargs="+", choices=LAYOUTS, default=list(LAYOUTS))
    parser.add_argument("--seconds", type=float, default=1, help="the limit for orders")
    options = parser.parse_args()
    print(f"{processes.describe_machine()}\n{options.items:,} items", flush=True)
    table, longest = Table(options.layouts), 0.0
    for layout in options.layouts:
        with LAYOUTS[layout]() as cluster:
            figures = [*measure(cluster, options.items)]
        table.add("rename", layout, figures)
        longest = max(longest, figures[-1].value)
    print(f"\n{table.markdown()}\nNo price changed.")
    raise SystemExit(longest > options.seconds)


if __name__ == "__main__":
    main()
