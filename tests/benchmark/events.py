"""Benchmarks of startup, failover, snapshots, idling and WebSockets."""

import itertools
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from threading import Event
from typing import Any, Final

from tests.benchmark import processes
from tests.benchmark.etcd import Etcd
from tests.benchmark.figures import Figure
from tests.benchmark.load import Connection, Timing, quantile
from tests.benchmark.shop import HERE, BenchmarkShop, pids, port, wait_until_settled
from tests.benchmark.work import Work
from tests.system.clusters import FOUR_GROUPS, ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient, NoResponse

ADDS: Final = Work("add", 64)
PING_SECONDS: Final = 0.005

DURATION_FACTOR: Final = 4
"""Rare or small effects are measured for this many times the length of a load."""


def failover(system: BenchmarkShop | Etcd, kills: int) -> Iterator[Figure]:
    took = list(system.fail_over(kills))
    yield Figure("p50 ms", quantile(took, 0.5), "<= 50")
    yield Figure("p99 ms", quantile(took, 0.99), "<= 300")


def stall(shop: BenchmarkShop, timing: Timing) -> Iterator[Figure]:
    """Measure event loop stalls by pinging the leader while it handles adds."""
    seconds = DURATION_FACTOR * timing.seconds

    def ping(leader: int) -> list[float]:
        took, end = [], time.monotonic() + seconds
        pings = itertools.repeat(b'{"id":1,"call":"ping","args":{}}\n')
        with closing(Connection(leader, pings)) as connection:
            while time.monotonic() < end:
                took.append(connection.call())
                time.sleep(PING_SECONDS)
        return took

    with shop.fresh() as cluster, ThreadPoolExecutor() as pool:
        leader = port(cluster, cluster.wait_for_leader("s1"))
        with shop.clients(leader, ADDS, Timing(timing.warm_up, seconds)) as clients:
            pinged = pool.submit(ping, leader)
            clients.run_until(pinged.done)
    yield Figure("p99 ms", quantile(pinged.result(), 0.99))
    yield Figure("longest, ms", quantile(pinged.result(), 1))


def status(cluster: ProcessCluster, name: str) -> dict[str, Any]:
    with (
        suppress(NoResponse, ErrorResponse),
        LineClient(cluster.addresses[name]) as line,
    ):
        return line.call("status")
    return {}


def wait_until_follows(cluster: ProcessCluster, name: str, group: str) -> None:
    """Wait until a replica is a voter and has caught up with its group."""

    def follows() -> bool:
        ahead = max(
            status(cluster, each).get("applied", 0) for each in cluster.members(group)
        )
        time.sleep(0.1)
        own = status(cluster, name)
        return own.get("role") in ("follower", "leader") and own["applied"] >= ahead

    eventually(follows, f"{name} has caught up", pause=0)


def snapshot(shop: BenchmarkShop, timing: Timing) -> Iterator[Figure]:
    """Measure rebuilding a follower whose file was deleted, under a load of adds."""

    def bring_back(cluster: ProcessCluster, name: str) -> None:
        cluster.kill(name)
        for file in (cluster.folder / "db").glob(f"{name}.db*"):
            file.unlink()
        cluster.start_replica(name)
        wait_until_follows(cluster, name, "s1")

    with shop.fresh() as cluster, ThreadPoolExecutor() as pool:
        leader = cluster.wait_for_leader("s1")
        follower = max(set(cluster.members("s1")) - {leader})
        longer = Timing(timing.warm_up, DURATION_FACTOR * timing.seconds)
        with shop.clients(port(cluster, leader), ADDS, longer) as clients:
            before = clients.run(timing.seconds)
            back = pool.submit(bring_back, cluster, follower)
            meanwhile = clients.run_until(back.done)
        back.result()
    yield Figure("s", meanwhile.seconds, "<= 5; a million rows: <= 30")
    yield Figure(
        "adds meanwhile, of those before", meanwhile.rate / before.rate, ">= 0.7"
    )


def rolling(shop: BenchmarkShop, _: Timing) -> Iterator[Figure]:
    """Restart each process in turn, while one user on each shard places orders."""
    finished = Event()
    calls = ("add_to_cart", {"item": "A", "quantity": 1}), ("checkout", {})

    def order(customer: RetryingClient) -> float:
        longest = 0.0
        with customer:
            while not finished.is_set():
                for call, args in calls:
                    began = time.perf_counter()
                    customer.call(call, args)
                    longest = max(longest, time.perf_counter() - began)
        return longest

    with shop.empty(FOUR_GROUPS) as cluster, ThreadPoolExecutor() as pool:
        cluster.start_each()
        with cluster.operator() as operator:
            operator.call("update_inventory", {"item": "A", "quantity_change": 10**6})
        by_shard: dict[str, RetryingClient] = {}
        numbers = itertools.count()
        while len(by_shard) < 2:
            with RetryingClient(f"user{next(numbers)}", cluster.balancers) as customer:
                customer.sign_up()
            by_shard[customer.session.partition(".")[0]] = customer
        longest = pool.map(order, by_shard.values())
        try:
            for group in cluster.groups:
                for name in cluster.members(group):
                    cluster.stop(name)
                    cluster.start_replica(name)
                    wait_until_follows(cluster, name, group)
        finally:
            finished.set()
    yield Figure("longest call, s", max(longest), "<= 0.2")


def start(shop: BenchmarkShop, _: Timing) -> Iterator[Figure]:
    with (
        shop.empty(FOUR_GROUPS) as cluster,
        RetryingClient("first", cluster.balancers) as first,
    ):
        began = time.perf_counter()
        cluster.start("all", "--role", "all")
        first.sign_up()
        first.call("add_to_cart", {"item": "A", "quantity": 1})
        took = time.perf_counter() - began
    yield Figure("no files, one process, with account and login, s", took, "<= 1")
    for together, layout in ((True, "one process"), (False, "nine processes")):
        with shop.copied() as cluster:
            for end in ("an orderly stop", "SIGKILL"):
                took = shop.start(together=together)
                yield Figure(f"after {end}, {layout}, s", took, "a million rows: <= 5")
                cluster.kill(*cluster.processes)


def idle(shop: BenchmarkShop, timing: Timing) -> Iterator[Figure]:
    with shop.empty(FOUR_GROUPS, console=True) as cluster:
        cluster.start_all()
        cluster.wait_for_output("all", "console  http")
        wait_until_settled(cluster)
        time.sleep(timing.warm_up)
        cores = processes.cores(pids(cluster), DURATION_FACTOR * timing.seconds)
        yield Figure("% of a core", 100 * cores)
        yield Figure("MiB", processes.mebibytes(*pids(cluster)))


def websockets(shop: BenchmarkShop, timing: Timing) -> Iterator[Figure]:
    """Measure 999 watchers: a console allows 1,000 and the operator needs one."""
    watchers, seconds = 999, DURATION_FACTOR * timing.seconds
    script = str(HERE / "examples" / "watchers.py")
    output = shop.python(script, f"--watchers={watchers}", f"--seconds={seconds}")
    [(p50, p99)] = re.findall(r"sent to frame +p50 +(\S+) ms +p99 +(\S+)", output)
    before, *later = map(int, re.findall(r"(\d+) MiB", output))
    yield Figure("change sent to frame, p50 ms", float(p50))
    yield Figure("p99 ms", float(p99), "<= 250")
    yield Figure("KiB a client", 1024 * (max(later) - before) / watchers, "<= 50")


ROWS: Final = {
    "stall": ("pings of the leader beside adds", stall),
    "rolling": ("a rolling restart of twelve processes", rolling),
    "start": ("start to the first add", start),
    "snapshot": ("a replica without its file is back, beside adds", snapshot),
    "idle": ("idle, 12 replicas and a console in one process", idle),
    "websockets": ("1,000 WebSockets, 20 changes a second", websockets),
}
"""The title and function of each benchmark, by its name for ``--only``."""
