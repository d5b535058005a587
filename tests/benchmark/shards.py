"""Measure the inventory's cost per order: ``python -m tests.benchmark.shards``.

Shards can be added, but every order passes through the one inventory group. Its leader
can use about one core, so its CPU time per order gives an estimate of the most orders a
second that a shop could take with enough shards on separate machines. The estimate is
not a measured rate. It ignores the limits of disks and networks.

An order has three lines. Each shard has one replica, which leaves more CPU time for
orders and makes no difference to the inventory's three replicas.
"""

import argparse
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmark import processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import Timing
from tests.benchmark.shop import HERE, BenchmarkShop, port, source_tree
from tests.benchmark.work import Sizes, Work
from tests.released import LATEST

CONNECTIONS_PER_SHARD: Final = 32
USERS_PER_SHARD: Final = 256


def measure(shop: BenchmarkShop, timing: Timing) -> Iterator[Figure]:
    work = Work("order", CONNECTIONS_PER_SHARD * shop.sizes.shards)
    with (
        shop.fresh() as cluster,
        shop.clients(port(cluster, "lb0"), work, timing) as clients,
    ):
        leader = cluster.wait_for_leader("it")
        pid = cluster.processes[leader].pid
        before = processes.processor_seconds(pid)
        load = clients.run(timing.seconds)
        spent = processes.processor_seconds(pid) - before
        assert cluster.leader("it") == leader, "the inventory's leader has changed"
    assert load.took, "no order was placed in that time: measure for longer"
    per_order = spent / len(load.took)
    yield Figure("us of processor per order, the inventory's leader", 1e6 * per_order)
    yield Figure("orders a second on separate machines, estimated", 1 / per_order)
    yield Figure("orders a second on this machine", load.rate)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.shards", description=__doc__
    )
    option = parser.add_argument
    option("--shards", type=int, nargs="+", default=[2, 4, 8])
    option(
        "--against",
        type=source_tree,
        metavar="SOURCE",
        help=f"also run release {LATEST}, or the checkout in a folder",
    )
    option("--warm-up", type=float, default=2, help="seconds before each load")
    option("--seconds", type=float, default=5, help="seconds to measure each load")
    option("--repeats", type=int, default=3, help="the number of rounds")
    options = parser.parse_args()
    if min(*options.shards, options.seconds, options.repeats) <= 0:
        parser.error("--shards, --seconds and --repeats must be more than 0")
    print(processes.describe_machine(), flush=True)
    timing = Timing(options.warm_up, options.seconds)
    sources = {"cartnet": HERE}
    if options.against:
        sources["the other version"] = options.against
    table = Table(list(sources))
    with ExitStack() as stack:
        stack.callback(lambda: print(f"\n{table.markdown()}"))
        shops = []
        for count in options.shards:
            sizes = Sizes(users=USERS_PER_SHARD * count, lines=0, shards=count)
            for name, source in sources.items():
                folder = Path(stack.enter_context(TemporaryDirectory()))
                shops.append(BenchmarkShop(folder, sizes, name, source, replicas=1))
        for shop in options.repeats * shops:
            table.add(f"{shop.sizes.shards} shards", shop.name, measure(shop, timing))


if __name__ == "__main__":
    main()
