"""Idle clients that use up all file descriptors do not lock out new clients."""

import contextlib
import socket
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.web import api

ONE_EACH = {"lb": 1, "s1": 1, "it": 1}
DESCRIPTORS = 400


class DescriptorTests(SynchronousTestCase):
    """A process with a low limit on open files (L1)."""

    def test_idle_clients(self) -> None:
        """New clients can still connect, and the shortage is logged once."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH, console=True) as cluster:
            start_limited(cluster, f"ulimit -n {DESCRIPTORS}")
            with contextlib.ExitStack() as idle:
                for _ in range(DESCRIPTORS):
                    idle.enter_context(connected(cluster))
                with RetryingClient("ann", cluster.balancers) as ann:
                    ann.sign_up()
                self.assertEqual(cluster.admin_command("leader s1"), "s1r0\n")
                self.assertEqual(len(api(cluster, "GET", "/inventory")["items"]), 3)
            cluster.stop()
            log_text = (cluster.folder / "logs" / "cartnet.log").read_text()
            self.assertEqual(log_text.count(f"of {DESCRIPTORS} file descriptors"), 1)

    def test_soft_limit(self) -> None:
        """The process raises a low soft limit, so no idle client is dropped."""
        with temporary_cluster(Path(self.mktemp()), ONE_EACH) as cluster:
            start_limited(cluster, f"ulimit -S -n {DESCRIPTORS}")
            with contextlib.ExitStack() as idle:
                first = idle.enter_context(connected(cluster))
                for _ in range(DESCRIPTORS):
                    idle.enter_context(connected(cluster))
                with RetryingClient("ann", cluster.balancers) as ann:
                    ann.sign_up()
                first.sendall(b'{"id": 1, "call": "heartbeat"}\n')
                self.assertIn(b'"role":"leader"', first.recv(1_000))
            cluster.stop()


def start_limited(cluster: ProcessCluster, limit: str) -> None:
    """Start the cluster in one process after running the shell command ``limit``."""
    shell = ["sh", "-c", f'{limit} && exec "$@"', "sh"]
    cluster.start("all", "--role", "all", wrapper=shell)
    cluster.wait_until_serving()


def connected(cluster: ProcessCluster) -> socket.socket:
    """Connect to a balancer."""
    host, _, port = cluster.balancers[0].rpartition(":")
    return socket.create_connection((host, int(port)), 10)
