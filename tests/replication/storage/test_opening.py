"""Tests that small databases are scrubbed on opening, and large ones later."""

from __future__ import annotations

import threading
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest import mock

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase
from typing_extensions import override

from cartnet.base.limits import CHECKED_FIRST_BYTES_MAX
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import digest
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.replication.storage.storage import (
    Closed,
    Damaged,
    StateDamaged,
    Storage,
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
        with mock.patch.object(digest, "compare", wraps=digest.compare) as compare:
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
        padded = entry(1, 1, b"1" * CHECKED_FIRST_BYTES_MAX)
        await store.write(Write(HardState(1), (padded,)))
        await store.crash()

    async def test_small(self) -> None:
        await (await self.written()).close()

        store, read = await self.opened()

        self.assertEqual((read, store.unchecked), (True, False))

    async def test_small_and_changed(self) -> None:
        await (await self.written()).close()
        self.edit(
            f"CREATE TABLE former AS SELECT zeroblob({CHECKED_FIRST_BYTES_MAX})",
            "DROP TABLE former",
            "UPDATE till SET sum = sum + 1",
        )

        with self.assertRaises(StateDamaged):
            await self.opened()

    async def test_large(self) -> None:
        await self.large()

        store, read = await self.opened()
        self.assertEqual((read, store.unchecked), (False, True))
        await store.recount()

        self.assertFalse(store.unchecked)

    async def test_large_and_changed(self) -> None:
        await self.large()
        self.edit("UPDATE till SET sum = sum + 1")
        store, _ = await self.opened()

        self.assertIsNotNone((await store.recount()).difference)
        self.assertTrue(store.unchecked)

    async def test_large_with_another_term(self) -> None:
        await self.large()
        self.edit("UPDATE hard_state SET term = 7")

        with self.assertRaises(Damaged):
            await self.opened()

    async def test_one_at_a_time(self) -> None:
        stores = []
        for name in ("s1r0", "s1r1"):
            self.path = self.path.with_name(f"{name}.db")
            await (await self.written()).crash()
            stores.append(storage(self.path, ThreadedDisk(reactor)))
            self.addCleanup(stores[-1].crash)
            stores[-1].claim()
        reached: Deferred[None] = Deferred()
        let_go = threading.Event()
        self.addCleanup(let_go.set)

        def compare(*args: Any) -> digest.Comparison:
            reactor.callFromThread(reached.callback, None)
            let_go.wait()
            return digest.Comparison(9, "", "")

        with mock.patch.object(digest, "compare", compare):
            first = stores[0].open()
            await reached
            second = stores[1].open()
            closed = stores[1].close()
            let_go.set()
            await self.assertFailure(second, Closed)
            await closed
            self.assertEqual((await first).last_index, 9)
        await stores[0].close()
