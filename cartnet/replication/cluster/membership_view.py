"""Who the groups' members are by now: their logs say who, the file says where."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

import msgspec

from cartnet.replication.cluster.topology import Group, Member, Topology, place_of

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping


class Seats(msgspec.Struct, frozen=True):
    """A group's members, as one of its replicas knows them.

    :ivar members: the address of each voter and learner; empty where it is unknown.
    :ivar places: how many names were ever given.
    :ivar index: of the entry that says so; 0 where the founders are the members.
    :ivar epoch: rises with each ``cartnet recover``.
    """

    members: dict[str, str]
    learners: tuple[str, ...]
    places: int
    index: int
    epoch: int


class Book:
    """What one process knows of the members. It never goes back, and is not stored.

    :ivar filed: the groups as the configuration has them.
    :ivar topology: the groups as they are known now; replaced with each change.
    :ivar everyone: the same, and those whom only the configuration names.
    :ivar doubt: has a group asked about its members now; by default nothing.
    """

    def __init__(self, topology: Topology) -> None:
        self.filed = self.topology = self.everyone = topology
        self.doubt: Callable[[str], None] = lambda group: None
        self._seats: dict[str, Seats] = {}
        self._filed = {name: topology.member(name).address for name in topology.names}
        self._addresses = dict(self._filed)
        # Never forgotten: an address without a name would be dialled in clear.
        self._names = {address: name for name, address in self._filed.items()}
        self._watchers: dict[object, Callable[[], None]] = {}

    def seats(self, group: str) -> Seats | None:
        """The newest that a replica of ``group`` has said, if one has."""
        return self._seats.get(group)

    def learn(self, group: str, seats: Seats) -> None:
        """Take what a replica of ``group`` says, if that is news."""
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
        """Remember where a log or a hello has ``name``; return where to dial it.

        Either address is empty where none is known.
        """
        if address and name not in self._filed:
            self._addresses[name] = address
            holder = self._names.get(address)
            if holder is None or self._claim(name) > self._claim(holder):
                self._names[address] = name
        return self.address_of(name)

    def address_of(self, name: str) -> str:
        """Where ``name`` is, or was last; empty where that is unknown."""
        return self._addresses.get(name, "")

    def _claim(self, name: str) -> tuple[bool, int]:
        return not self.is_removed(name), place_of(name)

    def name_at(self, address: str) -> str | None:
        """Who is at ``address``: the newest of those who were."""
        return self._names.get(address)

    def is_removed(self, name: str) -> bool:
        """Say whether ``name`` is known to have been a member, and to be none now."""
        return any(
            self.filed.group(group).could_name(name)
            and place_of(name) < seats.places
            and name not in seats.members
            for group, seats in self._seats.items()
        )

    def watch(self, changed: Callable[[], None]) -> Callable[[], None]:
        """Have ``changed`` called after all news; return what ends that."""
        key = object()
        self._watchers[key] = changed

        def stop() -> None:
            self._watchers.pop(key, None)

        return stop


def _seated(group: Group, addresses: Mapping[str, str], seats: Seats) -> Group:
    """``group`` with those members whose address is known."""
    places = max([seats.places, *(place_of(name) + 1 for name in addresses)])
    names = [group.name_at(place) for place in range(places)]
    return replace(
        group,
        members=tuple(Member(one, at) for one in names if (at := addresses.get(one))),
        vacant=tuple(name for name in names if not addresses.get(name)),
        learners=seats.learners,
    )
