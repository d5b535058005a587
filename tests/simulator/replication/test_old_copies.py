"""Real replicas that are started on old copies of their files (S1)."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.links import RAFT_MESSAGE_PREFIX
from tests.simulator.assertions import assert_reached
from tests.simulator.shopper import Shopper

REBUILDS = "discards its database and rebuilds"
NAMES = ("s1r0", "s1r1", "s1r2")


class OldCopyTests(SynchronousTestCase):
    """The file of s1r2 is replaced by an older copy."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=3)
        self.cluster.start()
        self.cluster.run_until_serving()
        self.host = self.cluster.world.host("client")
        self.disk = self.cluster.world.hosts["s1r2"].disk
        self.cluster.run_for(1)
        self.cluster.kill("s1r2")
        self.copy = self.disk.copy()
        self.cluster.start("s1r2")
        self.cluster.run_for(2)

    def log_lines(self, name: str, part: str) -> list[str]:
        return [
            line
            for line in self.cluster.logs.lines
            if f" {name} term=" in line and part in line
        ]

    def assert_rebuilt(self) -> None:
        """Assert that s1r2 detects the old copy, is rebuilt, and is admitted again."""
        self.cluster.run_until(
            lambda: bool(self.log_lines("s1r2", "registered the new file of s1r2")),
            seconds_max=10,
        )
        (line,) = self.log_lines("s1r2", REBUILDS)
        self.assertIn("old copy", line)

    def test_all_have_restarted(self) -> None:
        """The old copy is detected even after all replicas have restarted."""
        self.cluster.kill(*NAMES)
        self.disk.restore(self.copy)
        self.cluster.start(*NAMES)

        self.assert_rebuilt()

    def test_one_peer_detects_it(self) -> None:
        """One peer suffices to detect the copy, so its vote elects no stale leader."""
        self.cluster.kill("s1r1")
        shopper = Shopper("ada", self.cluster.client(), self.host.environment)
        account = {"username": "ada", "password": "password1"}
        self.cluster.run_until_complete(
            shopper.call_with_retry("create_account", account)
        )
        self.cluster.kill("s1r0", "s1r2")
        self.disk.restore(self.copy)
        self.cluster.start("s1r1", "s1r2")
        self.cluster.run_for(10)

        self.assertIsNone(self.cluster.leader("s1"))
        self.assertEqual(len(self.log_lines("s1r2", REBUILDS)), 1)
        self.cluster.start("s1r0")
        self.assert_rebuilt()
        self.cluster.run_until_complete(shopper.log_in())

    def test_copy_of_a_file_that_was_replaced(self) -> None:
        """A copy of a file that has since been replaced is never admitted again."""
        remembering = self.cluster.world.hosts["s1r0"].disk
        self.cluster.kill("s1r0")
        copy = remembering.copy()
        self.cluster.start("s1r0")
        self.cluster.kill("s1r2")
        self.disk.wipe()
        self.cluster.start("s1r2")
        self.run_until_admitted()
        self.cluster.kill("s1r2")
        self.disk.restore(self.copy)
        self.cluster.start("s1r2")
        self.cluster.run_for(5)
        self.run_until_admitted()
        self.cluster.kill("s1r0")
        remembering.restore(copy)
        self.cluster.start("s1r0")
        self.cluster.run_for(10)

        (line,) = self.log_lines("s1r2", REBUILDS)
        self.assertIn("registered another database file", line)
        self.assertEqual(self.log_lines("s1r1", "has stopped"), [])
        self.assertIsNotNone(self.cluster.leader("s1"))

    def test_replaced_file_does_not_count(self) -> None:
        """Peers do not count a replaced file, whatever its replica believes."""
        self.cluster.kill("s1r2")
        self.disk.wipe()
        self.cluster.start("s1r2")
        self.run_until_admitted()
        self.assertTrue(self.cluster.is_fully_joined("s1"))
        self.cluster.kill("s1r2")
        self.disk.restore(self.copy)
        for other in ("s1r0", "s1r1"):
            link = self.cluster.world.network.link(other, "s1r2")
            link.loss, link.loss_prefix = 1.0, RAFT_MESSAGE_PREFIX
        self.cluster.start("s1r2")
        self.cluster.run_for(2)

        raft = self.cluster.replicas["s1r2"].raft
        assert raft is not None
        self.assertTrue(raft.admitted)
        self.assertFalse(self.cluster.is_fully_joined("s1"))

    def run_until_admitted(self) -> None:
        def admitted() -> bool:
            raft = self.cluster.replicas["s1r2"].raft
            return raft is not None and raft.admitted

        self.cluster.run_until(admitted, seconds_max=10)
        self.cluster.run_for(1)

    def test_all_files_together(self) -> None:
        """Restoring all of a group's files together is not treated as an old copy."""
        self.cluster.kill(*NAMES)
        disks = [self.cluster.world.hosts[name].disk for name in NAMES]
        copies = [disk.copy() for disk in disks]
        self.cluster.start(*NAMES)
        self.cluster.run_until_serving()
        self.cluster.run_for(2)
        self.cluster.kill(*NAMES)
        for disk, copy in zip(disks, copies, strict=True):
            disk.restore(copy)

        self.cluster.start(*NAMES)
        self.cluster.run_until_serving()
        self.cluster.run_for(2)

        for name in NAMES:
            self.assertEqual(self.log_lines(name, REBUILDS), [])

    def test_restarts(self) -> None:
        """Repeated restarts and power cuts are not mistaken for an old copy."""
        for number in range(5):
            self.cluster.kill("s1r2", power_lost=number % 2 == 0)
            self.cluster.start("s1r2")
            self.cluster.run_for(number / 10)

        self.cluster.run_for(2)
        self.assertEqual(self.log_lines("s1r2", REBUILDS), [])
        role = self.cluster.replicas["s1r2"].status().role
        self.assertEqual(role, "follower")

    def test_with_other_faults(self) -> None:
        """Old copies lose no data when combined with other random faults."""
        assert_reached(
            "old copy",
            "an old copy was detected",
            seeds_min=2,
            faults=("old copy", "wiped disk", "crash", "power cut", "partition"),
            pause_seconds=0.3,
            sizes={"lb": 3, "s1": 3, "it": 3},
            target=None,
        )
