"""The structs of a cluster report, which the operator's page displays."""

from typing import Literal

import msgspec

from cartnet.replication.replica.status import CertificateStatus, Status
from cartnet.shop.settings.calls import FileDifferences
from cartnet.supervisor.maintenance import BackupReport, OffsiteReport
from cartnet.supervisor.problems import ShopProblem
from cartnet.supervisor.shard_admin import ShardSuggestion, ShardSummary

Quorum = Literal["full", "reduced", "lost"]
DigestResult = Literal["equal", "unknown", "differ"]
OutageCause = Literal["no leader", "out of reach", "stopped"]
EventKind = Literal[
    "leader",
    "no_leader",
    "died",
    "started",
    "paused",
    "resumed",
    "isolated",
    "healed",
    "unreachable",
    "recovered",
    "transferred",
    "upgraded",
    "members",
]


class GroupReport(msgspec.Struct, frozen=True):
    """The state of one group.

    :ivar kind: ``balancer``, ``shard`` or ``inventory``.
    :ivar alive: the number of live voters. The group needs ``majority`` of them.
    :ivar quorum: ``full`` if all voters are alive, ``reduced`` if a majority is,
        otherwise ``lost``.
    :ivar commit: the highest commit index that a member reports.
    :ivar writes_per_second: the recent rate of committed entries.
    :ivar write_p50_ms: the leader's recent median time from proposal to reply.
    :ivar digests: ``equal`` if a majority reported the same state digest at
        ``digest_index`` and no live replicas disagree at any index. ``differ`` if two
        replicas disagree, or a digest mismatch has stopped the group (guarantee S4).
    :ivar version: the format version, or None if no voter is alive.
    :ivar awaited: the members that block the next format version, each with the reason.
        They need to be restarted with the new release.
    :ivar silence: why the group cannot serve this web server's calls, or None if it
        can. The values are ``no leader``, ``out of reach`` (this server cannot reach
        the leader) and ``stopped`` (an operator must repair the group).
    :ivar ahead_seconds: how far the replicated clock (the latest timestamp in the log)
        is ahead of the members' clocks. Sessions and idempotency keys expire by the
        replicated clock.
    :ivar learners: the members that were added and do not vote yet.
    """

    name: str
    kind: str
    leader: str | None
    term: int
    members: tuple[str, ...]
    alive: int
    majority: int
    quorum: Quorum
    commit: int
    writes_per_second: float
    write_p50_ms: float | None
    write_p99_ms: float | None
    digests: DigestResult
    digest_index: int
    version: int | None
    awaited: dict[str, str]
    silence: OutageCause | None = None
    ahead_seconds: int = 0
    learners: tuple[str, ...] = ()


class ReplicaReport(Status, frozen=True):
    """The state of one replica.

    :ivar lag: the number of committed entries that it has yet to apply, or None if
        unknown.
    :ivar here: whether it runs in the console's own process.
    """

    lag: int | None = None
    here: bool = False


class Conservation(msgspec.Struct, frozen=True):
    """The result of checking that every unit of every item's stock is accounted for.

    :ivar conserved: whether guarantee S7 holds, or None if the result is unknown.
    :ivar items: the number of items ever created, including removed ones.
    :ivar revision: the inventory revision at which the check was made.
    """

    conserved: bool | None = None
    items: int = 0
    revision: int = 0


class LoadReport(msgspec.Struct, frozen=True):
    """The recent load on this console (web server).

    :ivar errors_per_second: the rate of calls that failed through the server's fault.
    :ivar loop_delay_ms: the longest recent delay of a due timer.
    """

    requests_per_second: float = 0.0
    errors_per_second: float = 0.0
    p50_ms: float | None = None
    p99_ms: float | None = None
    websockets: int = 0
    loop_delay_ms: float = 0.0


class Event(msgspec.Struct, frozen=True):
    """One event on the cluster's timeline.

    :ivar id: a sequence number for this console's events, starting at 1.
    :ivar at: when the event was observed, in Unix seconds.
    :ivar text: a one-line, human-readable description.
    :ivar by: the user who caused the event, if any.
    """

    id: int
    at: float
    kind: EventKind
    group: str
    replica: str | None
    term: int
    text: str
    by: str | None = None


class ClusterReport(msgspec.Struct, frozen=True):
    """The state of the whole cluster at one moment.

    :ivar at: the time of the report, in Unix seconds.
    :ivar chaos: whether this console may pause and isolate replicas.
    :ivar timeline: events, oldest first. A subscriber's later reports contain only new
        events and updated ones, which keep their id.
    :ivar not_ready: the reasons, other than unavailable groups, why this console should
        get no traffic.
    :ivar backups: the state of the scheduled backups, or None if no reachable process
        makes any.
    :ivar offsite: the state of the off-site backup, or None if no reachable process
        uploads to a bucket.
    :ivar certificates: the certificates of all reachable processes, ordered by expiry.
    :ivar shards: every shard; none on PostgreSQL. A lost shard is not in ``groups``.
    :ivar shop_differences: how other processes' ``[shop]`` sections differ from this
        console's. None if they agree, or once the owner has saved the shop's settings
        in the cluster.
    :ivar problems: everything that needs the operator's attention at this moment.
    :ivar mail_backlog_seconds: the age of the oldest waiting mail, or None if unknown.
    :ivar upgrade_unfinished: true while ``finish-upgrade`` is still to do; else absent.
    """

    at: float
    chaos: bool
    cluster: str
    groups: tuple[GroupReport, ...]
    replicas: tuple[ReplicaReport, ...]
    conservation: Conservation
    load: LoadReport
    timeline: tuple[Event, ...]
    not_ready: tuple[str, ...] = ()
    backups: BackupReport | None = None
    offsite: OffsiteReport | None = None
    certificates: tuple[CertificateStatus, ...] = ()
    shards: tuple[ShardSummary, ...] = ()
    shop_differences: FileDifferences | None = None
    problems: tuple[ShopProblem, ...] = ()
    mail_backlog_seconds: float | None = None
    upgrade_unfinished: bool | msgspec.UnsetType = msgspec.UNSET


class ShardsReport(msgspec.Struct, frozen=True):
    """The shop's shards, and a suggestion for the next shard to add."""

    shards: tuple[ShardSummary, ...]
    next: ShardSuggestion


class Sample(msgspec.Struct, frozen=True):
    """The chart values for the period from ``at`` to ``until``, in Unix seconds.

    :ivar values: ``requests``, ``errors``, ``p50``, ``p99``, and per-group series such
        as ``writes s1`` and ``lag s1``. Unknown values are omitted.
    :ivar stock: the stock at the end of the period, by id, for the items with the
        lowest stock. The key "" holds the total of all items.
    """

    at: float
    until: float
    values: dict[str, float]
    stock: dict[str, int]


class HistoryReport(msgspec.Struct, frozen=True):
    """A console's stored samples and events for a period, oldest first."""

    samples: list[Sample]
    timeline: list[Event]
