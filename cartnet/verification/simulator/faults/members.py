"""Adds and removes replicas at the most awkward moments."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.errors import Refused

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.verification.simulator.faults.victims import Victims
    from cartnet.verification.workload.findings import Tally

MEMBERS_MAX: Final = 5
PLACES_MAX: Final = 12

CHANGES: Final = 0.7
"""The probability that a nemesis step also changes a group's members."""

ELECTION_SECONDS_MAX: Final = 2.0
"""How long a change waits for a new leader to be elected."""


class Changes:
    """Sends membership changes to any replica that believes it is the leader.

    Most hosts' configuration files are deliberately left out of date.
    """

    def __init__(
        self, victims: Victims, tally: Tally, told: Callable[[str], None]
    ) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._random = victims.cluster.world.random("members")
        self._tally = tally
        self._told = told

    def strike(self) -> None:
        """Change a random group's members, with ``CHANGE_PROBABILITY``."""
        if self._random.random() >= CHANGES:
            return
        group = self._random.choice(self._victims.groups).name
        if self._random.random() < 0.3:
            self._retire(group)
        leader = self._leader(group)
        if leader is None:
            return
        match self._random.randrange(8):
            case 0:  # Two concurrent changes.
                self._change(group, leader)
                self._change(group, leader)
            # A change that only an isolated leader has, then one by its successor.
            case 1:
                self._cut_off(group, leader)
                self._change(group, leader)
                self._change_at_election(group, leader)
            case 2:  # A change that reaches only some disks before the leader dies.
                self._change(group, leader)
                self._cluster.run_for(self._random.expovariate(200))
                if leader in self._cluster.replicas:
                    self._cluster.kill(leader, power_lost=True)
                    self._change_at_election(group, leader)
                if leader not in self._cluster.replicas:
                    self._cluster.start(leader)
            case _:
                self._change(group, leader)

    def _leader(self, group: str, but: str | None = None) -> str | None:
        """Name a replica that has won an election and can receive a request."""
        for name, replica in self._cluster.replicas.items():
            if (
                replica.group.name == group
                and name != but
                and replica.raft is not None
                and replica.raft.leads
                and not replica.gate.shut
                and not self._cluster.world.hosts[name].process.asleep
            ):
                return name
        return None

    def _cut_off(self, group: str, name: str) -> None:
        names = self._cluster.topology.group(group).names
        world = self._cluster.world
        world.network.partition([name], [each for each in names if each != name])
        world.clock.callLater(ELECTION_SECONDS_MAX, world.network.heal)

    def _change_at_election(self, group: str, former: str) -> None:
        self._cluster.world.clock.run_while(
            lambda: self._leader(group, former) is None,
            seconds_max=ELECTION_SECONDS_MAX,
        )
        if (leader := self._leader(group, former)) is not None:
            self._change(group, leader)

    def _change(self, group: str, leader: str) -> None:
        cluster = self._cluster
        roster = cluster.roster(group)
        has_room = roster.places < PLACES_MAX
        if has_room and self._random.uniform(1, MEMBERS_MAX) > len(roster.members):
            name = cluster.topology.group(group).name_at(roster.places)
            if name not in cluster.topology.names:
                cluster.provide(group, first=self._random.random() < 0.5)
                if self._random.random() < 0.8:
                    cluster.start(name)
            address = cluster.topology.member(name).address
            self._ask(leader, "add_replica", name=name, address=address)
        elif has_room and self._victims.has_all_files(group):
            name = self._random.choice([leader, *roster.members])
            self._ask(leader, "remove_replica", name=name)

    def _ask(self, leader: str, call: str, **args: str) -> None:
        def done(_: object) -> None:
            self._tally.faults[call.replace("_", " ")] += 1

        self._told(f"{leader} is asked: {call} {args['name']}")
        asked = self._cluster.ask(leader, call, **args)
        asked.addCallbacks(done, lambda failure: failure.trap(Refused))

    def _retire(self, group: str) -> None:
        """Stop removed replicas, once no process needs them to discover the others."""
        for name in self._cluster.topology.group(group).names:
            if all(book.is_removed(name) for book in self._cluster.books.values()):
                self._told(f"{name} is stopped for good")
                self._cluster.retire(name)

    def unfinished(self) -> str | None:
        """Push the pending changes forward, and describe the first unfinished one.

        :return: None once every remaining replica is a voter that has fully joined.
        """
        cluster = self._cluster
        for group in cluster.topology.groups:
            self._retire(group.name)
            roster, leader = cluster.roster(group.name), self._leader(group.name)
            for member in cluster.topology.group(group.name).members:
                if member.name == group.name_at(roster.places) and leader is not None:
                    self._ask(
                        leader, "add_replica", name=member.name, address=member.address
                    )
                if member.name not in roster.voters:
                    return f"{member.name} is no voter"
            if not cluster.all_count(group.name):
                return f"not all of {group.name} count"
        return None
