"""Clusters whose processes are replaced one by one by those of the next release."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.rollout import Rollout
from cartnet.verification.simulator.release import load
from cartnet.verification.workload.findings import Tally
from tests.released import LATEST, source
from tests.simulator.shopper import Shopper

SHARD = ("s1r0", "s1r1", "s1r2")


class UpgradeTests(SynchronousTestCase):
    """Three groups of three, which all start with the previous release."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=1, old_release=load(source(LATEST)))
        self.cluster.old_hosts.update(self.cluster.topology.names)
        self.cluster.start()
        replicas = self.cluster.replicas.values()
        self.until(lambda: {e.version for e in replicas} == {versions.OLDEST_SERVED})

    def change(self, name: str, *, back: bool = False, wiped: bool = False) -> None:
        """Restart a replica with the new release, or with the old one if ``back``."""
        if name in self.cluster.replicas:
            self.cluster.kill(name)
        if back:
            self.cluster.old_hosts.add(name)
        else:
            self.cluster.old_hosts.discard(name)
        if wiped:
            self.cluster.world.hosts[name].disk.wipe()
        self.cluster.start(name)

    def change_all(self) -> None:
        """Upgrade the whole shard, and wait for the new format version."""
        for name in SHARD:
            self.change(name)
        self.until(lambda: self.versions() == [versions.NEWEST] * 3)

    def until(self, condition: Any) -> None:
        self.cluster.run_until(condition, seconds_max=5)

    def versions(self) -> list[int]:
        """Return the format version that each member of the shard has applied."""
        return [self.cluster.replicas[name].version for name in SHARD]

    def was_logged(self, text: str) -> bool:
        return any(text in line for line in self.cluster.logs.lines)

    def test_one_by_one(self) -> None:
        """Shopping continues, and the format rises after the last member."""
        environment = self.cluster.world.host("client").environment
        shopper = Shopper("ada", self.cluster.client(), environment)
        account = {"username": "ada", "password": "password1"}
        self.cluster.run_until_complete(
            shopper.call_with_retry("create_account", account)
        )
        self.cluster.run_until_complete(shopper.log_in())

        def shop() -> Any:
            item = {"item": "A", "quantity": 1}
            self.cluster.run_until_complete(
                shopper.call_with_retry("add_to_cart", item)
            )
            return self.cluster.run_until_complete(
                shopper.call_with_retry("checkout", {})
            )

        orders = []
        for name in reversed(self.cluster.topology.names):
            orders.append(shop())
            self.assertEqual(
                self.cluster.replicas[name].version, versions.OLDEST_SERVED
            )
            self.change(name)
            self.cluster.run_for(1)

        self.assertEqual(
            {e.version for e in self.cluster.replicas.values()}, {versions.NEWEST}
        )
        shop()
        listed = self.cluster.run_until_complete(
            shopper.call_with_retry("list_orders", {})
        )["orders"]
        # The new version may add fields to orders, so compare only the old ones.
        for order, listed_order in zip(reversed(orders), listed[1:], strict=True):
            self.assertEqual(order, {name: listed_order[name] for name in order})

    def test_downgrade(self) -> None:
        """A downgrade needs an empty file, and works until the group is upgraded."""
        self.change("s1r1")
        self.until(lambda: self.cluster.is_fully_joined("s1"))

        self.change("s1r1", back=True)
        self.until(lambda: "s1r1" not in self.cluster.replicas)
        self.change("s1r0")
        self.change("s1r1", back=True, wiped=True)

        self.until(lambda: self.cluster.is_fully_joined("s1"))
        self.assertTrue(self.was_logged("registered the new file of s1r1"))
        self.assertEqual(self.cluster.replicas["s1r0"].version, versions.OLDEST_SERVED)

    def test_downgrade_after_upgrade(self) -> None:
        """After the upgrade the old release is rejected, but the new one can use its
        file.
        """
        self.change_all()

        self.change("s1r1", back=True, wiped=True)
        self.cluster.run_for(3)
        self.assertFalse(self.cluster.is_fully_joined("s1"))
        self.assertTrue(self.was_logged("start s1r1 with cartnet"))
        self.assertFalse(self.was_logged("members of group"))

        self.change("s1r1")
        self.until(lambda: self.cluster.is_fully_joined("s1"))
        self.assertEqual(self.versions(), [versions.NEWEST] * 3)

    def test_every_rollout_scenario(self) -> None:
        """Every rollout scenario ends with all replicas admitted and upgraded."""
        tally = Tally()
        rollout = Rollout(self.cluster, tally, lambda line: None)
        for way, name in zip(
            rollout.methods, self.cluster.topology.names, strict=False
        ):
            rollout.methods[way](name)
            self.cluster.run_for(5)
            rollout.run_due_actions()
            self.assertNotIn(name, self.cluster.old_hosts, way)
        self.cluster.run_for(1)
        rollout.downgrade("lb1")
        self.assertEqual(self.cluster.old_hosts, {"lb1", "it1", "it2"})

        rollout.end()
        self.cluster.start(*({*self.cluster.topology.names} - {*self.cluster.replicas}))
        self.until(lambda: all(map(self.cluster.is_fully_joined, ("lb", "s1", "it"))))
        self.until(
            lambda: (
                {e.version for e in self.cluster.replicas.values()} == {versions.NEWEST}
            )
        )
        self.assertEqual(
            [*tally.checks], ["S4 a release refuses a file that a later one has opened"]
        )

    def test_only_a_late_downgrade_shuts_a_host_out(self) -> None:
        """A host is excused from joining only while its group must refuse it."""
        rollout = Rollout(self.cluster, Tally(), lambda line: None)

        def list_shut_out() -> list[str]:
            return [*filter(rollout.is_shut_out, self.cluster.topology.names)]

        self.change("s1r1")
        rollout.downgrade("s1r1")
        self.assertIn("s1r1", self.cluster.old_hosts)
        self.assertEqual(list_shut_out(), [])

        self.until(lambda: self.cluster.is_fully_joined("s1"))
        self.change_all()
        self.assertEqual(list_shut_out(), [])

        rollout.downgrade("s1r0")
        self.assertEqual(list_shut_out(), ["s1r0"])

        self.change("s1r0")
        self.change("s1r2", back=True, wiped=True)  # Not one of the rollout's steps.
        self.assertEqual(list_shut_out(), [])

    def test_uncommitted_upgrade_entry(self) -> None:
        """The old release is rejected as soon as the upgrade entry is in the log."""
        self.change("s1r0")
        self.change("s1r1")
        leader = self.cluster.replicas["s1r0"]
        self.until(lambda: [*leader.status().awaited] == ["s1r2"])
        hangs, goes = (self.cluster.world.hosts[name].disk for name in SHARD[1:])
        self.change("s1r2")
        self.until(lambda: not leader.status().awaited)
        hangs.stall(20)
        goes.stall(20)
        self.cluster.run_for(1)
        self.cluster.kill("s1r2")
        self.cluster.run_for(5)

        goes.end_stall()
        self.change("s1r2", back=True, wiped=True)
        self.cluster.run_for(1)
        self.assertEqual(leader.version, versions.OLDEST_SERVED)
        self.assertTrue(self.was_logged("start s1r2 with cartnet"))

        hangs.end_stall()
        self.until(lambda: leader.version == versions.NEWEST)

    def test_late_follower(self) -> None:
        """A follower that applies the upgrade late then disconnects an old peer."""
        self.change("s1r0")
        self.change("s1r1")
        leader = self.cluster.replicas["s1r0"]
        self.until(lambda: [*leader.status().awaited] == ["s1r2"])
        disk = self.cluster.world.hosts["s1r1"].disk
        self.change("s1r2")
        self.until(lambda: not leader.status().awaited)
        disk.stall(3)
        self.until(lambda: leader.version == versions.NEWEST)

        self.change("s1r2", back=True, wiped=True)
        self.cluster.run_for(0.5)
        self.assertEqual(self.cluster.replicas["s1r1"].version, versions.OLDEST_SERVED)
        disk.end_stall()
        self.until(lambda: self.cluster.replicas["s1r1"].version == versions.NEWEST)
        leader.transfer("s1r1")
        self.until(lambda: self.cluster.leader("s1") == "s1r1")
        self.cluster.run_for(3)

        self.assertIn("s1r2", self.cluster.replicas)
