"""Whom a fault may strike."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from random import Random

    from cartnet.replication.cluster.topology import Group
    from cartnet.verification.simulator.cluster import SimulatedCluster

GROUP_MIN: Final = 3
"""In smaller groups one disk is no minority: they stop without it, and say so."""

MEETING_SECONDS: Final = 1.0
"""In which the members of a healed group have met."""


class Victims:
    """The replicas of one group, or of all."""

    def __init__(
        self, cluster: SimulatedCluster, random: Random, target: str | None
    ) -> None:
        self.cluster = cluster
        self.random = random
        self._target = target
        self._risked: set[str] = set()

    @property
    def groups(self) -> list[Group]:
        groups = self.cluster.topology.groups
        return [group for group in groups if self._target in (None, group.name)]

    @property
    def names(self) -> list[str]:
        return [name for group in self.groups for name in group.names]

    def has_all_files(self, group: str) -> bool:
        """Whether none is lost or hurt: of fewer voters it might be no minority."""
        hosts, members = self.cluster.world.hosts, self.cluster.roster(group).members
        is_hurt = any(hosts[name].disk.hurt for name in members)
        if not is_hurt and self.cluster.all_count(group):
            self._risked.discard(group)
        return group not in self._risked

    def any(self) -> str:
        return self.random.choice(self.names)

    def running(self) -> str | None:
        """One that runs and does not hang, if there is one."""
        running = [
            name
            for name in self.names
            if name in self.cluster.replicas
            and not self.cluster.world.hosts[name].process.asleep
        ]
        return self.random.choice(running) if running else None

    def leader(self) -> str | None:
        """The leader of one of the groups, if it has one."""
        return self.cluster.leader(self.random.choice(self.groups).name)

    def spare(self, name: str | None = None) -> str | None:
        """One whose disk may be lost: the group's others all run, and all count.

        :param name: who it has to be; by default anybody.

        They are given time to meet first, so that what it has said is known to them:
        what it said to nobody but those who are away would be lost with it, as with
        any disk.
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
        self.cluster.run_for(MEETING_SECONDS)
        voters = self.cluster.roster(group.name).voters
        is_minority = name in voters and len(voters) >= GROUP_MIN
        if not (is_minority and self.cluster.all_count(group.name)):
            return None
        self._risked.add(group.name)
        return name

    def spares(self) -> list[str]:
        """One such, and at times as many as may be lost at once: two of five."""
        name = self.spare()
        if name is None:
            return []
        others = [
            *self.cluster.roster(self.cluster.topology.group_of(name).name).members
        ]
        others.remove(name)
        more = self.random.randrange(len(others) // 2)
        return [name, *self.random.sample(others, more)]
