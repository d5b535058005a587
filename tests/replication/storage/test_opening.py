"""Tests that small databases are scrubbed on opening, and large ones later."""

import threading
from contextlib import closing
from pathlib import Path
from typing import Any, override
from unittest import mock

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase

from cartnet.base.limits import STARTUP_SCRUB_BYTES_MAX
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import digest
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.replication.storage.storage import (
    Damaged,
    StateDamaged,
    Storage,
    StorageClosedError,
    Write,
)
from tests.replication.storage.doubles import entry, numbered, sqlite, storage


class StartTests(TestCase):
    timeout = 20

    @override
    def setUp(self) -> None:
        self.path = Path(self.mktemp()) / "s1r0.db"

    async def opened(self) -> tuple[Storage, bool]:
        """Open the database, and also return whether it was scrubbed."""
        store = storage(self.path, ThreadedDisk(reactor))
        self.addCleanup(store.crash)
        store.claim()
        with mock.patch.object(digest, "scrub", wraps=digest.scrub) as compare:
            await store.open()
        return store, compare.called

    async def written(self) -> Storage:
        store, _ = await self.opened()
        await store.write(Write(HardState(1), numbered(1, 9), 9))
        return store

    def edit(self, *statements: str) -> None:
        with closing(sqlite.connect(self.path, isolation_level=None)) as connection:
            for statement in statements:
                connection.execute(statement)

    async def large(self) -> None:
        store, _ = await self.opened()
        padded = entry(1, 1, b"1" * STARTUP_SCRUB_BYTES_MAX)
        await store.write(Write(HardState(1), (padded,)))
        await store.crash()

    async def test_small_database_is_scrubbed_on_opening(self) -> None:
        await (await self.written()).close()

        store, was_scrubbed = await self.opened()

        self.assertEqual((was_scrubbed, store.scans.is_unverified), (True, False))

    async def test_free_pages_do_not_make_a_database_large(self) -> None:
        await (await self.written()).close()
        self.edit(
            f"CREATE TABLE former AS SELECT zeroblob({STARTUP_SCRUB_BYTES_MAX})",
            "DROP TABLE former",
            "UPDATE till SET sum = sum + 1",
        )

        with self.assertRaises(StateDamaged):
            await self.opened()

    async def test_large_database_is_unverified_until_scrubbed(self) -> None:
        await self.large()

        store, was_scrubbed = await self.opened()
        self.assertEqual((was_scrubbed, store.scans.is_unverified), (False, True))
        await store.scans.scrub()

        self.assertFalse(store.scans.is_unverified)

    async def test_altered_large_database_stays_unverified(self) -> None:
        await self.large()
        self.edit("UPDATE till SET sum = sum + 1")
        store, _ = await self.opened()

        self.assertIsNotNone((await store.scans.scrub()).difference)
        self.assertTrue(store.scans.is_unverified)

    async def test_hard_state_of_a_large_database_is_verified_at_once(self) -> None:
        await self.large()
        self.edit("UPDATE hard_state SET term = 7")

        with self.assertRaises(Damaged):
            await self.opened()

    async def test_storage_closed_while_queued_does_not_scrub(self) -> None:
        stores = []
        for name in ("s1r0", "s1r1"):
            self.path = self.path.with_name(f"{name}.db")
            await (await self.written()).crash()
            stores.append(storage(self.path, ThreadedDisk(reactor)))
            self.addCleanup(stores[-1].crash)
            stores[-1].claim()
        reached: Deferred[None] = Deferred()
        release = threading.Event()
        self.addCleanup(release.set)

        def compare(*args: Any) -> digest.ScrubResult:
            reactor.callFromThread(reached.callback, None)
            release.wait()
            return digest.ScrubResult(9, "", "")

        with mock.patch.object(digest, "scrub", compare):
            first = stores[0].open()
            await reached
            second = stores[1].open()
            closed = stores[1].close()
            release.set()
            await self.assertFailure(second, StorageClosedError)
            await closed
            self.assertEqual((await first).last_index, 9)
        await stores[0].close()
