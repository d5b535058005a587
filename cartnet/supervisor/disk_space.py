"""Measures the free space on the disks that hold a shop's data and backups."""

from __future__ import annotations

import shutil
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from pathlib import Path

DISK_FREE_PERCENT_MIN: Final = 10
"""A disk is low on space if less than this share of it is free."""

DISK_FREE_BYTES_ENOUGH: Final = 20 * 1024**3
"""A disk with this much free space is never low, however large it is."""


class DiskSpace(NamedTuple):
    """The space on a file system that an ordinary user may write to."""

    free_bytes: int
    total_bytes: int

    @property
    def free_bytes_min(self) -> int:
        """The free space below which the disk is low."""
        share = self.total_bytes * DISK_FREE_PERCENT_MIN // 100
        return min(share, DISK_FREE_BYTES_ENOUGH)

    @property
    def is_low(self) -> bool:
        return self.free_bytes < self.free_bytes_min

    def describe(self) -> str:
        """Return a phrase such as ``1.5 GB of 40.0 GB free``."""
        return f"{_format(self.free_bytes)} of {_format(self.total_bytes)} free"


def measure_disk(folder: Path) -> DiskSpace:
    """Measure the disk that holds a folder, or that will hold it once it is created.

    This blocks while a network share does not respond.

    :raises OSError: if the disk cannot be measured.
    """
    folder = folder.absolute()
    while not folder.exists():
        folder = folder.parent
    usage = shutil.disk_usage(folder)
    # The total leaves out the blocks that are reserved for root, as df's Use% does.
    return DiskSpace(usage.free, usage.used + usage.free)


def _format(size: int) -> str:
    return f"{size / 1e9:.1f} GB" if size >= 1e9 else f"{size / 1e6:.1f} MB"
