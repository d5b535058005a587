"""Clusters whose processes are replaced one by one by those of the next release."""

from __future__ import annotations

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.rollout import Rollout
from cartnet.verification.simulator.release import load
from cartnet.verification.workload.findings import Tally
from tests.released import source
from tests.simulator.shopper import Shopper

SHARD = ("s1r0", "s1r1", "s1r2")


class UpgradeTests(SynchronousTestCase):
    """Three groups of three, all of the former release at first."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=1, former=load(source()))
        self.cluster.behind.update(self.cluster.topology.names)
        self.cluster.start()
        self.cluster.run_until_serving()

    def change(self, name: str, *, back: bool = False, wiped: bool = False) -> None:
        """End a process, and start the other release's in its place."""
        if name in self.cluster.replicas:
            self.cluster.kill(name)
        if back:
            self.cluster.behind.add(name)
        else:
            self.cluster.behind.discard(name)
        if wiped:
            self.cluster.world.hosts[name].disk.wipe()
        self.cluster.start(name)

    def change_all(self) -> None:
        """Have the new release on the whole shard, and its version spoken."""
        for name in SHARD:
            self.change(name)
        self.until(lambda: self.versions() == [versions.NEWEST] * 3)

    def until(self, condition: Any) -> None:
        self.cluster.run_until(condition, seconds_max=5)

    def versions(self) -> list[int]:
        """What the shard's members speak, as far as they know; all are upgraded."""
        return [self.cluster.replicas[name].version for name in SHARD]

    def said(self, text: str) -> bool:
        return any(text in line for line in self.cluster.logs.lines)

    def test_one_by_one(self) -> None:
        """Customers go on shopping; with its last member a group speaks the next
        version, and a cart is offered what that has."""
        seams = self.cluster.world.host("client").seams
        shopper = Shopper("ada", self.cluster.client(), seams)
        account = {"username": "ada", "password": "password1"}
        self.cluster.do(shopper.surely("create_account", account))
        self.cluster.do(shopper.log_in())

        def shop() -> tuple[Any, Any]:
            item = {"item": "A", "quantity": 1}
            cart = self.cluster.do(shopper.surely("add_to_cart", item))
            return cart, self.cluster.do(shopper.surely("checkout", {}))

        orders = []
        for name in reversed(self.cluster.topology.names):
            cart, order = shop()
            orders.append(order)
            self.assertNotIn("checkout_takes", cart)
            self.change(name)
            self.cluster.run_for(1)

        self.assertEqual(
            {e.version for e in self.cluster.replicas.values()}, {versions.NEWEST}
        )
        self.assertEqual(shop()[0]["checkout_takes"], ["version", "contact"])
        listed = self.cluster.do(shopper.surely("list_orders", {}))["orders"]
        # What becomes of an order is told with it from the new version on.
        for order, told in zip(reversed(orders), listed[1:], strict=True):
            self.assertEqual(order, {name: told[name] for name in order})

    def test_back(self) -> None:
        """The former release refuses a file that the new one has opened. Without it,
        its replica is admitted, as long as its group speaks the former version."""
        self.change("s1r1")
        self.until(lambda: self.cluster.all_count("s1"))

        self.change("s1r1", back=True)
        self.until(lambda: "s1r1" not in self.cluster.replicas)
        self.change("s1r0")
        self.change("s1r1", back=True, wiped=True)

        self.until(lambda: self.cluster.all_count("s1"))
        self.assertTrue(self.said("the new file of s1r1 is admitted"))
        self.assertEqual(self.cluster.replicas["s1r0"].version, versions.FIRST)

    def test_too_late(self) -> None:
        """Once its group speaks the next version, the former release is turned away;
        the new one is let in with the file that this has made."""
        self.change_all()

        self.change("s1r1", back=True, wiped=True)
        self.cluster.run_for(3)
        self.assertFalse(self.cluster.all_count("s1"))
        self.assertTrue(self.said("start s1r1 with cartnet"))
        self.assertFalse(self.said("other members"))

        self.change("s1r1")
        self.until(lambda: self.cluster.all_count("s1"))
        self.assertEqual(self.versions(), [versions.NEWEST] * 3)

    def test_every_way(self) -> None:
        """Whatever happens to a host while it gets the new release, in the end all
        count, and speak its version."""
        tally = Tally()
        rollout = Rollout(self.cluster, tally, lambda told: None)
        for way, name in zip(rollout.ways, self.cluster.topology.names, strict=False):
            rollout.ways[way](name)
            self.cluster.run_for(5)
            rollout.go_on()
            self.assertNotIn(name, self.cluster.behind, way)
        self.cluster.run_for(1)
        rollout.go_back("lb1")
        self.assertEqual(self.cluster.behind, {"lb1", "it1", "it2"})

        rollout.end()
        self.cluster.start(*({*self.cluster.topology.names} - {*self.cluster.replicas}))
        self.until(lambda: all(map(self.cluster.all_count, ("lb", "s1", "it"))))
        self.until(
            lambda: (
                {e.version for e in self.cluster.replicas.values()} == {versions.NEWEST}
            )
        )
        self.assertEqual(
            [*tally.checks], ["S4 a release refuses a file that a later one has opened"]
        )

    def test_an_entry_under_way(self) -> None:
        """Once the entry is in a log it may be committed, however long that takes: from
        then on the former release is turned away."""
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

        goes.go_on()
        self.change("s1r2", back=True, wiped=True)
        self.cluster.run_for(1)
        self.assertEqual(leader.version, versions.FIRST)
        self.assertTrue(self.said("start s1r2 with cartnet"))

        hangs.go_on()
        self.until(lambda: leader.version == versions.NEWEST)

    def test_late_follower(self) -> None:
        """Who hears late that its group was upgraded has let the former release in
        meanwhile. It then turns it away, too, and sends it nothing when it leads."""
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
        self.assertEqual(self.cluster.replicas["s1r1"].version, versions.FIRST)
        disk.go_on()
        self.until(lambda: self.cluster.replicas["s1r1"].version == versions.NEWEST)
        leader.transfer("s1r1")
        self.until(lambda: self.cluster.leader("s1") == "s1r1")
        self.cluster.run_for(3)

        self.assertIn("s1r2", self.cluster.replicas)
