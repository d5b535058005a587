"""Clusters that use host names, with slow or failing DNS."""

import json
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.cluster.address import join, split
from tests.system import resolver
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.storm.cpu_meter import time_limit

GROUPS = {"lb": 1, "s1": 3, "it": 1}
HOSTS = ("here.test", "here.test", "here.test", "away.test", "here.test")
STOP_SECONDS_MAX = 10.0
"""A shutdown takes under five seconds on an idle machine."""


class NamesTests(SynchronousTestCase):
    """A cluster on two hosts that are configured by name."""

    def test_cluster_survives_dns_failures(self) -> None:
        """Names may resolve late or only to IPv6, and hanging lookups block nothing.

        With one host gone and DNS hanging, logins, restarts and shutdown still work.
        """
        folder = Path(self.mktemp())
        with temporary_cluster(
            folder, GROUPS, hosts=HOSTS, secret="a secret"
        ) as cluster:
            self.set_dns(cluster, {"here.test": [], "away.test": []})
            self.start(cluster, "here")
            error = cluster.folder / "here.err"
            eventually(error.read_text, "the process says that it waits")
            self.assertRegex(
                error.read_text(), r"\Acartnet: waiting until .*here\.test .*\n\Z"
            )
            error.write_text("")
            self.set_dns(cluster, {"here.test": ["127.0.0.1"], "away.test": ["::1"]})
            self.start(cluster, "away", "--admin", "none")
            cluster.wait_for_output("here", "serving after")
            balancer = join("127.0.0.1", split(cluster.balancers[0])[1])
            with RetryingClient("ann", [balancer]) as ann:
                ann.sign_up()
                cluster.kill("away")
                self.set_dns(cluster, {})
                for _ in range(20):
                    ann.log_in()
                self.assertEqual(
                    cluster.admin_command("restart s1r1"), "restarted s1r1\n"
                )
                ann.log_in()
            with time_limit(STOP_SECONDS_MAX, cluster.folder):
                cluster.stop()

    def set_dns(self, cluster: ProcessCluster, names: dict[str, list[str]]) -> None:
        """Set the names that resolve. Lookups of all other names hang."""
        path = cluster.folder / "names.json"
        path.with_suffix(".new").write_text(json.dumps(names))
        path.with_suffix(".new").rename(path)

    def start(self, cluster: ProcessCluster, host: str, *options: str) -> None:
        """Start a host's replicas with the fake resolver."""
        wrapper = [sys.executable, resolver.__file__, "names.json"]
        cluster.start(host, "--host", f"{host}.test", *options, wrapper=wrapper)
