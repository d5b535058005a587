"""Replicas with large files take part before their tables are checked (S4, L2)."""

from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.replica import scrubber
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.scrubber import (
    FIRST_SCRUB_DELAY_SECONDS,
    FIRST_SCRUB_STAGGER_SECONDS,
)
from cartnet.replication.storage.owner import StartError
from cartnet.verification.simulator.cluster import SimulatedCluster
from tests.simulator.assertions import assert_reached

REBUILDS = "discards its database and rebuilds"
NAMES = ("it0", "it1", "it2")

CHECKED_SECONDS = FIRST_SCRUB_DELAY_SECONDS + 2 * FIRST_SCRUB_STAGGER_SECONDS + 1
"""The time by which all three replicas have finished their first scrub."""


class UncheckedTests(SynchronousTestCase):
    """An inventory whose files count as large from their next start on."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=5)
        self.cluster.start(*NAMES)
        self.cluster.run_for(3)
        self.cluster.checked_first_bytes = 0

    def restart(self, *names: str, sql: str = "") -> None:
        self.cluster.kill(*names)
        if sql:
            self.cluster.cursor(names[0]).execute(sql)
        self.cluster.start(*names)

    def check_late(self) -> None:
        self.patch(scrubber, "FIRST_SCRUB_DELAY_SECONDS", 20.0)

    def logged_by(self, part: str) -> list[str]:
        return [line.split()[1] for line in self.cluster.logs.lines if part in line]

    def elected(self, *, after: str = "", seconds: float = 1) -> str | None:
        self.cluster.run_until(
            lambda: self.cluster.leader("it") not in (None, after), seconds_max=seconds
        )
        return self.cluster.leader("it")

    def assert_rebuilt(self, name: str, seconds: float) -> None:
        cluster = self.cluster
        cluster.run_until(
            lambda: self.logged_by(REBUILDS) == [name], seconds_max=seconds
        )
        cluster.run_for(5)
        self.assertTrue(cluster.is_fully_joined("it"))
        self.assertEqual(cluster.tables(name), cluster.tables("it1"))

    def test_all_unchecked(self) -> None:
        """Unchecked replicas elect a leader within a second, then scrub in turn."""
        self.restart(*NAMES)

        self.assertEqual((self.elected(), self.logged_by("are intact")), ("it0", []))
        term = self.cluster.replicas["it0"].term
        self.cluster.run_for(CHECKED_SECONDS)
        self.assertEqual(self.logged_by("are intact"), list(NAMES))
        self.assertEqual(self.cluster.replicas["it0"].term, term)

    def test_refused_start(self) -> None:
        """A configuration error fails the start, and is not mistaken for damage."""

        def refuse(*_: object) -> None:
            raise StartError("the line lacks a -")

        self.patch(ReplicaConfig, "check_position", refuse)
        self.cluster.kill("it0")
        started = self.cluster._make("it0").start()
        self.cluster.run_until(lambda: started.called, seconds_max=1)

        self.failureResultOf(started, StartError)

    def test_no_leadership_before_the_scrub(self) -> None:
        self.check_late()
        self.restart("it0")

        self.assertEqual(self.elected(), "it1")
        self.assertEqual(self.elected(after="it1", seconds=25), "it0")
        self.assertEqual(self.logged_by("are intact"), ["it0"])

    def test_a_checked_one_wins(self) -> None:
        self.restart("it1")
        self.cluster.run_for(2)
        self.cluster.kill("it0")

        self.assertEqual(self.elected(), "it2")

    def test_stop_transfers_to_checked(self) -> None:
        self.restart("it1")
        self.cluster.run_for(2)
        self.cluster.replicas["it0"].stop()

        self.assertEqual(self.elected(after="it0"), "it2")

    def test_an_unchecked_leader_yields(self) -> None:
        """An unchecked leader yields to a checked replica, even the least preferred."""
        self.check_late()
        self.cluster.kill("it2")
        self.restart("it0", "it1")
        self.assertEqual(self.elected(), "it0")
        self.cluster.checked_first_bytes = 2**30
        self.cluster.start("it2")

        self.assertEqual(self.elected(after="it0", seconds=5), "it2")

    def test_damaged_follower(self) -> None:
        self.restart("it2", sql="UPDATE items SET stock = 7")

        self.assert_rebuilt("it2", CHECKED_SECONDS)

    def test_damaged_leader(self) -> None:
        self.restart(*NAMES, sql="UPDATE items SET stock = 7")

        self.assert_rebuilt("it0", FIRST_SCRUB_DELAY_SECONDS + 1)

    def test_damage_that_breaks_a_write(self) -> None:
        """A replica that damage stops before its first scrub is still rebuilt."""
        self.check_late()
        self.restart(*NAMES, sql="UPDATE digest SET digest = 'no number'")

        self.assert_rebuilt("it0", 2)

    def test_programming_error(self) -> None:
        """A programming error does not quarantine a good file."""
        self.restart("it2")
        self.cluster.run_for(1)
        replica = self.cluster.replicas["it2"]

        replica.on_failure(Failure(ZeroDivisionError()))

        self.assertRaises(ZeroDivisionError, self.cluster.run_for, 1)
        self.assertFalse(replica.must_quarantine)

    def test_whole_run(self) -> None:
        faults = ("crash leader", "crash all", "power cut", "wiped disk")
        assert_reached("power cut", large_files=True, faults=faults, pause_seconds=0.5)
