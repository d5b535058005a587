"""Test processes that run in parallel never get the same port."""

import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.released import files
from tests.released.stored import releases, shop
from tests.system import clusters
from tests.system.clusters import PORTS, free_ports

ROOT = Path(__file__).parents[2]

TAKER = """
import sys
from pathlib import Path
from tests.system import clusters, machines

clusters.PORT_LOCKS = Path(sys.argv[1])
clusters._untried_ports = map(int, sys.argv[2:])
with machines.connected(1) as network:
    for line in sys.stdin:
        take = clusters.free_ports
        print(*network.machines[0].call(take, int(line)), flush=True)
"""
"""Takes as many ports as each line of input says. It does so on a simulated machine,
whose sockets no other process can see.
"""

WAITER = """
import sys
from tests.released.files import reserved_ports
from tests.system import conditions

conditions.CONDITION_SECONDS_MAX = 0
print("waiting", flush=True)
with reserved_ports(int(sys.argv[1])):
    print("locked")
"""


@contextmanager
def taker(locks: Path, ports: list[int]) -> Iterator[subprocess.Popen[str]]:
    """Run a process that tries these ports in this order, and binds none of them."""
    with subprocess.Popen(
        [sys.executable, "-c", TAKER, locks, *map(str, ports)],
        cwd=ROOT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as process:
        yield process


def take(processes: list[subprocess.Popen[str]], count: int) -> list[int]:
    """Return the ports that the processes take when they all ask at the same time."""
    for process in processes:
        print(count, file=process.stdin, flush=True)
    return [int(port) for each in processes for port in each.stdout.readline().split()]


def test_processes_that_compete_for_ports_get_different_ones(tmp_path: Path) -> None:
    ports = free_ports(120)
    with ExitStack() as stack:
        takers = [
            stack.enter_context(taker(tmp_path / "locks", ports)) for _ in range(12)
        ]

        taken = take(takers, 5) + take(takers, 5)

    assert sorted(taken) == ports


def test_ports_are_reserved_until_their_process_is_killed(tmp_path: Path) -> None:
    ports, locks = free_ports(2), tmp_path / "locks"
    with (
        taker(locks, ports) as first,
        taker(locks, ports) as second,
        taker(locks, ports) as third,
    ):
        assert take([first], 1) == ports[:1]
        assert take([second], 1) == ports[1:]

        first.kill()
        first.wait()

        assert take([third], 1) == ports[:1]


def test_port_of_another_program_is_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    bound, unbound = free_ports(2)
    monkeypatch.setattr(clusters, "_untried_ports", iter([bound, unbound]))
    with socket.create_server(("127.0.0.1", bound)):
        assert free_ports(1) == [unbound]
        with pytest.raises(AssertionError, match="used up their ports"):
            free_ports(1)


def test_process_waits_for_fixed_ports_without_a_timeout() -> None:
    (port,) = free_ports(1)
    command = [sys.executable, "-c", WAITER, str(port)]
    with ExitStack() as lock:
        lock.enter_context(files.reserved_ports(port))
        with (
            subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE) as waiter,
            lock,
        ):
            assert waiter.stdout.readline() == b"waiting\n"
            with pytest.raises(subprocess.TimeoutExpired):
                waiter.wait(0.5)

            lock.close()

            assert waiter.stdout.readline() == b"locked\n"


def test_fixed_ports_are_left_out() -> None:
    fixed = {files.LOCK_PORT, *files.PORTS}
    fixed |= {shop.LOCK_PORT, shop.ADDED_SHARD_PORT, shop.WEBHOOK_PORT}
    fixed.update(*map(releases.fixed_ports, releases.FORMATS))

    assert fixed.isdisjoint(PORTS)
