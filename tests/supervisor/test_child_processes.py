"""Tests for the child process supervisor, with real but trivial children."""

import os
import signal
import sys
from pathlib import Path
from typing import override

from twisted.internet import reactor
from twisted.internet.defer import Deferred, succeed
from twisted.internet.protocol import ProcessProtocol
from twisted.internet.task import Clock
from twisted.logger import Logger, capturedLogs
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet.base.errors import ApiError
from cartnet.supervisor import child
from cartnet.supervisor.child_processes import (
    CHILD_START_SECONDS_MAX,
    ChildProcessSupervisor,
)
from cartnet.supervisor.lifeline import STARTED_FD, SUPERVISED
from tests.supervisor.replicas import topology

ROOT = Path(__file__).resolve().parents[2]

START = "import os, sys, signal; os.write(3, b'started\\n')\n"
WAIT = START + "sys.stdin.read()"
FAIL = "import sys; sys.stderr.write('the port is in use\\n'); sys.exit(1)"
STUBBORN = "import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN)\n" + WAIT
ON_LIFELINE = f"""
import sys; sys.path.insert(0, {str(ROOT)!r})
from cartnet.supervisor import lifeline
lifeline.exit_with_parent()
lifeline.report_started()
import threading; threading.Event().wait()
"""


class ChildProcessesTests(TestCase):
    """Starting, killing and stopping children, and handling unexpected exits."""

    timeout = 20

    @override
    def setUp(self) -> None:
        self.programs = {"s1r0": WAIT, "s1r1": WAIT}
        self.children = ChildProcessSupervisor(
            reactor,
            reactor,
            topology(),
            ("s1r0", "s1r1"),
            lambda name: [sys.executable, "-c", self.programs[name]],
            lambda name, lines: succeed([f"the end of {name}'s log"][:lines]),
            Logger(),
        )
        self.addCleanup(self.children.stop)

    def is_dead(self, name: str) -> bool:
        status = self.children.status(name)
        assert status is None or status.state == "dead"
        return status is not None

    async def error_of(self, work: Deferred[None]) -> tuple[str, str]:
        try:
            await work
        except ApiError as refused:
            return refused.code, refused.message
        raise AssertionError("the operation did not fail")

    async def test_start_kill_and_restart(self) -> None:
        """A child can be started, killed, and started again as a new process."""
        await self.children.start_all()
        first = self.children.pid("s1r0")
        self.assertFalse(self.is_dead("s1r0"))

        await self.children.kill("s1r0")
        self.assertTrue(self.is_dead("s1r0"))
        self.assertFalse(self.is_dead("s1r1"))

        await self.children.start("s1r0")
        self.assertNotIn(self.children.pid("s1r0"), (None, first))
        await self.children.restart("s1r0")
        self.assertFalse(self.is_dead("s1r0"))

    async def test_refusals(self) -> None:
        """An operation fails for an unknown replica, or one in the wrong state."""
        await self.children.start("s1r0")
        refused = self.error_of

        self.assertEqual(
            await refused(self.children.start("s1r0")),
            ("conflict", "s1r0 is already running"),
        )
        self.assertEqual(
            await refused(self.children.kill("s1r1")),
            ("conflict", "s1r1 is dead already"),
        )
        for act in (self.children.kill, self.children.start, self.children.restart):
            self.assertEqual((await refused(act("it0")))[0], "not_found")

    async def test_log(self) -> None:
        """A dead child's log can be read, but an unknown replica's cannot."""
        self.assertEqual(
            await self.children.log_lines("s1r0", 5), ["the end of s1r0's log"]
        )
        with self.assertRaises(ApiError):
            await self.children.log_lines("../s1r0", 5)

    async def test_kill_while_starting(self) -> None:
        """A child can be killed before it has started."""
        self.programs["s1r0"] = "import sys; sys.stdin.read()"
        starting = self.children.start("s1r0")

        await self.children.kill("s1r0")

        code, message = await self.error_of(starting)
        self.assertEqual(code, "unavailable")
        self.assertIn("s1r0 did not start", message)

    async def test_failing_child(self) -> None:
        """The start error of a failing child quotes its last line of output."""
        self.programs["s1r1"] = FAIL

        with self.assertRaises(ApiError) as raised:
            await self.children.start_all()

        self.assertEqual(
            raised.exception.message, "s1r1 did not start: the port is in use"
        )
        self.assertTrue(self.is_dead("s1r1"))

    async def test_slow_child(self) -> None:
        """The start error of a child that is killed for being slow says so."""
        clock = Clock()
        children = ChildProcessSupervisor(
            clock,
            reactor,
            topology(),
            ("s1r0",),
            lambda _: [sys.executable, "-c", "import sys; sys.stdin.read()"],
            lambda *_: succeed([]),
            Logger(),
        )
        starting = children.start("s1r0")

        clock.advance(CHILD_START_SECONDS_MAX)

        self.assertEqual(
            await self.error_of(starting),
            ("unavailable", "s1r0 did not start: it was not ready after 30 s"),
        )

    async def test_kill_during_the_first_start(self) -> None:
        """Killing one child during the first start does not fail ``start_all``."""
        starting = Deferred.fromCoroutine(self.children.start_all())

        await self.children.kill("s1r1")
        await starting

        self.assertTrue(self.is_dead("s1r1"))
        self.assertFalse(self.is_dead("s1r0"))

    async def test_stop_during_the_first_start(self) -> None:
        """Stopping the children during the first start does not fail ``start_all``."""
        starting = Deferred.fromCoroutine(self.children.start_all())

        await self.children.stop()
        await starting

        self.assertTrue(self.is_dead("s1r0") and self.is_dead("s1r1"))

    async def test_unexpected_end(self) -> None:
        """A child that is killed from outside is reported as dead and logged."""
        await self.children.start("s1r0")
        slot = self.children._slots["s1r0"]
        pid = self.children.pid("s1r0")
        assert pid is not None

        with capturedLogs() as events:
            os.kill(pid, signal.SIGKILL)
            await self.ended(slot.ended)

        self.assertTrue(self.is_dead("s1r0"))
        formats = [event.get("log_format") for event in events]
        self.assertIn("{name} exited unexpectedly: {how}", formats)

    def ended(self, waited: Deferred[None]) -> Deferred[None]:
        done: Deferred[None] = Deferred()
        waited.addCallback(lambda _: done.callback(None))
        return done

    async def test_orderly_stop(self) -> None:
        """A graceful stop ends every child and rejects later starts."""
        await self.children.start_all()

        await self.children.stop()

        self.assertTrue(self.is_dead("s1r0") and self.is_dead("s1r1"))
        self.assertEqual(
            await self.error_of(self.children.start("s1r0")),
            ("unavailable", "this process is stopping"),
        )

    async def test_stubborn_child(self) -> None:
        """A child that does not stop in time is killed."""
        self.patch(
            sys.modules["cartnet.supervisor.child_processes"], "STOP_SECONDS_MAX", 0.1
        )
        self.programs["s1r0"] = STUBBORN
        await self.children.start("s1r0")

        await self.children.stop()

        self.assertTrue(self.is_dead("s1r0"))


class ChildWatcher(ProcessProtocol):
    """A process protocol whose Deferreds fire when the child starts and exits."""

    def __init__(self) -> None:
        self.started: Deferred[None] = Deferred()
        self.ended: Deferred[str] = Deferred()

    @override
    def childDataReceived(self, childFD: int, data: bytes) -> None:
        if childFD == STARTED_FD:
            self.started.callback(None)

    @override
    def processEnded(self, reason: object) -> None:
        self.ended.callback(str(reason))


class LifelineTests(TestCase):
    """A child does not outlive its supervisor."""

    timeout = 20

    async def test_end_of_the_pipe(self) -> None:
        """The child receives SIGTERM when the supervisor's end of the pipe closes."""
        watched = ChildWatcher()
        transport = reactor.spawnProcess(
            watched,
            sys.executable,
            [sys.executable, "-c", ON_LIFELINE],
            env={**os.environ, SUPERVISED: "1"},
            childFDs={0: "w", 1: 1, 2: 2, STARTED_FD: "r"},
        )
        await watched.started

        transport.closeStdin()

        self.assertIn(f"signal {int(signal.SIGTERM)}", await watched.ended)


class CommandTests(SynchronousTestCase):
    """The command line of a child process."""

    def test_command(self) -> None:
        """A child runs twistd in the foreground, with one replica and no admin port."""
        command = child.command("s1r0", ["--config", "my.ini"])

        self.assertEqual(command[0], sys.executable)
        self.assertEqual(
            " ".join(command[-9:]),
            "-n --pidfile= cartnet --replica s1r0 --admin none --config my.ini",
        )
