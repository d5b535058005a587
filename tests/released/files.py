"""The replica files that release 0.1.0 wrote, and the responses that it gave.

``files-0.1.0.tar.xz`` holds the folder of a stopped cluster: ``cartnet.ini`` and
``db/``. Its ``told.json`` lists requests, with the responses that the release gave
after reopening these files. ``write_files.py`` created the archive. It never changes: a
later release adds its own.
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
"""Fixed ports, because the files record their members' addresses. They lie below the
range that other tests use. The first port serves as a lock on the others.
"""

FLEETING: Final = frozenset({"message", "revision", "session"})
"""Fields that vary between runs: messages, log indexes and new tokens."""


@dataclass(frozen=True)
class Question:
    """A recorded request and its response.

    :ivar group: the group whose leader received the request.
    :ivar request: the request without its id. Writes have an idempotency key, so
        repeating them changes nothing.
    :ivar answer: the response without its id and volatile fields. For a watch, its
        first event.
    """

    group: str
    request: dict[str, Any]
    answer: dict[str, Any]


@dataclass(frozen=True)
class Told:
    """The contents of ``told.json``.

    :ivar stopped_at: the time at which the cluster was stopped, in Unix seconds.
    """

    stopped_at: float
    questions: tuple[Question, ...]


def unpack(folder: Path) -> Told:
    """Unpack the files into a folder, and return the recorded requests."""
    with tarfile.open(ARCHIVE) as archive:
        # Extraction filters need Python 3.11.4, and Debian 12 has 3.11.2.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder)
    told = json.loads((folder / TOLD).read_text("utf-8"))
    questions = tuple(Question(**each) for each in told["questions"])
    return Told(told["stopped_at"], questions)


@contextmanager
def turn() -> Iterator[None]:
    """Reserve the fixed ports, waiting for any concurrent test run to release them."""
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
    """Start the whole cluster with its clock set to ``now``, in Unix seconds."""
    wrapper = [sys.executable, clock.__file__, str(now)]
    cluster.start("all", "--role", "all", wrapper=wrapper)
    cluster.wait_until_serving()


# --- Sending requests ----------------------------------------------------------------


def answers(
    cluster: Cluster, asked: Iterable[tuple[str, dict[str, Any]]]
) -> list[dict[str, Any]]:
    """Send each request to its group's leader in turn, and return the responses."""
    leaders = {group: cluster.wait_for_leader(group) for group in cluster.groups}
    # A balancer answers this once it has cached the catalogue, which carts need.
    ask(cluster.addresses[leaders["lb"]], {"call": "watch_inventory", "args": {}})
    return [
        lasting(ask(cluster.addresses[leaders[group]], request))
        for group, request in asked
    ]


def ask(address: str, request: dict[str, Any]) -> dict[str, Any]:
    """Send a request on a new connection, retrying after transient errors."""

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
    """Return a response without its volatile fields."""
    if isinstance(told, dict):
        return {k: lasting(v) for k, v in told.items() if k not in FLEETING}
    return [lasting(each) for each in told] if isinstance(told, list) else told


def as_then(now: Any, then: Any) -> Any:
    """Return ``now`` without the fields that the older response ``then`` lacks."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {k: as_then(v, then[k]) for k, v in now.items() if k in then}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return [as_then(*both) for both in zip(now, then, strict=True)]
    return now
