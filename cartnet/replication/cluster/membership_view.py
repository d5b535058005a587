"""Tracks the current members of each Raft group.

A group's Raft log determines who is a member. An address in the configuration file
takes precedence over the address in the log.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace

import msgspec

from cartnet.replication.cluster.topology import Group, Member, Topology, slot_of


class MembershipReport(msgspec.Struct, frozen=True):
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


class MembershipView:
    """One process's in-memory view of the members of all groups.

    An older membership report never replaces a newer one.

    :ivar configured: the groups as listed in the configuration file.
    :ivar topology: the groups as currently known, including added shards; replaced on
        each change.
    :ivar combined: ``topology`` plus the replicas that only the configuration file
        lists.
    :ivar request_refresh: a hook that polls a group for its members at once. By default
        it does nothing.
    """

    def __init__(self, topology: Topology) -> None:
        self.configured = self.topology = self.combined = topology
        self.request_refresh: Callable[[str], None] = lambda group: None
        self._reports: dict[str, MembershipReport] = {}
        self._seeds: dict[str, Group] = {}
        self._configured_addresses = {
            name: topology.member(name).address for name in topology.names
        }
        self._addresses = dict(self._configured_addresses)
        # Never pruned, because an address without a name would be dialled without TLS.
        self._names = {
            address: name for name, address in self._configured_addresses.items()
        }
        self._watchers: dict[object, Callable[[], None]] = {}

    def latest_report(self, group: str) -> MembershipReport | None:
        """Return the newest membership report for ``group``, if there is one."""
        return self._reports.get(group)

    def update(self, group: str, report: MembershipReport) -> None:
        """Record a membership report for ``group`` if it is newer than the last."""
        known = self._reports.get(group)
        if known and (report.epoch, report.index) <= (known.epoch, known.index):
            return
        self._reports[group] = report
        found = {
            name: self.record_address(name, address)
            for name, address in report.members.items()
        }
        current = self.topology.group(group)
        named = {
            name: address
            for name, address in self._configured_addresses.items()
            if current.is_replica_name(name)
        }
        self._publish(
            _with_members(current, found, report),
            _with_members(current, named | found, report),
        )

    def add_shard(self, seed: Group) -> None:
        """Add a shard that the configuration does not name, or give it new addresses.

        The members in ``seed`` are used until one of them sends a membership report.
        """
        name = seed.name
        is_configured = any(each.name == name for each in self.configured.groups)
        if is_configured or self._seeds.get(name) == seed:
            return
        self._seeds[name] = seed
        if name in self._reports and self.topology.group(name).members == seed.members:
            return
        self._reports.pop(name, None)
        for member in seed.members:
            self._addresses[member.name] = member.address
            self._names[member.address] = member.name
        self._publish(seed, seed)
        self.request_refresh(name)

    def _publish(self, group: Group, combined: Group) -> None:
        self.topology = self.topology.with_group(group)
        self.combined = self.combined.with_group(combined)
        for on_change in list(self._watchers.values()):
            on_change()

    def record_address(self, name: str, address: str) -> str:
        """Record an address from a log or handshake, and return the one to dial.

        An empty string stands for an unknown address, in the argument and the result.
        """
        if address and name not in self._configured_addresses:
            self._addresses[name] = address
            holder = self._names.get(address)
            if holder is None or self._address_priority(name) > self._address_priority(
                holder
            ):
                self._names[address] = name
        return self.address_of(name)

    def address_of(self, name: str) -> str:
        """Return the last known address of ``name``, or an empty string."""
        return self._addresses.get(name, "")

    def _address_priority(self, name: str) -> tuple[bool, int]:
        return not self.is_removed(name), slot_of(name)

    def name_at(self, address: str) -> str | None:
        """Return the name of the newest replica that has used ``address``."""
        return self._names.get(address)

    def is_removed(self, name: str) -> bool:
        """Return whether ``name`` is known to have been removed from its group."""
        return any(
            self.topology.group(group).is_replica_name(name)
            and slot_of(name) < report.places
            and name not in report.members
            for group, report in self._reports.items()
        )

    def watch(self, on_change: Callable[[], None]) -> Callable[[], None]:
        """Call ``on_change`` after each update. Return an unsubscribe function."""
        key = object()
        self._watchers[key] = on_change

        def stop() -> None:
            self._watchers.pop(key, None)

        return stop


def _with_members(
    group: Group, addresses: Mapping[str, str], report: MembershipReport
) -> Group:
    """Return a copy of ``group`` with those members whose addresses are known."""
    slot_count = max([report.places, *(slot_of(name) + 1 for name in addresses)])
    names = [group.name_at(slot) for slot in range(slot_count)]
    return replace(
        group,
        members=tuple(
            Member(name, addresses[name]) for name in names if addresses.get(name)
        ),
        vacant=tuple(name for name in names if not addresses.get(name)),
        learners=report.learners,
    )
