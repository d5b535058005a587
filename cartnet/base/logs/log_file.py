"""An append-only log file that is private to its owner and rotated by size."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

LOG_TAIL_BYTES_MAX: Final = 256 * 1024
"""The most bytes read from the end of a log file to show its last lines."""

LOG_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
"""The size at which a log file is rotated."""

LOG_FILES_KEPT: Final = 3
"""The number of rotated files that are kept for each log."""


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


class LogFile:
    """A log file that several processes can append to.

    Twisted's ``LogFile`` writes at its own last offset, so two processes that share a
    folder would overwrite each other's lines.

    :ivar lost_count: the number of events lost since the last successful write.
    """

    def __init__(self, path: Path, bytes_max: int = LOG_FILE_BYTES_MAX) -> None:
        """Open ``path``, creating it with mode 0600 if necessary.

        :param bytes_max: the size at which the file is rotated to ``path.1``, that file
            to ``path.2``, and so on. The oldest is deleted.
        :raises OSError: if the file cannot be opened.
        """
        self.path = path
        self.lost_count = 0
        self._bytes_max = bytes_max
        self._fd = self._open()

    def _open(self) -> int:
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC
        return os.open(self.path, flags, 0o600)

    def write(self, text: str) -> None:
        """Append ``text``. If the write fails, count the loss instead of raising.

        A replica must keep serving even if it cannot log.
        """
        if self.lost_count:
            text = f"... {self.lost_count} events before this one were lost\n{text}"
        try:
            self.reopen()
            if os.fstat(self._fd).st_size >= self._bytes_max:
                self._rotate()
            os.write(self._fd, text.encode("utf-8", "backslashreplace"))
            self.lost_count = 0
        except OSError:
            self.lost_count += 1

    def newest_first(self) -> Iterator[bytes]:
        """Yield all readable lines, newest first, including rotated files."""
        for number in range(LOG_FILES_KEPT + 1):
            with suppress(OSError):
                yield from reversed(self._numbered(number).read_bytes().splitlines())

    def reopen(self) -> None:
        """Recreate the file if it has been renamed or deleted.

        :raises OSError: if the file cannot be created.
        """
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
