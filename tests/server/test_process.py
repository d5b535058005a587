"""A process reports a failed start, and stops its parts in order and in time."""

import io
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock
from twisted.internet.testing import MemoryReactor
from twisted.logger import LogEvent
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import CONSOLE_DRAIN_SECONDS_MAX
from cartnet.config.configuration import load
from cartnet.config.placement import ProcessPlan
from cartnet.server.process import Process
from tests.replication.replica.listener_harness import fake_environment, logger


class FakePart:
    """A fake console or supervisor, which records when it is stopped.

    :ivar ended: the test fires this to let the stop finish.
    :ivar names: the names of its replicas.
    """

    names = ("s1r0",)

    def __init__(self, name: str, events: list[str]) -> None:
        self.ended: Deferred[None] = Deferred()
        self._name, self._events = name, events

    async def start_all(self) -> None:
        self._events.append(f"{self._name} starts")

    async def stop(self) -> None:
        self._events.append(f"{self._name} stops")
        await self.ended


class StartTests(SynchronousTestCase):
    def test_unexpected_error_is_reported(self) -> None:
        """The terminal gets one line, and the log gets the traceback."""
        err = io.StringIO()
        self.patch(sys, "__stderr__", err)
        logged: list[LogEvent] = []

        def listen() -> None:
            raise ZeroDivisionError("a mistake")

        process = Process(
            ProcessPlan(load(), ()),
            MemoryReactor(),
            fake_environment(Clock()),
            cast("Any", FakePart("replicas", [])),
            cast("Any", None),
            cast("Any", SimpleNamespace(listen=listen)),
            cast("Any", None),
            logger(logged),
        )

        status = self.assertRaises(SystemExit, process.startService).code

        self.assertEqual(status, 1)
        self.assertEqual(
            err.getvalue(),
            "cartnet: the start failed: ZeroDivisionError: a mistake; the traceback is"
            " in logs/\n",
        )
        (event,) = logged
        self.assertIs(event["log_failure"].type, ZeroDivisionError)

    def test_stop_before_serving(self) -> None:
        """A leader that is found during the shutdown is not announced."""
        out = io.StringIO()
        self.patch(sys, "__stdout__", out)
        leader: Deferred[str] = Deferred()
        replicas = FakePart("replicas", [])
        replicas.ended = succeed(None)
        cluster = SimpleNamespace(leader=lambda group: leader, stop=lambda: None)
        process = Process(
            ProcessPlan(load(), ("s1r0",)),
            MemoryReactor(),
            fake_environment(Clock()),
            cast("Any", replicas),
            cast("Any", cluster),
            None,
            cast("Any", None),
            logger([]),
        )
        self.patch(process, "_open", lambda: None)
        self.patch(process, "_add_signal_handler", lambda number, handler: None)
        process.startService()

        self.successResultOf(process.stopService())
        leader.callback("s1r0")

        self.assertEqual(out.getvalue(), "stopped; data is in db/\n")


class StopTests(SynchronousTestCase):
    """Stopping a process that runs both replicas and a console."""

    def setUp(self) -> None:
        self.clock = Clock()
        self.events: list[str] = []
        self.logged: list[LogEvent] = []
        self.console = FakePart("console", self.events)
        self.replicas = FakePart("replicas", self.events)
        self.replicas.ended = succeed(None)
        configuration = SimpleNamespace(data=Path("db"), offsite=None)
        process = Process(
            cast("Any", SimpleNamespace(configuration=configuration)),
            None,
            fake_environment(self.clock),
            cast("Any", self.replicas),
            cast("Any", SimpleNamespace(stop=lambda: self.events.append("links"))),
            cast("Any", self.console),
            cast("Any", None),
            logger(self.logged),
        )
        self.stopping = process.stopService()

    def test_slow_console_delays_replicas_briefly(self) -> None:
        """The replicas keep serving a stopping console, but only until a timeout."""
        self.assertEqual(self.events, ["console stops"])

        self.clock.advance(CONSOLE_DRAIN_SECONDS_MAX)

        self.assertEqual(self.events, ["console stops", "replicas stops"])
        self.assertNoResult(self.stopping)
        self.console.ended.callback(None)
        self.successResultOf(self.stopping)
        self.assertEqual(self.events[-1], "links")

    def test_replicas_stop_as_soon_as_the_console_has(self) -> None:
        self.console.ended.callback(None)

        self.assertEqual(self.events, ["console stops", "replicas stops", "links"])
        self.successResultOf(self.stopping)

    def test_replicas_stop_even_if_the_console_fails(self) -> None:
        self.console.ended.errback(ZeroDivisionError("a mistake"))

        self.assertEqual(self.events, ["console stops", "replicas stops", "links"])
        self.successResultOf(self.stopping)
        self.assertEqual(len(self.logged), 1)
