"""cartnet as a benchmarked system: any checkout on replicas, or on PostgreSQL."""

import argparse
import itertools
import json
import os
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

from tests import released
from tests.benchmark import filling, load, processes
from tests.benchmark.load import Load, Requests, Timing
from tests.benchmark.postgresql import Nodes
from tests.benchmark.work import Sizes, Work, copy
from tests.system.clusters import FORBIDDEN_LOG_LINE, ProcessCluster, free_ports
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

HERE: Final = Path(__file__).parents[2]
STEPS: Final = {"add": 1, "read": 1, "order": 4, "sale": 2, "page": 1}
HTTP_ROUTES: Final = {
    "add_to_cart": "POST /api/v1/cart/items",
    "checkout": "POST /api/v1/checkout",
}

VERSIONS: Final = """
import importlib, twisted
from cartnet.replication.storage.database import choose_library
sqlite = importlib.import_module(choose_library()[0])
print(f"Twisted {twisted.__version__}, SQLite {sqlite.sqlite_version}")
"""


def source_tree(name: str) -> Path:
    """Return the folder for ``--against``: a release, or another checkout."""
    if name == released.LATEST:
        return released.source(name)
    if not Path(name, "cartnet", "tap.py").exists():
        raise argparse.ArgumentTypeError(
            f"{name} is neither {released.LATEST} nor a checkout of cartnet"
        )
    return Path(name).resolve()


def add_against_option(parser: argparse.ArgumentParser) -> None:
    """Add ``--against``, whose value is the name and the folder of another version."""
    parser.add_argument(
        "--against",
        type=lambda name: (name, source_tree(name)),
        default=released.LATEST,
        metavar="SOURCE",
        help="release %(default)s (the default), or the checkout in a folder",
    )


def requests(work: Work, sizes: Sizes, client: int = 0) -> Requests:
    """Yield one client's requests. Each write has its own idempotency key."""
    stem, numbers = os.urandom(6).hex(), itertools.count()

    def encode(call: str, user: int, args: str = "") -> bytes:
        token = filling.token(user, sizes.shards)
        if work.http:
            return (
                f"{HTTP_ROUTES[call]} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                f"Authorization: Bearer {token}\r\n"
                f"Idempotency-Key: {stem}-{next(numbers)}\r\n"
                f"Content-Type: application/json\r\nContent-Length: {len(args) + 2}\r\n"
                f"\r\n{{{args}}}"
            ).encode()
        key = "" if call == "get_cart" else f',"key":"{stem}-{next(numbers)}"'
        head = f'"id":1,"call":"{call}","args":{{{args}}}'
        return f'{{{head},"session":"{token}"{key}}}\n'.encode()

    def add(user: int, items: int = sizes.items) -> bytes:
        return encode(
            "add_to_cart", user, f'"item":"i{random.randrange(items)}","quantity":1'
        )

    while True:
        match work.kind:
            case "add":
                yield add(random.randrange(sizes.users))
            case "read":
                yield encode("get_cart", random.randrange(sizes.users))
            case "order":
                own = random.randrange(client, sizes.users, work.clients)
                yield from (add(own), add(own), add(own), encode("checkout", own))
            case "sale":
                yield from (add(client, items=1), encode("checkout", client))
            case "page":
                yield (
                    f"GET /items/i{random.randrange(sizes.items)} HTTP/1.1\r\n"
                    "Host: 127.0.0.1\r\nAccept-Encoding: gzip\r\n\r\n"
                ).encode()


def port(cluster: ProcessCluster, replica: str) -> int:
    return int(cluster.addresses[replica].rpartition(":")[2])


def start_console(cluster: ProcessCluster) -> int:
    """Start a console in its own process, and return its port."""
    (at,) = free_ports(1)
    endpoint = f"tcp:{at}:interface=127.0.0.1"
    cluster.start("console", "--role", "console", "--console", endpoint)
    probe = iter(lambda: b"GET /api/v1/shop HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", None)
    eventually(
        lambda: load.is_acknowledged(at, probe, load.read_http), "the console serves"
    )
    return at


def pids(cluster: ProcessCluster) -> list[int]:
    return [process.pid for process in cluster.processes.values()]


def wait_until_settled(cluster: ProcessCluster) -> None:
    """Wait until each group's first member leads, since any other would step aside."""
    cluster.wait_until_serving()
    for group in cluster.groups:
        cluster.wait_until_leads(cluster.members(group)[0])
        cluster.wait_until_caught_up(group)


def wait_until_scrubbed(cluster: ProcessCluster) -> None:
    """Wait for the scrub that large files get after startup."""

    def is_checked(name: str) -> bool:
        log = (cluster.folder / "logs" / f"{name}.log").read_text()
        return log.rfind("and are intact") >= log.rfind("tables are large")

    for name in cluster.addresses:
        eventually(partial(is_checked, name), f"{name} has checked its tables", 0.2)


@contextmanager
def checked_cluster(cluster: ProcessCluster) -> Iterator[ProcessCluster]:
    """Stop the cluster after the block, and fail if it crashed or logged an error."""
    try:
        yield cluster
        cluster.check_running()
    finally:
        cluster.kill_all()
    troubles = FORBIDDEN_LOG_LINE.findall(cluster.logs())
    assert not troubles, troubles


class BenchmarkShop:
    """A checkout's balancers, shards and inventory, with one process per replica.

    Implements :class:`~tests.benchmark.work.System`.

    :param replicas: the number of replicas of each shard.
    :param others: the number of replicas of the other groups.
    """

    workloads = tuple(STEPS)

    def __init__(
        self,
        folder: Path,
        sizes: Sizes,
        name: str,
        source: Path,
        replicas: int = 3,
        others: int = 3,
    ) -> None:
        self.name, self.sizes, self._source = name, sizes, source
        self._environment = {"PYTHONPATH": str(source)}
        shards = {f"s{n + 1}": replicas for n in range(sizes.shards)}
        self._cluster = ProcessCluster(folder, {"lb": others, **shards, "it": others})
        self._cluster.environment = self._environment
        with checked_cluster(self._cluster):
            self._fill()
        (folder / "db").rename(folder / "filled")

    def _fill(self) -> None:
        cluster = self._cluster
        cluster.start_each()
        # Make sure that each group's first leader has initialised it.
        with cluster.operator(), RetryingClient("first", cluster.balancers) as first:
            first.sign_up()
            first.call("add_to_cart", {"item": "A", "quantity": 1})
            first.call("checkout")
        wait_until_settled(cluster)
        cluster.kill(*cluster.processes)
        members = {group: cluster.members(group) for group in cluster.groups}
        arguments = map(json.dumps, (members, asdict(self.sizes)))
        self.python("-P", filling.__file__, *arguments)
        self.start()
        cluster.stop()

    def python(self, *arguments: str) -> str:
        """Run Python with the checkout's code, and return its output."""
        return subprocess.check_output(
            [sys.executable, *arguments],
            cwd=self._cluster.folder,
            env={**os.environ, **self._environment},
            text=True,
        ).strip()

    def describe(self) -> str:
        commit = self._source.name
        if (self._source / ".git").exists():
            git = ["git", "describe", "--always", "--dirty"]
            commit = subprocess.check_output(git, cwd=self._source, text=True).strip()
        return (
            f"{commit}, {self.python('-c', VERSIONS)};"
            " synced by two of three replicas, nine processes; lines, TCP"
        )

    @contextmanager
    def empty(
        self, groups: Mapping[str, int], **options: Any
    ) -> Iterator[ProcessCluster]:
        """Yield a new cluster that has no files and is not started."""
        with (
            TemporaryDirectory() as folder,
            checked_cluster(ProcessCluster(Path(folder), groups, **options)) as cluster,
        ):
            cluster.environment = self._environment
            yield cluster

    @contextmanager
    def copied(self) -> Iterator[ProcessCluster]:
        """Yield the cluster with a copy of the filled files, not yet started."""
        copy(self._cluster.folder / "filled", self._cluster.folder / "db")
        with checked_cluster(self._cluster):
            yield self._cluster

    @contextmanager
    def fresh(self) -> Iterator[ProcessCluster]:
        """Yield the running cluster on a copy of the filled files."""
        with self.copied() as cluster:
            self.start()
            yield cluster

    def start(self, *, together: bool = False) -> float:
        """Start the cluster, let it settle, and return the seconds to the first add.

        :param together: run all replicas in one process.
        """
        cluster = self._cluster
        began = time.perf_counter()
        if together:
            cluster.start("all", "--role", "all")
        else:
            for name in cluster.addresses:
                cluster.start_replica(name)
        self._wait_for_add(pause=0.02)
        took = time.perf_counter() - began
        wait_until_settled(cluster)
        processes.wait_until_calm(pids(cluster))
        return took

    def _wait_for_add(self, pause: float) -> None:
        balancer = port(self._cluster, "lb0")
        adds = requests(Work("add", 1), self.sizes)
        eventually(
            lambda: load.is_acknowledged(balancer, adds), "an add is done", pause
        )

    @contextmanager
    def clients(self, at: int, work: Work, timing: Timing) -> Iterator[load.Clients]:
        """Yield warmed-up clients that are connected to the port ``at``."""
        streams = [requests(work, self.sizes, client) for client in range(work.clients)]
        read = load.read_http if work.http else load.read_line
        clients = load.Clients(
            at, streams, timing, read=read, steps=STEPS[work.kind], rate=work.rate
        )
        with closing(clients):
            clients.run(timing.warm_up)
            yield clients

    def measure(self, work: Work, timing: Timing) -> Load:
        with self.fresh() as cluster:
            wait_until_scrubbed(cluster)
            leader = cluster.wait_for_leader("s1")
            pid = {name: process.pid for name, process in cluster.processes.items()}
            pid["clients"] = os.getpid()
            at = port(cluster, "lb0" if work.balancer else leader)
            if work.http:
                at = start_console(cluster)
            with self.clients(at, work, timing) as clients:
                before = {name: processes.processor_seconds(pid[name]) for name in pid}
                found = clients.run(timing.seconds)
                spent = {
                    name: processes.processor_seconds(pid[name]) - before[name]
                    for name in pid
                }
            followers = set(cluster.members("s1")) - {leader}
            roles = {
                "the clients": spent.pop("clients"),
                "the balancer": spent["lb0"],
                "the shard's leader": spent[leader],
                "each follower": statistics.mean(spent[name] for name in followers),
                "all nine processes": sum(spent.values()),
            }
            costs = {
                f"us of processor, {role}": 1e6 * seconds / max(1, len(found.took))
                for role, seconds in roles.items()
            }
            costs["MiB, the shard's leader"] = processes.mebibytes(pid[leader])
            costs["MiB, all nine processes"] = sum(
                map(processes.mebibytes, pids(cluster))
            )
        return replace(found, costs=costs)

    def fail_over(self, kills: int) -> Iterator[float]:
        """Yield the seconds from each SIGKILL of a leader to an acknowledged add."""
        with self.fresh() as cluster:
            for _ in range(kills):
                leader = cluster.wait_for_leader("s1")
                killed = time.perf_counter()
                cluster.processes[leader].kill()
                self._wait_for_add(pause=0.002)
                yield time.perf_counter() - killed
                cluster.kill(leader)
                cluster.start_replica(leader)
                # Do not wait for it to lead again: that delay grows with each kill.
                cluster.wait_until_serving()
                cluster.wait_until_caught_up("s1")
                processes.wait_until_calm(pids(cluster))


class ShopOnPostgreSQL:
    """One cartnet process that stores the shop in PostgreSQL.

    Implements :class:`~tests.benchmark.work.System`.
    """

    workloads = ("add", "read", "order", "sale")

    def __init__(self, folder: Path, shop: BenchmarkShop) -> None:
        self.name = f"{shop.name} on PostgreSQL"
        self._shop, self._nodes = shop, Nodes(folder)
        with self._nodes.filling() as primary, shop.copied() as cluster:
            self._engine = primary.database("shop")
            copied = cluster.tool("copy", "--to", self._engine)
            assert not copied.returncode, copied.stderr
            # Like a new shop, shut out older releases, so that checkouts overlap.
            primary.sql("UPDATE it.machine SET minimum_version = version", "shop")
            primary.sql("VACUUM ANALYZE", "shop")

    def describe(self) -> str:
        return "one process; synced by the primary and one of two standbys"

    def measure(self, work: Work, timing: Timing) -> Load:
        groups = {"lb": 1, "s1": 1}
        with self._nodes.fresh(), self._shop.empty(groups, engine=self._engine) as one:
            one.start_replica("lb0")
            one.wait_for_output("lb0", "serving after")
            with self._shop.clients(port(one, "lb0"), work, timing) as clients:
                return clients.run(timing.seconds)
