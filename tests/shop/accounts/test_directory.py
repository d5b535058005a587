"""Tests for the directory, and for the state that every group has."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import InitGroup, RecordClockSkew
from cartnet.replication.objects.group import (
    clock_skew,
    group_id,
    time_at,
    to_wall_time,
)
from cartnet.shop.accounts import directory
from cartnet.shop.accounts.commands import AssignShard
from cartnet.shop.accounts.results import ShardAssigned
from tests.shop.log_fixture import LogFixture


class DirectoryTests(SynchronousTestCase):
    """A username is assigned to one shard permanently (S9)."""

    def test_first_assignment_wins(self) -> None:
        group = LogFixture("balancer")

        first = group.do(AssignShard("ada", "s2"))
        second = group.do(AssignShard("ada", "s1"))

        self.assertEqual(first, ShardAssigned("s2"))
        self.assertEqual(second, ShardAssigned("s2"))
        self.assertEqual(group.read(lambda c: directory.locate(c, "ada")), "s2")

    def test_unassigned_username_has_no_shard(self) -> None:
        group = LogFixture("balancer")

        self.assertIsNone(group.read(lambda c: directory.locate(c, "ada")))


class GroupStateTests(SynchronousTestCase):
    """The id and the log time of a group."""

    def test_first_id_wins(self) -> None:
        """If two leaders initialise a group, the first id in the log wins."""
        for kind in ("balancer", "shard", "inventory"):
            group = LogFixture(kind, "first")

            group.do(InitGroup("second"))

            self.assertEqual(group.read(group_id), "first")

    def test_log_time_never_moves_back(self) -> None:
        """A leader whose clock is behind does not turn the log's time back."""
        group = LogFixture("balancer")
        time = group.time
        group.time -= 100

        group.do(AssignShard("ada", "s1"))

        ((_, _, log_time, *_),) = group.replica.rows("machine")
        self.assertEqual(log_time, time)

    def test_clock_skew_is_compensated(self) -> None:
        """After the clocks are corrected, log time advances and dates are right."""
        group = LogFixture("balancer")
        real_time, group.time = group.time, group.time + 5_000
        group.do(AssignShard("ada", "s1"))
        group.time = real_time
        noted, by = group.read(lambda cursor: clock_skew(cursor, real_time))
        self.assertEqual((noted, by), (0, 5_000))

        group.do(RecordClockSkew(by))
        group.time = real_time + 10
        group.do(AssignShard("bob", "s1"))

        at = group.read(lambda cursor: time_at(cursor, real_time + 10))
        self.assertEqual(at, real_time + 5_010)
        self.assertEqual(
            group.read(lambda cursor: to_wall_time(cursor, at)), real_time + 10
        )
        self.assertEqual(
            group.read(lambda cursor: clock_skew(cursor, real_time + 10)), (5_000, 0)
        )
