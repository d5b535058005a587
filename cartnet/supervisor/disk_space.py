"""Measures the free space on the disks that hold a shop's data, logs and backups."""

import os
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple

from cartnet.base.environment import Environment
from cartnet.replication.replica.status import DiskStatus

DISK_FREE_PERCENT_MIN: Final = 10
"""A disk is low on space if less than this share of its bytes or inodes is free."""

DISK_FREE_BYTES_ENOUGH: Final = 20 * 1024**3
"""A disk with this much free space is never low, however large it is."""

DISK_FREE_INODES_ENOUGH: Final = 100_000
"""The same for inodes, of which each file needs one."""

DISK_CACHED_SECONDS: Final = 5.0
"""The seconds for which a measurement is reused before the disk is measured again."""


class DiskSpace(NamedTuple):
    """The space on a file system that an ordinary user may write to.

    :ivar total_inodes: 0 if the file system has no limit, as with Btrfs.
    """

    free_bytes: int
    total_bytes: int
    free_inodes: int = 0
    total_inodes: int = 0

    def is_low(self, factor: float = 1) -> bool:
        """Return whether less than ``factor`` times the minimum is free."""
        return self._lacks_bytes(factor) or self._lacks_inodes(factor)

    def describe(self) -> str:
        """Return a phrase such as ``1.5 GB of 40.0 GB free``."""
        if self._lacks_inodes(1) and not self._lacks_bytes(1):
            return (
                f"{self.free_inodes:,} of {self.total_inodes:,} inodes free, and each"
                " file needs one"
            )
        return f"{_format(self.free_bytes)} of {_format(self.total_bytes)} free"

    def _lacks_bytes(self, factor: float) -> bool:
        share = self.total_bytes * DISK_FREE_PERCENT_MIN // 100
        return self.free_bytes < factor * min(share, DISK_FREE_BYTES_ENOUGH)

    def _lacks_inodes(self, factor: float) -> bool:
        share = self.total_inodes * DISK_FREE_PERCENT_MIN // 100
        return self.free_inodes < factor * min(share, DISK_FREE_INODES_ENOUGH)


def measure_disk(folder: Path) -> DiskSpace:
    """Measure the disk that holds a folder, or that will hold it once it is created.

    This blocks while a network share does not respond.

    :raises OSError: if the disk cannot be measured.
    """
    disk = os.statvfs(_find_existing(folder))
    # The total leaves out the blocks that are reserved for root, as df's Use% does.
    blocks = disk.f_blocks - disk.f_bfree + disk.f_bavail
    # Some network and FUSE file systems report -1 for an unknown number.
    inodes = (disk.f_favail, disk.f_files) if 0 <= disk.f_favail <= disk.f_files else ()
    return DiskSpace(disk.f_bavail * disk.f_frsize, blocks * disk.f_frsize, *inodes)


def _find_existing(folder: Path) -> Path:
    """Return a folder, or its nearest ancestor that exists."""
    folder = folder.absolute()
    while not folder.exists():
        folder = folder.parent
    return folder


class DiskMonitor:
    """Keeps the latest measurement for each of a process's folders.

    It measures on demand and in a thread, so a status never waits for a disk.

    :param logs: a further folder, which is listed only if it is not on the disk of the
        first one.
    """

    def __init__(
        self,
        folders: Sequence[Path],
        environment: Environment,
        logs: Path | None = None,
    ) -> None:
        self._environment = environment
        self._covered_by = {} if logs is None or logs in folders else {logs: folders[0]}
        self._due_at = dict.fromkeys([*folders, *self._covered_by], float("-inf"))
        self._latest: dict[Path, DiskStatus] = {}

    def statuses(self) -> tuple[DiskStatus, ...]:
        """Return the latest measurements, and start those that are due."""
        now = self._environment.clock.seconds()
        for folder, due_at in self._due_at.items():
            if due_at <= now:
                self._due_at[folder] = float("inf")
                measuring = self._environment.in_thread(
                    _try_measuring, folder, self._covered_by.get(folder)
                )
                measuring.addCallback(self._on_measured, folder)
        return tuple(self._latest.values())

    def _on_measured(self, status: DiskStatus | None, folder: Path) -> None:
        self._due_at[folder] = self._environment.clock.seconds() + DISK_CACHED_SECONDS
        if status is not None:
            self._latest[folder] = status


def _try_measuring(folder: Path, covered_by: Path | None) -> DiskStatus | None:
    """Measure a folder's disk, unless that is also the disk of ``covered_by``."""
    try:
        if covered_by is not None:
            own, other = (_find_existing(each).stat() for each in (folder, covered_by))
            if own.st_dev == other.st_dev:
                return None
        name = bytes(folder.absolute()).decode(errors="replace")
        return DiskStatus(name, *measure_disk(folder))
    except OSError:
        # The replica or the backup that uses the folder reports the error itself.
        return None


def _format(size: int) -> str:
    return f"{size / 1e9:.1f} GB" if size >= 1e9 else f"{size / 1e6:.1f} MB"
