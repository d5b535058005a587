"""Tests of ``Storage`` on real threads: ordering, fencing, closing and crashes.

The tests wait for conditions, never for a fixed time.
"""

import contextlib
import sqlite3
import stat
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any, override

import msgspec
from twisted.internet import reactor
from twisted.internet.defer import CancelledError, Deferred, gatherResults
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet.base.dbapi import Cursor
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage.database import ThreadedDisk, choose_library
from cartnet.replication.storage.storage import (
    Fenced,
    RecoveredState,
    Storage,
    StorageClosedError,
    Write,
    WriteResult,
)
from tests.replication.storage.doubles import (
    Till,
    entry,
    numbered,
    read_flushed,
    sqlite,
    storage,
    till,
)

ENDLESS = (
    "WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n)"
    " SELECT COUNT(*) FROM n WHERE reached(x)"
)


def endless(cursor: Any, reached: Callable[[], None]) -> None:
    """Run a query that never ends, and call ``reached`` once it is running."""

    def each(number: int) -> int:
        if number == 2:
            reached()
        return 1

    cursor.connection.create_function("reached", 1, each)
    cursor.execute(ENDLESS)
    cursor.fetchall()


class Signal:
    """A callable for any thread that fires a Deferred in the reactor thread."""

    def __init__(self) -> None:
        self.fired: Deferred[None] = Deferred()

    def __call__(self) -> None:
        reactor.callFromThread(  # type: ignore[attr-defined]  # a module to mypy
            self.fired.callback, None
        )


class BlockingTill(Till):
    """A state machine that blocks on the command 0 until it is released."""

    def __init__(self) -> None:
        self.reached = Signal()
        self.release = threading.Event()

    @override
    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        if bytes(payload) == b"0":
            self.reached()
            self.release.wait()
        return super().apply(tables, index, payload)


class EndlessTill(Till):
    """A state machine that runs an endless query on the command 0."""

    def __init__(self) -> None:
        self.reached = Signal()

    @override
    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        if bytes(payload) == b"0":
            endless(tables.cursor, self.reached)
        return super().apply(tables, index, payload)


class StorageCase(TestCase):
    timeout = 20

    def setUp(self) -> None:
        self.path = Path(self.mktemp()) / "s1r0.db"
        self.disk = self.make_disk()
        self.threads = threading.active_count()
        self.addCleanup(self.check_threads)

    def make_disk(self) -> ThreadedDisk:
        return ThreadedDisk(reactor)  # type: ignore[arg-type]  # a module to mypy

    def check_threads(self) -> None:
        self.assertEqual(threading.active_count(), self.threads)

    def claimed(self, machine: Till | None = None) -> Storage:
        store = storage(self.path, self.disk, machine)
        # Even a failing test must not leave a thread that keeps the process alive.
        self.addCleanup(store.crash)
        if isinstance(machine, BlockingTill):
            self.addCleanup(machine.release.set)
        store.claim()
        return store

    async def opened(
        self, machine: Till | None = None
    ) -> tuple[Storage, RecoveredState]:
        store = self.claimed(machine)
        return store, await store.open()

    async def total(self) -> tuple[int, int]:
        """Reopen the database, and return the sum and the number of commands."""
        store, _ = await self.opened()
        found = await read_flushed(store, till)
        await store.close()
        return found


class ThreadedTests(StorageCase):
    async def test_round_trip(self) -> None:
        """Written data can be read back, both at once and after a restart."""
        store, fresh = await self.opened()
        written = await store.write(Write(HardState(1, "s1r0"), numbered(1, 5), 4))
        self.assertEqual(written.applied_index, 4)
        self.assertEqual(await read_flushed(store, till), (10, 4))
        self.assertEqual(await store.read_entries(2, 3, 100), numbered(2, 3))
        await store.close()

        store, recovered = await self.opened()

        self.assertEqual(recovered.file_id, fresh.file_id)
        self.assertEqual(recovered.tail, numbered(1, 5))
        self.assertEqual(recovered.hard_state, HardState(1, "s1r0"))
        await store.close()

    async def test_writes_keep_their_order(self) -> None:
        """Pipelined writes commit in the order in which they were requested."""
        store, _ = await self.opened()

        written: list[WriteResult] = await gatherResults(
            [store.write(Write(HardState(1), numbered(n, n), n)) for n in range(1, 101)]
        )

        self.assertEqual([w.applied_index for w in written], list(range(1, 101)))
        self.assertEqual(await read_flushed(store, till), (5050, 100))
        await store.close()

    async def test_the_files_are_private(self) -> None:
        """The database uses WAL mode, and only the owner can read its files."""
        store, _ = await self.opened()
        await store.write(Write(HardState(1)))

        modes = {
            path.name: stat.S_IMODE(path.stat().st_mode)
            for path in self.path.parent.iterdir()
        }

        self.assertIn("s1r0.db-wal", modes)
        self.assertEqual(
            store.files.size_bytes(),
            self.path.stat().st_size
            + self.path.with_name("s1r0.db-wal").stat().st_size,
        )
        self.assertEqual(set(modes.values()), {0o600})
        await store.close()
        left = sorted(path.name for path in self.path.parent.iterdir())
        self.assertEqual(left, ["s1r0.db", "s1r0.db.lock"])

    async def test_readers_cannot_write(self) -> None:
        """A query that writes fails; the file and later queries are unharmed."""
        store, _ = await self.opened()

        failed = read_flushed(
            store, lambda cursor: cursor.execute("UPDATE till SET sum = 9")
        )

        await self.assertFailure(failed, sqlite.OperationalError)
        self.assertEqual(await read_flushed(store, till), (0, 0))
        await store.write(Write(HardState(1), numbered(1, 1), 1))
        self.assertEqual(await read_flushed(store, till), (1, 1))
        await store.close()

    async def test_query_does_not_see_a_concurrent_write(self) -> None:
        store, _ = await self.opened()
        first, reached, written = Signal(), threading.Event(), []
        self.addCleanup(reached.set)

        def query(cursor: Cursor) -> tuple[tuple[int, int], tuple[int, int]]:
            before = till(cursor)
            first()
            reached.wait()
            return before, till(cursor)

        seen = read_flushed(store, query)
        await first.fired
        if self.has_two_connections():
            await store.write(Write(HardState(1), numbered(1, 1), 1))
        else:
            written.append(store.write(Write(HardState(1), numbered(1, 1), 1)))
        reached.set()

        self.assertEqual(await seen, ((0, 0), (0, 0)))
        await gatherResults(written)
        self.assertEqual(await read_flushed(store, till), (1, 1))
        await store.close()

    async def test_cancelled_query_fails_at_once_and_its_error_is_dropped(self) -> None:
        store, _ = await self.opened()
        started, resume = Signal(), threading.Event()
        self.addCleanup(resume.set)

        def query(cursor: Cursor) -> None:
            started()
            resume.wait()
            raise ValueError

        pending = read_flushed(store, query)
        await started.fired
        pending.cancel()
        await self.assertFailure(pending, CancelledError)
        resume.set()

        self.assertEqual(await read_flushed(store, till), (0, 0))
        await store.close()

    async def test_failed_write_fails_all_later_writes(self) -> None:
        store, _ = await self.opened()
        bad = store.write(Write(HardState(1), (entry(1, 1, b"oops"),), 1))
        later = store.write(Write(HardState(1)))

        await self.assertFailure(bad, ValueError)
        await self.assertFailure(later, Fenced)
        await store.close()

        self.assertEqual(await self.total(), (0, 0))

    def has_two_connections(self) -> bool:
        return True


class CloseTests(StorageCase):
    async def test_close_finishes_pending_writes_and_rejects_new_ones(self) -> None:
        store, _ = await self.opened()
        results = []
        for n in range(1, 31):
            store.write(Write(HardState(1), numbered(n, n), n)).addCallback(
                lambda written: results.append(written.applied_index)
            )

        closed = store.close()
        await self.assertFailure(store.write(Write()), StorageClosedError)
        await self.assertFailure(read_flushed(store, till), StorageClosedError)
        await closed
        await store.close()

        self.assertEqual(results, list(range(1, 31)))
        self.assertEqual(await self.total(), (465, 30))

    async def test_close_before_open_releases_the_lock(self) -> None:
        store = self.claimed()
        await store.close()

        self.assertEqual(await self.total(), (0, 0))

    async def test_close_while_opening(self) -> None:
        """Closing during ``open`` completes or cancels it. The file stays usable."""
        store = self.claimed()
        opening = store.open()

        await store.close()

        with contextlib.suppress(StorageClosedError):
            self.assertEqual((await opening).last_index, 0)
        self.assertEqual(await self.total(), (0, 0))

    async def test_failed_open_leaves_no_thread(self) -> None:
        self.path.mkdir(parents=True)
        store = storage(self.path, self.disk)

        await self.assertFailure(store.open(), sqlite.OperationalError)
        await store.close()


class CrashTests(StorageCase):
    async def test_crash_rolls_back_the_running_transaction_silently(self) -> None:
        machine = BlockingTill()
        store, _ = await self.opened(machine)
        await store.write(Write(HardState(1), numbered(1, 2), 2))
        results: list[Any] = []
        entries = (entry(3, 1, b"7"), entry(4, 1, b"0"))
        store.write(Write(HardState(4), entries, 4)).addBoth(results.append)
        store.write(Write(HardState(5))).addBoth(results.append)
        read_flushed(store, till).addBoth(results.append)
        await machine.reached.fired

        crashed = store.crash()
        store.write(Write(HardState(6))).addBoth(results.append)
        read_flushed(store, till).addBoth(results.append)
        machine.release.set()
        await crashed

        self.assertEqual(len([h for h in results if not isinstance(h, tuple)]), 0)
        store, recovered = await self.opened()
        self.assertEqual(recovered.hard_state, HardState(1))
        self.assertEqual((recovered.last_index, recovered.commit_index), (2, 2))
        await store.write(Write(commit_index=2, sync=False))
        self.assertEqual(await read_flushed(store, till), (3, 2))
        await store.close()

    async def test_crash_interrupts_the_running_write(self) -> None:
        machine = EndlessTill()
        store, _ = await self.opened(machine)
        store.write(Write(HardState(1), (entry(1, 1, b"0"),), 1))
        await machine.reached.fired

        await store.crash()

        self.assertEqual(await self.total(), (0, 0))

    async def test_crash_interrupts_the_running_query(self) -> None:
        store, _ = await self.opened()
        reached = Signal()
        results: list[object] = []
        read_flushed(store, lambda cursor: endless(cursor, reached)).addBoth(
            results.append
        )
        await reached.fired

        await store.crash()

        self.assertEqual(results, [])
        self.assertEqual(await self.total(), (0, 0))

    async def test_crash_preserves_every_acknowledged_write(self) -> None:
        for crash_after in range(12):
            self.path = Path(self.mktemp()) / "s1r0.db"
            store, _ = await self.opened()
            crashed: Deferred[None] = Deferred()
            results: list[int] = []

            def count(
                written: WriteResult,
                store: Storage = store,
                results: list[int] = results,
                crashed: Deferred[None] = crashed,
                crash_after: int = crash_after,
            ) -> None:
                results.append(written.applied_index)
                if len(results) == crash_after + 1:
                    store.crash().chainDeferred(crashed)

            for n in range(1, 41):
                store.write(Write(HardState(1), numbered(n, n), n)).addCallback(count)
            await crashed

            self.assertEqual(results, list(range(1, crash_after + 2)))
            store, recovered = await self.opened()
            applied = recovered.commit_index
            self.assertGreaterEqual(applied, results[-1])
            self.assertEqual(recovered.last_index, applied)
            await store.write(Write(commit_index=applied, sync=False))
            self.assertEqual(
                await read_flushed(store, till), (applied * (applied + 1) // 2, applied)
            )
            await store.close()

    async def test_a_crash_while_closing(self) -> None:
        """A crash can interrupt a slow close, and both Deferreds fire."""
        machine = EndlessTill()
        store, _ = await self.opened(machine)
        store.write(Write(HardState(1), (entry(1, 1, b"0"),), 1))
        await machine.reached.fired

        closed = store.close()
        await store.crash()
        await closed
        await store.crash()

        self.assertEqual(await self.total(), (0, 0))

    async def test_a_crash_while_opening(self) -> None:
        """The interrupted ``open`` never fires, and the file can be opened again."""
        store = self.claimed()
        results: list[object] = []
        store.open().addBoth(results.append)

        await store.crash()

        self.assertEqual(results, [])
        self.assertEqual(await self.total(), (0, 0))

    async def test_a_crash_before_opening(self) -> None:
        """Nothing opens after a crash, and the lock is free."""
        store = self.claimed()
        await store.crash()

        self.assertFalse(store.open().called)
        self.assertEqual(await self.total(), (0, 0))


class OneConnectionTests(ThreadedTests):
    """The same tests with an SQLite library that is unsafe with two connections."""

    @override
    def make_disk(self) -> ThreadedDisk:
        return ThreadedDisk(
            reactor,  # type: ignore[arg-type]  # a module to mypy
            module=sqlite.__name__,
            has_fix=False,
        )

    @override
    def has_two_connections(self) -> bool:
        return False

    async def test_there_is_one_connection(self) -> None:
        """Reads and writes use one thread."""
        store, _ = await self.opened()

        await read_flushed(store, till)

        self.assertEqual(threading.active_count(), self.threads + 1)
        await store.close()


class OneConnectionCrashTests(CrashTests):
    """The crash tests with reads and writes on one connection."""

    make_disk = OneConnectionTests.make_disk


class LibraryTests(SynchronousTestCase):
    """The choice of SQLite library."""

    def chosen(self, standard: tuple[int, int, int], other: object) -> tuple[str, bool]:
        """Choose between a given built-in SQLite version and a fake ``pysqlite3``."""
        self.patch(sqlite3, "sqlite_version_info", standard)
        kept = sys.modules.get("pysqlite3.dbapi2")
        sys.modules["pysqlite3.dbapi2"] = other  # type: ignore[assignment]  # None blocks it
        try:
            return choose_library()
        finally:
            del sys.modules["pysqlite3.dbapi2"]
            if kept is not None:
                sys.modules["pysqlite3.dbapi2"] = kept

    def test_standard_library_is_preferred_if_fixed(self) -> None:
        newer = SimpleNamespace(sqlite_version_info=(3, 60, 0))

        self.assertEqual(self.chosen((3, 51, 3), newer), ("sqlite3", True))

    def test_backported_fixes_are_recognised(self) -> None:
        for version, fixed in (
            ((3, 44, 5), False),
            ((3, 44, 6), True),
            ((3, 45, 1), False),
            ((3, 50, 7), True),
            ((3, 51, 2), False),
        ):
            self.assertEqual(self.chosen(version, None)[1], fixed, version)

    def test_pysqlite3_is_used_if_only_it_is_fixed(self) -> None:
        fixed = SimpleNamespace(sqlite_version_info=(3, 51, 3))

        self.assertEqual(self.chosen((3, 51, 2), fixed), ("pysqlite3.dbapi2", True))

    def test_one_connection_is_used_if_no_library_is_fixed(self) -> None:
        as_old = SimpleNamespace(sqlite_version_info=(3, 51, 1))

        self.assertEqual(self.chosen((3, 40, 1), as_old), ("sqlite3", False))
        self.assertEqual(self.chosen((3, 40, 1), None), ("sqlite3", False))
