"""The Raft groups of a cluster and their members."""

import hashlib
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from string import digits
from typing import Final, Literal

Kind = Literal["balancer", "shard", "inventory"]

BALANCERS: Final = "lb"
INVENTORY: Final = "it"
VACANT: Final = "-"
"""The placeholder for a removed replica in a configured list of addresses."""

SHARD_NAME: Final = re.compile(r"s[1-9][0-9]{0,5}")


@dataclass(frozen=True)
class Member:
    """One replica's name, such as ``s1r0``, and its address ``host:port``."""

    name: str
    address: str


@dataclass(frozen=True)
class Group:
    """A Raft group and its replicas, in the order of the configuration file.

    Each replica has a numbered slot, which determines its name.

    :ivar vacant: the names of slots without a replica. Names are never reused.
    :ivar learners: the members that cannot vote yet. Only the log records these.
    """

    name: str
    kind: Kind
    members: tuple[Member, ...]
    vacant: tuple[str, ...] = ()
    learners: tuple[str, ...] = ()

    @property
    def slot_count(self) -> int:
        """The number of replicas the group has ever had, including removed ones."""
        return len(self.members) + len(self.vacant)

    def name_at(self, slot: int) -> str:
        """Return the name of the replica at a zero-based position in the group."""
        return replica_names(self.name, self.kind, slot + 1)[slot]

    def is_replica_name(self, name: str) -> bool:
        """Return whether ``name`` has the form of this group's replica names."""
        stem = re.escape(self.name_at(0).removesuffix("0"))
        return re.fullmatch(f"{stem}(0|[1-9][0-9]?)", name) is not None

    @property
    def section(self) -> str:
        """The name of this group's section in the configuration file."""
        return f"shard:{self.name}" if self.kind == "shard" else self.kind

    @property
    def replicas_setting(self) -> str:
        """The value of ``replicas =`` in this group's section."""
        addresses = {member.name: member.address for member in self.members}
        names = replica_names(self.name, self.kind, self.slot_count)
        return " ".join(addresses.get(name, VACANT) for name in names)

    @property
    def voters(self) -> tuple[str, ...]:
        """The names of the members that count towards a quorum."""
        return tuple(name for name in self.names if name not in self.learners)

    def member(self, name: str) -> Member:
        """Return the member called ``name``.

        :raises KeyError: if there is no such member.
        """
        for member in self.members:
            if member.name == name:
                return member
        raise KeyError(name)

    @property
    def names(self) -> tuple[str, ...]:
        """The members' names, in the configuration's order."""
        return tuple(member.name for member in self.members)

    @cached_property
    def preference(self) -> tuple[str, ...]:
        """The members' names, sorted by address. The first is the preferred leader."""
        ordered = sorted(self.members, key=lambda member: member.address)
        return tuple(member.name for member in ordered)

    @cached_property
    def members_hash(self) -> str:
        """A hex digest of the group's name and its set of members."""
        members = sorted([each.name, each.address] for each in self.members)
        text = json.dumps([self.name, members], separators=(",", ":"))
        return hashlib.sha256(text.encode()).hexdigest()


def replica_names(group_name: str, kind: Kind, count: int) -> tuple[str, ...]:
    """Return a group's replica names, such as ``lb0 lb1`` or ``s1r0 s1r1``."""
    stem = f"{group_name}r" if kind == "shard" else group_name
    return tuple(f"{stem}{index}" for index in range(count))


def describe_group(name: str, prefix: str = "") -> str:
    """Name a group in a sentence, where the inventory's name would be a pronoun."""
    return "the inventory" if name == INVENTORY else f"{prefix}{name}"


def shard_order(name: str) -> tuple[int, str]:
    """Return the key that sorts shard names by their number."""
    return len(name), name


def slot_of(replica_name: str) -> int:
    """Return a replica's position in its group, from its name: 2 for ``s1r2``."""
    return int(replica_name.removeprefix(replica_name.rstrip(digits)))


def count_slots(replica_names: Iterable[str]) -> int:
    """Return how many replicas a group has ever had, judging by these names."""
    return max(map(slot_of, replica_names), default=-1) + 1


def group_of_addresses(name: str, kind: Kind, addresses: tuple[str, ...]) -> Group:
    """Make a group whose replicas are named by their position in ``addresses``."""
    names = replica_names(name, kind, len(addresses))
    slots = list(map(Member, names, addresses, strict=False))
    return Group(
        name,
        kind,
        tuple(each for each in slots if each.address != VACANT),
        tuple(each.name for each in slots if each.address == VACANT),
    )


@dataclass(frozen=True)
class Topology:
    """All Raft groups of a cluster: the balancer, shard and inventory groups."""

    cluster: str
    groups: tuple[Group, ...]

    def group(self, name: str) -> Group:
        """Return the group called ``name``.

        :raises KeyError: if there is no such group.
        """
        for group in self.groups:
            if group.name == name:
                return group
        raise KeyError(name)

    def with_group(self, group: Group) -> Topology:
        """Return a copy in which ``group`` replaces the group of the same name.

        If there is no such group, ``group`` is added as a new shard.
        """
        groups = [group if each.name == group.name else each for each in self.groups]
        if group not in groups:
            shards = sorted((*self.shards, group), key=lambda g: shard_order(g.name))
            groups = [self.balancers, *shards, self.inventory]
        return replace(self, groups=tuple(groups))

    @property
    def balancers(self) -> Group:
        return self.group(BALANCERS)

    @property
    def inventory(self) -> Group:
        return self.group(INVENTORY)

    @property
    def shards(self) -> tuple[Group, ...]:
        """The shard groups, sorted by their number."""
        return tuple(group for group in self.groups if group.kind == "shard")

    @property
    def names(self) -> tuple[str, ...]:
        """The names of all replicas, ordered by group."""
        return tuple(name for group in self.groups for name in group.names)

    def group_of(self, replica_name: str) -> Group:
        """Find the group that a replica is a member of.

        :raises KeyError: if no group has a replica of that name.
        """
        for group in self.groups:
            if replica_name in group.names:
                return group
        raise KeyError(replica_name)

    def member(self, replica_name: str) -> Member:
        """Find a replica in any group.

        :raises KeyError: if no group has a replica of that name.
        """
        return self.group_of(replica_name).member(replica_name)
