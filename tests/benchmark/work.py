"""What all systems are asked for, and what they have in common."""

from __future__ import annotations

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, Protocol

from tests.benchmark.load import Load, Timing


@dataclass(frozen=True)
class Sizes:
    """The data that each load begins with.

    :ivar lines: in each user's cart.
    :ivar rows: of carts that nobody uses, besides: six a cart, with its five lines.
    """

    users: int
    items: int
    lines: int
    rows: int


@dataclass(frozen=True)
class Work:
    """What so many clients do, with one request in flight each.

    :ivar what: an order is three adds and a checkout; a sale is an add and a checkout
        of the one item that everybody wants.
    :ivar balancer: whether cartnet is asked there, and not at the shard's leader.
    :ivar rate: of requests that fall due a second, whatever became of earlier ones;
        0 where each follows the answer to the one before.
    """

    what: Literal["add", "order", "read", "sale"]
    clients: int
    balancer: bool = False
    rate: float = 0


class System(Protocol):
    """Something to measure. Its processes run only while it is measured.

    :ivar does: the kinds of work that it has something like.
    """

    name: str
    does: tuple[str, ...]

    def describe(self) -> str:
        """Say its version, and what an acknowledgement promises."""

    def measure(self, work: Work, timing: Timing) -> Load:
        """Start on fresh data, do the work, and end."""


def copy(source: Path, target: Path) -> None:
    """Put one folder in another's place, and leave the disk nothing to do for it."""
    shutil.rmtree(target, ignore_errors=True)
    # Unlike copytree, this keeps the owner, on which PostgreSQL insists.
    subprocess.run(["cp", "-a", "--reflink=never", source, target], check=True)
    os.sync()
