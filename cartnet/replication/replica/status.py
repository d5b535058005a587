"""What is known of one replica at one moment."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

import msgspec

from cartnet.base import versions

if TYPE_CHECKING:
    from cartnet.replication.cluster.topology import Topology

State = Literal["alive", "dead", "paused", "unreachable"]
Role = Literal["leader", "follower", "candidate", "learner", "-"]


class Lag(msgspec.Struct, frozen=True):
    """A follower as its leader sees it.

    :ivar match: the last index that it is known to hold.
    :ivar lag: how many entries it is behind the leader's last.
    """

    name: str
    match: int
    lag: int


class BackupStatus(msgspec.Struct, frozen=True):
    """The scheduled backups of one process.

    :ivar last_good_at: when the newest good backup in its folder was made, in Unix
        seconds; None if there is none.
    :ivar failure: why the last attempt failed; None if it did not.
    :ivar warnings: about files in the folder that are not good backups of this shop.
    """

    interval_seconds: int
    last_good_at: float | None = None
    last_good_file: str | None = None
    failure: str | None = None
    warnings: tuple[str, ...] = ()


class CertificateStatus(msgspec.Struct, frozen=True):
    """The expiry of one certificate.

    :ivar kind: ``replica``, ``authority``, or the port ``console`` or ``admin``.
    :ivar expires_at: in Unix seconds.
    :ivar expiring: it expires soon enough for a warning, or has expired.
    """

    kind: str
    name: str
    expires_at: int
    expiring: bool


class Status(msgspec.Struct, frozen=True):
    """One replica; where ``state`` is not ``alive``, all after it is unknown, but for
    ``waits``.

    :ivar commit: the commit index, ``applied`` the last applied one; ``first`` and
        ``last`` are the log's.
    :ivar digest: of its tables after ``digest_index``, the newest index of which it
        has recorded one; None for none yet.
    :ivar leader: the name of the leader it knows.
    :ivar peers: where it leads, its followers.
    :ivar uptime_seconds: since it has read its file.
    :ivar writes: how many proposals it has answered since then, ``write_p50_ms`` and
        ``write_p99_ms`` how long the last seconds' took; None where there were none.
    :ivar queue_depth: reads and proposals that wait in it.
    :ivar stopped: why its group serves nobody until an operator has repaired it, as
        far as it knows; None where it does.
    :ivar version: that its group speaks (:mod:`cartnet.base.versions`).
    :ivar waits: where it is dead, but comes back by itself: what it waits for.
    :ivar awaited: where it leads, the members that keep the group from the newest
        version which it could speak itself, each with why.
    :ivar speaks: the newest version that its own release does; one that does not say
        is the first.
    :ivar ahead_seconds: where it leads, by how much log time is ahead of its group's
        clocks, most of which were wrong once.
    :ivar removed: it is a member no more, and may be stopped.
    :ivar not_ready: why it cannot serve every request although it runs, such as "the
        database is read-only"; None if it can.
    :ivar backups: those of its process. Like ``certificates`` they are reported only to
        the cluster's own processes.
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
    backups: BackupStatus | None = None
    certificates: tuple[CertificateStatus, ...] = ()


class Heartbeat(msgspec.Struct, frozen=True):
    """As much of a status as tells who leads."""

    replica: str
    term: int = 0
    role: Role = "-"
    leader: str | None = None


def not_alive(topology: Topology, name: str, state: State) -> Status:
    """Make the status of a replica of which nothing more is known."""
    group = topology.group_of(name)
    return Status(name, group.member(name).address, group.name, state)
