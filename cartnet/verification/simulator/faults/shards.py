"""Adds, closes and reopens shards during other faults."""

from collections.abc import Callable
from typing import Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.topology import Group
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.workload import Workload

ADDED_SHARDS_MAX: Final = 2
ADDED_SIZES: Final = (1, 1, 2, 3, 3)

START_DELAYS: Final = (0.0, 0.0, 0.0, 0.0, 0.5, 3.0)
"""The possible delays in seconds between adding a shard and starting each replica."""

POLL_SECONDS: Final = 0.1
"""The interval at which the operator asks about a shard that has not opened yet."""


class ShardChanges:
    """A simulated operator who adds, closes and reopens shards.

    The existing hosts' configuration files are not updated. Requests go to any balancer
    that believes it is the leader. As soon as a shard opens, a new shopper uses it,
    although most processes may not know of the shard yet.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        workload: Workload,
        tally: Tally,
        record: Callable[[str], None],
    ) -> None:
        self._cluster = cluster
        self._workload = workload
        self._tally = tally
        self._record = record
        self._random = cluster.world.random("shards")
        self._added = cluster.added_shards
        self._mapped: set[str] = set()
        self._opened: set[str] = set()
        self._maybe_closed: set[str] = set()

    def inject(self) -> None:
        """Add a shard, or close or open up to two shards at once."""
        if self._random.random() >= len(self._added) / ADDED_SHARDS_MAX:
            self._add()
            return
        for _ in range(self._random.randrange(3)):
            name = self._random.choice(self._cluster.topology.shards).name
            call = self._random.choice(("close_shard", "close_shard", "open_shard"))
            if call == "close_shard":
                self._maybe_closed.add(name)
            self._request(call, name=name)
        # The next fault may strike while only some replicas have the change.
        self._cluster.run_for(self._random.expovariate(200))

    def unfinished(self) -> str | None:
        """Reopen the closed shards, and name those that may not be open yet."""
        waiting = {*self._added} - self._opened
        for name in sorted(self._maybe_closed):
            self._request("open_shard", self._maybe_closed.discard, name=name)
        return ", ".join(sorted(waiting | self._maybe_closed)) or None

    def _add(self) -> None:
        group = self._cluster.add_shard(self._random.choice(ADDED_SIZES))
        for name in group.names:
            delay = self._random.choice(START_DELAYS)
            self._cluster.world.clock.callLater(delay, self._start, name)
        self._await_opening(group)

    def _start(self, name: str) -> None:
        """Start a new replica, unless fault injection has started or crashed it."""
        has_crashed = self._cluster.world.hosts[name].incarnation > 0
        if name not in self._cluster.replicas and not has_crashed:
            self._cluster.start(name)

    def _await_opening(self, group: Group) -> None:
        if group.name in self._opened:
            return
        self._request("get_shard_map")
        if group.name not in self._mapped:
            addresses = self._cluster.topology.group(group.name).replicas_setting
            self._request("add_shard", name=group.name, addresses=addresses.split())
        self._cluster.world.clock.callLater(POLL_SECONDS, self._await_opening, group)

    def _request(
        self, call: str, on_success: Callable[[str], None] | None = None, **args: object
    ) -> None:
        def done(response: object) -> None:
            if args:
                self._tally.faults[call.replace("_", " ")] += 1
            if on_success is not None:
                on_success(str(args["name"]))
            for row in msgspec.json.decode(msgspec.json.encode(response))["shards"]:
                self._observe(row["name"], row["state"])

        if (leader := self._cluster.reachable_leader("lb")) is None:
            return
        if args:
            self._record(f"{leader} receives a request: {call} {args['name']}")
        response = self._cluster.call_as_operator(leader, call, **args)
        response.addCallbacks(done, lambda failure: failure.trap(ApiError))

    def _observe(self, name: str, state: str) -> None:
        self._mapped.add(name)
        if state != "joining" and name in self._added and name not in self._opened:
            self._opened.add(name)
            self._record(f"{name} has opened")
            self._workload.add_shopper(name)
