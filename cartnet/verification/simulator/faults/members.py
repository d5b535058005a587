"""Adds and removes replicas during elections and other faults."""

from collections.abc import Callable
from typing import Final

from cartnet.base.errors import ApiError
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.workload.findings import Tally

MEMBERS_MAX: Final = 5
SLOTS_MAX: Final = 12

CHANGE_PROBABILITY: Final = 0.7
"""The probability that a round of fault injection also adds or removes a replica."""

ELECTION_SECONDS_MAX: Final = 2.0
"""The longest time that a membership change waits for a new leader to be elected."""


class MemberChanges:
    """Sends membership changes to any replica that believes it is the leader.

    After a change, most hosts' configuration files deliberately keep the old members.
    """

    def __init__(
        self, victims: Victims, tally: Tally, record: Callable[[str], None]
    ) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._random = victims.cluster.world.random("members")
        self._tally = tally
        self._record = record

    def inject(self) -> None:
        """Add or remove a replica of a random group, with ``CHANGE_PROBABILITY``."""
        if self._random.random() >= CHANGE_PROBABILITY:
            return
        group = self._random.choice(self._victims.groups).name
        if self._random.random() < 0.3:
            self._retire(group)
        leader = self._cluster.reachable_leader(group)
        if leader is None:
            return
        match self._random.randrange(8):
            case 0:  # Two concurrent changes.
                self._change(group, leader)
                self._change(group, leader)
            # A change that only an isolated leader has, then one by its successor.
            case 1:
                self._isolate(group, leader)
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

    def _isolate(self, group: str, name: str) -> None:
        names = self._cluster.topology.group(group).names
        world = self._cluster.world
        world.network.partition([name], [each for each in names if each != name])
        world.clock.callLater(ELECTION_SECONDS_MAX, world.network.heal)

    def _change_at_election(self, group: str, old_leader: str) -> None:
        self._cluster.world.clock.run_while(
            lambda: self._cluster.reachable_leader(group, old_leader) is None,
            seconds_max=ELECTION_SECONDS_MAX,
        )
        if (leader := self._cluster.reachable_leader(group, old_leader)) is not None:
            self._change(group, leader)

    def _change(self, group: str, leader: str) -> None:
        cluster = self._cluster
        configuration = cluster.committed_configuration(group)
        has_room = configuration.places < SLOTS_MAX
        if has_room and self._random.uniform(1, MEMBERS_MAX) > len(
            configuration.members
        ):
            name = cluster.topology.group(group).name_at(configuration.places)
            if name not in cluster.topology.names:
                cluster.add_host(group, first=self._random.random() < 0.5)
                if self._random.random() < 0.8:
                    cluster.start(name)
            address = cluster.topology.member(name).address
            self._request(leader, "add_replica", name=name, address=address)
        elif has_room and self._victims.has_all_files(group):
            name = self._random.choice([leader, *configuration.members])
            self._request(leader, "remove_replica", name=name)

    def _request(self, leader: str, call: str, **args: str) -> None:
        def done(_: object) -> None:
            self._tally.faults[call.replace("_", " ")] += 1

        self._record(f"{leader} receives a request: {call} {args['name']}")
        response = self._cluster.call_as_operator(leader, call, **args)
        response.addCallbacks(done, lambda failure: failure.trap(ApiError))

    def _retire(self, group: str) -> None:
        """Stop removed replicas, once no process needs them to find the current
        members.
        """
        views = [
            view
            for view in self._cluster.membership_views.values()
            if any(each.name == group for each in view.topology.groups)
        ]
        for member in self._cluster.topology.group(group).members:
            is_removed = all(view.is_removed(member.name) for view in views)
            if is_removed and not self._may_be_mapped(group, member.address):
                self._record(f"{member.name} is stopped permanently")
                self._cluster.retire(member.name)

    def _may_be_mapped(self, group: str, address: str) -> bool:
        """Return whether the shard map may still list this address for a shard."""
        if group not in self._cluster.added_shards:
            return False
        if (leader := self._cluster.reachable_leader("lb")) is None:
            return True
        sql = "SELECT addresses FROM shards WHERE name = ?"
        row = self._cluster.plain_cursor(leader).execute(sql, (group,)).fetchone()
        return row is None or address in row[0].split()

    def unfinished(self) -> str | None:
        """Advance pending membership changes, and describe the first unfinished one.

        :return: None once every remaining replica is a voter and counts towards the
            quorum.
        """
        cluster = self._cluster
        for group in cluster.topology.groups:
            self._retire(group.name)
            configuration, leader = (
                cluster.committed_configuration(group.name),
                self._cluster.reachable_leader(group.name),
            )
            for member in cluster.topology.group(group.name).members:
                if (
                    member.name == group.name_at(configuration.places)
                    and leader is not None
                ):
                    self._request(
                        leader, "add_replica", name=member.name, address=member.address
                    )
                if member.name not in configuration.voters:
                    return f"{member.name} is not a voter"
            if not cluster.is_fully_joined(group.name):
                return f"not all members of {group.name} have fully joined"
        return None
