"""Measure startup time, durable adds per second and failover on this machine.

Run it with the interpreter in which cartnet is installed::

    python examples/measure.py
    python examples/measure.py --seconds 10 --connections 64 --kills 20

It starts its own clusters in a temporary folder, on free ports of 127.0.0.1, and stops
them afterwards. Each acknowledged add has been synced to disk by a majority of three
processes.
"""

import argparse
import json
import os
import platform
import random
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

from twisted.internet import reactor as _reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.endpoints import TCP4ClientEndpoint
from twisted.internet.protocol import Factory
from twisted.internet.task import react
from twisted.protocols.basic import LineOnlyReceiver

reactor: Any = _reactor
HOST = "127.0.0.1"
USERS = 200
ITEMS = "ABC"
PASSWORD = "correct horse battery"
START_SECONDS_MAX = 60.0


class Cluster:
    """One shard, the balancers and the inventory, three replicas each."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        ports = free_ports(9)
        self.ports = {
            stem: [ports.pop(0) for _ in range(3)] for stem in ("lb", "s1r", "it")
        }
        sections = zip(
            ("balancer", "shard:s1", "inventory"), self.ports.values(), strict=True
        )
        (folder / "cartnet.ini").write_text(
            "[cluster]\nname = measured\n"
            + "".join(
                f"[{section}]\nreplicas = "
                f"{' '.join(f'{HOST}:{p}' for p in group_ports)}\n"
                for section, group_ports in sections
            )
        )
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *options: str) -> None:
        twistd = Path(sys.executable).with_name("twistd")
        with (self.folder / f"{name}.out").open("wb") as out:
            self.processes[name] = subprocess.Popen(
                [str(twistd), "-n", "--pidfile=", "cartnet", *options],
                cwd=self.folder,
                stdout=out,
                stderr=subprocess.STDOUT,
            )

    def start_each(self) -> None:
        """Start one process per replica, and wait until the shop serves."""
        for stem, ports in self.ports.items():
            for n in range(len(ports)):
                self.start(f"{stem}{n}", "--replica", f"{stem}{n}")
        for stem in self.ports:
            wait_for(lambda stem=stem: self.leader(stem), f"a leader of {stem}")
        for port in self.ports["lb"]:
            wait_for(partial(is_serving, port), "serving balancer")

    def leader(self, stem: str) -> str | None:
        """Return the name of the replica that reports itself as leader, if any."""
        for n, port in enumerate(self.ports[stem]):
            with suppress(OSError, ValueError):
                if call_once(port, "heartbeat")["role"] == "leader":
                    return f"{stem}{n}"
        return None

    def port(self, name: str) -> int:
        return self.ports[name[:-1]][int(name[-1])]

    def end(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()


@contextmanager
def temporary_cluster() -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(Path(folder))
        try:
            yield cluster
        finally:
            cluster.end()


def free_ports(count: int) -> list[int]:
    found: list[int] = []
    for port in random.sample(range(20_000, 30_000), 20 * count):
        with socket.socket() as probe, suppress(OSError):
            probe.bind((HOST, port))
            found.append(port)
        if len(found) == count:
            return sorted(found)
    raise SystemExit("too few free ports")


def wait_for(condition: Callable[[], Any], description: str) -> Any:
    deadline = time.monotonic() + START_SECONDS_MAX
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise SystemExit(f"no {description} within {START_SECONDS_MAX:g} s")
        time.sleep(0.005)
    return found


def call_once(
    port: int, call: str, args: dict[str, Any] | None = None, **fields: Any
) -> Any:
    """Make one call on a new connection."""
    with socket.create_connection((HOST, port), 5) as connection:
        request = {"id": 1, "call": call, "args": args or {}, **fields}
        connection.sendall(json.dumps(request).encode() + b"\n")
        response = json.loads(connection.makefile().readline())
    if "error" in response:
        raise ValueError(response["error"])
    return response["ok"]


def is_serving(port: int) -> bool:
    """Return whether a balancer takes calls. A new one must first catch up."""
    with suppress(OSError, ValueError):
        call_once(port, "create_guest")
        return True
    return False


def add(session: str, key: str) -> dict[str, Any]:
    args = {"item": random.choice(ITEMS), "quantity": 1}
    return {
        "id": 1, "call": "add_to_cart", "args": args, "session": session, "key": key
    }  # fmt: skip


class Adder(LineOnlyReceiver):
    """Adds items to carts, one request at a time, until the deadline."""

    delimiter = b"\n"
    MAX_LENGTH = 1 << 20

    def __init__(self, sessions: list[str], until: float) -> None:
        self.sessions = sessions
        self.until = until
        self.seconds: list[float] = []
        self.done: Deferred[list[float]] = Deferred()
        self.name = os.urandom(6).hex()

    def connectionMade(self) -> None:
        self.transport.setTcpNoDelay(True)
        self.send_request()

    def send_request(self) -> None:
        key = f"{self.name}-{len(self.seconds)}"
        self.began = time.perf_counter()
        self.sendLine(json.dumps(add(random.choice(self.sessions), key)).encode())

    def lineReceived(self, line: bytes) -> None:
        if b'"error"' in line:
            raise SystemExit(line.decode())
        self.seconds.append(time.perf_counter() - self.began)
        if time.monotonic() < self.until:
            self.send_request()
        else:
            self.transport.loseConnection()
            self.done.callback(self.seconds)


async def adds(port: int, sessions: list[str], connections: int, seconds: float) -> str:
    """Add to carts on many connections at once, and return a line of results."""
    until = time.monotonic() + seconds
    adders = [Adder(sessions, until) for _ in range(connections)]
    for adder in adders:
        factory = Factory.forProtocol(lambda adder=adder: adder)
        factory.noisy = False
        await TCP4ClientEndpoint(reactor, HOST, port).connect(factory)
    began = time.monotonic()
    results = await gatherResults([adder.done for adder in adders])
    elapsed = time.monotonic() - began
    each = sorted(second for result in results for second in result)
    p50, p99 = each[len(each) // 2], each[len(each) * 99 // 100]
    rate = len(each) / elapsed
    return f"{rate:8,.0f} adds/s   p50 {p50 * 1e3:5.1f} ms   p99 {p99 * 1e3:5.1f} ms"


def log_in(port: int) -> list[str]:
    """Create the users and return their sessions."""
    sessions = []
    for n in range(USERS):
        account = {"username": f"user{n}", "password": PASSWORD}
        call_once(port, "create_account", account)
        sessions.append(call_once(port, "login", account)["session"])
    return sessions


def measure_start() -> None:
    with temporary_cluster() as cluster:
        began = time.monotonic()
        cluster.start("all", "--role", "all", "--admin", "none")
        out = cluster.folder / "all.out"
        wait_for(lambda: "serving" in out.read_text(), "serving line")
        elapsed = time.monotonic() - began
        print(f"start to serving, one process, fresh folder: {elapsed:.2f} s")


async def measure_adds(connections: int, seconds: float) -> None:
    with temporary_cluster() as cluster:
        cluster.start_each()
        sessions = log_in(cluster.ports["lb"][0])
        print(
            f"adds, one process per replica, {USERS} users, one request in flight each:"
        )
        for where in ("s1r", "lb"):
            port = cluster.port(
                wait_for(lambda where=where: cluster.leader(where), where)
            )
            name = {"s1r": "the shard's leader", "lb": "a balancer"}[where]
            for count in (1, connections):
                row = await adds(port, sessions, count, seconds)
                print(f"  {name:18}  {count:3} connections {row}")


def measure_failover(kills: int) -> None:
    """Kill the shard's leader and measure the time until an add is acknowledged."""
    with temporary_cluster() as cluster:
        cluster.start_each()
        port = cluster.ports["lb"][0]
        account = {"username": "user", "password": PASSWORD}
        call_once(port, "create_account", account)
        session = call_once(port, "login", account)["session"]
        waits = []
        for n in range(kills):
            leader = wait_for(lambda: cluster.leader("s1r"), "leader")
            process = cluster.processes[leader]
            process.send_signal(signal.SIGKILL)
            began = time.monotonic()
            while True:
                with suppress(OSError, ValueError):
                    args = {"item": "A", "quantity": 1}
                    call_once(port, "add_to_cart", args, session=session, key=f"k{n}")
                    break
            waits.append(time.monotonic() - began)
            process.wait()
            cluster.start(leader, "--replica", leader)
            wait_for(lambda name=leader: is_follower(cluster, name), "return")
        waits.sort()
        print(
            f"failover, SIGKILL of the shard's leader to the next add, {kills} kills:"
            f" p50 {statistics.median(waits) * 1e3:.0f} ms,"
            f" max {waits[-1] * 1e3:.0f} ms"
        )


def is_follower(cluster: Cluster, name: str) -> bool:
    """Return whether a replica is running, knows the leader and has caught up."""
    with suppress(OSError, ValueError):
        status = call_once(cluster.port(name), "status")
        leader = status["leader"]
        if leader is None:
            return False
        applied = call_once(cluster.port(leader), "status")["applied"]
        return bool(status["applied"] >= applied)
    return False


async def main(_: Any, options: argparse.Namespace) -> None:
    print(f"{platform.platform()}, Python {platform.python_version()},")
    print(f"{os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    measure_start()
    await measure_adds(options.connections, options.seconds)
    measure_failover(options.kills)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Measure a cluster on this machine.")
    parser.add_argument("--connections", type=int, default=64)
    parser.add_argument(
        "--seconds", type=float, default=5, help="the duration of each run of adds"
    )
    parser.add_argument("--kills", type=int, default=20)
    react(main, [parser.parse_args()])
