"""Tests of how ``Storage`` records digests and scrubs its tables."""

import contextlib
from pathlib import Path
from typing import Any

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import digest
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.replication.storage.storage import (
    StateDamaged,
    Storage,
    StorageClosedError,
    Write,
    WriteResult,
)
from tests.replication.storage.doubles import (
    InlineDisk,
    entry,
    numbered,
    read_flushed,
    sqlite,
    storage,
    till,
)
from tests.replication.storage.power_failures import FailingConnection, PowerFailure


def edit(path: Path, sql: str) -> None:
    """Change the file from another connection, bypassing the digest."""
    connection = sqlite.connect(path, isolation_level=None)
    try:
        connection.execute(sql)
    finally:
        connection.close()


class DigestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir(parents=True)

    def opened(self, name: str, disk: InlineDisk | None = None) -> Storage:
        store = storage(self.folder / name, disk or InlineDisk())
        self.successResultOf(store.open())
        self.addCleanup(lambda: store.close())
        return store

    def written(self, store: Storage, write: Write) -> WriteResult:
        return self.successResultOf(store.write(write))


class RecordedTests(DigestCase):
    def test_digest_is_recorded_at_its_index_within_a_batch(self) -> None:
        self.patch(digest, "DIGEST_ENTRIES", 64)
        entries = numbered(1, digest.DIGEST_ENTRIES + 5)
        together = self.opened("together.db")
        alone = self.opened("alone.db")
        at_once = self.written(together, Write(HardState(1), entries, len(entries)))
        self.written(alone, Write(HardState(1), entries, digest.DIGEST_ENTRIES - 1))
        exactly = self.written(alone, Write(commit_index=digest.DIGEST_ENTRIES))
        index, value = self.successResultOf(read_flushed(alone, digest.digest_at))

        self.assertEqual(index, digest.DIGEST_ENTRIES)
        self.assertEqual(exactly.digests, ((index, value),))
        self.assertEqual(at_once.digests, exactly.digests)
        self.assertEqual(
            self.successResultOf(read_flushed(together, digest.read_recorded)),
            at_once.digests,
        )
        _, last = self.successResultOf(read_flushed(together, digest.digest_at))
        self.assertNotEqual(last, value)

    def test_no_op_records_the_digest_without_changing_it(self) -> None:
        store = self.opened("s1r0.db")
        written = self.written(
            store,
            Write(HardState(1), (entry(1), entry(2, 1, NULL_COMMAND), entry(3)), 3),
        )
        ((index, value),) = written.digests
        self.assertEqual(index, 2)
        other = self.opened("s1r1.db")
        self.written(other, Write(HardState(1), (entry(1),), 1))
        self.assertEqual(
            self.successResultOf(read_flushed(other, digest.digest_at)), (1, value)
        )


class CutTests(DigestCase):
    def test_digest_survives_a_crash_at_any_statement(self) -> None:
        before = Write(HardState(1), numbered(1, 3), 2, flush=True)
        write = Write(None, (entry(4, 1, NULL_COMMAND), *numbered(5, 6)), 6, flush=True)
        whole = self.opened("whole.db")
        self.written(whole, before)
        self.written(whole, write)
        expected = self.successResultOf(read_flushed(whole, digest.digest_at))
        step = 0
        while True:
            cuts: list[FailingConnection] = []

            def wrap(
                connection: Any, cuts: list[FailingConnection] = cuts
            ) -> FailingConnection:
                cuts.append(FailingConnection(connection))
                return cuts[0]

            name = f"{step}.db"
            store = self.opened(name, InlineDisk(wrap))
            self.written(store, before)
            cuts[0].steps, cuts[0].cut_at = 0, step
            result = store.write(write)
            if not cuts[0].dead:
                self.successResultOf(result)
                break
            self.failureResultOf(result, PowerFailure)
            self.successResultOf(store.close())
            again = self.opened(name)  # Fails if the digest does not match.
            state = self.successResultOf(read_flushed(again, digest.scrub))
            self.assertIsNone(state.difference)
            self.written(again, Write(commit_index=2))
            if state.applied_index == 2:
                self.written(again, write)
            found = self.successResultOf(read_flushed(again, digest.digest_at))
            self.successResultOf(again.close())
            self.assertEqual(found, expected, f"cut at step {step}")
            step += 1
        self.assertGreater(step, 20)


class DamagedTests(DigestCase):
    def test_database_altered_while_closed_does_not_open(self) -> None:
        store = storage(self.folder / "s1r0.db", InlineDisk())
        self.successResultOf(store.open())
        self.written(store, Write(HardState(1), numbered(1, 3), 3))
        self.successResultOf(store.close())
        edit(self.folder / "s1r0.db", "UPDATE till SET sum = 7")
        store = storage(self.folder / "s1r0.db", InlineDisk())
        failure = self.failureResultOf(store.open(), StateDamaged)
        self.assertIn("up to index 3", failure.getErrorMessage())
        self.successResultOf(store.close())

    def test_scrub_finds_a_change_even_after_further_writes(self) -> None:
        store = self.opened("s1r0.db")
        self.written(store, Write(HardState(1), numbered(1, 3), 2, flush=True))
        result = self.successResultOf(store.scans.scrub())
        self.assertEqual((result.applied_index, result.difference), (2, None))
        edit(self.folder / "s1r0.db", "UPDATE machine SET log_time = 8")
        self.assertIsNotNone(self.successResultOf(store.scans.scrub()).difference)
        self.written(store, Write(commit_index=3, flush=True))
        self.assertIsNotNone(self.successResultOf(store.scans.scrub()).difference)


def threaded_disk() -> ThreadedDisk:
    return ThreadedDisk(reactor)  # type: ignore[arg-type]  # a module to mypy


class ThreadedTests(TestCase):
    """Scrubs on a real disk, each with its own thread and connection."""

    async def opened(self) -> tuple[Storage, Path]:
        path = Path(self.mktemp()).absolute()
        store = storage(path, threaded_disk())
        await store.open()
        await store.write(Write(HardState(1), numbered(1, 50), 50))
        return store, path

    def test_scrub_is_consistent_during_writes(self) -> Deferred[None]:

        async def test() -> None:
            store, path = await self.opened()
            scrubs = []
            for index in range(51, 60):
                scrubs.append(store.scans.scrub())
                await store.write(Write(None, numbered(index, index), index))
            for result in scrubs:
                self.assertIsNone((await result).difference)
            self.assertEqual((await read_flushed(store, till))[1], 59)
            edit(path, "UPDATE till SET sum = 8")
            self.assertIsNotNone((await store.scans.scrub()).difference)
            await store.close()

        return Deferred.fromCoroutine(test())

    def test_close_cancels_or_completes_a_scrub(self) -> Deferred[None]:

        async def test() -> None:
            store, _ = await self.opened()
            result = store.scans.scrub()
            await store.close()
            with contextlib.suppress(StorageClosedError):
                self.assertIsNone((await result).difference)
            await self.assertFailure(store.scans.scrub(), StorageClosedError)

        return Deferred.fromCoroutine(test())

    def test_crash_drops_the_result_of_a_scrub(self) -> Deferred[None]:

        async def test() -> None:
            store, path = await self.opened()
            results: list[object] = []
            store.scans.scrub().addBoth(results.append)
            await store.crash()
            self.assertEqual(results, [])
            again = storage(path, threaded_disk())
            await again.open()
            await again.close()

        return Deferred.fromCoroutine(test())
