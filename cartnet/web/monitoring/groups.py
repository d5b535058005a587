"""What the replicas of a group say, put together: leader, quorum, pace and digests."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from cartnet.base import versions
from cartnet.base.limits import (
    COMMIT_WINDOW_SECONDS,
    DIGESTS_SEEN_MAX,
    REVISIONS_BEHIND_MAX,
)
from cartnet.web.monitoring.report import GroupReport, ReplicaReport

if TYPE_CHECKING:
    from cartnet.replication.cluster.topology import Group, Topology
    from cartnet.replication.replica.status import Status
    from cartnet.web.monitoring.report import Digests, Quorum, Silence


class Groups:
    """Puts groups together, look after look."""

    def __init__(self, groups: Iterable[Group]) -> None:
        groups = [*groups]
        self._groups = [(group, _Pace(), _Equality()) for group in groups]
        # Where a database has the objects only balancers are left, each enough alone.
        self._alone = all(group.kind == "balancer" for group in groups)

    def renew(self, topology: Topology) -> None:
        """Go by the members that the groups have there."""
        self._groups = [
            (topology.group(group.name), pace, equality)
            for group, pace, equality in self._groups
        ]

    def look(self, statuses: Iterable[Status], now: float) -> tuple[GroupReport, ...]:
        """Put the groups together that have these replicas.

        :param now: by any clock, in seconds.
        """
        members: dict[str, list[Status]] = {}
        for status in statuses:
            members.setdefault(status.group, []).append(status)
        return tuple(
            _put_together(
                group,
                1 if self._alone else len(group.voters) // 2 + 1,
                members.get(group.name, []),
                now,
                pace,
                equality,
            )
            for group, pace, equality in self._groups
        )


def _put_together(
    group: Group,
    majority: int,
    statuses: Sequence[Status],
    now: float,
    pace: _Pace,
    equality: _Equality,
) -> GroupReport:
    alive = [status for status in statuses if status.state == "alive"]
    leader = next((each for each in alive if each.role == "leader"), None)
    name, term = _office(statuses, alive, leader)
    commit = max([status.commit for status in alive], default=pace.last)
    # No majority counts a learner's file.
    counting = sum(one.role != "learner" and one.name in group.voters for one in alive)
    digests, digest_index = equality.look(alive, majority)
    version = _version(alive)
    return GroupReport(
        name=group.name,
        kind=group.kind,
        leader=name,
        term=term,
        members=group.names,
        alive=counting,
        majority=majority,
        quorum=_quorum(counting, majority, len(group.voters)),
        commit=commit,
        writes_per_second=pace.look(commit, now),
        write_p50_ms=leader.write_p50_ms if leader else None,
        write_p99_ms=leader.write_p99_ms if leader else None,
        digests=digests,
        digest_index=digest_index,
        version=version,
        awaited={} if version == versions.NEWEST else _awaited(group, alive, leader),
        silence=_silence(alive, leader, name),
        ahead_seconds=leader.ahead_seconds if leader else 0,
        learners=group.learners,
    )


def _silence(
    alive: Sequence[Status], leader: Status | None, name: str | None
) -> Silence | None:
    """Why calls are not answered here; ``name`` leads, as far as is known."""
    # Who leads knows best; a member may yet have to hear that its group goes on.
    if any(each.stopped is not None for each in ([leader] if leader else alive)):
        return "stopped"
    if leader is not None:
        return None
    return "no leader" if name is None else "out of reach"


def _version(alive: Sequence[Status]) -> int | None:
    """What the group speaks: who is behind in its log has yet to come to that."""
    # A file that does not count says nothing of what the group has decided.
    told = [each.version for each in alive if each.role != "learner"]
    return max(told, default=None)


def _awaited(
    group: Group, alive: Sequence[Status], leader: Status | None
) -> dict[str, str]:
    """Who keeps the group from a later version: by the leader's word, and their own."""
    # A leader of an older release does not know that there is a later version.
    awaited = {
        each.name: f"speaks version {each.speaks}"
        for each in alive
        if each.speaks < versions.NEWEST
    }
    if leader is not None:
        awaited |= leader.awaited
    return {name: awaited[name] for name in group.names if name in awaited}


def _office(
    statuses: Sequence[Status], alive: Sequence[Status], leader: Status | None
) -> tuple[str | None, int]:
    """Who leads, and in which term: by the word of others, too."""
    if leader is not None:
        return leader.name, leader.term
    unreachable = [each.name for each in statuses if each.state == "unreachable"]
    hearing = [each for each in alive if each.leader in unreachable]
    if hearing:
        # There is one, only that this console cannot reach it.
        latest = max(hearing, key=lambda each: each.term)
        return latest.leader, latest.term
    return None, max([each.term for each in alive], default=0)


def _quorum(alive: int, majority: int, members: int) -> Quorum:
    if alive == members:
        return "full"
    return "reduced" if alive >= majority else "lost"


def replica_reports(
    statuses: Iterable[Status], groups: Iterable[GroupReport], here: Sequence[str]
) -> tuple[ReplicaReport, ...]:
    """Add to each replica's status what it takes the others to know.

    :param here: which of them run in this process.
    """
    commits = {group.name: group.commit for group in groups}
    return tuple(
        ReplicaReport(
            **{name: getattr(status, name) for name in status.__struct_fields__},
            lag=max(0, commits[status.group] - status.applied)
            if status.state == "alive"
            # Across a gap indexes count no entries.
            and commits[status.group] - status.applied < REVISIONS_BEHIND_MAX
            else None,
            here=status.name in here,
        )
        for status in statuses
    )


def reasons_not_ready(replicas: Sequence[ReplicaReport]) -> tuple[str, ...]:
    """Return the replicas' reasons for not being ready that affect this console.

    A reason counts if its replica runs in this process, or if no live member of its
    group is ready. One bad host must not take the other hosts' consoles out of service.
    """
    alive = [each for each in replicas if each.state == "alive"]
    served = {each.group for each in alive if each.not_ready is None}
    reasons = (
        each.not_ready
        for each in alive
        if each.not_ready is not None and (each.here or each.group not in served)
    )
    return tuple(dict.fromkeys(reasons))


class _Pace:
    """How fast a commit index grows.

    :ivar last: the last one seen.
    """

    def __init__(self) -> None:
        self.last = 0
        self._seen: deque[tuple[float, int]] = deque()

    def look(self, commit: int, now: float) -> float:
        """Say how many entries a second it has lately grown by."""
        if not self.last or not 0 <= commit - self.last < REVISIONS_BEHIND_MAX:
            # The first, another majority's, or of a group begun anew or behind a gap.
            self._seen.clear()
        self.last = commit
        seen = self._seen
        if not seen or now > seen[-1][0]:
            seen.append((now, commit))
        while len(seen) > 2 and seen[1][0] <= now - COMMIT_WINDOW_SECONDS:
            seen.popleft()
        (since, before), (until, latest) = seen[0], seen[-1]
        return round((latest - before) / (until - since), 1) if until > since else 0.0


class _Equality:
    """Whether those alive hold equal tables (S4): as far as their digests tell."""

    def __init__(self) -> None:
        # Of each replica: since when it runs, its newest digests by index.
        self._seen: dict[str, tuple[float, dict[int, str]]] = {}

    def look(self, alive: Sequence[Status], majority: int) -> tuple[Digests, int]:
        """Compare what was recorded at equal indexes.

        ``equal`` takes a majority, ``differ`` any two. What a replica has recorded
        counts until it dies: it may come back with other tables.
        """
        former, self._seen = self._seen, {}
        for status in alive:
            uptime, digests = former.get(status.name, (0.0, {}))
            if status.uptime_seconds < uptime:
                digests = {}
            if status.digest is not None:
                digests.pop(status.digest_index, None)
                digests[status.digest_index] = status.digest
                if len(digests) > DIGESTS_SEEN_MAX:
                    del digests[next(iter(digests))]
            self._seen[status.name] = status.uptime_seconds, digests
        equal_index = 0
        for index in sorted(
            {index for _, digests in self._seen.values() for index in digests},
            reverse=True,
        ):
            values = [
                digests[index] for _, digests in self._seen.values() if index in digests
            ]
            if len(set(values)) > 1:
                return "differ", index
            if len(values) >= majority and not equal_index:
                equal_index = index
        if any(status.stopped is not None for status in alive):
            return "differ", equal_index
        return ("equal", equal_index) if equal_index else ("unknown", 0)
