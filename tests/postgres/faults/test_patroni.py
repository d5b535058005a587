"""Patroni and etcd replace a lost primary while customers shop."""

import json
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path

import pytest

from tests.postgres.processes import OPERATOR, processes
from tests.postgres.server import Server, folder
from tests.system.clusters import free_ports
from tests.system.conditions import eventually
from tests.system.shoppers import ShopperGroup

pytestmark = pytest.mark.skipif(
    not (shutil.which("patroni") and shutil.which("etcd")),
    reason="there is no Patroni or no etcd here",
)


@contextmanager
def started(server: Server, *command: str) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program as the server's user, in the server's directory."""
    with (
        (server.folder / f"{command[0]}-{server.node}.log").open("ab") as log,
        subprocess.Popen(
            command,
            cwd=server.folder,
            user=server.user,
            env={"PATH": os.environ["PATH"], "HOME": str(server.folder)},
            stdout=log,
            stderr=log,
        ) as process,
    ):
        try:
            yield process
        finally:
            process.kill()


class Host:
    """One PostgreSQL server and the Patroni that runs it."""

    def __init__(self, path: Path, name: str, etcd_port: int) -> None:
        port, self._api_port = free_ports(2)
        self.server = Server(path, port, name)
        self._running = ExitStack()
        api, address = f"127.0.0.1:{self._api_port}", f"127.0.0.1:{port}"
        timing = {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}
        settings = {
            "scope": "shop",
            "name": name,
            "restapi": {"listen": api, "connect_address": api},
            "etcd3": {"hosts": f"127.0.0.1:{etcd_port}"},
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": {
                    **timing,
                    "synchronous_mode": True,
                    "postgresql": {"use_pg_rewind": True},
                },
                "initdb": ["data-checksums", "no-sync", {"encoding": "UTF8"}],
            },
            "postgresql": {
                "listen": address,
                "connect_address": address,
                "data_dir": str(path / name),
                "bin_dir": str(self.server.bin),
                "pgpass": str(path / f"{name}.pgpass"),
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
                "parameters": {"unix_socket_directories": str(path), "fsync": "off"},
            },
        }
        (path / f"{name}.yml").write_text(json.dumps(settings))

    def start(self) -> None:
        command = started(self.server, "patroni", f"{self.server.node}.yml")
        self._running.enter_context(command)

    def crash(self) -> None:
        """Kill Patroni and the server together, so that Patroni cannot hand over."""
        self._running.close()
        if self.server.is_running:
            self.server.control("stop", "-m", "immediate")

    def wait_until(self, role: str) -> None:
        def has_role() -> bool:
            connection = HTTPConnection("127.0.0.1", self._api_port)
            with suppress(OSError), closing(connection):
                connection.request("GET", f"/{role}")
                return connection.getresponse().status == 200
            return False

        eventually(has_role, f"{self.server.node} is {role}", 0.2)


@pytest.fixture
def hosts(server: Server) -> Iterator[tuple[Host, Host]]:
    """A primary and its synchronous standby."""
    client_port, peer_port = free_ports(2)
    clients, peers = f"http://127.0.0.1:{client_port}", f"http://127.0.0.1:{peer_port}"
    with folder() as path, ExitStack() as stack:
        primary, standby = (Host(path, name, client_port) for name in ("n0", "n1"))
        etcd = started(
            primary.server,
            "etcd",
            f"--listen-client-urls={clients}",
            f"--advertise-client-urls={clients}",
            f"--listen-peer-urls={peers}",
            f"--initial-advertise-peer-urls={peers}",
            f"--initial-cluster=default={peers}",
        )
        stack.enter_context(etcd)
        for host, role in ((primary, "primary"), (standby, "synchronous")):
            stack.callback(host.crash)
            host.start()
            host.wait_until(role)
        yield primary, standby


def test_automatic_failover(tmp_path: Path, hosts: tuple[Host, Host]) -> None:
    """Nothing acknowledged is lost, and the old primary returns as a standby."""
    primary, standby = hosts
    primary.server.database("shop")
    addresses = ",".join(f"127.0.0.1:{host.server.port}" for host in hosts)
    with processes(tmp_path, f"postgresql://postgres@{addresses}/shop") as cluster:
        crowd = ShopperGroup(cluster.balancers, OPERATOR)
        crowd.open(4)
        try:
            crowd.wait_for_progress()
            primary.crash()
            crashed = time.monotonic()
            standby.wait_until("primary")
            promoted = time.monotonic()
            crowd.wait_for_progress()
            print(
                f"promoted after {promoted - crashed:.1f} s, everybody has ordered"
                f" again {time.monotonic() - promoted:.1f} s later"
            )
            primary.start()
            primary.wait_until("synchronous")
            crowd.wait_for_progress()
            crowd.verify()
        finally:
            crowd.close()
        cluster.check_running()
        assert cluster.logs().count("order numbers are skipped") >= 1
        assert "Traceback" not in cluster.logs()
