"""Everything that a live check records for its report."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from cartnet.verification.live.findings import Findings
from cartnet.verification.live.options import LiveOptions
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.scope import Scope
from cartnet.verification.workload.watcher import Watcher


@dataclass
class LeaderPeriod:
    """A period during which a replica reported that it was the leader."""

    group: str
    leader: str
    term: int
    since: float
    until: float


@dataclass
class InjectedFault:
    """A fault that was injected into a replica, with its start and end time."""

    kind: str
    replica: str
    since: float
    until: float


@dataclass
class Observations:
    """The observations of one run. Times are seconds on this process's monotonic clock.

    :ivar groups: the names of the cluster's groups.
    :ivar scope: the accounts and items that the run used.
    :ivar started: the wall clock start time, formatted for display.
    :ivar began: when the workload started; ``stopped`` is when it was asked to stop.
    :ivar leader_periods: the observed leaders, oldest first.
    :ivar leaders: the replicas that claimed leadership, by group and term.
    :ivar digests: each replica's table digest, by group and index.
    :ivar orders: each user's final orders, for the users whose orders could be read.
    :ivar stock: the final stock of the run's items, or None if it could not be read.
    :ivar awaited: the seconds that each liveness condition took, or None if it timed
        out.
    :ivar missing: what was still unmet, for each condition that timed out.
    :ivar failures: tracebacks of customers that crashed, such as on a malformed
        response.
    :ivar unused: the shards on which none of the run's accounts was placed.
    :ivar leftovers: descriptions of anything that could not be cleaned up.
    :ivar interrupted: whether a signal ended the run early.
    """

    options: LiveOptions
    cluster: str
    groups: tuple[str, ...]
    scope: Scope
    history: OperationHistory
    findings: Findings = field(default_factory=Findings)
    started: str = ""
    began: float = 0.0
    stopped: float = 0.0
    watchers: list[Watcher] = field(default_factory=list)
    leader_periods: list[LeaderPeriod] = field(default_factory=list)
    leaders: dict[tuple[str, int], set[str]] = field(default_factory=dict)
    heartbeats: int = 0
    digests: dict[tuple[str, int], dict[str, str]] = field(default_factory=dict)
    faults: list[InjectedFault] = field(default_factory=list)
    orders: dict[str, list[Any]] = field(default_factory=dict)
    stock: Mapping[str, int] | None = None
    awaited: dict[str, float | None] = field(default_factory=dict)
    missing: dict[str, str] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    unused: tuple[str, ...] = ()
    leftovers: list[str] = field(default_factory=list)
    interrupted: bool = False

    @property
    def operations(self) -> list[Operation]:
        return self.history.operations

    def short_name(self, name: str) -> str:
        """Strip the run's prefix from a name."""
        return name.removeprefix(self.scope.prefix)

    def shard(self, user: str) -> str | None:
        """Return a user's shard, or None if no response has named it."""
        return next((home for home in self.reported_shards(user)), None)

    def reported_shards(self, user: str) -> list[str]:
        """Return every shard that a response has named for a user, in order."""
        found: dict[str, None] = {}
        for each in self.operations:
            if each.user != user or each.outcome != "ok":
                continue
            if each.call == "login":
                found[each.response["session"].partition(".")[0]] = None
            elif each.call == "create_account":
                found[each.response["shard"]] = None
        return list(found)
