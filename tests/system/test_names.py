"""Hosts with names, whatever those who know the names do."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.cluster.address import join, split
from tests.system import resolver
from tests.system.clusters import Cluster, running
from tests.system.customers import Customer
from tests.system.waiting import eventually

GROUPS = {"lb": 1, "s1": 3, "it": 1}
HOSTS = ("here.test", "here.test", "here.test", "away.test", "here.test")
STOP_SECONDS_MAX = 10.0
"""A stop takes less than five, on a machine that is not busy."""


class NamesTests(SynchronousTestCase):
    """A cluster on two hosts that are known by their names."""

    def test_names(self) -> None:
        """A host's name may be known later than its process begins, and may stand for
        IPv6 addresses alone. Once one host is gone, and the name server says nothing
        more, others are served, logged in and restarted, and a stop is a stop."""
        folder = Path(self.mktemp())
        with running(folder, GROUPS, hosts=HOSTS, secret="a secret") as cluster:
            self.know(cluster, {"here.test": [], "away.test": []})
            self.start(cluster, "here")
            error = cluster.folder / "here.err"
            eventually(error.read_text, "the process says that it waits")
            self.assertRegex(
                error.read_text(), r"\Acartnet: nobody .* here\.test .*\n\Z"
            )
            error.write_text("")
            self.know(cluster, {"here.test": ["127.0.0.1"], "away.test": ["::1"]})
            self.start(cluster, "away", "--admin", "none")
            cluster.wait_until_says("here", "serving after")
            balancer = join("127.0.0.1", split(cluster.balancers[0])[1])
            with Customer("ann", [balancer]) as ann:
                ann.enter()
                cluster.kill("away")
                self.know(cluster, {})
                for _ in range(20):
                    ann.log_in()
                self.assertEqual(cluster.do("restart s1r1"), "restarted s1r1\n")
                ann.log_in()
            cluster.terminate()
            cluster.processes["here"].wait(STOP_SECONDS_MAX)
            cluster.wait_for_end()

    def know(self, cluster: Cluster, names: dict[str, list[str]]) -> None:
        """Have the name server know these addresses, and be silent of other names."""
        path = cluster.folder / "names.json"
        path.with_suffix(".new").write_text(json.dumps(names))
        path.with_suffix(".new").rename(path)

    def start(self, cluster: Cluster, host: str, *options: str) -> None:
        """Start the replicas of a host, with a name server of ours."""
        wrapper = [sys.executable, resolver.__file__, "names.json"]
        cluster.start(host, "--host", f"{host}.test", *options, wrapper=wrapper)
