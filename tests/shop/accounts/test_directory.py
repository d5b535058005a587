"""Where usernames live."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.group import ahead, date, time_at
from cartnet.replication.objects.machine import group_id
from cartnet.shop.accounts import directory
from cartnet.shop.machines.commands import AssignShard, Found, NoteAhead
from cartnet.shop.machines.results import Assigned
from tests.shop.feeding import Group


class DirectoryTests(SynchronousTestCase):
    """A username has one home, for ever (S9)."""

    def test_first_home_stands(self) -> None:
        """Of two shards drawn for one name the first in the log is its home."""
        group = Group("balancer")

        first = group.do(AssignShard("ada", "s2"))
        second = group.do(AssignShard("ada", "s1"))

        self.assertEqual(first, Assigned("s2"))
        self.assertEqual(second, Assigned("s2"))
        self.assertEqual(group.read(lambda c: directory.locate(c, "ada")), "s2")

    def test_unknown(self) -> None:
        """A name that nobody asked a home for has none."""
        group = Group("balancer")

        self.assertIsNone(group.read(lambda c: directory.locate(c, "ada")))


class FoundTests(SynchronousTestCase):
    """A group is founded once."""

    def test_first_id_stands(self) -> None:
        """Where two leaders found a group, the first id in the log is the group's."""
        for kind in ("balancer", "shard", "inventory"):
            group = Group(kind, "first")

            group.do(Found("second"))

            self.assertEqual(group.read(group_id), "first")

    def test_log_time_never_moves_back(self) -> None:
        """A leader whose clock is behind does not turn the log's time back."""
        group = Group("balancer")
        time = group.time
        group.time -= 100

        group.do(AssignShard("ada", "s1"))

        ((_, _, log_time, *_),) = group.replica.rows("machine")
        self.assertEqual(log_time, time)

    def test_log_time_goes_on(self) -> None:
        """Where most clocks were wrong once it goes on from where it is, at their pace;
        what people see as a date is right."""
        group = Group("balancer")
        right, group.time = group.time, group.time + 5_000
        group.do(AssignShard("ada", "s1"))
        group.time = right
        noted, by = group.read(lambda cursor: ahead(cursor, right))
        self.assertEqual((noted, by), (0, 5_000))

        group.do(NoteAhead(by))
        group.time = right + 10
        group.do(AssignShard("bob", "s1"))

        at = group.read(lambda cursor: time_at(cursor, right + 10))
        self.assertEqual(at, right + 5_010)
        self.assertEqual(group.read(lambda cursor: date(cursor, at)), right + 10)
        self.assertEqual(
            group.read(lambda cursor: ahead(cursor, right + 10)), (5_000, 0)
        )
