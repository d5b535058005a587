"""An append-only log file that is private to its owner and rotated by size."""

import fcntl
import os
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

LOG_TAIL_BYTES_MAX: Final = 256 * 1024
"""The most bytes read from the end of a log file to show its last lines."""

LOG_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
"""The size at which a log file is rotated."""

LOG_FILES_KEPT: Final = 3
"""The number of rotated files that are kept for each log."""

LOG_WAITING_BYTES_MAX: Final = 2 * 1024 * 1024
"""The most bytes of a log that wait in memory while its file cannot be written. Later
entries are lost.
"""


def tail(path: Path, lines_max: int) -> list[str]:
    """Return a file's last lines, oldest first and without line feeds.

    At most ``LOG_TAIL_BYTES_MAX`` bytes are read, so there may be fewer lines.

    :raises OSError: if the file cannot be read.
    """
    with path.open("rb") as file:
        size = file.seek(0, os.SEEK_END)
        start = max(0, size - LOG_TAIL_BYTES_MAX)
        file.seek(start)
        lines = file.read(LOG_TAIL_BYTES_MAX).decode("utf-8", "replace").split("\n")
    if start > 0:
        del lines[0]  # The first line is probably incomplete.
    if lines and not lines[-1]:
        del lines[-1]
    return lines[-lines_max:]


def _describe_loss(count: int, first: str) -> str:
    return f"... {count} events were lost here\n"


class LogFile:
    """A log file that several processes can append to.

    Twisted's ``LogFile`` writes at its own last offset, so two processes that share a
    folder would overwrite each other's lines.

    A replica must keep serving even if it cannot log. An entry that cannot be written
    therefore waits in memory, and no write raises an error.

    :ivar waiting: the entries that have yet to be written, oldest first.
    :ivar failure: why they cannot be written, or None if there are none.
    :ivar lost_count: the number of entries that were ever dropped, because too many
        were waiting.
    """

    def __init__(
        self,
        path: Path,
        bytes_max: int = LOG_FILE_BYTES_MAX,
        describe_loss: Callable[[int, str], str] = _describe_loss,
    ) -> None:
        """Open ``path``, creating it with mode 0600 if necessary.

        :param bytes_max: the size at which the file is rotated to ``path.1``, that file
            to ``path.2``, and so on. The oldest is deleted.
        :param describe_loss: returns the entry that replaces a run of lost entries,
            given their number and the first of them.
        :raises OSError: if the file cannot be opened.
        """
        self.path = path
        self.waiting: deque[bytes] = deque()
        self.failure: str | None = None
        self.lost_count = 0
        self._bytes_max = bytes_max
        self._describe_loss = describe_loss
        self._waiting_bytes = self._gap_count = 0
        self._first_lost = ""
        self._may_end_in_mid_line = True
        # The lock on the file excludes only other processes. This one is reentrant,
        # because a signal handler may log.
        self._lock = threading.RLock()
        self._fd = self._open()

    def _open(self) -> int:
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC
        return os.open(self.path, flags, 0o600)

    def write(self, text: str) -> None:
        """Append an entry, which is one or more whole lines."""
        with self._lock:
            if self._waiting_bytes >= LOG_WAITING_BYTES_MAX:
                self.flush()
            if self._waiting_bytes < LOG_WAITING_BYTES_MAX:
                self.mark_gap()
                self._enqueue(text)
                self.flush()
            else:
                self._first_lost = self._first_lost or text
                self._gap_count += 1
                self.lost_count += 1

    def flush(self) -> None:
        """Write as many of the waiting entries as possible."""
        with self._lock:
            if not self.waiting:
                return
            try:
                self.reopen()
                if os.fstat(self._fd).st_size >= self._bytes_max:
                    self._rotate()
                self._write_waiting()
                self.mark_gap()
                self._write_waiting()
            except OSError as error:
                self.failure = error.strerror or str(error)
            else:
                self.failure = None

    def mark_gap(self) -> None:
        """Add a note to the waiting entries, if entries were lost after them."""
        if self._gap_count:
            self._enqueue(self._describe_loss(self._gap_count, self._first_lost))
            self._gap_count, self._first_lost = 0, ""

    def _enqueue(self, text: str) -> None:
        entry = text.encode("utf-8", "backslashreplace")
        self.waiting.append(entry)
        self._waiting_bytes += len(entry)

    def _write_waiting(self) -> None:
        # Remove each entry before writing it. A signal handler may log at any moment,
        # and must not write the same entry again.
        with suppress(IndexError):
            while True:
                entry = self.waiting.popleft()
                try:
                    self._append(entry)
                except OSError:
                    self.waiting.appendleft(entry)
                    raise
                self._waiting_bytes -= len(entry)

    def _append(self, entry: bytes) -> None:
        """Write all of an entry on a new line, or none of it."""
        if self._may_end_in_mid_line and _ends_in_mid_line(self.path):
            entry = b"\n" + entry
        written = 0
        try:
            while written < len(entry):
                written += os.write(self._fd, entry[written:])
        except OSError:
            self._may_end_in_mid_line = True
            with suppress(OSError):  # The file may be append-only.
                end = os.lseek(self._fd, 0, os.SEEK_CUR)
                if written and end == os.fstat(self._fd).st_size:
                    os.ftruncate(self._fd, end - written)
            raise
        self._may_end_in_mid_line = False

    def newest_first(self) -> Iterator[bytes]:
        """Yield all readable lines, newest first, including rotated files."""
        for number in range(LOG_FILES_KEPT + 1):
            with suppress(OSError):
                yield from reversed(self._numbered(number).read_bytes().splitlines())

    def reopen(self) -> None:
        """Recreate the file if it has been renamed or deleted.

        :raises OSError: if the file cannot be created.
        """
        with self._lock:
            if not self._is_current():
                old, self._fd = self._fd, self._open()
                os.close(old)

    def _rotate(self) -> None:
        """Start a new file, unless another process has just done so."""
        fcntl.flock(self._fd, fcntl.LOCK_EX)
        try:
            if self._is_current():
                for number in reversed(range(LOG_FILES_KEPT)):
                    source = self._numbered(number)
                    if source.exists():
                        source.replace(self._numbered(number + 1))
        finally:
            fcntl.flock(self._fd, fcntl.LOCK_UN)
        self.reopen()

    def _is_current(self) -> bool:
        """Return whether the open file is still the one at ``path``."""
        try:
            return os.path.samestat(os.fstat(self._fd), os.stat(self.path))
        except FileNotFoundError:
            return False

    def _numbered(self, number: int) -> Path:
        return (
            self.path.with_name(f"{self.path.name}.{number}") if number else self.path
        )

    def close(self) -> None:
        """Close the file. Nothing may be written afterwards."""
        os.close(self._fd)


def _ends_in_mid_line(path: Path) -> bool:
    """Return whether a crash or an earlier release left the last line unfinished."""
    with suppress(OSError):
        if size := path.stat().st_size:
            with path.open("rb") as file:
                return os.pread(file.fileno(), 1, size - 1) != b"\n"
    return False
