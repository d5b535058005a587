"""The files that a release left behind, and what it told those who had shopped there.

``files-0.1.0.tar.xz`` has the folder of a stopped cluster, ``cartnet.ini`` and ``db/``.
In its ``told.json`` are questions, with the answers that the release itself gave once
it had opened these very files again. ``write_files.py`` has made it. It is never
changed: a later release adds its own.
"""

from __future__ import annotations

import json
import socket
import sys
import tarfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from tests.released import clock
from tests.system.clusters import Cluster
from tests.system.customers import TRANSIENT
from tests.system.lines import Line, Lost
from tests.system.waiting import eventually

ARCHIVE: Final = Path(__file__).with_name("files-0.1.0.tar.xz")
TOLD: Final = "told.json"

TURN, *PORTS = range(19_500, 19_515)
"""A cluster's files are for its members' addresses, so these are always the same: below
those that other tests are given. Whoever uses them has the first one."""

FLEETING: Final = frozenset({"message", "revision", "session"})
"""What may be another each time: sentences, log indexes, new tokens."""


@dataclass(frozen=True)
class Question:
    """What was asked, and told.

    :ivar group: whose leader was asked.
    :ivar request: without its id; a write has a key, so that asking changes nothing.
    :ivar answer: without its id, and what is fleeting; of a watch the first event.
    """

    group: str
    request: dict[str, Any]
    answer: dict[str, Any]


@dataclass(frozen=True)
class Told:
    """What is in ``told.json``.

    :ivar stopped_at: when the cluster had stopped, in Unix seconds.
    """

    stopped_at: float
    questions: tuple[Question, ...]


def unpack(folder: Path) -> Told:
    """Put the files into a folder; return what was told of them."""
    with tarfile.open(ARCHIVE) as archive:
        # Python has no filters before 3.11.4, and Debian 12 has 3.11.2.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder)
    told = json.loads((folder / TOLD).read_text("utf-8"))
    questions = tuple(Question(**each) for each in told["questions"])
    return Told(told["stopped_at"], questions)


@contextmanager
def turn() -> Iterator[None]:
    """Have the ports for oneself: of several runs of these tests one waits."""
    with socket.socket() as guard:

        def is_ours() -> bool:
            try:
                guard.bind(("127.0.0.1", TURN))
            except OSError:
                return False
            return True

        eventually(is_ours, f"port {TURN} is free")
        yield


def start(cluster: Cluster, now: float) -> None:
    """Start the whole cluster where it is ``now``, in Unix seconds."""
    wrapper = [sys.executable, clock.__file__, str(now)]
    cluster.start("all", "--role", "all", wrapper=wrapper)
    cluster.wait_until_serving()


# --- Asking --------------------------------------------------------------------------


def answers(
    cluster: Cluster, asked: Iterable[tuple[str, dict[str, Any]]]
) -> list[dict[str, Any]]:
    """Ask the leaders of groups, one question after the other; return what is told."""
    leaders = {group: cluster.wait_for_leader(group) for group in cluster.groups}
    # A balancer answers this once it has its copy of the catalogue: carts need that.
    ask(cluster.addresses[leaders["lb"]], {"call": "watch_inventory", "args": {}})
    return [
        lasting(ask(cluster.addresses[leaders[group]], request))
        for group, request in asked
    ]


def ask(address: str, request: dict[str, Any]) -> dict[str, Any]:
    """Ask on a connection of its own, until there is an answer that stands."""

    def answer() -> dict[str, Any] | None:
        try:
            with Line(address) as line:
                line.request(**request)
                told = line.receive()
                if request["call"] == "watch_inventory" and "ok" in told:
                    told = line.receive()
        except Lost:
            return None
        del told["id"]
        return None if told.get("error", {}).get("code") in TRANSIENT else told

    return eventually(answer, f"an answer to {request}")


def lasting(told: Any) -> Any:
    """Return an answer without what is fleeting."""
    if isinstance(told, dict):
        return {k: lasting(v) for k, v in told.items() if k not in FLEETING}
    return [lasting(each) for each in told] if isinstance(told, list) else told


def as_then(now: Any, then: Any) -> Any:
    """Return of an answer what it had ``then``: later versions may tell more."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {k: as_then(v, then[k]) for k, v in now.items() if k in then}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return [as_then(*both) for both in zip(now, then, strict=True)]
    return now
