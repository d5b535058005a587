"""Network faults."""

from collections.abc import Sequence
from typing import Final

from cartnet.verification.simulator.faults.victims import Victims

AFFECTED_FRACTION: Final = 0.6
"""The fraction of links that a single fault affects."""

RAFT_MESSAGE_PREFIX: Final = b'{"type":'
"""The bytes with which every Raft message starts, and no other message does."""


class NetworkFaults:
    """Injects network faults. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims, customers: Sequence[str]) -> None:
        self._victims = victims
        self._random = victims.random
        self._network = victims.cluster.world.network
        self._cluster = victims.cluster
        self._customers = customers

    def partition(self) -> bool:
        """Split the target replicas into two sides that cannot reach each other."""
        names = self._victims.names
        side = [name for name in names if self._random.random() < 0.4]
        self._network.partition(side, [each for each in names if each not in side])
        return 0 < len(side) < len(names)

    def one_way_cut(self) -> bool:
        """Block either all outgoing or all incoming traffic of one replica."""
        name = self._victims.any()
        others = [each for each in self._victims.names if each != name]
        if self._random.random() < 0.5:
            self._network.cut([name], others)
        else:
            self._network.cut(others, [name])
        return bool(others)

    def partial_cut(self) -> bool:
        """Disconnect two members from each other, but not from the others."""
        group = self._random.choice(self._victims.groups)
        if len(group.members) < 2:
            return False
        one, other = self._random.sample(group.names, 2)
        self._network.partition([one], [other])
        return True

    def bridge(self) -> bool:
        """Split a group into two halves, with one member that can still reach both."""
        names = self._shuffled_group()
        half = len(names) // 2
        self._network.partition(names[:half], names[half + 1 :])
        return half > 0 and len(names) > half + 1

    def ring(self) -> bool:
        """Arrange a group in a ring in which each member reaches only its neighbours.

        In a group of five, every member then sees a different majority.
        """
        names = self._shuffled_group()
        count = len(names)
        for at, one in enumerate(names):
            for beyond in range(2, count - 1):
                self._network.cut([one], [names[(at + beyond) % count]])
        return count > 3

    def _shuffled_group(self) -> list[str]:
        group = self._random.choice(self._victims.groups)
        return self._random.sample(group.names, len(group.names))

    def lossy_link(self) -> bool:
        """Drop random Raft messages between a group's members.

        Raft tolerates lost messages and retransmits. Other traffic is not dropped.
        """
        group = self._random.choice(self._victims.groups)
        loss = self._random.choice((0.02, 0.1, 0.3))
        links = [
            self._network.link(one, other)
            for one in group.names
            for other in group.names
            if one != other and self._random.random() < AFFECTED_FRACTION
        ]
        for link in links:
            link.loss, link.loss_prefix = loss, RAFT_MESSAGE_PREFIX
        return bool(links)

    def client_cut(self) -> bool:
        """Disconnect some customers from some replicas."""
        customers = [each for each in self._customers if self._random.random() < 0.5]
        names = [name for name in self._victims.names if self._random.random() < 0.5]
        self._network.partition(customers, names)
        return bool(customers and names)

    def group_cut(self) -> bool:
        """Disconnect one whole group from another."""
        if len(self._cluster.topology.groups) < 2:
            return False
        one = self._random.choice(self._victims.groups)
        others = [group for group in self._cluster.topology.groups if group is not one]
        self._network.partition(one.names, self._random.choice(others).names)
        return True

    def reset(self) -> bool:
        """Reset some of a replica's connections, losing the data in flight."""
        ends = self._network.transports(self._victims.any())
        for end in ends:
            if self._random.random() < 0.5:
                end.reset()
        return bool(ends)

    def late_connection(self) -> bool:
        """Close a replica's connections on its side only.

        The other side notices late, possibly after the replica has already reconnected.
        """
        name = self._victims.any()
        ends = self._network.transports(name)
        for end in ends:
            link = self._network.link(end.local, end.remote)
            usual, link.delay_mean = link.delay_mean, self._random.uniform(0.1, 2)
            end.close_one_side()
            link.delay_mean = usual
        return bool(ends)

    def slow_link(self) -> bool:
        """Add long, random delays to some of a replica's links.

        Leaders are picked more often, because a leader that learns late about its
        successor is the most likely to give a stale response.
        """
        name = self._victims.any()
        if self._random.random() < 0.5:
            name = self._victims.leader() or name
        delay = self._random.choice((0.01, 0.05, 0.2, 1.0))
        others = [
            other
            for other in self._cluster.topology.names
            if other != name and self._random.random() < AFFECTED_FRACTION
        ]
        for other in others:
            self._network.link(name, other).delay_mean = delay
            if self._random.random() < 0.5:
                self._network.link(other, name).delay_mean = delay
        return bool(others)
