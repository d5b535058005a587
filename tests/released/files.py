"""The replica files that release 0.1.0 wrote, and the responses that it gave.

``files-0.1.0.tar.xz`` holds the folder of a stopped cluster: ``cartnet.ini`` and
``db/``. Its ``told.json`` lists requests, with the responses that the release gave
after reopening these files. The archive never changes.
"""

import json
import socket
import sys
import tarfile
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from tests.released import clock
from tests.released.comparison import has_only_new_names
from tests.system.clusters import ProcessCluster
from tests.system.conditions import POLL_SECONDS_MAX, eventually
from tests.system.customers import TRANSIENT
from tests.system.line_clients import LineClient, NoResponse

ARCHIVE: Final = Path(__file__).with_name("files-0.1.0.tar.xz")
RECORDING_FILE: Final = "told.json"

LOCK_PORT, *PORTS = range(19_500, 19_515)
"""Fixed ports, because the files record their members' addresses. They lie outside the
range that other tests use. The first port serves as a lock on the others.
"""

VOLATILE_FIELDS: Final = frozenset({"message", "revision", "session"})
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
class Recording:
    """The contents of ``told.json``.

    :ivar stopped_at: the time at which the cluster was stopped, in Unix seconds.
    """

    stopped_at: float
    questions: tuple[Question, ...]


def unpack(folder: Path) -> Recording:
    """Unpack the files into a folder, and return the recorded requests."""
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(folder)
    recording = json.loads((folder / RECORDING_FILE).read_text("utf-8"))
    questions = tuple(Question(**each) for each in recording["questions"])
    return Recording(recording["stopped_at"], questions)


@contextmanager
def reserved_ports(lock_port: int = LOCK_PORT) -> Iterator[None]:
    """Reserve fixed ports, waiting for any concurrent test run to release them."""
    with socket.socket() as guard:

        def is_ours() -> bool:
            try:
                guard.bind(("127.0.0.1", lock_port))
            except OSError:
                return False
            return True

        # There is no timeout, because several long tests may be ahead of this one.
        while not is_ours():
            time.sleep(POLL_SECONDS_MAX)
        yield


def start(cluster: ProcessCluster, now: float) -> None:
    """Start the whole cluster with its clock set to ``now``, in Unix seconds."""
    wrapper = [sys.executable, clock.__file__, str(now)]
    cluster.start("all", "--role", "all", wrapper=wrapper)
    cluster.wait_until_serving()


# --- Sending requests ----------------------------------------------------------------


def responses_to(
    cluster: ProcessCluster, requests: Iterable[tuple[str, dict[str, Any]]]
) -> list[dict[str, Any]]:
    """Send each request to its group's leader in turn, and return the responses."""
    leaders = {group: cluster.wait_for_leader(group) for group in cluster.groups}
    # A balancer answers this once it has cached the catalogue, which carts need.
    send_with_retry(
        cluster.addresses[leaders["lb"]], {"call": "watch_inventory", "args": {}}
    )
    return [
        without_volatile(send_with_retry(cluster.addresses[leaders[group]], request))
        for group, request in requests
    ]


def send_with_retry(address: str, request: dict[str, Any]) -> dict[str, Any]:
    """Send a request on a new connection, retrying after transient errors."""

    def attempt() -> dict[str, Any] | None:
        try:
            with LineClient(address) as line:
                line.request(**request)
                response = line.receive()
                if request["call"] == "watch_inventory" and "ok" in response:
                    response = line.receive()
        except NoResponse:
            return None
        del response["id"]
        return None if response.get("error", {}).get("code") in TRANSIENT else response

    return eventually(attempt, f"an answer to {request}")


def without_volatile(value: Any) -> Any:
    """Return a response without its volatile fields."""
    if isinstance(value, dict):
        return {
            k: without_volatile(v) for k, v in value.items() if k not in VOLATILE_FIELDS
        }
    return (
        [without_volatile(each) for each in value] if isinstance(value, list) else value
    )


def without_new_fields(now: Any, then: Any, key: str = "") -> Any:
    """Return ``now`` without the fields and names that the older ``then`` lacks."""
    if has_only_new_names(key, then, now):
        return then
    if isinstance(now, dict) and isinstance(then, dict):
        return {
            k: without_new_fields(v, then[k], k) for k, v in now.items() if k in then
        }
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return [without_new_fields(*both) for both in zip(now, then, strict=True)]
    return now
