"""Tests for the text output of ``list`` and ``status``."""

from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.ops.admin.format import format_list, format_status
from cartnet.replication.replica.status import Status


class StoppedTests(SynchronousTestCase):
    """A group that has a leader but has stopped serving."""

    def setUp(self) -> None:
        self.leader = Status(
            *("it0", "10.0.0.1:7105", "it", "alive", "leader", 1),
            stopped="tables differ",
            speaks=versions.NEWEST,
        )

    def test_list_marks_stopped_group(self) -> None:
        """``list`` marks each live replica that knows that its group is stopped."""
        dead = Status("it1", "10.0.0.1:7106", "it", "dead")

        self.assertEqual(
            format_list([self.leader, dead]),
            [
                "it0  10.0.0.1:7105  alive  leader"
                "  term=1 commit=0 applied=0  stopped  version=2",
                "it1  10.0.0.1:7106  dead   -",
            ],
        )

    def test_status_gives_reason(self) -> None:
        """``status`` gives the reason why the group is stopped."""
        self.assertEqual(format_status(self.leader)[-1], "  stopped: tables differ")


class ClockSkewTests(SynchronousTestCase):
    def test_status_shows_skew(self) -> None:
        """A leader's status shows how far log time is ahead of the clocks."""
        leader = Status(
            *("it0", "10.0.0.1:7105", "it", "alive", "leader", 1), ahead_seconds=90_000
        )
        self.assertIn(
            "  the replicated clock is 90000 s ahead of the machines' clocks",
            format_status(leader),
        )


class UpgradeTests(SynchronousTestCase):
    """A leader that cannot yet upgrade its group to the newest format version."""

    def test_blocking_members_are_named(self) -> None:
        """``list`` names the members that block an upgrade; ``status`` says why."""
        awaited = {"it1": "not connected", "it2": "speaks version 2"}
        leader = Status(
            *("it0", "10.0.0.1:7105", "it", "alive", "leader", 1), awaited=awaited
        )

        (line,) = format_list([leader])
        self.assertTrue(line.endswith("version=2  waits for it1 it2"), line)

        lines = format_status(leader)
        self.assertIn("  waits for it1: not connected", lines)
        self.assertIn("  waits for it2: speaks version 2", lines)

    def test_reading_its_file(self) -> None:
        """No version is shown for a replica that has not read its file yet."""
        (line,) = format_list([Status("s1r0", "127.0.0.1:1", "s1", "alive")])
        self.assertTrue(line.endswith("term=0 commit=0 applied=0"), line)

    def test_older_leader(self) -> None:
        """A leader that does not support the newest version is marked as older."""
        older = Status("it0", "10.0.0.1:7105", "it", "alive", "leader", 1)

        (line,) = format_list([older])

        self.assertTrue(line.endswith("version=2  older release"), line)


class GatewayTests(SynchronousTestCase):
    """A balancer that is a gateway to PostgreSQL."""

    def test_database_state_is_shown(self) -> None:
        """A gateway shows the database's state instead of log positions."""
        gateway = Status(
            *("lb0", "10.0.0.1:8005", "lb", "alive", "leader"), speaks=versions.NEWEST
        )

        self.assertEqual(
            format_list([gateway]), ["lb0  10.0.0.1:8005  alive  the database answers"]
        )
        cut_off = replace(gateway, role="candidate")
        self.assertEqual(
            format_list([cut_off]),
            ["lb0  10.0.0.1:8005  alive  the database does not answer"],
        )
        self.assertEqual(
            format_status(gateway)[1:],
            ["  the database answers", "  up 0 s, connections=0"],
        )
