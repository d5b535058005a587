"""A shop that was killed under load, and the orders that it had acknowledged.

``../killed-VERSION.tar.xz`` has ``db/`` as SIGKILL left it, and ``acknowledged.json``.
The shop ran on three hosts, and the last of them died a few orders before the others.
"""

import json
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec

from tests.released.files import reserved_ports
from tests.released.stored.releases import fixed_ports
from tests.system.clusters import FOUR_GROUPS, ProcessCluster, temporary_cluster

FILE_NAME: Final = "acknowledged.json"
OPERATOR_PASSWORD: Final = "of the operator"
STOCK: Final = 10_000
STEADY, REPRICED = "tea", "mug"
"""The two items of every order. The price of the second kept rising by 1."""

_PRICE_CHANGES: Final = frozenset({"put_item", "change_item"})
_CHECKOUTS: Final = frozenset({"take", "begin_checkout", "finish_checkout"})


class Customer(msgspec.Struct):
    """A customer's session, and each acknowledged order by its idempotency key."""

    session: str
    orders: dict[str, dict[str, Any]] = {}


class Acknowledged(msgspec.Struct):
    """The contents of ``acknowledged.json``.

    :ivar terms: the arguments of every checkout.
    :ivar price: the last acknowledged price of :data:`REPRICED`.
    :ivar killed_at: the Unix time of the kill.
    """

    terms: dict[str, Any]
    customers: list[Customer] = []
    price: int = 1000
    killed_at: int = 0

    @staticmethod
    def read(folder: Path) -> Acknowledged:
        return msgspec.json.decode((folder / FILE_NAME).read_bytes(), type=Acknowledged)


class Progress(NamedTuple):
    """The indexes in a replica's file, and the names of its unapplied commands."""

    applied: int
    last: int
    unapplied: frozenset[str]


@contextmanager
def cluster_in(folder: Path, release: str, extra: str = "") -> Iterator[ProcessCluster]:
    """Configure the killed shop of a release, without its data."""
    lock, *ports = fixed_ports(release)
    extra += f"[operator]\npassword = {OPERATOR_PASSWORD}\n"
    with (
        reserved_ports(lock),
        temporary_cluster(folder, ports=ports, extra=extra) as cluster,
    ):
        yield cluster


def host_options(cluster: ProcessCluster, *hosts: int) -> list[str]:
    """Return the options of a process that runs these members of every group."""
    names = [cluster.members(group)[host] for group in FOUR_GROUPS for host in hosts]
    return [*(f"--replica={name}" for name in names), "--admin", "none"]


def read_progress(path: Path) -> Progress:
    """Read a replica's file. SQLite merges its write-ahead log, so use a copy."""
    with closing(sqlite3.connect(path)) as file:
        (applied,) = file.execute("SELECT applied_index FROM hard_state").fetchone()
        rows = file.execute("SELECT idx, command FROM log ORDER BY idx").fetchall()
    unapplied = set()
    for last, commands in rows:
        for index, entry in enumerate(reversed(commands.split(b"\x1e"))):
            if last - index > applied and (stamped := json.loads(entry)):
                _, command = stamped
                unapplied.add(command["do"])
    return Progress(applied, rows[-1][0], frozenset(unapplied))


def find_weaknesses(folder: Path) -> list[str]:
    """Return the ways in which a data folder is too easy to open."""
    weaknesses = []
    for stem in ("s1r", "s2r", "it"):
        files = [read_progress(folder / f"{stem}{host}.db") for host in range(3)]
        if len({each.applied for each in files}) == 1:
            weaknesses.append(f"the applied indexes of {stem}* are equal")
        if not any(each.unapplied & _CHECKOUTS for each in files):
            weaknesses.append(f"{stem}* have no unapplied checkout")
        if stem == "it" and not any(each.unapplied & _PRICE_CHANGES for each in files):
            weaknesses.append(f"{stem}* have no unapplied price change")
    return weaknesses
