"""Tests that failed syncs are detected, whether or not SQLite reports them."""

import errno
import os
from pathlib import Path
from typing import Any, override

from twisted.internet import reactor
from twisted.trial.unittest import TestCase

from cartnet.replication.storage.database import ThreadedDisk
from cartnet.replication.storage.syncs import TRANSACTIONS_UNCHECKED_MAX, SyncFailed
from tests.replication.storage.doubles import sqlite


def fail(connection: Any) -> None:
    """Run a statement that SQLite rejects."""
    connection.execute("no SQL")


def write(connection: Any) -> None:
    connection.execute("CREATE TABLE IF NOT EXISTS t (x)")
    connection.execute("INSERT INTO t VALUES (1)")


class SyncTests(TestCase):
    """A writer on a disk whose syncs fail."""

    @override
    def setUp(self) -> None:
        folder = Path(self.mktemp())
        folder.mkdir()
        self.worker = ThreadedDisk(reactor).open(folder / "x.db", read_only=False)
        self.addCleanup(self.worker.close)
        self.errors: list[int] = []
        sync = os.fsync

        def fsync(descriptor: int) -> None:
            if self.errors:
                raise OSError(self.errors.pop(), "the disk is broken")
            sync(descriptor)

        self.patch(os, "fsync", fsync)

    async def test_failed_job_checks_for_a_failed_sync(self) -> None:
        await self.worker.run(write)
        with self.assertRaises(sqlite.OperationalError):
            await self.worker.run(fail)

        self.errors.append(errno.EIO)

        with self.assertRaisesRegex(SyncFailed, "the disk is broken"):
            await self.worker.run(fail)

    async def test_failed_checkpoint_sync_is_found_by_the_periodic_check(self) -> None:
        self.errors.append(errno.EIO)

        with self.assertRaises(SyncFailed):
            for _ in range(TRANSACTIONS_UNCHECKED_MAX):
                await self.worker.run(write)
