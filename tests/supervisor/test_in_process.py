"""Tests for the supervisor of replicas that share a process."""

import gc
from collections.abc import Coroutine
from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    DRAIN_SECONDS_MAX,
    STOP_SECONDS_MAX,
    SUPERVISE_REPLY_SECONDS,
)
from cartnet.supervisor.in_process import REOPEN_SECONDS_MAX, REOPEN_SECONDS_MIN
from tests.supervisor.replicas import Process, World


class InProcessTests(SynchronousTestCase):
    """Starting, killing and stopping fake replicas."""

    def setUp(self) -> None:
        self.world = World()
        self.clock = Clock()
        self.process = Process(self.world, self.clock, "s1r0", "s1r1")
        self.supervisor = self.process.supervisor

    def run_all(self) -> None:
        self.done(self.process.start())
        self.world.events.clear()

    def done(self, work: Coroutine[Any, Any, Any] | Deferred[Any]) -> Any:
        return self.successResultOf(work)

    def refused(
        self, work: Coroutine[Any, Any, Any] | Deferred[Any]
    ) -> tuple[str, str]:
        error = self.failureResultOf(work, ApiError).value
        return error.code, error.message

    def state(self, name: str) -> str:
        status = self.supervisor.status(name)
        assert status is not None
        return status.state

    def test_all_are_claimed_before_any_starts(self) -> None:
        self.done(self.process.start())

        self.assertEqual(
            self.world.events,
            ["s1r0 claimed", "s1r1 claimed", "s1r0 started", "s1r1 started"],
        )

    def test_failed_claim_releases_others(self) -> None:
        """If one claim fails, the replicas that were already claimed are released."""
        self.world.held.add("s1r1")

        with self.assertRaisesRegex(RuntimeError, "the file of s1r1 is in use"):
            self.supervisor.claim()

        self.assertEqual(self.world.events[-2:], ["s1r0 crashed", "s1r1 crashed"])

    def test_failed_creation_releases_others(self) -> None:
        """If creating one replica fails, those already claimed are released."""
        self.world.unmakeable.add("s1r1")

        with self.assertRaisesRegex(RuntimeError, "s1r1 has no log"):
            self.supervisor.claim()

        self.assertEqual(self.world.events, ["s1r0 claimed", "s1r0 crashed"])

    def test_kill(self) -> None:
        """A killed replica is dead at once, and the other replica stays alive."""
        self.run_all()

        self.done(self.supervisor.kill("s1r0"))

        self.assertEqual(self.world.events, ["s1r0 crashed"])
        self.assertEqual((self.state("s1r0"), self.state("s1r1")), ("dead", "alive"))

    def test_kill_of_dead_replica(self) -> None:
        """Killing fails for a dead replica and for one in another process."""
        self.run_all()
        self.done(self.supervisor.kill("s1r0"))

        self.assertEqual(
            self.refused(self.supervisor.kill("s1r0")),
            ("conflict", "s1r0 is dead already"),
        )
        self.assertEqual(self.refused(self.supervisor.kill("it0"))[0], "not_found")

    def test_start_of_live_replica(self) -> None:
        """Starting fails for a live replica and for one in another process."""
        self.run_all()

        self.assertEqual(
            self.refused(self.supervisor.start("s1r0")),
            ("conflict", "s1r0 is already running"),
        )
        self.assertEqual(self.refused(self.supervisor.start("it0"))[0], "not_found")
        self.assertEqual(self.refused(self.supervisor.restart("x"))[0], "not_found")

    def test_kill_during_a_start(self) -> None:
        """A pending start fails if the replica is killed first."""
        self.run_all()
        self.done(self.supervisor.kill("s1r0"))
        self.world.starting["s1r0"] = Deferred()
        starting = self.supervisor.start("s1r0")

        self.done(self.supervisor.kill("s1r0"))

        self.assertEqual(self.refused(starting)[0], "unavailable")
        self.assertEqual(self.state("s1r0"), "dead")

    def test_start_waits_for_the_end(self) -> None:
        """A new incarnation is not created until the old one has released its file."""
        self.run_all()
        ending = self.world.ending["s1r0"] = Deferred()
        killing = self.supervisor.kill("s1r0")
        starting = self.supervisor.start("s1r0")
        self.assertEqual(self.world.events, ["s1r0 crashed"])
        self.assertEqual(self.refused(self.supervisor.start("s1r0"))[0], "conflict")

        ending.callback(None)

        self.done(killing)
        self.done(starting)
        self.assertEqual(self.world.events[1:], ["s1r0 claimed", "s1r0 started"])
        self.assertEqual(self.state("s1r0"), "alive")

    def test_start_right_after_a_killed_start(self) -> None:
        """A start right after a killed start also waits for the old incarnation."""
        self.run_all()
        self.done(self.supervisor.kill("s1r0"))
        self.world.starting["s1r0"] = Deferred()
        first = self.supervisor.start("s1r0")
        ending = self.world.ending["s1r0"] = Deferred()
        second: list[Deferred[None]] = []
        first.addErrback(lambda _: second.append(self.supervisor.start("s1r0")))
        self.world.events.clear()

        killing = self.supervisor.kill("s1r0")

        self.assertEqual(self.world.events, ["s1r0 crashed"])
        del self.world.starting["s1r0"]
        ending.callback(None)
        self.done(killing)
        self.done(second[0])
        self.assertEqual(self.world.events[1:], ["s1r0 claimed", "s1r0 started"])
        self.assertEqual(self.state("s1r0"), "alive")

    def test_start_without_a_log(self) -> None:
        """If the last replica cannot be recreated, ``on_empty`` gets the reason."""
        self.run_all()
        self.done(self.supervisor.kill("s1r0"))
        self.world.unmakeable.add("s1r1")

        self.assertEqual(
            self.refused(self.supervisor.restart("s1r1")),
            ("unavailable", "s1r1 did not start: s1r1 has no log"),
        )
        self.assertEqual(self.state("s1r1"), "dead")
        self.assertEqual(self.process.emptied, ["s1r1 did not start: s1r1 has no log"])

    def test_failed_start(self) -> None:
        """A failed start reports its reason, and the replica can be started later."""
        self.run_all()
        self.done(self.supervisor.kill("s1r0"))
        self.world.held.add("s1r0")

        self.assertEqual(
            self.refused(self.supervisor.start("s1r0")),
            ("unavailable", "s1r0 did not start: the file of s1r0 is in use"),
        )
        self.assertEqual(self.state("s1r0"), "dead")

        self.world.held.clear()
        self.done(self.supervisor.start("s1r0"))
        self.assertEqual(self.state("s1r0"), "alive")

    def test_restart(self) -> None:
        """A restart crashes the replica if it is alive, and then starts it."""
        self.run_all()

        self.done(self.supervisor.restart("s1r0"))
        self.done(self.supervisor.kill("s1r1"))
        self.done(self.supervisor.restart("s1r1"))

        self.assertEqual((self.state("s1r0"), self.state("s1r1")), ("alive", "alive"))
        self.assertEqual(self.process.emptied, [])

    def test_a_replica_that_stops_itself(self) -> None:
        """A replica that fails is crashed, reported as dead, and can be started."""
        self.run_all()

        self.world.replicas["s1r0"].failed.callback("its disk is full")

        self.assertEqual(self.world.events, ["s1r0 crashed"])
        self.assertEqual(self.state("s1r0"), "dead")
        self.done(self.supervisor.start("s1r0"))

    def fail_with_disk_error(self, name: str, why: str) -> None:
        replica = self.world.replicas[name]
        replica.restart_later = True
        replica.failed.callback(why)

    def test_backoff_after_disk_error(self) -> None:
        """After a disk error a replica restarts with backoff, and reports why."""
        self.run_all()
        pause = REOPEN_SECONDS_MIN
        while pause <= REOPEN_SECONDS_MAX:
            self.fail_with_disk_error("s1r0", "database is locked")

            for _ in range(2):
                status = self.supervisor.status("s1r0")
                assert status is not None
                reported = (status.state, status.waits)
                self.assertEqual(reported, ("dead", "database is locked"))
                self.assertEqual(self.world.events, ["s1r0 crashed", "s1r0 claimed"])
                self.clock.advance(0.49 * pause)
            self.clock.advance(0.1 * pause)
            self.assertEqual(self.world.events.pop(), "s1r0 started")
            self.assertEqual(self.state("s1r0"), "alive")
            self.world.events.clear()
            pause *= 2
        self.assertEqual(self.process.emptied, [])

        self.clock.advance(2 * REOPEN_SECONDS_MAX)
        self.fail_with_disk_error("s1r0", "database is locked")
        self.clock.advance(REOPEN_SECONDS_MIN)
        self.assertEqual(self.state("s1r0"), "alive")

    def test_backoff_is_cancelled(self) -> None:
        """A start, kill or stop cancels the delayed restart after a disk error."""
        self.run_all()
        self.fail_with_disk_error("s1r0", "database or disk is full")
        with self.assertRaisesRegex(ApiError, "s1r0 is dead"):
            self.supervisor.inject("pause", "s1r0")

        self.done(self.supervisor.start("s1r0"))
        self.assertEqual(self.state("s1r0"), "alive")

        self.fail_with_disk_error("s1r0", "database or disk is full")
        self.done(self.supervisor.kill("s1r0"))
        self.world.events.clear()
        self.clock.advance(2 * REOPEN_SECONDS_MAX)
        self.assertEqual(self.world.events, [])
        self.fail_with_disk_error("s1r1", "database or disk is full")
        self.done(self.supervisor.stop())
        self.clock.advance(2 * REOPEN_SECONDS_MAX)
        self.assertNotIn("s1r1 started", self.world.events)

    def test_late_failure_is_ignored(self) -> None:
        """A late failure of an old incarnation does not affect the current one."""
        self.run_all()
        old = self.world.replicas["s1r0"]
        self.done(self.supervisor.restart("s1r0"))

        old.failed.errback(RuntimeError("too late"))

        self.assertEqual(self.state("s1r0"), "alive")

    def test_emptied(self) -> None:
        """``on_empty`` is called with the reason when the last replica ends."""
        self.run_all()

        self.done(self.supervisor.kill("s1r0"))
        self.assertEqual(self.process.emptied, [])
        self.world.replicas["s1r1"].failed.callback("gone")

        self.assertEqual(self.process.emptied, ["s1r1 stopped itself: gone"])
        self.done(self.supervisor.start("s1r0"))
        self.done(self.supervisor.kill("s1r0"))
        self.assertEqual(self.process.emptied[1:], [None])

    def test_stop(self) -> None:
        """A stop ends live replicas, waits for killed ones and rejects later starts."""
        self.run_all()
        ending = self.world.ending["s1r0"] = Deferred()
        killing = self.supervisor.kill("s1r0")
        starting = self.supervisor.start("s1r0")

        stopped = self.supervisor.stop()
        self.assertNoResult(stopped)
        ending.callback(None)

        self.done(stopped)
        self.done(killing)
        self.assertEqual(self.refused(starting)[0], "unavailable")
        self.assertEqual(self.refused(self.supervisor.start("s1r1"))[0], "unavailable")
        self.assertEqual(self.world.events, ["s1r0 crashed", "s1r1 stopped"])
        self.assertEqual(self.process.emptied, [])

    def test_stop_with_the_whole_group(self) -> None:
        """Leadership is handed over only if a group member runs in another process."""
        process = Process(self.world, self.clock, "lb0", "lb1", "s1r2", "it0")
        self.done(process.start())
        self.world.events.clear()

        self.done(process.supervisor.stop())

        self.assertEqual(
            self.world.events,
            [
                "lb0 stopped with its group",
                "lb1 stopped with its group",
                "s1r2 stopped",
                "it0 stopped with its group",
            ],
        )

    def test_stop_is_bounded(self) -> None:
        """A replica that does not stop in time is crashed."""
        self.run_all()
        self.world.ending["s1r0"] = Deferred()
        stopped = self.supervisor.stop()

        self.clock.advance(STOP_SECONDS_MAX)

        self.done(stopped)
        self.assertIn("s1r0 crashed", self.world.events)
        self.assertEqual(len(self.flushLoggedErrors()), 1)

    def test_stop_with_requests_in_flight(self) -> None:
        """Waiting for in-flight requests counts towards the stop's deadline."""
        self.run_all()
        self.world.draining["s1r0"] = Deferred()
        self.world.ending["s1r0"] = Deferred()
        stopped = self.supervisor.stop()
        self.assertEqual(self.world.events, [])

        self.clock.advance(DRAIN_SECONDS_MAX)
        self.assertIn("s1r0 stopped", self.world.events)
        self.assertNoResult(stopped)
        self.clock.advance(STOP_SECONDS_MAX - DRAIN_SECONDS_MAX)

        self.done(stopped)
        self.assertIn("s1r0 crashed", self.world.events)
        gc.collect()  # An unhandled Deferred failure is logged on collection.
        self.assertEqual(len(self.flushLoggedErrors()), 1)

    def test_call_through_another_port(self) -> None:
        """A command sent through another replica's port completes before the reply."""
        self.run_all()

        self.done(self.supervisor.call("kill", "s1r0", via="s1r1"))
        self.assertEqual(self.state("s1r0"), "dead")
        self.done(self.supervisor.call("start", "s1r0", via="s1r1"))
        self.assertEqual(self.state("s1r0"), "alive")
        self.done(self.supervisor.call("restart", "s1r0", via="s1r1"))
        self.assertEqual(self.done(self.supervisor.call("status", "s1r0")).term, 3)

    def test_call_through_its_own_port(self) -> None:
        """A kill through the replica's own port waits until the reply has been sent."""
        self.run_all()

        self.done(self.supervisor.call("kill", "s1r0", via="s1r0"))
        self.assertEqual(self.state("s1r0"), "alive")
        self.clock.advance(SUPERVISE_REPLY_SECONDS)
        self.assertEqual(self.state("s1r0"), "dead")

        self.done(self.supervisor.call("restart", "s1r1", via="s1r1"))
        self.clock.advance(SUPERVISE_REPLY_SECONDS)
        self.assertEqual(
            self.world.events[-3:], ["s1r1 crashed", "s1r1 claimed", "s1r1 started"]
        )

    def test_call_twice_through_its_own_port(self) -> None:
        """Two pending kills of the same replica crash it only once."""
        self.run_all()

        self.done(self.supervisor.call("kill", "s1r0", via="s1r0"))
        self.done(self.supervisor.call("kill", "s1r0", via="s1r0"))
        self.clock.advance(SUPERVISE_REPLY_SECONDS)

        self.assertEqual(self.world.events, ["s1r0 crashed"])

    def test_bad_calls(self) -> None:
        """Unknown commands and replicas of other processes are rejected."""
        self.run_all()

        self.assertEqual(
            self.refused(self.supervisor.call("maim", "s1r0"))[0], "bad_request"
        )
        self.assertEqual(
            self.refused(self.supervisor.call("kill", None)),
            ("bad_request", "supervise kill needs a replica's name"),
        )
        self.assertEqual(
            self.refused(self.supervisor.call("kill", "it0"))[0], "not_found"
        )
