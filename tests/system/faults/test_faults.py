"""Pausing and isolating replicas, and transferring leadership, by admin command."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient

ONE_SHARD = {"lb": 3, "s1": 3, "it": 3}
FEW = {"lb": 1, "s1": 3, "it": 1}
CHAOS = "chaos = yes\n"


class FaultTests(SynchronousTestCase):
    """One hung or unreachable replica does not stop the shop (L1 to L4).

    No data is lost (S1, S6 to S8).
    """

    def test_faults_while_customers_shop(self) -> None:
        """A paused or isolated leader is replaced, and leads again once healed."""
        with temporary_cluster(Path(self.mktemp()), ONE_SHARD, extra=CHAOS) as cluster:
            cluster.start_all()
            with cluster.crowd(4) as crowd:
                self._faults(cluster, "pause", "paused", "resume")
                self._faults(cluster, "isolate", "unreachable", "heal")
                crowd.wait_for_progress()
                crowd.verify()
            for group in cluster.groups:
                cluster.wait_until_caught_up(group)
            cluster.stop()

    def _faults(
        self, cluster: ProcessCluster, begin: str, state: str, end: str
    ) -> None:
        """Inject a fault into each leader, wait for a successor, and heal it."""
        leaders = {group: cluster.members(group)[0] for group in cluster.groups}
        past = {"pause": "paused", "isolate": "isolated"}[begin]
        for group, name in leaders.items():
            self._wait_until_leads(cluster, group, name)
            self.assertEqual(
                cluster.admin_command(f"{begin} {name}"), f"{past} {name}\n"
            )
            self.assertRegex(
                cluster.admin_command("list"), rf"(?m)^{name} +\S+ +{state} +-$"
            )
            self.assertIn("already", cluster.admin_command(f"{begin} {name}"))
        for group, name in leaders.items():
            self._wait_until_replaced(cluster, group, name)
            self.assertEqual(
                cluster.admin_command(f"{end} {name}").split(), [_past_tense(end), name]
            )
            self.assertIn("error: ", cluster.admin_command(f"{end} {name}"))

    def _wait_until_leads(self, cluster: ProcessCluster, group: str, name: str) -> None:
        eventually(lambda: _leader(cluster, group) == name, f"{name} leads")

    def _wait_until_replaced(
        self, cluster: ProcessCluster, group: str, name: str
    ) -> None:
        eventually(
            lambda: _leader(cluster, group) not in (None, name), f"{name} is replaced"
        )

    def test_processes_of_one_replica(self) -> None:
        """Fault commands work on processes that run a single replica."""
        with temporary_cluster(Path(self.mktemp()), FEW, extra=CHAOS) as cluster:
            cluster.start("lb0", "--replica", "lb0")
            for name in ("s1r0", "s1r1", "s1r2", "it0"):
                cluster.start_replica(name)
            cluster.wait_until_serving()
            self._all_commands(cluster)
            cluster.stop()

    def test_child_processes(self) -> None:
        """Fault commands also work on a supervisor's child processes."""
        with temporary_cluster(Path(self.mktemp()), FEW, extra=CHAOS) as cluster:
            cluster.start_all("--processes")
            self._all_commands(cluster)
            cluster.stop()

    def _all_commands(self, cluster: ProcessCluster) -> None:
        cluster.wait_until_leads("s1r0")
        with LineClient(cluster.addresses["s1r2"]) as line:
            line.call("ping")
            self.assertEqual(cluster.admin_command("pause s1r2"), "paused s1r2\n")
            self.assertRegex(
                cluster.admin_command("status s1r2"), r"^s1r2  \S+  paused\n$"
            )
            request_id = line.request("ping", {})
            self.assertEqual(cluster.admin_command("resume s1r2"), "resumed s1r2\n")
            self.assertEqual(line.receive(), {"id": request_id, "ok": {}})
            self.assertEqual(cluster.admin_command("isolate s1r2"), "isolated s1r2\n")
            line.request("ping", {})
            self.assertRegex(
                cluster.admin_command("list"), r"(?m)^s1r2 +\S+ +unreachable +-$"
            )
            self.assertEqual(cluster.admin_command("heal"), "healed s1r2\n")
            self.assertEqual(cluster.admin_command("heal"), "nothing was isolated\n")
            request_id = line.request("ping", {})
            self.assertEqual(line.receive(), {"id": request_id, "ok": {}})
        self._transfers(cluster)
        for fault in ("pause", "isolate"):
            cluster.admin_command(f"{fault} s1r1")
            self.assertIn(
                "error: s1r1 is already running", cluster.admin_command("start s1r1")
            )
            self.assertEqual(cluster.admin_command("kill s1r1"), "killed s1r1\n")
            self.assertEqual(
                cluster.admin_command(f"{fault} s1r1"), "error: s1r1 is dead\n"
            )
            cluster.admin_command("start s1r1")
            # The test has to restart a process that has no supervisor. A supervised
            # child may be slow to respond.
            if "s1r1" in cluster.processes:
                cluster.processes.pop("s1r1").wait()
                cluster.start_replica("s1r1")
            cluster.wait_until_listed("s1r1", "alive")
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
            ada.call("add_to_cart", {"item": "A", "quantity": 2})
        cluster.wait_until_caught_up("s1")

    def _transfers(self, cluster: ProcessCluster) -> None:
        self._wait_until_leads(cluster, "s1", "s1r0")
        self.assertEqual(
            cluster.admin_command("transfer s1 s1r2"), "transferred s1 to s1r2\n"
        )
        self.assertEqual(cluster.admin_command("leader s1"), "s1r2\n")
        for command, error in {
            "transfer s9 s1r0": "no group is called s9; there are lb, s1, it",
            "transfer s1 nobody": "no replica is called nobody",
            "transfer s1 it0": (
                "it0 is not a member of s1; its members are s1r0, s1r1, s1r2"
            ),
            "transfer s1 s1r2": "s1r2 leads s1 already",
            "transfer s1": "usage: transfer GROUP NAME",
            "pause nobody": "no replica is called nobody",
        }.items():
            self.assertEqual(cluster.admin_command(command), f"error: {error}\n")
        self._wait_until_leads(cluster, "s1", "s1r0")
        cluster.admin_command("pause s1r2")
        self.assertEqual(
            cluster.admin_command("transfer s1 s1r2"), "error: s1r2 is paused\n"
        )
        cluster.admin_command("resume s1r2")

    def test_faults_need_chaos_setting(self) -> None:
        """Without ``chaos = yes``, faults are rejected but transfers still work."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 3, "it": 1}
        ) as cluster:
            cluster.start_all()
            for command in ("pause s1r1", "isolate s1r1", "heal s1r1", "heal"):
                reply = cluster.admin_command(command)
                self.assertIn("chaos = yes", reply)
                self.assertTrue(reply.startswith("error: "))
            self.assertEqual(
                cluster.admin_command("resume s1r1"), "error: s1r1 is not paused\n"
            )
            cluster.wait_until_leads("s1r0")
            self.assertIn("transferred", cluster.admin_command("transfer s1 s1r1"))
            cluster.stop()


def _leader(cluster: ProcessCluster, group: str) -> str | None:
    reply = cluster.admin_command(f"leader {group}")
    return None if reply.startswith("error") else reply.strip()


def _past_tense(end: str) -> str:
    return {"resume": "resumed", "heal": "healed"}[end]
