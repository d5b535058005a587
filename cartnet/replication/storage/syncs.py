"""Syncs that have failed, of which SQLite says less than the system does.

Once a sync has failed, what was written since the one before may be lost, while every
reader still finds it in memory, SQLite's own recovery included. SQLite reports that as
the same ``disk I/O error`` as a write that was refused, and says nothing where the sync
was a checkpoint's. The system tells each descriptor of a file once: here is one more.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

TRANSACTIONS_UNCHECKED_MAX: Final = 100
"""After so many that went well it is asked whether a checkpoint's sync has failed."""


class SyncFailed(Exception):
    """Nobody knows what is on the disk, whatever is read from the file."""


class SyncWatch:
    """Watches over a database's write-ahead log, in its writer's thread."""

    def __init__(self, wal: Path) -> None:
        self._wal = wal
        self._descriptor: int | None = None
        self._unchecked = 0

    def committed(self) -> None:
        """A transaction went well.

        :raises SyncFailed: one before it did not.
        """
        # SQLite makes it for the first transaction, and keeps it to the end.
        if self._descriptor is None and self._wal.exists():
            self._descriptor = os.open(self._wal, os.O_RDONLY | os.O_CLOEXEC)
        self._unchecked += 1
        if self._unchecked >= TRANSACTIONS_UNCHECKED_MAX:
            self.check()

    def check(self) -> None:
        """See that all that was written is on the disk.

        :raises SyncFailed: a sync has failed since this was last asked.
        """
        self._unchecked = 0
        if self._descriptor is not None:
            try:
                os.fsync(self._descriptor)
            except OSError as error:
                raise SyncFailed(f"a sync has failed: {error.strerror}") from None

    def close(self) -> None:
        """Let go of the log."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None
