from dataclasses import replace
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.versions import FIRST, NEWEST
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.replication.replica.status import Status
from cartnet.web.monitoring.groups import (
    COMMIT_WINDOW_SECONDS,
    DIGESTS_SEEN_MAX,
    GroupSummariser,
    replica_reports,
)
from cartnet.web.report import GroupReport

GROUP = group_of_addresses("s1", "shard", ("h:1", "h:2", "h:3"))
A, B, C = GROUP.names


def status(name: str, state: Any = "alive", **more: Any) -> Status:
    more = {"speaks": NEWEST, **more}
    return Status(name, GROUP.member(name).address, "s1", state, **more)


class GroupsTests(SynchronousTestCase):
    """The report of a group of three, built from its members' statuses."""

    def setUp(self) -> None:
        self.groups = GroupSummariser([GROUP])
        self.now = 100.0

    def summarise(self, *statuses: Status, seconds: float = 0.25) -> GroupReport:
        self.now += seconds
        (group,) = self.groups.summarise(statuses, self.now)
        return group

    def test_members_change(self) -> None:
        """Learners count towards neither the majority nor the quorum state."""
        self.groups.set_groups([replace(GROUP, learners=(B, C))])
        group = self.summarise(status(A, role="leader"), status(B, "dead"), status(C))
        self.assertEqual((group.alive, group.majority, group.quorum), (1, 1, "full"))

    def test_healthy_group(self) -> None:
        """A healthy group's report has the leader's commit index and latencies."""
        group = self.summarise(
            status(
                A,
                role="leader",
                leader=A,
                term=4,
                commit=120,
                write_p50_ms=2.0,
                write_p99_ms=8.5,
            ),
            status(B, role="follower", leader=A, term=4, commit=118),
            status(C, role="follower", leader=A, term=4, commit=119),
        )

        self.assertEqual(
            group,
            GroupReport(
                name="s1",
                kind="shard",
                leader=A,
                term=4,
                members=(A, B, C),
                alive=3,
                majority=2,
                quorum="full",
                commit=120,
                writes_per_second=0.0,
                write_p50_ms=2.0,
                write_p99_ms=8.5,
                digests="unknown",
                digest_index=0,
                version=FIRST,
                awaited={},
            ),
        )

    def test_quorum(self) -> None:
        """The quorum is reduced with a live majority, and lost without one."""
        dead, paused = status(A, "dead"), status(B, "paused")
        learner = status(C, role="learner")
        for statuses, alive, quorum in (
            ((dead, status(B), status(C)), 2, "reduced"),
            ((dead, paused, status(C)), 1, "lost"),
            ((status(A), status(B), learner), 2, "reduced"),
            ((dead, status(B), learner), 1, "lost"),
            ((), 0, "lost"),
        ):
            group = self.summarise(*statuses)
            self.assertEqual((group.alive, group.quorum), (alive, quorum))

    def test_database(self) -> None:
        """With PostgreSQL, one live balancer is a quorum."""
        balancers = group_of_addresses("lb", "balancer", ("h:1", "h:2", "h:3"))
        member = balancers.members[0]
        left = Status(member.name, member.address, "lb", "alive", speaks=NEWEST)

        (group,) = GroupSummariser([balancers]).summarise([left], self.now)

        self.assertEqual((group.majority, group.quorum), (1, "reduced"))

    def test_leader(self) -> None:
        """An unreachable leader is still known from its followers' statuses."""
        follower = status(B, leader=A, term=4)
        for first, leader in (
            (status(A, role="leader", leader=A, term=4), A),
            (status(A, "unreachable"), A),
            (status(A, "paused"), None),
            (status(A, "dead"), None),
        ):
            group = self.summarise(first, follower, status(C, role="candidate", term=4))
            self.assertEqual((group.leader, group.term), (leader, 4))

    def test_outage_cause(self) -> None:
        """The outage cause is None exactly when a reachable leader is serving."""
        leader = status(A, role="leader", leader=A, term=4)
        follower = status(B, role="follower", leader=A, term=4)
        lost = status(C, role="learner", stopped="too many files were lost")
        disputed = status(A, role="leader", stopped="tables differ")
        for statuses, silence in (
            ((leader, follower), None),
            # The learner does not know yet that its group has resumed.
            ((leader, follower, lost), None),
            ((status(A, "unreachable"), follower), "out of reach"),
            ((status(A, "dead"), follower), "no leader"),
            ((), "no leader"),
            ((disputed, follower), "stopped"),
            ((status(A, "dead"), status(B), lost), "stopped"),
        ):
            self.assertEqual(self.summarise(*statuses).silence, silence, statuses)

    def test_term(self) -> None:
        """The term is the leader's, or the highest reported if there is no leader."""
        follower = status(B, leader=A, term=4)
        candidate = status(C, role="candidate", term=9)
        leader = status(A, role="leader", leader=A, term=4)

        self.assertEqual(self.summarise(leader, follower, candidate).term, 4)
        self.assertEqual(self.summarise(status(A, "dead"), follower, candidate).term, 9)

    def test_version(self) -> None:
        """The format version is the highest that a live voter reports."""
        leader = status(A, role="leader", version=NEWEST)
        behind = status(B, role="follower", version=FIRST)
        new = status(C, role="learner", version=FIRST)

        self.assertEqual(self.summarise(leader, behind, new).version, NEWEST)
        self.assertEqual(self.summarise(status(A, "dead"), behind, new).version, FIRST)
        self.assertIsNone(
            self.summarise(status(A, "dead"), status(B, "dead"), new).version
        )

    def test_upgrade_blockers(self) -> None:
        """Upgrade blockers come from the leader and from outdated members."""
        awaited = {B: "speaks version 2", C: "not connected"}
        leader = status(A, role="leader", term=4, awaited=awaited)
        deposed = status(A, role="-", term=4, awaited=awaited)
        successor = status(B, role="leader", term=5)
        older = status(C, role="leader", term=6, speaks=FIRST)
        turned_away = status(C, role="learner", speaks=FIRST)
        newest = status(A, role="leader", version=NEWEST)

        self.assertEqual(self.summarise(leader, status(B)).awaited, awaited)
        self.assertEqual(self.summarise(deposed, successor).awaited, {})
        self.assertEqual(self.summarise(older).awaited, {C: "speaks version 2"})
        self.assertEqual(self.summarise(newest, status(B), turned_away).awaited, {})
        self.assertEqual(self.summarise(status(C, "dead", speaks=FIRST)).awaited, {})

    def test_log_time_ahead(self) -> None:
        """``ahead_seconds`` comes from the leader."""
        leader = status(A, role="leader", ahead_seconds=90_000)
        self.assertEqual(self.summarise(leader, status(B)).ahead_seconds, 90_000)
        self.assertEqual(self.summarise(status(B)).ahead_seconds, 0)

    def test_commit_index_is_kept_without_members(self) -> None:
        """The last known commit index is kept while all members are down."""
        self.summarise(status(A, commit=120))

        self.assertEqual(self.summarise(status(A, "dead")).commit, 120)

    def test_writes_per_second(self) -> None:
        """The write rate is the recent growth of the commit index."""
        commit = 1000
        for _ in range(100):
            commit += 5
            rate = self.summarise(status(A, commit=commit)).writes_per_second
        self.assertEqual(rate, 20.0)

        self.summarise(status(A, commit=commit), seconds=COMMIT_WINDOW_SECONDS)
        rate = self.summarise(status(A, commit=commit)).writes_per_second

        self.assertEqual(rate, 0.0)

    def test_falling_commit_index(self) -> None:
        """A falling commit index gives a write rate of zero, not a negative one."""
        self.summarise(status(A, commit=1000))

        self.assertEqual(self.summarise(status(A, commit=3)).writes_per_second, 0.0)
        self.assertEqual(self.summarise(status(A, commit=4)).writes_per_second, 4.0)

    def test_earlier_commits_are_not_writes(self) -> None:
        """Entries committed before the first status do not count as recent writes."""
        self.summarise(status(A, commit=0))

        self.assertEqual(self.summarise(status(A, commit=1000)).writes_per_second, 0.0)

    def test_index_jump_is_not_a_write(self) -> None:
        """An index jump after a restore or recovery does not count as writes."""
        self.summarise(status(A, commit=1000))

        self.assertEqual(
            self.summarise(status(A, commit=10**14)).writes_per_second, 0.0
        )

    def test_equal_digests(self) -> None:
        """Digests are equal if a majority agrees at some index, even an older one."""
        group = self.summarise(
            status(A, digest="x", digest_index=10),
            status(B, digest="x", digest_index=10),
            status(C),
        )
        self.assertEqual((group.digests, group.digest_index), ("equal", 10))

        group = self.summarise(
            status(A, digest="y", digest_index=20),
            status(B, digest="x", digest_index=10),
            status(C, digest="y", digest_index=20),
        )
        self.assertEqual((group.digests, group.digest_index), ("equal", 20))
        group = self.summarise(
            status(A, digest="z", digest_index=30),
            status(B, digest="x", digest_index=10),
            status(C, digest="y", digest_index=20),
        )
        self.assertEqual((group.digests, group.digest_index), ("equal", 20))

    def test_unknown_digests(self) -> None:
        """A minority's digests give the result ``unknown``."""
        group = self.summarise(
            status(A, digest="x", digest_index=10), status(B), status(C)
        )

        self.assertEqual((group.digests, group.digest_index), ("unknown", 0))

    def test_differing_digests(self) -> None:
        """A digest mismatch is reported until one of the replicas restarts."""
        others = [
            status(A, digest="x", digest_index=10, uptime_seconds=90.0),
            status(C, digest="x", digest_index=10, uptime_seconds=90.0),
        ]
        wrong = status(B, digest="o", digest_index=10, uptime_seconds=90.0)
        group = self.summarise(*others, wrong)
        self.assertEqual((group.digests, group.digest_index), ("differ", 10))
        newer = status(B, digest="p", digest_index=20, uptime_seconds=91.0)
        self.assertEqual(self.summarise(*others, newer).digests, "differ")

        group = self.summarise(*others, status(B, uptime_seconds=0.1))

        self.assertEqual((group.digests, group.digest_index), ("equal", 10))

    def test_dead_replicas_digest_is_dropped(self) -> None:
        """A dead replica's digests are dropped."""
        self.summarise(*[status(name, digest="x", digest_index=10) for name in (A, B)])

        group = self.summarise(
            status(A, digest="y", digest_index=20), status(B, "dead")
        )

        self.assertEqual(group.digests, "unknown")

    def test_stopped_group(self) -> None:
        """A stopped group is reported as having different digests."""
        self.assertEqual(self.summarise(status(A, stopped="because")).digests, "differ")

    def test_digests_are_forgotten(self) -> None:
        """Only a limited number of recent digests is kept."""
        self.summarise(status(A, digest="x", digest_index=1))
        for index in range(2, DIGESTS_SEEN_MAX + 3):
            self.summarise(status(A, digest="y", digest_index=index))

        group = self.summarise(
            status(A, digest="y", digest_index=99),
            status(B, digest="o", digest_index=1),
        )

        self.assertEqual(group.digests, "unknown")

    def test_replicas(self) -> None:
        """A replica's report has its lag and whether it runs in this process."""
        statuses = [
            status(A, role="leader", commit=120, applied=120),
            status(B, commit=110, applied=100),
            status(C, "dead"),
        ]
        reports = replica_reports(statuses, [self.summarise(*statuses)], (A, C))

        self.assertEqual([report.lag for report in reports], [0, 20, None])
        self.assertEqual([report.here for report in reports], [True, False, True])
        self.assertEqual(
            [(each.name, each.state, each.commit) for each in reports],
            [(A, "alive", 120), (B, "alive", 110), (C, "dead", 0)],
        )
