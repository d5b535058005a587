"""Measure the off-site backup against MinIO: ``python -m tests.benchmark.offsite``.

Two shops run on one replica per group, in one process each, and take turns at placing
orders. One of them uploads with the default settings. It then takes more orders, and is
killed under load. It is restored once from its rounds, and once from a new base.
"""

import argparse
import re
import shutil
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmark import processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import Clients, Timing
from tests.benchmark.shop import HERE, STEPS, BenchmarkShop, port
from tests.benchmark.work import Sizes, Work
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.minio import BUCKET, MINIO, running_minio

WORK = Work("order", 32, balancer=True)
TIMING = Timing(warm_up=3, seconds=10)
COMPLETE = re.compile(r"off-site backup: (\S+) can be restored")


def chains(cluster: ProcessCluster) -> list[str]:
    return COMPLETE.findall((cluster.folder / "logs" / "cartnet.log").read_text())


def restore(cluster: ProcessCluster, address: str) -> tuple[int, float]:
    """Replace the data folder, and return the orders restored and the seconds taken."""
    shutil.rmtree(cluster.folder / "db")
    began = time.perf_counter()
    report = subprocess.check_output(
        [sys.executable, "-m", "cartnet", "restore", address],
        cwd=cluster.folder,
        text=True,
    )
    orders = re.search(r"([\d,]+) orders", report)[1]
    return int(orders.replace(",", "")), time.perf_counter() - began


def order_count(clients: Clients) -> int:
    return clients.response_count // STEPS[WORK.kind]


def lose_server(cluster: ProcessCluster, clients: Clients, orders: int) -> None:
    clients.run_until(lambda: order_count(clients) >= orders)
    rate = clients.run(TIMING.seconds).rate
    cluster.kill("all")
    restored, seconds = restore(cluster, BUCKET)
    lost = max(0, order_count(clients) - restored)
    print(f"killed under load: about {lost:,} orders lost, or {lost / rate:.1f} s")
    print(f"{restored:,} orders restored from rounds in {seconds:.0f} s")

    earlier, began = len(chains(cluster)), time.perf_counter()
    cluster.start("all", "--role", "all")
    chain, *_ = eventually(lambda: chains(cluster)[earlier:], "a new base", pause=0.2)
    print(
        f"a new base was complete {time.perf_counter() - began:.0f} s after the start"
    )
    cluster.kill("all")
    restored, seconds = restore(cluster, chain)
    print(f"{restored:,} orders restored from a base in {seconds:.0f} s")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.offsite", description=__doc__
    )
    parser.add_argument("--orders", type=int, default=100_000)
    parser.add_argument("--repeats", type=int, default=5)
    options = parser.parse_args()
    if not MINIO.exists():
        parser.error("MinIO is not installed; .ci/install shows how to install it")
    print(processes.describe_machine())
    with TemporaryDirectory() as folder, ExitStack() as stack:
        minio = stack.enter_context(running_minio(Path(folder, "minio")))
        loads, clusters = {}, {}
        for name, extra in ("with", minio.settings()), ("without", ""):
            Path(folder, name).mkdir()
            shop = BenchmarkShop(
                Path(folder, name), Sizes(), name, HERE, replicas=1, others=1
            )
            cluster = clusters[name] = stack.enter_context(shop.copied())
            cluster.configure(extra=extra)
            shop.start(together=True)
            if extra:
                eventually(lambda: chains(clusters["with"]), "a base", pause=0.2)
            clients = shop.clients(port(cluster, "lb0"), WORK, TIMING)
            loads[name] = stack.enter_context(clients)
        table = Table(list(loads))
        for _ in range(options.repeats):
            for name, clients in loads.items():
                # Let the other shop finish its uploads, and get back up to speed.
                clients.run(6)
                rate = clients.run(TIMING.seconds).rate
                table.add("whole orders", name, [Figure("a second", rate)])
        print(table.markdown(), flush=True)
        clusters["without"].kill("all")
        lose_server(clusters["with"], loads["with"], options.orders)


if __name__ == "__main__":
    main()
