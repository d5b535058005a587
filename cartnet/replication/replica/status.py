"""The responses to the ``status`` and ``heartbeat`` calls."""

from typing import Literal

import msgspec

from cartnet.base import versions
from cartnet.base.log_status import LogStatus
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.storage.set_aside import Recovery, SetAsideLog

State = Literal["alive", "dead", "paused", "unreachable"]
Role = Literal["leader", "follower", "candidate", "learner", "-"]


class Lag(msgspec.Struct, frozen=True):
    """A follower's replication progress, as its leader sees it.

    :ivar match: the last index that the follower is known to have.
    :ivar lag: how many entries it is behind the leader's last index.
    """

    name: str
    match: int
    lag: int


class BackupStatus(msgspec.Struct, frozen=True):
    """The scheduled backups of one process.

    :ivar last_good_at: when the newest good backup in its folder was made, in Unix
        seconds; None if there is none.
    :ivar failure: why the last attempt failed; None if it did not.
    :ivar warnings: messages about files in the folder that are not good backups of this
        shop.
    :ivar is_starting: whether the process has started too recently to expect a backup.
    """

    interval_seconds: int
    last_good_at: float | None = None
    last_good_file: str | None = None
    failure: str | None = None
    warnings: tuple[str, ...] = ()
    is_starting: bool = False


class OffsiteStatus(msgspec.Struct, frozen=True):
    """The off-site backup, as the process that leads the inventory group sees it.

    :ivar interval_seconds: the time between two uploads.
    :ivar started_at: when the process began to upload, in Unix seconds; 0 if it is not
        the leader, in which case this status says only that a bucket is configured.
    :ivar uploaded_at: the time up to which the bucket has every acknowledged write.
        None until the process has completed a chain (a full copy of the shop, followed
        by its changes), and has read every group.
    :ivar chain: the path in the bucket of the newest chain that it has completed.
    :ivar failure: why an upload is failing, or None.
    :ivar warnings: messages about what the backup lacks, and about other chains in the
        bucket.
    :ivar rounds: the number of uploads of changes that ``chain`` has.
    :ivar due_at: when a missing upload became due, perhaps under an earlier leader.
    :ivar steps: a count that changes whenever an upload makes progress.
    :ivar lost_writes: a message about a chain with writes that the shop has lost.
    """

    bucket: str
    interval_seconds: int
    started_at: float
    uploaded_at: float | None = None
    chain: str | None = None
    failure: str | None = None
    warnings: tuple[str, ...] = ()
    rounds: int = 0
    due_at: float | None = None
    steps: int = 0
    lost_writes: str | None = None


class CertificateStatus(msgspec.Struct, frozen=True):
    """The expiry of one certificate.

    :ivar kind: whose certificate it is: ``replica``, ``authority`` (the certificate
        authority), ``console`` or ``admin`` (the ports of those names).
    :ivar expires_at: when it expires, in Unix seconds.
    :ivar expiring: whether it expires soon enough for a warning, or has expired.
    """

    kind: str
    name: str
    expires_at: int
    expiring: bool


class DiskStatus(msgspec.Struct, frozen=True, omit_defaults=True):
    """The space on the disk that holds one of a process's folders.

    :ivar total_inodes: 0 if the file system or the release reports no inodes.
    """

    folder: str
    free_bytes: int
    total_bytes: int
    free_inodes: int = 0
    total_inodes: int = 0


class DeliveryFailure(msgspec.Struct, frozen=True):
    """A webhook or mail subscriber whose deliveries are failing.

    :ivar suspended: whether its deliveries have stopped until staff resume them.
    """

    name: str
    reason: str
    suspended: bool = False


class Status(msgspec.Struct, frozen=True):
    """The status of one replica. Unless ``state`` is ``alive``, the later fields other
    than ``waits`` are unknown.

    :ivar term: the current Raft term.
    :ivar commit: the commit index.
    :ivar applied: the last applied index.
    :ivar first: the first index in the log, which compaction raises.
    :ivar last: the last index in the log.
    :ivar digest: the hash of the replica's data at ``digest_index``, the newest index
        for which one was recorded; None if there is none yet. Replicas must agree on
        it.
    :ivar leader: the name of the known leader.
    :ivar peers: on a leader, the progress of its followers.
    :ivar uptime_seconds: the time since the database was opened.
    :ivar writes: the number of writes that it has proposed and answered since the
        database was opened.
    :ivar write_p50_ms: the median latency of recent proposals, or None if there were
        none. ``write_p99_ms`` is the 99th percentile.
    :ivar queue_depth: the number of pending reads and proposals.
    :ivar stopped: why the group cannot serve until an operator repairs it, or None.
    :ivar version: the group's format version.
    :ivar awaited: on a leader, the members that block an upgrade, each with the reason.
    :ivar speaks: the newest format version that this replica's release supports.
    :ivar waits: for a dead replica that will restart by itself, what it is waiting for.
    :ivar ahead_seconds: on a leader, how far the log's time is ahead of the members'
        clocks. This happens after most of those clocks were wrong.
    :ivar removed: whether the replica is no longer a member, and may be stopped.
    :ivar not_ready: why it cannot serve every request although it runs, such as "the
        database is read-only"; None if it can.
    :ivar recovery: the last ``cartnet recover`` that used this replica's file.
    :ivar set_aside: the log that it set aside when it was last fenced.
    :ivar backups: the scheduled backups of its process. This field and those after it
        are reported only to the cluster's own processes.
    :ivar offsite: the off-site backup, if this replica's process could upload it.
    :ivar refused: the older processes that it or its database refuses; absent if none.
    :ivar deliveries: the failing deliveries, if this replica's process sends them.
    :ivar stripe_refusals: messages that describe how Stripe has refused this process's
        API key, and the failures of card payments in this process or in one that
        reports to it. None if there are none, and Stripe has not accepted the key yet.
    :ivar url_failure: why ``[shop] url`` does not answer this replica's process.
    :ivar mail_waiting_since: the Unix time since which the oldest mail has waited, or 0
        if none waits; None unless this replica's process sends the mail.
    :ivar logs: what its process could not write to the logs; absent if all is well.
    :ivar setup_problems: the problems that its process has noticed in its setup, by
        kind; absent if there are none.
    :ivar checkout_problem: how checkouts keep failing in its process, or in one that
        reports to it; absent if they do not.
    :ivar stalls: a description of its process's stalls; absent unless they are
        frequent.
    """

    name: str
    address: str
    group: str
    state: State
    role: Role = "-"
    term: int = 0
    commit: int = 0
    applied: int = 0
    first: int = 0
    last: int = 0
    digest: str | None = None
    digest_index: int = 0
    leader: str | None = None
    peers: tuple[Lag, ...] = ()
    uptime_seconds: float = 0.0
    writes: int = 0
    write_p50_ms: float | None = None
    write_p99_ms: float | None = None
    database_bytes: int = 0
    connections: int = 0
    queue_depth: int = 0
    stopped: str | None = None
    version: int = versions.FIRST
    awaited: dict[str, str] = {}
    speaks: int = versions.FIRST
    waits: str | None = None
    ahead_seconds: int = 0
    removed: bool = False
    not_ready: str | None = None
    recovery: Recovery | None = None
    set_aside: SetAsideLog | None = None
    backups: BackupStatus | None = None
    certificates: tuple[CertificateStatus, ...] = ()
    offsite: OffsiteStatus | None = None
    disks: tuple[DiskStatus, ...] = ()
    refused: tuple[ClientProcess, ...] | msgspec.UnsetType = msgspec.UNSET
    deliveries: tuple[DeliveryFailure, ...] = ()
    stripe_refusals: tuple[str, ...] | None = ()
    url_failure: str | None = None
    mail_waiting_since: int | None = None
    logs: LogStatus | msgspec.UnsetType = msgspec.UNSET
    setup_problems: dict[str, str] | msgspec.UnsetType = msgspec.UNSET
    checkout_problem: str | msgspec.UnsetType = msgspec.UNSET
    stalls: str | msgspec.UnsetType = msgspec.UNSET


class Heartbeat(msgspec.Struct, frozen=True):
    """A replica's term and role, and the leader that it knows."""

    replica: str
    term: int = 0
    role: Role = "-"
    leader: str | None = None


def not_alive(topology: Topology, name: str, state: State) -> Status:
    """Return a minimal status for a replica that is not alive."""
    group = topology.group_of(name)
    return Status(name, group.member(name).address, group.name, state)
