"""Detects failed fsync calls, which SQLite does not report reliably.

After a failed fsync, data may be lost from disk although readers, including SQLite's
recovery, still find it in the page cache. SQLite reports this as the same ``disk I/O
error`` as a failed write, and not at all during a checkpoint. The kernel reports the
failure once to each open descriptor, so this module keeps its own descriptor of the
WAL.
"""

import os
from pathlib import Path
from typing import Final

TRANSACTIONS_UNCHECKED_MAX: Final = 100
"""The number of successful transactions between checks for a failed checkpoint sync."""


class SyncFailed(Exception):
    """An fsync has failed, so the data on disk may differ from what reads return."""


class SyncWatch:
    """Checks a database's WAL for failed syncs. It runs in the writer thread."""

    def __init__(self, wal: Path) -> None:
        self._wal = wal
        self._descriptor: int | None = None
        self._unchecked = 0

    def on_commit(self) -> None:
        """Count a successful transaction, and check the WAL periodically.

        :raises SyncFailed: if an earlier sync has failed.
        """
        # SQLite creates the WAL in the first transaction and keeps it until it closes.
        if self._descriptor is None and self._wal.exists():
            self._descriptor = os.open(self._wal, os.O_RDONLY | os.O_CLOEXEC)
        self._unchecked += 1
        if self._unchecked >= TRANSACTIONS_UNCHECKED_MAX:
            self.check()

    def check(self) -> None:
        """Sync the WAL now.

        :raises SyncFailed: if any sync has failed since the last check.
        """
        self._unchecked = 0
        if self._descriptor is not None:
            try:
                os.fsync(self._descriptor)
            except OSError as error:
                raise SyncFailed(f"a sync has failed: {error.strerror}") from None

    def close(self) -> None:
        """Close the descriptor of the WAL."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None
