"""What the operator's page shows: the cluster at one moment."""

from __future__ import annotations

from typing import Literal

import msgspec

from cartnet.replication.replica.status import CertificateStatus, Status

Quorum = Literal["full", "reduced", "lost"]
Digests = Literal["equal", "unknown", "differ"]
Silence = Literal["no leader", "out of reach", "stopped"]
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
    """One group.

    :ivar kind: ``balancer``, ``shard`` or ``inventory``.
    :ivar alive: how many members are alive and count, of which ``majority`` are needed.
    :ivar quorum: ``full``: all are; ``reduced``: a majority is; ``lost``.
    :ivar commit: the highest commit index that a member tells of.
    :ivar writes_per_second: entries committed lately.
    :ivar write_p50_ms: from proposing a write to its answer, at the leader, lately.
    :ivar digests: ``equal``: a majority has told the same of its tables after
        ``digest_index``, and nobody alive another there or elsewhere; ``differ``: two
        have told different things, or the group has stopped for that (S4).
    :ivar version: that it speaks (:mod:`cartnet.base.versions`); None while no member
        that counts tells.
    :ivar awaited: the members that keep it from the next version, each with why: to be
        started with the new release.
    :ivar silence: why calls to it are not answered here; None where they are. ``no
        leader``: nobody can decide; ``out of reach``: whoever leads cannot be reached
        from here; ``stopped``: an operator has to repair it.
    :ivar ahead_seconds: by how much log time, which sessions and keys go by, is ahead
        of the group's clocks.
    :ivar learners: those of ``members`` that were added and have no vote yet.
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
    digests: Digests
    digest_index: int
    version: int | None
    awaited: dict[str, str]
    silence: Silence | None = None
    ahead_seconds: int = 0
    learners: tuple[str, ...] = ()


class ReplicaReport(Status, frozen=True):
    """One replica.

    :ivar lag: how many committed entries it has yet to apply; None where that is not
        known.
    :ivar here: whether it runs in the console's own process.
    """

    lag: int | None = None
    here: bool = False


class Conservation(msgspec.Struct, frozen=True):
    """Whether the stock of every item adds up (S7); None while nobody can tell.

    :ivar items: how many items were ever known, the removed ones included.
    :ivar revision: the inventory's, for which this holds.
    """

    conserved: bool | None = None
    items: int = 0
    revision: int = 0


class LoadReport(msgspec.Struct, frozen=True):
    """What this console had to do lately.

    :ivar errors_per_second: calls that failed for a reason that lies with us.
    :ivar loop_delay_ms: the longest that a due timer had to wait for its turn.
    """

    requests_per_second: float = 0.0
    errors_per_second: float = 0.0
    p50_ms: float | None = None
    p99_ms: float | None = None
    websockets: int = 0
    loop_delay_ms: float = 0.0


class BackupReport(msgspec.Struct, frozen=True):
    """The scheduled backups of all hosts that answer.

    :ivar last_good_at: when the newest good backup was made, in Unix seconds. It and
        the next three fields are None if there is none.
    :ivar last_good_by: a replica on the host that has the file, or ``console``.
    :ivar overdue: there is no good backup, or the next one is late.
    :ivar failures: why the last attempt failed, for each host where it did.
    :ivar warnings: about files that are not good backups of this shop.
    """

    last_good_at: float | None
    last_good_file: str | None
    last_good_by: str | None
    age_seconds: int | None
    overdue: bool
    failures: tuple[str, ...]
    warnings: tuple[str, ...]


class Event(msgspec.Struct, frozen=True):
    """Something that has happened to the cluster.

    :ivar id: counts the console's events from 1.
    :ivar at: when it was noticed, in Unix seconds.
    :ivar text: one line for a person.
    :ivar by: the user that has had it done, where one has.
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
    """The cluster.

    :ivar at: of when this is, in Unix seconds.
    :ivar chaos: whether replicas may be paused and isolated here.
    :ivar timeline: oldest first; in a watcher's later reports only what is new to it,
        where an event that it has had may come again, as more is known of it.
    :ivar not_ready: why this console should get no traffic, apart from silent groups.
    :ivar backups: None if no process that answers makes scheduled backups.
    :ivar certificates: of all processes that answer, the first to expire first.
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
    certificates: tuple[CertificateStatus, ...] = ()


class Sample(msgspec.Struct, frozen=True):
    """How the cluster was from ``at`` to ``until``, in Unix seconds.

    :ivar values: ``requests``, ``errors``, ``p50``, ``p99``, and of each group such as
        ``writes s1`` and ``lag s1``; what was not known is missing.
    :ivar stock: at its end: of the items with the least, by id, and of all under "".
    """

    at: float
    until: float
    values: dict[str, float]
    stock: dict[str, int]


class Past(msgspec.Struct, frozen=True):
    """What a console has kept of some time, oldest first."""

    samples: list[Sample]
    timeline: list[Event]
