"""Tests of groups whose replicas have different tables (S4)."""

from collections.abc import Callable
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.storage import journal
from cartnet.verification.simulator.cluster import SMALL_CONFIGURATION, SimulatedCluster

REBUILDS = "discards its database and rebuilds"
GROUP_OF_TWO = SMALL_CONFIGURATION.replace(" 10.0.2.3:7105", "")


class DisputeCase(SynchronousTestCase):
    """Sets up an inventory whose files can be altered without a checksum failing."""

    configuration = SMALL_CONFIGURATION

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=5, configuration=self.configuration)
        self.cluster.start()
        self.cluster.run_until_serving()
        self.cluster.run_for(3)
        self.client = self.cluster.client("it")
        self.names = self.cluster.topology.group("it").names
        self.cluster.kill(*self.names)

    def alter(self, name: str) -> None:
        cursor = self.cluster.cursor(name)
        cursor.execute("UPDATE items SET name = ?", (f"{name}'s own",))
        cursor.execute("DROP TABLE digest")

    def stopped(self, name: str) -> str | None:
        return self.cluster.replicas[name].status().stopped

    def run_until_stopped(self, *names: str) -> None:
        self.cluster.run_until(
            lambda: all(self.stopped(name) for name in names), seconds_max=10
        )

    def logged_by(self, part: str) -> list[str]:
        """Return the name of the replica for each log line that contains ``part``."""
        return sorted(
            line.split()[1] for line in self.cluster.logs.lines if part in line
        )

    def assert_refused(self, ask: Callable[[], Any]) -> None:
        refused = self.assertRaises(ApiError, self.cluster.run_until_complete, ask())
        self.assertEqual(refused.code, "unavailable")
        self.assertIn("different data", refused.message)

    def get(self, **more: Any) -> Any:
        return self.client.call("get_inventory", {}, resend=True, **more)

    def assert_serves_nobody(self, *names: str) -> None:
        self.assertIsNone(self.cluster.leader("it"))
        self.assert_refused(self.get)
        for name in names:
            replica = self.cluster.replicas[name]
            with self.assertRaises(ApiError) as caught:
                replica.read(lambda cursor: None, stale=True)
            self.assertEqual(caught.exception.code, "unavailable")
            self.assertIn("different data", caught.exception.message)


class DisputeTests(DisputeCase):
    """A group of three."""

    def test_three_tables(self) -> None:
        """If all three differ, the group stops, and each logs the reason once."""
        self.alter("it1")
        self.alter("it2")
        self.cluster.start(*self.names)

        self.run_until_stopped(*self.names)
        self.cluster.run_until(
            lambda: len(self.logged_by("the group has stopped")) == 3, seconds_max=5
        )
        self.assert_serves_nobody(*self.names)
        self.cluster.run_for(30)

        self.assertEqual(self.logged_by("the group has stopped"), [*self.names])
        (line, *_) = [each for each in self.cluster.logs.lines if "stopped:" in each]
        for name in self.names:
            self.assertRegex(line, f"{name} has [0-9a-f]{{16}}")
        self.assertIn("docs/operator/repair.md", line)
        self.assertEqual(self.logged_by(REBUILDS), [])

    def test_new_leader(self) -> None:
        """A new leader finds the same dispute, and it is not logged again."""
        self.alter("it1")
        self.alter("it2")
        self.cluster.start(*self.names)
        self.run_until_stopped(*self.names)

        self.cluster.kill("it0")
        self.cluster.run_for(10)

        self.assert_serves_nobody("it1", "it2")
        self.assertEqual(len(self.logged_by("the group has stopped")), 3)

    def test_one_is_away(self) -> None:
        """Two that differ stop until the third returns. The wrong one is rebuilt."""
        self.alter("it0")
        self.cluster.start("it0", "it1")
        self.run_until_stopped("it0", "it1")
        self.assert_serves_nobody("it0", "it1")

        self.cluster.start("it2")
        self.cluster.run_until(lambda: bool(self.logged_by(REBUILDS)), seconds_max=5)
        self.assertEqual(self.logged_by(REBUILDS), ["it0"])
        self.cluster.run_until(
            lambda: self.logged_by("registered the new file of it0") == [*self.names],
            seconds_max=10,
        )
        self.cluster.run_until_serving()
        self.cluster.run_until_complete(self.get())
        self.assertEqual([self.stopped(name) for name in self.names], [None] * 3)

    def test_minority_is_no_dispute(self) -> None:
        """If two agree, the group keeps serving and rebuilds the third."""
        self.alter("it0")
        self.cluster.start(*self.names)
        self.cluster.run_until(lambda: bool(self.logged_by(REBUILDS)), seconds_max=5)
        self.cluster.run_until_serving()

        self.assertEqual(self.logged_by(REBUILDS), ["it0"])
        self.assertEqual(self.logged_by("the group has stopped"), [])

    def test_copied_tables_decide_nothing(self) -> None:
        """A leader whose tables are disputed sends no snapshot."""
        self.alter("it0")
        self.cluster.world.hosts["it2"].disk.wipe()
        for name in ("it0", "it1"):
            self.compact(name)
        self.cluster.start("it0", "it1")
        self.run_until_stopped("it0", "it1")

        self.cluster.start("it2")
        self.cluster.run_for(20)

        self.assert_serves_nobody("it0", "it1")
        self.assertEqual(self.logged_by("installed a snapshot"), [])
        self.assertEqual(self.logged_by(REBUILDS), [])

    def compact(self, name: str) -> None:
        """Remove the applied entries from a replica's log."""
        cursor = self.cluster.cursor(name)
        state = journal.state(cursor)
        journal.compact(cursor, state.applied_index)


class GroupOfTwoTests(DisputeCase):
    """A group of two."""

    configuration = GROUP_OF_TWO

    def test_two_tables(self) -> None:
        """Two replicas that differ stay stopped, even after a restart."""
        self.alter("it1")
        self.cluster.start(*self.names)
        self.run_until_stopped(*self.names)
        self.assert_serves_nobody(*self.names)

        self.cluster.kill(*self.names)
        self.cluster.start(*self.names)
        self.run_until_stopped(*self.names)
        self.assert_serves_nobody(*self.names)
        self.assertEqual(self.logged_by(REBUILDS), [])
