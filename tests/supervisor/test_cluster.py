"""Tests for inspecting and controlling replicas across processes."""

from collections.abc import Coroutine
from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock, deferLater
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX, SUPERVISE_REPLY_SECONDS
from cartnet.supervisor.cluster import STATUS_SECONDS_MAX
from tests.supervisor.replicas import Ports, Process, World, cluster_of


class ClusterTests(SynchronousTestCase):
    """Uses three processes: this one, one with three replicas and one with one."""

    def setUp(self) -> None:
        self.world = World()
        self.clock = Clock()
        self.here = Process(self.world, self.clock, "lb0", "lb1")
        self.there = Process(self.world, self.clock, "s1r0", "s1r1", "s1r2")
        self.alone = Process(self.world, self.clock, "it0")
        for process in (self.here, self.there, self.alone):
            self.successResultOf(process.start())
        self.ports = Ports(self.here, self.there, self.alone)
        self.cluster = cluster_of(self.clock, self.here, self.ports)

    def begin(self, work: Coroutine[Any, Any, Any]) -> Deferred[Any]:
        return Deferred.fromCoroutine(work)

    def done(self, work: Coroutine[Any, Any, Any] | Deferred[Any]) -> Any:
        return self.successResultOf(work)

    def refused(self, work: Coroutine[Any, Any, Any]) -> tuple[str, str]:
        error = self.failureResultOf(work, ApiError).value
        return error.code, error.message

    def states(self) -> dict[str, str]:
        found = self.done(self.cluster.statuses())
        return {status.name: status.state for status in found}

    def test_statuses_of_all(self) -> None:
        """All replicas are listed, whichever process runs them."""
        self.done(self.there.supervisor.kill("s1r1"))

        self.assertEqual(
            self.states(),
            {
                "lb0": "alive",
                "lb1": "alive",
                "s1r0": "alive",
                "s1r1": "dead",
                "s1r2": "alive",
                "it0": "alive",
            },
        )

    def test_own_replicas_are_not_asked_over_the_network(self) -> None:
        """The status of a local replica needs no network call."""
        self.done(self.cluster.statuses())

        self.assertEqual(
            {name for name, _ in self.ports.commands} & {"lb0", "lb1"}, set()
        )

    def test_unreachable(self) -> None:
        """A replica that listens but does not respond is unreachable, not dead."""
        self.there.hangs = True
        request = self.begin(self.cluster.statuses())
        self.assertNoResult(request)

        self.clock.advance(STATUS_SECONDS_MAX)

        states = [status.state for status in self.successResultOf(request)]
        self.assertEqual(states, ["alive"] * 2 + ["unreachable"] * 3 + ["alive"])

    def test_slow_process(self) -> None:
        """Admin commands wait for a process that accepts connections."""
        self.done(self.there.supervisor.kill("s1r1"))
        self.there.hangs = True
        listing = self.begin(self.cluster.wait_for_statuses("s1"))
        leader = self.begin(self.cluster.leader("s1"))
        starting = self.begin(self.cluster.start("s1r1"))
        self.assertEqual(self.done(self.cluster.leader("lb")), "lb0")
        self.clock.pump([STATUS_SECONDS_MAX] * 8)

        self.there.hangs = False
        self.clock.pump([STATUS_SECONDS_MAX] * 8)

        self.assertEqual(self.successResultOf(listing)[0].state, "alive")
        self.assertEqual(self.successResultOf(leader), "s1r0")
        self.successResultOf(starting)
        self.assertEqual(self.states()["s1r1"], "alive")

    def test_process_whose_every_reply_is_late(self) -> None:
        call_member = self.ports.call_member

        async def call_late(*args: Any, timeout: float) -> object:
            await deferLater(self.clock, 2)
            return await call_member(*args, timeout=timeout)

        self.patch(self.ports, "call_member", call_late)
        listing = self.begin(self.cluster.wait_for_statuses("s1"))
        self.clock.pump([STATUS_SECONDS_MAX] * 3 * SLOW_HOST_SECONDS_MAX)

        self.assertEqual(
            {each.state for each in self.successResultOf(listing)}, {"alive"}
        )

    def test_leader_of_the_higher_term(self) -> None:
        """If two replicas claim to lead, the one with the higher term is reported."""
        self.assertEqual(self.done(self.cluster.leader("s1")), "s1r0")
        self.world.leaders["s1r1"] = 4

        self.assertEqual(self.done(self.cluster.leader("s1")), "s1r1")
        roles = [each.role for each in self.done(self.cluster.group_statuses("s1"))]
        self.assertEqual(roles, ["-", "leader", "follower"])

    def test_no_leader(self) -> None:
        """A leaderless group gives None, and an unknown group gives an error."""
        self.done(self.there.supervisor.kill("s1r0"))

        self.assertIsNone(self.done(self.cluster.leader("s1")))
        self.assertEqual(
            self.refused(self.cluster.leader("s9")),
            ("not_found", "no group is called s9; there are lb, s1, it"),
        )

    def test_kill_and_start_elsewhere(self) -> None:
        """A remote replica is killed and started through another one in its process."""
        self.done(self.cluster.kill("s1r1"))
        self.assertEqual(self.states()["s1r1"], "dead")
        self.assertEqual(
            self.refused(self.cluster.kill("s1r1")),
            ("conflict", "s1r1 is dead already"),
        )

        self.done(self.cluster.start("s1r1"))
        self.assertEqual(self.states()["s1r1"], "alive")
        self.assertEqual(
            self.refused(self.cluster.start("s1r1")),
            ("conflict", "s1r1 is already running"),
        )

        self.done(self.cluster.restart("s1r1"))

    def test_kill_through_its_own_port(self) -> None:
        """The only replica of a process is killed through its own port."""
        killing = self.begin(self.cluster.kill("it0"))
        for _ in range(3):
            self.clock.advance(SUPERVISE_REPLY_SECONDS)

        self.successResultOf(killing)
        self.assertEqual(self.states()["it0"], "dead")
        self.assertEqual(
            self.refused(self.cluster.kill("it0")), ("conflict", "it0 is dead already")
        )

    def test_restart_through_its_own_port(self) -> None:
        """The only replica of a process is restarted through its own port."""
        restarting = self.begin(self.cluster.restart("it0"))
        for _ in range(3):
            self.clock.advance(SUPERVISE_REPLY_SECONDS)

        self.successResultOf(restarting)
        self.assertEqual(self.world.events.count("it0 started"), 2)

    def test_start_without_a_process(self) -> None:
        """If no running process hosts a replica, the error gives the command to run."""
        self.ports.processes = (self.here, self.there)
        message = (
            "the process that runs it0 does not respond; to start it,"
            " run this on the host of 127.0.0.1:7105:"
            " twistd cartnet --replica it0"
        )

        for work in (self.cluster.start("it0"), self.cluster.restart("it0")):
            self.assertEqual(self.refused(work), ("unavailable", message))

    def test_start_of_live_lone_replica(self) -> None:
        """Starting a live replica fails even if it is alone in its process."""
        self.assertEqual(
            self.refused(self.cluster.start("it0")),
            ("conflict", "it0 is already running"),
        )

    def test_start_after_disk_error(self) -> None:
        """A lone replica that waits after a disk error can be started at once."""
        for act in (self.cluster.start, self.cluster.restart):
            replica = self.world.replicas["it0"]
            replica.restart_later = True
            replica.failed.callback("database or disk is full")
            self.assertEqual(self.states()["it0"], "dead")
            self.world.events.clear()

            starting = self.begin(act("it0"))
            for _ in range(3):
                self.clock.advance(SUPERVISE_REPLY_SECONDS)

            self.successResultOf(starting)
            self.assertEqual(self.states()["it0"], "alive")
            self.assertEqual(self.world.events[-1], "it0 started")

    def test_logs(self) -> None:
        """A replica's log is read through its process, if that process responds."""
        read = self.cluster.log_lines
        self.assertEqual(self.done(read("lb0", 1)), ["lb0 says 9"])
        self.assertEqual(self.done(read("it0", 2)), ["it0 says 8", "it0 says 9"])
        self.done(self.there.supervisor.kill("s1r1"))
        self.assertEqual(self.done(read("s1r1", 1)), ["s1r1 says 9"])

        self.done(self.alone.supervisor.kill("it0"))

        self.assertEqual(
            self.refused(read("it0", 1)),
            (
                "unavailable",
                "cannot read the log of it0:"
                " the process that runs this replica does not respond",
            ),
        )
        self.assertEqual(
            self.refused(read("../it0", 1)),
            ("not_found", "no replica is called ../it0"),
        )

    def test_hanging_process(self) -> None:
        """A request to a hung process fails with an error instead of hanging."""
        self.alone.hangs = True
        killing = self.begin(self.cluster.kill("it0"))
        self.clock.pump([STATUS_SECONDS_MAX] * 2 * (SLOW_HOST_SECONDS_MAX - 1))
        self.assertNoResult(killing)
        self.clock.pump([STATUS_SECONDS_MAX] * 4)

        error = self.failureResultOf(killing, ApiError).value
        self.assertEqual(error.message, "it0 at 127.0.0.1:7105 does not answer")

    def test_unknown_names(self) -> None:
        """An unknown replica name is rejected before any request is sent."""
        for act in (self.cluster.kill, self.cluster.start, self.cluster.restart):
            self.assertEqual(
                self.refused(act("s7r7")), ("not_found", "no replica is called s7r7")
            )
        self.assertEqual(self.ports.commands, [])

    def test_stop(self) -> None:
        """Stopping closes the connections to every group."""
        self.cluster.stop()

        self.assertEqual(self.ports.stopped, 3)
