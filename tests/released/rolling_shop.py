"""Starts processes of two releases in one cluster, and asks about their versions."""

import http.client
import json
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch

from cartnet.base import versions
from cartnet.replication.rpc.handshake import Handshake, Identity
from tests.postgres.server import Server
from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient

PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"
ONE_REPLICA_EACH = {"lb": 1, "s1": 1, "it": 1}


def start(
    cluster: ProcessCluster,
    name: str,
    *options: str,
    code: Path | None = None,
    wrapper: Sequence[str] = (),
) -> None:
    """Start a process of today's code, or of the release in the folder ``code``."""
    cluster.environment = {"PYTHONPATH": str(code)} if code else {}
    cluster.start(name, *options, wrapper=wrapper)
    cluster.environment = {}


def start_replicas(
    cluster: ProcessCluster,
    name: str,
    *replicas: str,
    code: Path | None = None,
    wrapper: Sequence[str] = (),
) -> None:
    """Start a process that has neither a web server nor an admin port."""
    options = [f"--replica={each}" for each in replicas]
    options += ["--console", "none", "--admin", "none"]
    start(cluster, name, *options, code=code, wrapper=wrapper)


def start_host(cluster: ProcessCluster, host: int, code: Path | None = None) -> None:
    """Start one replica of each group. Only the first host has an admin port."""
    options = [f"--replica={cluster.members(group)[host]}" for group in cluster.groups]
    admin = ("--admin", "none") if host else ()
    start(cluster, f"host{host}", *options, *admin, code=code)


def replace_host(cluster: ProcessCluster, host: int, code: Path | None = None) -> None:
    """Restart a host, and wait until it serves."""
    cluster.stop(f"host{host}")
    start_host(cluster, host, code)
    wait_until_started(cluster, f"host{host}")


def wait_until_started(cluster: ProcessCluster, *names: str) -> None:
    """Wait until some processes have said, since their last stop, that they serve."""

    def have_started() -> bool:
        cluster.check_running()
        outputs = (cluster.out(name).rpartition("\nstopped")[2] for name in names)
        return all("serving after" in output for output in outputs)

    eventually(have_started, f"{', '.join(names)} started")


def back_up(cluster: ProcessCluster, name: str, code: Path | None = None) -> str | None:
    """Run ``cartnet backup``, and return its error message if it fails."""
    cluster.environment = {"PYTHONPATH": str(code)} if code else {}
    result = cluster.tool("backup", name)
    cluster.environment = {}
    assert (cluster.folder / name).exists() == (result.returncode == 0)
    return result.stderr if result.returncode else None


def buy(address: str) -> dict[str, Any]:
    """Order two units as a guest, and return the order."""
    with RetryingClient("", [address]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 2})
        contact = {"email": "guest@example.org"}
        return guest.call("checkout", {"contact": contact})


def get(port: int, path: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", port, CONDITION_SECONDS_MAX)
    with closing(connection):
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def wait_for_readiness(port: int, status: int) -> None:
    eventually(lambda: get(port, "/readyz")[0] == status, f"/readyz is {status}", 0.1)


class ClusterClient:
    """A connection to one replica, which has begun a web server's handshake.

    :param speaks: the newest format version that it claims to support.
    :ivar refusal: the replica's reason for ending the handshake, if it has.
    """

    def __init__(self, address: str, speaks: int = versions.NEWEST) -> None:
        identity = Identity(cluster="test", replica="console", purpose="client")
        with patch.object(versions, "NEWEST", speaks):
            self._handshake = Handshake(
                "dialer", lambda: identity, "challenge", (b"",), lambda _: None
            )
        self.line = LineClient(address)
        self.refusal: str | None = None
        self._proof = self._exchange(self._handshake.start())

    def finish(self) -> ClusterClient:
        if self.refusal is None:
            self._exchange(self._proof)
        return self

    def _exchange(self, line: bytes) -> Any:
        self.line.send(line + b"\n")
        reply = self.line.receive()
        if "error" in reply:
            self.refusal = reply["error"]["message"]
            return None
        return self._handshake.receive(json.dumps(reply, separators=",:").encode())

    def close(self) -> None:
        self.line.close()


def ask_replica(cluster: ProcessCluster, name: str, call: str) -> dict[str, Any]:
    """Make a call that only the cluster's own processes may make."""
    with closing(ClusterClient(cluster.addresses[name]).finish()) as client:
        return client.line.call(call)


def replica_minimums(cluster: ProcessCluster, *names: str) -> set[int]:
    """Return the minimum versions that the named replicas, or all, have applied."""
    return {
        ask_replica(cluster, name, "get_versions")["minimum"]
        for name in names or cluster.addresses
    }


def database_minimums(server: Server, database: str) -> set[int]:
    """Return the minimum versions of the groups in a database."""
    queries = (f"SELECT minimum_version FROM {g}.machine;" for g in ONE_REPLICA_EACH)
    return set(map(int, server.sql("".join(queries), database).split()))
