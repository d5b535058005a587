"""``--processes``: one supervisor with a child process per replica."""

import os
import signal
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

pytestmark = pytest.mark.usefixtures("cold_starts")

FEW = {"lb": 1, "s1": 3, "it": 1}


class ProcessesTests(SynchronousTestCase):
    """The supervisor controls its children's lifetimes."""

    def test_children_follow_commands_and_supervisor(self) -> None:
        """Admin commands kill and start children, and all exit with the supervisor."""
        with temporary_cluster(Path(self.mktemp()), FEW) as cluster:
            cluster.start_all("--processes")
            first = self._pids(cluster)
            self.assertEqual(len(set(first.values())), len(first))
            self.assertNotIn(cluster.processes["all"].pid, first.values())
            cluster.wait_for_output("all", "serving")
            self.assertEqual(
                cluster.admin_command("list").count("  alive  "), len(first)
            )

            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                leader = cluster.wait_for_leader("s1")
                self.assertEqual(
                    cluster.admin_command(f"kill {leader}"), f"killed {leader}\n"
                )
                self.assertIsNone(cluster.pid(leader))
                self.assertRegex(
                    cluster.admin_command("list"), rf"(?m)^{leader} .* dead +-$"
                )
                ada.call("add_to_cart", {"item": "A", "quantity": 3})
                self.assertEqual(
                    cluster.admin_command(f"start {leader}"), f"started {leader}\n"
                )
                self.assertNotEqual(cluster.pid(leader), first[leader])
                cluster.wait_until_caught_up("s1")

                follower = cluster.members("s1")[-1]
                pid = cluster.pid(follower)
                assert pid is not None
                os.kill(pid, signal.SIGKILL)
                cluster.wait_until_listed(follower, "dead")
                self.assertEqual(
                    cluster.admin_command(f"start {follower}"), f"started {follower}\n"
                )
                cluster.wait_until_caught_up("s1")

                cluster.stop()
                self.assertEqual(self._running_replicas(cluster), [])
                cluster.start_all("--processes")
                order = ada.call("checkout")
                self.assertEqual(order["total"], 300)
                cluster.kill("all")
                eventually(
                    lambda: not self._running_replicas(cluster), "the children end"
                )

    def _pids(self, cluster: ProcessCluster) -> dict[str, int]:
        pids = {name: cluster.pid(name) for name in cluster.addresses}
        return {name: pid for name, pid in pids.items() if pid is not None}

    def _running_replicas(self, cluster: ProcessCluster) -> list[str]:
        return [*self._pids(cluster)]
