"""Tests of the log files of a process and its replicas."""

import json
import re
import stat
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.application.service import Application, Service
from twisted.logger import (
    ILogObserver,
    LogEvent,
    Logger,
    LogLevel,
    LogPublisher,
    globalLogPublisher,
)
from twisted.python import log
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.log_status import LogStatus
from cartnet.base.logs import log_file, loggers
from cartnet.base.logs.audit import AuditRecord
from cartnet.base.logs.loggers import (
    LOG_MESSAGE_CHARACTERS_MAX,
    LoggedService,
    Logs,
    format_line,
)
from tests.replication.storage.resource_limits import no_room


def event(log_format: str, **fields: object) -> LogEvent:
    """Return a log event with a fixed timestamp."""
    return {
        "log_format": log_format,
        "log_level": LogLevel.info,
        "log_time": 1_763_820_787.25,
        **fields,
    }


class FormatTests(SynchronousTestCase):
    def test_line_has_time_level_replica_term_and_message(self) -> None:
        line = format_line(event("leads {group}", group="s1"), "s1r0", 3)

        self.assertEqual(
            line, "2025-11-22T14:13:07.250Z info     s1r0 term=3 leads s1\n"
        )

    def test_process_line_has_no_term(self) -> None:
        line = format_line(event("serving"), "cartnet", None)

        self.assertEqual(line, "2025-11-22T14:13:07.250Z info     cartnet serving\n")

    def test_stale_pid_file_is_routine(self) -> None:
        events: list[LogEvent] = []
        legacy = log.LogPublisher(publishPublisher=events.append)
        for message in ("Removing stale pidfile twistd.pid", "Out of memory"):
            legacy.msg(message, isError=True)

        levels = [format_line(each, "cartnet", None).split()[1] for each in events]

        self.assertEqual(levels, ["info", "critical"])

    def test_control_characters_are_escaped(self) -> None:
        line = format_line(event("{x}", x="a\nb\r\x1b[2J\x9b\u202e\u2028\\n"), "r", 1)

        self.assertTrue(
            line.endswith(" a\\nb\\r\\x1b[2J\\x9b\\u202e\\u2028\\\\n\n"), line
        )

    @pytest.mark.standard
    @given(st.text(max_size=50))
    def test_one_event_is_one_line(self, text: str) -> None:
        """Any message becomes exactly one line of printable text."""
        line = format_line(event("{x}", x=text), "r", 1)

        self.assertTrue(line[:-1].isprintable())
        self.assertEqual(line[-1], "\n")

    def test_long_message_is_truncated(self) -> None:
        text = "x" * (LOG_MESSAGE_CHARACTERS_MAX + 5)

        line = format_line(event("{x}", x=text), "r", 1)

        self.assertTrue(line.endswith("x... (5 more)\n"))
        self.assertLess(len(line), LOG_MESSAGE_CHARACTERS_MAX + 100)

    def test_traceback(self) -> None:
        """A failure's traceback follows its line, indented and escaped."""
        try:
            raise ValueError("a\n2025-11-22T14:13:07.250Z info forged \x1b[2J")
        except ValueError:
            failure = Failure()

        lines = format_line(event("broken", log_failure=failure), "r", 1).splitlines()

        self.assertTrue(lines[0].endswith("broken"))
        self.assertTrue(all(line.startswith("    ") for line in lines[1:]))
        self.assertIn("test_traceback", "".join(lines))
        self.assertIn("ValueError: a", "".join(lines))
        self.assertNotIn("\x1b", "".join(lines))


class LogsTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp()) / "logs"
        self.publisher = LogPublisher()
        self.logs = Logs(self.folder, self.publisher)
        self.addCleanup(self.logs.close)
        self.publisher.addObserver(self.logs.process)

    def lines(self, name: str) -> list[str]:
        """Return a log file's lines without their timestamps."""
        text = (self.folder / f"{name}.log").read_text()
        for line in text.splitlines():
            self.assertRegex(line, r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z ")
        return [re.sub(r"^\S+ (\S+) +", r"\1 ", line) for line in text.splitlines()]

    def test_lost_audit_events_are_reported_and_noted_in_json(self) -> None:
        self.patch(log_file, "LOG_WAITING_BYTES_MAX", 1)
        logger = Logger(observer=self.logs.process)
        self.assertIsNone(self.logs.status())
        with no_room(above=10):
            for what in ("kept", "lost", "lost"):
                logger.debug("audit", audit=AuditRecord("ada", None, what, "ok"))
        folder = str(self.folder.absolute())
        self.assertEqual(self.logs.status(), LogStatus(folder, "File too large", 2))

        self.logs.flush()

        lines = (self.folder / "audit.log").read_text().splitlines()
        kept, note = map(json.loads, lines)
        self.assertEqual((note["what"], note["args"]), ("lost_events", {"count": 2}))
        self.assertLessEqual(kept.keys(), note.keys())
        self.assertEqual(self.logs.status(), LogStatus(folder, None, 2))

    def test_terminal_is_told_once_when_writing_fails_and_works_again(self) -> None:
        printed: list[str] = []
        self.patch(loggers, "print_error", printed.append)

        with no_room(above=10):
            Logger(observer=self.logs.process).info("waits")
            self.logs.flush()
            self.logs.flush()
        self.logs.flush()
        self.logs.flush()

        failure, recovery = printed
        self.assertIn("cannot be written", failure)
        self.assertIn("can be written again", recovery)

    def test_folder_and_files_are_private(self) -> None:
        self.logs.replica_logger("s1r0", lambda: 1).info("x")

        self.assertEqual(stat.S_IMODE(self.folder.stat().st_mode), 0o700)
        self.assertEqual(
            {stat.S_IMODE(path.stat().st_mode) for path in self.folder.iterdir()},
            {0o600},
        )

    def test_replica_logs_to_its_own_file_and_the_process_file(self) -> None:
        term = [1]
        self.logs.replica_logger("s1r0", lambda: term[0]).info("a {x}", x=1)
        self.logs.replica_logger("s1r1", lambda: 7).warn("b")
        term[0] = 2
        self.logs.replica_logger("s1r0", lambda: term[0]).error("c")
        Logger(observer=self.publisher).info("d")

        self.assertEqual(
            self.lines("s1r0"), ["info s1r0 term=1 a 1", "error s1r0 term=2 c"]
        )
        self.assertEqual(self.lines("s1r1"), ["warn s1r1 term=7 b"])
        self.assertEqual(
            self.lines("cartnet"),
            [
                "info s1r0 term=1 a 1",
                "warn s1r1 term=7 b",
                "error s1r0 term=2 c",
                "info cartnet d",
            ],
        )

    def test_failure_is_logged_with_its_traceback(self) -> None:
        log = self.logs.replica_logger("it0", lambda: 1)

        with log.failuresHandled("applying"):
            raise ValueError("broken")

        text = (self.folder / "it0.log").read_text()
        self.assertIn("critical it0 term=1 applying\n    Traceback", text)
        self.assertIn("    builtins.ValueError: broken\n", text)

    def test_debug_and_factory_messages_are_omitted(self) -> None:
        log = self.logs.replica_logger("it0", lambda: 1)

        log.debug("x")
        log.info("Starting factory {factory!r}", factory=self)

        self.assertEqual(self.lines("it0"), [])
        self.assertEqual(self.lines("cartnet"), [])

    def test_replica_events_reach_the_global_publisher(self) -> None:
        events: list[LogEvent] = []
        globalLogPublisher.addObserver(events.append)
        self.addCleanup(globalLogPublisher.removeObserver, events.append)
        logs = Logs(self.folder)
        self.addCleanup(logs.close)

        logs.replica_logger("lb0", lambda: 1).info("hello")

        self.assertIn("hello", [each["log_format"] for each in events])

    def test_unusable_folder_raises_at_once(self) -> None:
        with self.assertRaises(OSError):
            Logs(self.folder / "cartnet.log" / "logs")


class LoggedServiceTests(SynchronousTestCase):
    def test_application_logs_to_the_given_observer(self) -> None:
        events: list[LogEvent] = []
        publisher = LogPublisher(events.append)
        application = Application("x")
        inner = Service()

        LoggedService(publisher, inner).setServiceParent(application)

        self.assertIs(application.getComponent(ILogObserver), publisher)
        self.assertIsNotNone(inner.parent)
