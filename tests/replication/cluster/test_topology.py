"""Tests of groups, their members and the preferred leader."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.cluster.topology import (
    Group,
    Member,
    Topology,
    group_of_addresses,
    replica_names,
)


class GroupTests(SynchronousTestCase):
    def test_replicas_are_named_by_position(self) -> None:
        self.assertEqual(replica_names("s1", "shard", 3), ("s1r0", "s1r1", "s1r2"))
        self.assertEqual(replica_names("lb", "balancer", 2), ("lb0", "lb1"))
        self.assertEqual(replica_names("it", "inventory", 1), ("it0",))

    def test_preference_is_lexical(self) -> None:
        group = group_of_addresses("s1", "shard", ("h:9000", "h:10000", "h:9001"))

        self.assertEqual(group.preference, ("s1r1", "s1r0", "s1r2"))

    def test_members_hash(self) -> None:
        """The hash depends on the group and its members, but not on their order."""
        a, b = Member("s1r0", "h:1"), Member("s1r1", "h:2")
        group = Group("s1", "shard", (a, b))

        self.assertEqual(group.members_hash, Group("s1", "shard", (b, a)).members_hash)
        for other in (
            Group("s2", "shard", (a, b)),
            Group("s1", "shard", (a,)),
            Group("s1", "shard", (a, Member("s1r1", "h:3"))),
            Group("s1", "shard", (a, Member("s1r2", "h:2"))),
        ):
            self.assertNotEqual(group.members_hash, other.members_hash)

    def test_members_hash_is_stable(self) -> None:
        """The hash is stored in databases and sent in handshakes."""
        group = group_of_addresses("s1", "shard", ("127.0.0.1:5005", "127.0.0.1:5006"))

        self.assertEqual(group.members_hash[:16], "a910a9f1879f644c")

    def test_unknown_member_raises_key_error(self) -> None:
        group = group_of_addresses("it", "inventory", ("h:1",))

        self.assertEqual(group.member("it0"), Member("it0", "h:1"))
        with self.assertRaises(KeyError):
            group.member("it1")


class TopologyTests(SynchronousTestCase):
    topology = Topology(
        "demo",
        (
            group_of_addresses("lb", "balancer", ("h:1",)),
            group_of_addresses("s1", "shard", ("h:2", "h:3")),
            group_of_addresses("s2", "shard", ("h:4",)),
            group_of_addresses("it", "inventory", ("h:5",)),
        ),
    )

    def test_groups_by_kind(self) -> None:
        self.assertEqual(self.topology.balancers.name, "lb")
        self.assertEqual(self.topology.inventory.name, "it")
        self.assertEqual([each.name for each in self.topology.shards], ["s1", "s2"])

    def test_group_of_a_replica(self) -> None:
        """Each replica belongs to one group. An unknown name raises ``KeyError``."""
        self.assertEqual(self.topology.group_of("s1r1").name, "s1")
        self.assertEqual(self.topology.member("s2r0").address, "h:4")
        for unknown in ("s1r2", "s1", "", "lb"):
            with self.assertRaises(KeyError):
                self.topology.group_of(unknown)
        with self.assertRaises(KeyError):
            self.topology.group("s3")
