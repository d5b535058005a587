"""Tracks the current members of each group.

The logs determine who is a member. Addresses in the configuration file take precedence
over those in the logs.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

import msgspec

from cartnet.replication.cluster.topology import Group, Member, Topology, place_of

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping


class Seats(msgspec.Struct, frozen=True):
    """A group's members, as reported by one of its replicas.

    :ivar members: the address of each voter and learner, by name; empty if unknown.
    :ivar places: the number of replica names ever assigned.
    :ivar index: the log index of this configuration; 0 for the bootstrap members.
    :ivar epoch: increases with each ``cartnet recover``.
    """

    members: dict[str, str]
    learners: tuple[str, ...]
    places: int
    index: int
    epoch: int


class Book:
    """One process's in-memory view of all groups' members. It only moves forward.

    :ivar configured: the groups as listed in the configuration file.
    :ivar topology: the groups as currently known; replaced on each change.
    :ivar combined: ``topology`` plus the replicas that only the file lists.
    :ivar request_refresh: a hook that polls a group for its members at once. By default
        it does nothing.
    """

    def __init__(self, topology: Topology) -> None:
        self.filed = self.topology = self.everyone = topology
        self.doubt: Callable[[str], None] = lambda group: None
        self._seats: dict[str, Seats] = {}
        self._filed = {name: topology.member(name).address for name in topology.names}
        self._addresses = dict(self._filed)
        # Never pruned, because an address without a name would be dialled without TLS.
        self._names = {address: name for name, address in self._filed.items()}
        self._watchers: dict[object, Callable[[], None]] = {}

    def seats(self, group: str) -> Seats | None:
        """Return the newest membership report for ``group``, if there is one."""
        return self._seats.get(group)

    def learn(self, group: str, seats: Seats) -> None:
        """Record a membership report for ``group`` if it is newer than the last."""
        known = self._seats.get(group)
        if known and (seats.epoch, seats.index) <= (known.epoch, known.index):
            return
        self._seats[group] = seats
        found = {name: self.note(name, at) for name, at in seats.members.items()}
        filed = self.filed.group(group)
        named = {member.name: member.address for member in filed.members}
        self.topology = self.topology.having(_seated(filed, found, seats))
        self.everyone = self.everyone.having(_seated(filed, named | found, seats))
        for changed in list(self._watchers.values()):
            changed()

    def note(self, name: str, address: str) -> str:
        """Record an address from a log or handshake, and return the one to dial.

        An empty string stands for an unknown address, in the argument and the result.
        """
        if address and name not in self._filed:
            self._addresses[name] = address
            holder = self._names.get(address)
            if holder is None or self._claim(name) > self._claim(holder):
                self._names[address] = name
        return self.address_of(name)

    def address_of(self, name: str) -> str:
        """Return the last known address of ``name``, or an empty string."""
        return self._addresses.get(name, "")

    def _claim(self, name: str) -> tuple[bool, int]:
        return not self.is_removed(name), place_of(name)

    def name_at(self, address: str) -> str | None:
        """Return the name of the newest replica that has used ``address``."""
        return self._names.get(address)

    def is_removed(self, name: str) -> bool:
        """Return whether ``name`` is known to have been removed from its group."""
        return any(
            self.filed.group(group).could_name(name)
            and place_of(name) < seats.places
            and name not in seats.members
            for group, seats in self._seats.items()
        )

    def watch(self, changed: Callable[[], None]) -> Callable[[], None]:
        """Call ``on_change`` after each update. Return an unsubscribe function."""
        key = object()
        self._watchers[key] = changed

        def stop() -> None:
            self._watchers.pop(key, None)

        return stop


def _seated(group: Group, addresses: Mapping[str, str], seats: Seats) -> Group:
    """Return ``group`` with the members whose addresses are known."""
    places = max([seats.places, *(place_of(name) + 1 for name in addresses)])
    names = [group.name_at(place) for place in range(places)]
    return replace(
        group,
        members=tuple(Member(one, at) for one in names if (at := addresses.get(one))),
        vacant=tuple(name for name in names if not addresses.get(name)),
        learners=seats.learners,
    )
