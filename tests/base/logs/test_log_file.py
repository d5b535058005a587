"""Tests of the rotating log file that processes share."""

import errno
import os
import stat
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.logs import log_file
from cartnet.base.logs.log_file import LOG_FILES_KEPT, LOG_TAIL_BYTES_MAX, LogFile, tail
from tests.replication.storage.resource_limits import no_room


class LogFileTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.path = self.folder / "x.log"

    def open(self, bytes_max: int = 1_000) -> LogFile:
        file = LogFile(self.path, bytes_max)
        self.addCleanup(file.close)
        return file

    def test_only_the_owner_can_read_it(self) -> None:
        self.open()

        self.assertEqual(stat.S_IMODE(self.path.stat().st_mode), 0o600)

    def test_reopened_file_is_appended_to(self) -> None:
        self.open().write("a\n")
        self.open().write("b\n")

        self.assertEqual(self.path.read_text(), "a\nb\n")

    def test_full_file_is_rotated_and_oldest_deleted(self) -> None:
        file = self.open(bytes_max=10)

        for number in range(20):
            file.write(f"line {number:04}\n")

        kept = sorted(path.name for path in self.folder.iterdir())
        self.assertEqual(kept, ["x.log", "x.log.1", "x.log.2", "x.log.3"])
        self.assertEqual(len(kept), LOG_FILES_KEPT + 1)
        self.assertEqual(self.path.read_text(), "line 0019\n")
        self.assertEqual((self.folder / "x.log.3").read_text(), "line 0016\n")

    def test_two_writers_lose_no_lines_during_rotation(self) -> None:
        one, other = self.open(bytes_max=40), self.open(bytes_max=40)

        for number in range(4):
            one.write(f"one {number:04}\n")
            other.write(f"oth {number:04}\n")

        lines = (self.folder / "x.log.1").read_text() + self.path.read_text()
        self.assertEqual(
            sorted(lines.splitlines()),
            [f"{who} {number:04}" for who in ("one", "oth") for number in range(4)],
        )

    def test_renamed_or_deleted_file_is_recreated(self) -> None:
        file = self.open()
        file.write("a\n")
        old = self.path.rename(self.folder / "old")

        file.write("b\n")
        self.assertEqual((old.read_text(), self.path.read_text()), ("a\n", "b\n"))
        self.path.unlink()
        file.reopen()

        self.assertEqual(self.path.read_text(), "")
        file.write("c\n")
        self.assertEqual(self.path.read_text(), "c\n")

    def test_entries_wait_until_the_file_can_be_opened(self) -> None:
        file = self.open()
        self.path.unlink()
        self.path.mkdir()

        file.write("a\n")
        file.write("b\n")
        self.assertEqual(file.failure, "Is a directory")
        self.path.rmdir()
        file.write("c\n")

        self.assertEqual(self.path.read_text(), "a\nb\nc\n")
        self.assertEqual((file.failure, file.lost_count), (None, 0))

    def test_partial_write_is_undone(self) -> None:
        file = self.open()
        with no_room(above=6):
            file.write("one\n")
            file.write("two\n")
        self.assertEqual(self.path.read_text(), "one\n")

        file.flush()

        self.assertEqual(self.path.read_text(), "one\ntwo\n")

    def test_partial_write_to_an_append_only_file_spoils_no_other_line(self) -> None:
        def refuse(descriptor: int, size: int) -> None:
            raise OSError(errno.EPERM, "Operation not permitted")

        self.patch(os, "ftruncate", refuse)
        file = self.open()
        with no_room(above=6):
            file.write("one\n")
            file.write("two\n")

        file.flush()

        self.assertEqual(self.path.read_text(), "one\ntw\ntwo\n")

    def test_unfinished_line_of_an_earlier_process_is_ended(self) -> None:
        self.path.write_text("one\ntw")

        self.open().write("three\n")

        self.assertEqual(self.path.read_text(), "one\ntw\nthree\n")

    def test_each_gap_is_marked_in_its_place(self) -> None:
        self.patch(log_file, "LOG_WAITING_BYTES_MAX", 4)
        file = self.open()
        with no_room(above=0):
            for letter in "abcd":
                file.write(f"{letter}\n")
        with no_room(above=2):
            for letter in "efgh":
                file.write(f"{letter}\n")

        file.flush()

        self.assertEqual(
            self.path.read_text(),
            "a\nb\n... 2 events were lost here\ne\n... 3 events were lost here\n",
        )
        self.assertEqual(file.lost_count, 5)

    def test_threads_lose_no_line_in_a_rotation(self) -> None:
        self.patch(log_file, "LOG_FILES_KEPT", 50)
        file = self.open(bytes_max=100)
        lines = [f"{number:03}\n" for number in range(600)]

        with ThreadPoolExecutor(4) as threads:
            list(threads.map(file.write, lines))

        written = [f"{line.decode()}\n" for line in file.newest_first()]
        self.assertEqual(sorted(written), lines)

    def test_tail_returns_whole_lines_within_the_limits(self) -> None:
        file = self.open(bytes_max=2 * LOG_TAIL_BYTES_MAX)
        self.assertEqual(tail(self.path, 3), [])
        file.write("one\ntwo\n")
        self.assertEqual(tail(self.path, 3), ["one", "two"])

        for number in range(LOG_TAIL_BYTES_MAX // 100):
            file.write(f"{number:0199}\n")

        lines = tail(self.path, 1_000_000)
        self.assertEqual(len(lines), LOG_TAIL_BYTES_MAX // 200)
        self.assertEqual({len(line) for line in lines}, {199})
        self.assertEqual(tail(self.path, 2), lines[-2:])
