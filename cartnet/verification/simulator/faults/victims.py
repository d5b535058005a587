"""Chooses the replicas that a fault is applied to."""

from random import Random
from typing import Final

from cartnet.replication.cluster.topology import Group
from cartnet.verification.simulator.cluster import SimulatedCluster

GROUP_MIN: Final = 3
"""The smallest group that can survive losing a disk. A smaller group stops serving, and
logs the reason.
"""

RECONNECT_SECONDS: Final = 1.0
"""Time for the members of a healed group to reconnect to each other."""


class Victims:
    """Picks replicas at random, from one target group or from the whole cluster."""

    def __init__(
        self, cluster: SimulatedCluster, random: Random, target: str | None
    ) -> None:
        self.cluster = cluster
        self.random = random
        self._target = target
        self._groups_at_risk: set[str] = set()

    @property
    def groups(self) -> list[Group]:
        groups = self.cluster.topology.groups
        return [group for group in groups if self._target in (None, group.name)]

    @property
    def names(self) -> list[str]:
        return [name for group in self.groups for name in group.names]

    def has_all_files(self, group: str) -> bool:
        """Return whether no member of ``group`` has a lost or damaged database file.

        Otherwise it is unsafe to remove a voter: the members with bad files might no
        longer be a minority.
        """
        hosts, members = (
            self.cluster.world.hosts,
            self.cluster.committed_configuration(group).members,
        )
        is_damaged = any(hosts[name].disk.damaged for name in members)
        if not is_damaged and self.cluster.is_fully_joined(group):
            self._groups_at_risk.discard(group)
        return group not in self._groups_at_risk

    def any(self) -> str:
        return self.random.choice(self.names)

    def running(self) -> str | None:
        """Pick a replica that is running and not hung, if there is one."""
        running = [
            name
            for name in self.names
            if name in self.cluster.replicas
            and not self.cluster.world.hosts[name].process.is_hung
        ]
        return self.random.choice(running) if running else None

    def leader(self) -> str | None:
        """Pick a group at random and return its leader, if it has one."""
        return self.cluster.leader(self.random.choice(self.groups).name)

    def faulty_minority(self, group: Group) -> list[str]:
        """Pick as many members as a group can do without, preferring faulty ones.

        Return none if the other members may not be a majority: because the group may be
        forming, changing its members or waiting for one that has lost its file.
        """
        cluster = self.cluster
        if (
            cluster.has_member_changes
            or cluster.old_release is not None
            or group.name in cluster.added_shards
            or not self.has_all_files(group.name)
        ):
            return []

        def count_faults(name: str) -> int:
            replica, link = cluster.replicas.get(name), cluster.world.network.link
            host = cluster.world.hosts[name]
            if replica is None or replica.gate.is_closed or host.process.is_hung:
                return len(group.names)
            return sum(
                bool(link(name, other).cut or link(other, name).cut)
                for other in group.names
            )

        names = self.random.sample(group.names, len(group.names))
        return sorted(names, key=count_faults, reverse=True)[: (len(names) - 1) // 2]

    def expendable(self, name: str | None = None) -> str | None:
        """Pick a replica whose disk can be lost without breaking a guarantee.

        All other members of its group must be running and count towards the quorum. The
        group is first healed and given time to reconnect, because anything that the
        replica sent only to unreachable members would be lost with its disk.

        :param name: the replica to consider; by default a random one.
        :return: its name, or None if losing its disk is not safe now.
        """
        name = name or self.any()
        group = self.cluster.topology.group_of(name)
        if len(group.members) < GROUP_MIN:
            return None
        self.cluster.world.network.heal()
        for member in group.names:
            self.cluster.world.hosts[member].resume()
            if member not in self.cluster.replicas:
                self.cluster.start(member)
        self.cluster.run_for(RECONNECT_SECONDS)
        voters = self.cluster.committed_configuration(group.name).voters
        is_minority = name in voters and len(voters) >= GROUP_MIN
        if not (is_minority and self.cluster.is_fully_joined(group.name)):
            return None
        self._groups_at_risk.add(group.name)
        return name

    def expendable_minority(self) -> list[str]:
        """Pick a minority of one group's replicas that may all lose their disks.

        See :meth:`expendable` for the conditions.
        """
        name = self.expendable()
        if name is None:
            return []
        others = [
            *self.cluster.committed_configuration(
                self.cluster.topology.group_of(name).name
            ).members
        ]
        others.remove(name)
        more = self.random.randrange(len(others) // 2)
        return [name, *self.random.sample(others, more)]
