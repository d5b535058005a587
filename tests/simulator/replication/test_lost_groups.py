"""A group that loses all its databases does not begin again by itself."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.group import group_id
from cartnet.replication.replica.replica import Replica
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import Killed
from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import DEFAULTS, ScriptedRun

SHARD = ("s1r0", "s1r1", "s1r2")
LONG_ENOUGH_SECONDS = 6
"""Longer than a group takes to form, even if it first waits for a silent witness."""


class LostGroupTests(SynchronousTestCase):
    """A shop with one order, whose only replicated group is the shard."""

    def setUp(self) -> None:
        run = ScriptedRun(1, DEFAULTS, lambda run: None)
        run.open_idle_shop()
        run.call("add_to_cart", item="A", quantity=1)
        self.assertIsNone(run.call("checkout").error)
        run.cluster.run_for(2)
        self.cluster = cluster = run.cluster
        self.hosts = cluster.world.hosts
        # The checkers would take a group that starts empty on purpose for a violation.
        cluster.on_start = cluster.on_step = cluster.on_disk_failure = None
        cluster.world.delivery_observers.clear()
        for host in self.hosts.values():
            host.disk.on_written = host.process.on_step = None

    def lose_disks(self, *names: str) -> None:
        self.cluster.kill(*names)
        for name in names:
            self.hosts[name].disk.erase()

    def stopped(self, name: str) -> str:
        """Assert that a replica's group stays down, and return the reason."""
        self.cluster.run_for(LONG_ENOUGH_SECONDS)
        replica = self.cluster.replicas[name]
        self.assertIsNone(self.cluster.leader(replica.group.name))
        return replica.status().stopped or ""

    def test_one_marker_stops_the_group(self) -> None:
        self.lose_disks("lb0", "it0", "s1r0", "s1r1")
        self.cluster.kill("s1r2")
        self.hosts["s1r2"].disk.wipe()
        self.cluster.allow_empty_start("lb0")
        self.cluster.start()

        self.assertIn("s1r2.has-data shows", self.stopped("s1r2"))
        errors = [line for line in self.cluster.logs.lines if "has stopped" in line]
        self.assertEqual(len(errors), 1)
        self.assertIn("cartnet restore", errors[0])
        self.assertIn("s1.start-empty", errors[0])

    def leader_of_shard(self) -> Replica:
        self.cluster.run_for(LONG_ENOUGH_SECONDS)
        return self.cluster.replicas[self.cluster.leader("s1")]

    def shard_id(self) -> str | None:
        reading = self.leader_of_shard().read(group_id)
        return self.cluster.run_until_complete(reading)

    def test_shard_takes_no_data_until_the_directory_answers(self) -> None:
        """The order in which the hosts return does not matter."""
        self.lose_disks(*SHARD)
        self.cluster.kill("lb0", "it0")
        self.cluster.start(*SHARD)
        self.assertIsNone(self.shard_id())

        self.cluster.start("lb0")
        for _ in range(2):
            self.assertIsNone(self.shard_id())
            self.assertIn("lb0 knows", self.leader_of_shard().status().stopped)
            self.cluster.kill(*SHARD)
            self.cluster.start(*SHARD)

        for name in SHARD:
            self.cluster.allow_empty_start(name)
        self.assertIsNotNone(self.shard_id())
        self.assertIsNone(self.leader_of_shard().status().stopped)
        for name in SHARD:
            markers = [path.name for path in self.hosts[name].disk.markers]
            self.assertEqual(markers, [f"{name}.has-data"])

    def test_new_shard_elects_a_leader_before_the_balancers_start(self) -> None:
        """Scripts start one role after another, and wait for each."""
        self.lose_disks(*self.cluster.topology.names)
        self.cluster.start(*SHARD)
        self.assertIsNone(self.leader_of_shard().status().stopped)

        self.cluster.start("lb0", "it0")
        self.assertIsNotNone(self.shard_id())

    def test_inventory_knows_the_shard(self) -> None:
        self.lose_disks("lb0", *SHARD)
        self.cluster.start("lb0", *SHARD)

        self.assertIn("it0 knows", self.stopped("s1r0"))

    def test_shard_knows_the_other_groups(self) -> None:
        self.lose_disks("lb0", "it0")
        self.cluster.start("lb0", "it0")

        self.assertRegex(self.stopped("lb0"), r"s1r\d knows")
        self.assertRegex(self.stopped("it0"), r"s1r\d knows")

    def test_witness_is_remembered(self) -> None:
        self.lose_disks("it0")
        self.cluster.start("it0")
        self.stopped("it0")
        self.cluster.kill("it0", *SHARD)
        self.cluster.start("it0")

        self.assertIn("it0.has-data shows", self.stopped("it0"))

    def test_starting_empty_applies_once(self) -> None:
        self.lose_disks(*SHARD)
        self.cluster.start(*SHARD)
        for name in SHARD:
            self.assertIn("s1.start-empty", self.stopped(name))
            self.cluster.allow_empty_start(name)
        self.cluster.run_until_serving()
        self.cluster.run_for(2)

        self.cluster.kill(*SHARD)
        for name in SHARD:
            self.hosts[name].disk.wipe()
        self.cluster.start(*SHARD)
        self.assertIn("has-data shows", self.stopped("s1r0"))

    def test_one_replica_rebuilds_without_any_other_group(self) -> None:
        self.lose_disks("s1r1")
        self.cluster.kill("lb0", "it0")
        self.cluster.start("s1r1")

        self.cluster.run_until(
            lambda: self.cluster.is_fully_joined("s1"), seconds_max=10
        )

    def test_new_shop_after_every_disk_is_lost(self) -> None:
        self.lose_disks(*self.cluster.topology.names)
        self.cluster.start()

        self.cluster.run_until_serving()


class RandomFaultTests(SynchronousTestCase):
    def test_files_return(self) -> None:
        """A group that ran without its files for a while goes on as before."""
        assert_reached("lost group", faults=("lost group", "crash"), target=None)


class FirstStartTests(SynchronousTestCase):
    def test_crash_does_not_block_a_new_shop(self) -> None:
        """The power fails at each commit in turn, until the group has a leader."""
        commits = 0
        while self.crash_at_commit(commits):
            commits += 1
        self.assertGreater(commits, 3)

    def crash_at_commit(self, number: int) -> bool:
        """Return whether the replica crashed before its group was serving."""
        cluster = SimulatedCluster(1, DEFAULTS.configuration)
        disk, left = cluster.world.hosts["it0"].disk, [number]

        def crash(sql: str) -> None:
            left[0] -= sql == "COMMIT"
            if left[0] < 0:
                raise Killed(lambda: cluster.kill("it0", power_lost=True))

        disk.before[crash] = None
        cluster.start()
        cluster.run_until(
            lambda: "it0" not in cluster.replicas or bool(cluster.leader("it")),
            seconds_max=5,
        )
        del disk.before[crash]
        if "it0" in cluster.replicas:
            return False
        cluster.start("it0")
        cluster.run_until_serving()
        return True
