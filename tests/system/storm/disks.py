"""Disk faults: full disks, and damaged, deleted or outdated database files."""

import os
import resource
import shutil
import sqlite3
import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from random import Random
from typing import Final

from tests.system.clusters import ProcessCluster
from tests.system.conditions import POLL_SECONDS

PAGE_BYTES: Final = 4096
ROOM_BYTES_LEFT: Final = (128 * 1024, 512 * 1024)
"""The space left on a nearly full disk: enough to start, but soon used up."""

LOG_BYTES_LEFT: Final = 64 * 1024
"""The amount by which a replica's log file may still grow once its disk is full."""

BALLAST: Final = "ballast"
"""The name of the file that fills the disk."""

FULL_SECONDS_MAX: Final = 10.0
"""The time to wait for a replica to notice that its disk is full."""

STOPPED: Final = "this replica stops: disk error"
"""The log message of a replica that stops because it cannot write."""


class DiskFaults:
    """Corrupts the files of stopped replicas and fills the disks of running ones.

    :ivar counts: the number of times that each effect was observed.
    :param folder: returns the folder that holds a replica's files.
    """

    def __init__(
        self, cluster: ProcessCluster, folder: Callable[[str], Path], random: Random
    ) -> None:
        self.counts: Counter[str] = Counter()
        self._cluster = cluster
        self._folder = folder
        self._random = random
        self._stops: Counter[str] = Counter()
        self._copies = cluster.folder / "copies"

    def _files(self, name: str) -> list[Path]:
        """Return a replica's database file and its SQLite side files."""
        folder = self._folder(name)
        found = (folder / f"{name}.db{suffix}" for suffix in ("", "-wal", "-shm"))
        return [path for path in found if path.exists()]

    # --- Files of stopped replicas ---

    def wipe(self, name: str) -> None:
        """Delete a replica's files, except its lock file."""
        for path in self._folder(name).glob(f"{name}.db*"):
            if path.suffix != ".lock":
                path.unlink()

    def damage(self, name: str) -> None:
        """Flip one bit, or overwrite one page, directly in the database file."""
        # Checkpoint first, or the write-ahead log may hold an intact copy of the page.
        path = self._truncate(name)
        content = bytearray(path.read_bytes())
        # Spare the first page. Without a valid header cartnet treats the file as
        # someone else's and does not quarantine it.
        at = self._random.randrange(PAGE_BYTES, len(content))
        if self._random.random() < 0.5:
            content[at] ^= 1 << self._random.randrange(8)
        else:
            begin = at - at % PAGE_BYTES
            content[begin : begin + PAGE_BYTES] = self._random.randbytes(PAGE_BYTES)
        path.write_bytes(content)

    def _truncate(self, name: str) -> Path:
        """Checkpoint the write-ahead log into the database file."""
        path = self._folder(name) / f"{name}.db"
        with closing(sqlite3.connect(path, isolation_level=None)) as file:
            file.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        return path

    def swap(self, name: str) -> None:
        """Restore the copy made by the previous call, or make one if there is none.

        The replica has restarted since the copy was made, so its peers can tell that
        the copy is outdated.
        """
        copy = self._copies / name
        if copy.exists():
            for path in self._files(name):
                path.unlink()
            for path in copy.iterdir():
                shutil.copy(path, self._folder(name))
            shutil.rmtree(copy)
        else:
            copy.mkdir(parents=True)
            for path in self._files(name):
                shutil.copy(path, copy)

    # --- Disks of running replicas ---

    def has_own_disk(self, name: str) -> bool:
        """Return whether a replica has its own file system."""
        return self._folder(name).is_mount()

    def fill(self, name: str) -> None:
        """Fill a stopped replica's disk almost completely.

        The write-ahead log is truncated first, so that the replica cannot reuse its
        space.
        """
        self._truncate(name)
        disk = os.statvfs(self._folder(name))
        left = self._random.choice(ROOM_BYTES_LEFT)
        with (self._folder(name) / BALLAST).open("wb") as file:
            taken = disk.f_bavail * disk.f_frsize - left
            os.posix_fallocate(file.fileno(), 0, taken)

    def limit(self, name: str) -> None:
        """Simulate a full disk by limiting the file size of a replica's process."""
        room = self._log(name).stat().st_size + LOG_BYTES_LEFT
        _, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
        process = self._cluster.processes[name]
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (room, hard))

    def wait_for_stop(self, name: str) -> None:
        """Wait, for a limited time, until a replica logs that its disk is full."""
        deadline = time.monotonic() + FULL_SECONDS_MAX
        while time.monotonic() < deadline:
            stops = self._log(name).read_text(errors="replace").count(STOPPED)
            if stops > self._stops[name]:
                self._stops[name] = stops
                self.counts["replicas stopped by a full disk"] += 1
                return
            time.sleep(POLL_SECONDS)

    def make_room(self, name: str) -> None:
        """Free the disk space before the replica restarts."""
        (self._folder(name) / BALLAST).unlink(missing_ok=True)

    def _log(self, name: str) -> Path:
        return self._cluster.folder / "logs" / f"{name}.log"
