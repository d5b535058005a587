"""The workloads, and the interface that each measured system implements."""

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, Protocol

from tests.benchmark.load import Load, Timing


@dataclass(frozen=True)
class Sizes:
    """The amount of data that each load starts with.

    :ivar lines: the number of lines in each user's cart.
    :ivar rows: the number of extra rows of unused carts (one cart and five lines each).
    :ivar shards: the number of cartnet's shards that the users are spread over.
    """

    users: int = 10_000
    items: int = 1_000
    lines: int = 5
    rows: int = 0
    shards: int = 1


@dataclass(frozen=True)
class Work:
    """A workload for ``clients`` connections, each with one request in flight.

    :ivar kind: the operation. An order is three adds and a checkout. A sale is an add
        and a checkout of one item that all clients compete for. A page is the HTML
        page of a random item, and needs ``http``.
    :ivar balancer: send cartnet's requests to a balancer instead of the shard's leader.
    :ivar http: send cartnet's requests over HTTP, to a console in its own process.
    :ivar rate: requests per second for an open loop, or 0 for a closed loop.
    """

    kind: Literal["add", "order", "read", "sale", "page"]
    clients: int
    balancer: bool = False
    rate: float = 0
    http: bool = False


class System(Protocol):
    """A system to benchmark. Its processes run only while it is being measured.

    :ivar workloads: the kinds of work that it supports.
    """

    name: str
    workloads: tuple[str, ...]

    def describe(self) -> str:
        """Return the system's version and its durability guarantee."""

    def measure(self, work: Work, timing: Timing) -> Load:
        """Start on fresh data, run the workload, and stop."""


def copy(source: Path, target: Path) -> None:
    """Replace the folder ``target`` with a copy of ``source``, and sync the disk."""
    shutil.rmtree(target, ignore_errors=True)
    # Unlike copytree, this preserves the owner, which PostgreSQL requires.
    subprocess.run(["cp", "-a", "--reflink=never", source, target], check=True)
    os.sync()
