"""Refuses a large copy that does not fit on its disk, before it fills that disk."""

import os
from contextlib import suppress
from pathlib import Path
from tempfile import gettempdir
from typing import Final

SHOP_SPARE_BYTES_MAX: Final = 8 * 1024**2
"""The free space that a backup leaves on the disk of the shop's data. It leaves a tenth
of the free space if that is less, so that a small backup is possible on a full disk.
"""

MORE_SPACE: Final = "more free space"
"""Words that occur in the message of every :class:`NoRoom`."""


class NoRoom(OSError):
    """A copy does not fit. The message says what it needs, where, and what to do."""


class DiskRoom:
    """The space that one copy may take in a folder.

    :ivar is_shops_disk: whether the shop writes to the same disk.
    """

    def __init__(
        self, what: str, data: Path | None, folder: Path | None = None
    ) -> None:
        """:param what: a phrase such as ``the backup``, for the error message.
        :param data: a path on the disk of the shop's data, if there is one.
        :param folder: where the copy is written, if not among the temporary files.
        """
        self._what = what
        self._folder = folder
        self._advice = "choose a folder" if folder else "set TMPDIR to a folder"
        self._taken_bytes = self._spare_bytes = 0
        self._room_bytes: int | None = None
        self.is_shops_disk = False
        with suppress(OSError):  # The write itself reports an unusable folder.
            self._folder = (folder or Path(gettempdir())).absolute()
            if data is not None and self._folder.stat().st_dev == data.stat().st_dev:
                disk = os.statvfs(self._folder)
                free = disk.f_bavail * disk.f_frsize
                self._spare_bytes = min(free // 10, SHOP_SPARE_BYTES_MAX)
                self.is_shops_disk = True

    def fits(self, size: int) -> bool:
        """Return whether ``size`` more bytes may be written now."""
        room = self._measure()
        return room is None or size <= room

    def take(self, size: int) -> bool:
        """Count bytes that are about to be written, and return whether they may be.

        After one refusal, all further bytes are refused too. A copy of unknown size
        should go on counting, so that :meth:`check` can say how much it needs.
        """
        if self._room_bytes is None:
            room = self._measure()
            if room is not None and size > room:
                self._room_bytes = self._taken_bytes + room
        self._taken_bytes += size
        return self._room_bytes is None

    def check(self) -> None:
        """Raise :class:`NoRoom` if any bytes were refused."""
        if self._room_bytes is None:
            return
        lacking = self._taken_bytes - self._room_bytes
        if self.is_shops_disk:  # The spare space grows with the free space.
            lacking += min(self._taken_bytes // 9, SHOP_SPARE_BYTES_MAX)
            lacking -= self._spare_bytes
        raise NoRoom(
            f"{self._what} takes {_format(self._taken_bytes)}, so {self._folder} needs"
            f" {_format(lacking)} {MORE_SPACE}. Delete files on that disk, or"
            f" {self._advice} on another disk"
        )

    def require(self, size: int) -> None:
        """Raise :class:`NoRoom` unless a copy of known size fits."""
        self.take(size)
        self.check()

    def _measure(self) -> int | None:
        """Return the bytes that may be written, or None if the disk does not tell."""
        with suppress(OSError):
            if self._folder is not None and (disk := os.statvfs(self._folder)).f_blocks:
                # Root may use the reserved blocks, unless it would take the shop's last
                # space on the way there.
                has_reserve = os.geteuid() == 0 and not self._spare_bytes
                blocks = disk.f_bfree if has_reserve else disk.f_bavail
                return blocks * disk.f_frsize - self._spare_bytes
        return None


def _format(size: int) -> str:
    return f"{max(1, -(-size // 10**6)):,} MB"
