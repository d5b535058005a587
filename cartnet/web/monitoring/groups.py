"""Summarises replica statuses per group: leader, quorum, write rate and digests."""

from collections import defaultdict, deque
from collections.abc import Iterable, Sequence
from typing import Final

from cartnet.base import versions
from cartnet.base.limits import REVISIONS_BEHIND_MAX
from cartnet.replication.cluster.topology import Group
from cartnet.replication.replica.status import Status
from cartnet.web.report import (
    DigestResult,
    GroupReport,
    OutageCause,
    Quorum,
    ReplicaReport,
)

COMMIT_WINDOW_SECONDS: Final = 2.0
"""The window over which a group's commit rate is measured."""

DIGESTS_SEEN_MAX: Final = 16
"""The number of recent state digests per replica that are kept for comparison."""


class GroupSummariser:
    """Builds group reports from successive polls of the replicas."""

    def __init__(self, groups: Iterable[Group]) -> None:
        self._rates: dict[str, _CommitRate] = defaultdict(_CommitRate)
        self._digests: dict[str, _DigestComparison] = defaultdict(_DigestComparison)
        self.set_groups(groups)

    def set_groups(self, groups: Iterable[Group]) -> None:
        """Set the groups to report on, with their current members."""
        self._groups = [group for group in groups if group.members]
        # With PostgreSQL there are only balancers, and one is enough for a quorum.
        self._balancers_only = all(group.kind == "balancer" for group in self._groups)

    def summarise(
        self, statuses: Iterable[Status], now: float
    ) -> tuple[GroupReport, ...]:
        """Return a report for each group, given the statuses of all replicas.

        :param now: the time in seconds, on a clock that is the same for every call.
        """
        members: dict[str, list[Status]] = {}
        for status in statuses:
            members.setdefault(status.group, []).append(status)
        return tuple(
            _summarise_group(
                group,
                1 if self._balancers_only else len(group.voters) // 2 + 1,
                members.get(group.name, []),
                now,
                self._rates[group.name],
                self._digests[group.name],
            )
            for group in self._groups
        )


def _summarise_group(
    group: Group,
    majority: int,
    statuses: Sequence[Status],
    now: float,
    commit_rate: _CommitRate,
    comparison: _DigestComparison,
) -> GroupReport:
    alive = [status for status in statuses if status.state == "alive"]
    leader = next((each for each in alive if each.role == "leader"), None)
    name, term = _leader_and_term(statuses, alive, leader)
    commit = max([status.commit for status in alive], default=commit_rate.last)
    # Learners do not count towards the majority.
    live_voter_count = sum(
        one.role != "learner" and one.name in group.voters for one in alive
    )
    digests, digest_index = comparison.compare(alive, majority)
    version = _version(alive)
    return GroupReport(
        name=group.name,
        kind=group.kind,
        leader=name,
        term=term,
        members=group.names,
        alive=live_voter_count,
        majority=majority,
        quorum=_quorum(live_voter_count, majority, len(group.voters)),
        commit=commit,
        writes_per_second=commit_rate.update(commit, now),
        write_p50_ms=leader.write_p50_ms if leader else None,
        write_p99_ms=leader.write_p99_ms if leader else None,
        digests=digests,
        digest_index=digest_index,
        version=version,
        awaited={}
        if version == versions.NEWEST
        else _upgrade_blockers(group, alive, leader),
        silence=_outage_cause(alive, leader, name),
        ahead_seconds=leader.ahead_seconds if leader else 0,
        learners=group.learners,
    )


def _outage_cause(
    alive: Sequence[Status], leader: Status | None, name: str | None
) -> OutageCause | None:
    """Return why the group cannot serve this web server's calls, or None if it can.

    :param name: the leader's name, even if it is known only from other replicas.
    """
    # Prefer the leader's status: a follower may not know yet that the group has
    # resumed.
    if any(each.stopped is not None for each in ([leader] if leader else alive)):
        return "stopped"
    if leader is not None:
        return None
    return "no leader" if name is None else "out of reach"


def _version(alive: Sequence[Status]) -> int | None:
    """Return the group's format version: the highest that a voter has reached."""
    # A learner's file may not reflect what the group has decided.
    reported = [each.version for each in alive if each.role != "learner"]
    return max(reported, default=None)


def _upgrade_blockers(
    group: Group, alive: Sequence[Status], leader: Status | None
) -> dict[str, str]:
    """Return the members that block an upgrade, each with the reason."""
    # Also check each member's own status, because a leader running an older release
    # does not know that a later version exists.
    awaited = {
        each.name: f"speaks version {each.speaks}"
        for each in alive
        if each.speaks < versions.NEWEST
    }
    if leader is not None:
        awaited |= leader.awaited
    return {name: awaited[name] for name in group.names if name in awaited}


def _leader_and_term(
    statuses: Sequence[Status], alive: Sequence[Status], leader: Status | None
) -> tuple[str | None, int]:
    """Return the leader and term, using followers' statuses if necessary."""
    if leader is not None:
        return leader.name, leader.term
    unreachable = [each.name for each in statuses if each.state == "unreachable"]
    followers = [each for each in alive if each.leader in unreachable]
    if followers:
        # The group has a leader, but this console cannot reach it.
        latest = max(followers, key=lambda each: each.term)
        return latest.leader, latest.term
    return None, max([each.term for each in alive], default=0)


def _quorum(alive: int, majority: int, members: int) -> Quorum:
    if alive == members:
        return "full"
    return "reduced" if alive >= majority else "lost"


def replica_reports(
    statuses: Iterable[Status], groups: Iterable[GroupReport], here: Sequence[str]
) -> tuple[ReplicaReport, ...]:
    """Extend each replica's status with its lag behind its group.

    :param here: the names of the replicas that run in this process.
    """
    commits = {group.name: group.commit for group in groups}
    return tuple(
        ReplicaReport(
            **{name: getattr(status, name) for name in status.__struct_fields__},
            lag=max(0, commits[status.group] - status.applied)
            if status.state == "alive"
            # A restore or a recovery makes log indexes jump. A difference beyond this
            # limit is such a jump, not a real lag.
            and commits[status.group] - status.applied < REVISIONS_BEHIND_MAX
            else None,
            here=status.name in here,
        )
        for status in statuses
    )


def reasons_not_ready(replicas: Sequence[ReplicaReport]) -> tuple[str, ...]:
    """Return the replicas' readiness problems that make this web server unready too.

    A problem counts if its replica runs in this process, or if no live member of its
    group is ready. Otherwise one bad host would take every host's web server out of
    service.
    """
    alive = [each for each in replicas if each.state == "alive"]
    served = {each.group for each in alive if each.not_ready is None}
    reasons = (
        each.not_ready
        for each in alive
        if each.not_ready is not None and (each.here or each.group not in served)
    )
    return tuple(dict.fromkeys(reasons))


class _CommitRate:
    """Measures how fast a commit index grows.

    :ivar last: the most recent commit index.
    """

    def __init__(self) -> None:
        self.last = 0
        self._seen: deque[tuple[float, int]] = deque()

    def update(self, commit: int, now: float) -> float:
        """Record a commit index and return the recent rate in entries per second."""
        if not self.last or not 0 <= commit - self.last < REVISIONS_BEHIND_MAX:
            # Restart the measurement on the first sample, or if the index went back or
            # jumped (after a recovery or restore, for example).
            self._seen.clear()
        self.last = commit
        seen = self._seen
        if not seen or now > seen[-1][0]:
            seen.append((now, commit))
        while len(seen) > 2 and seen[1][0] <= now - COMMIT_WINDOW_SECONDS:
            seen.popleft()
        (since, before), (until, latest) = seen[0], seen[-1]
        return round((latest - before) / (until - since), 1) if until > since else 0.0


class _DigestComparison:
    """Checks that a group's live replicas have equal state digests (guarantee S4)."""

    def __init__(self) -> None:
        # For each replica: its uptime, and its most recent digests by log index.
        self._seen: dict[str, tuple[float, dict[int, str]]] = {}

    def compare(
        self, alive: Sequence[Status], majority: int
    ) -> tuple[DigestResult, int]:
        """Compare digests taken at the same log index; return the result and that
        index.

        The result is ``equal`` if a majority agrees, and ``differ`` if any two replicas
        disagree. A dead replica's digests are dropped, because it may restart with
        different state.
        """
        previous, self._seen = self._seen, {}
        for status in alive:
            uptime, digests = previous.get(status.name, (0.0, {}))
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
