"""Tests of taking and installing snapshots."""

import errno
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import digest, snapshot
from cartnet.replication.storage.storage import Storage, StorageClosedError, Write
from tests.replication.storage.doubles import (
    InlineDisk,
    numbered,
    read_flushed,
    sqlite,
    storage,
    till,
)
from tests.replication.storage.resource_limits import no_room


class TakeTests(SynchronousTestCase):
    def test_failed_snapshot_closes_its_temporary_file(self) -> None:
        path = Path(self.mktemp())
        store = storage(path, InlineDisk())
        self.successResultOf(store.open())
        self.successResultOf(store.close())
        files: list[Any] = []

        def opened(size_max: int) -> Any:
            file = tempfile.SpooledTemporaryFile(size_max)  # noqa: SIM115 # kept open
            files.append(file)
            return file

        self.patch(snapshot, "SpooledTemporaryFile", opened)
        with closing(sqlite.connect(path)) as connection:
            connection.execute("UPDATE till SET sum = 0.5")
            with self.assertRaises(AssertionError):
                snapshot.take(connection.cursor())

        self.assertEqual([file.closed for file in files], [True])

    def test_full_disk_fails_when_the_snapshot_is_taken(self) -> None:
        path = Path(self.mktemp())
        store = storage(path, InlineDisk())
        self.successResultOf(store.open())
        self.patch(snapshot, "SNAPSHOT_MEMORY_BYTES_MAX", 1)
        self.patch(snapshot, "SNAPSHOT_PART_BYTES_MAX", 1)
        copy = self.successResultOf(store.scans.snapshot())
        size = sum(len(copy.part(number)) for number in range(copy.parts))
        copy.close()

        with no_room(above=size - 1):
            failure = self.failureResultOf(store.scans.snapshot(), OSError)

        self.assertEqual(failure.value.errno, errno.EFBIG)
        self.successResultOf(store.scans.snapshot()).close()
        self.successResultOf(store.close())


class InstallTests(SynchronousTestCase):
    """Installing one database's snapshot in another that is behind it."""

    def setUp(self) -> None:
        folder = Path(self.mktemp())
        folder.mkdir()
        self.path = folder / "to.db"
        self.source = self.filled(folder / "from.db", 5)
        self.store = self.filled(self.path, 2)
        self.copy = self.successResultOf(self.source.scans.snapshot())

    def tearDown(self) -> None:
        self.copy.close()
        for store in (self.source, self.store):
            self.successResultOf(store.close())

    def filled(self, path: Path, count: int) -> Storage:
        store = storage(path, InlineDisk())
        self.successResultOf(store.open())
        entries = numbered(1, count)
        self.successResultOf(
            store.write(Write(HardState(1), entries, count, flush=True))
        )
        return store

    def install(self, *parts: bytes, expected: str | None = None) -> bool:
        """Stage ``parts`` instead of the snapshot's own, and install them."""
        for number, part in enumerate(parts):
            self.successResultOf(self.store.stage(number, part))
        copy = self.copy
        return self.successResultOf(
            self.store.install(
                copy.last_index,
                copy.last_term,
                {"s1r1": "f"},
                expected or copy.digest,
                copy.version,
            )
        )

    def assert_holds(self, total: int, count: int) -> None:
        """Assert that the database is intact and has applied ``count`` commands."""
        self.assertEqual(
            self.successResultOf(read_flushed(self.store, till)), (total, count)
        )
        found = self.successResultOf(self.store.scans.scrub())
        self.assertEqual((found.applied_index, found.difference), (count, None))

    def test_valid_snapshot_installs_rows_and_storage_ids(self) -> None:
        self.assertTrue(self.install(self.copy.part(0)))

        self.assert_holds(15, 5)
        self.successResultOf(self.store.close())
        self.store = storage(self.path, InlineDisk())
        recovered = self.successResultOf(self.store.open())
        self.assertEqual(recovered.founders, {"s1r1": "f"})
        self.assertEqual((recovered.base_index, recovered.last_index), (5, 5))

    def test_rows_that_do_not_fit_the_schema_are_discarded(self) -> None:
        unfit: tuple[Any, ...] = (
            [("till", [[1, None, 5]])],
            [("till", [[1, 16]])],
            [("till", [[1, 16, 5], [1, 16, 5, 5]])],
            [("log", [[1, 1, "", 0]])],
            [("till(one, sum, commands)", [[1, 16, 5]])],
        )
        for parts in unfit:
            self.assertFalse(self.install_with_matching_digest(parts), parts)
            self.assert_holds(3, 2)
        self.assertTrue(self.install(self.copy.part(0)))

    def test_unknown_table_is_accepted_if_empty(self) -> None:
        rows = [("machine", [[1, None, 0]]), ("till", [[1, 16, 5]]), ("wishes", [])]

        self.assertTrue(self.install_with_matching_digest(rows))

        self.assert_holds(16, 5)

    def install_with_matching_digest(self, tables: Any) -> bool:
        """Install ``tables`` with the digest that matches them."""
        hashes = [
            digest.row_hash((name, *row)) for name, rows in tables for row in rows
        ]
        total = digest.to_hex(sum(hashes))
        return self.install(msgspec.json.encode(tables), expected=total)

    def test_malformed_part_is_discarded(self) -> None:
        for part in (
            b'{"till":1}',
            b'[["till",[[1.5,[]]]]]',
            b'[["till",["\\ud800"]]]',
        ):
            self.assertFalse(self.install(part), part)
        self.assert_holds(3, 2)

    def test_cancelled_installation_changes_nothing(self) -> None:
        for allowed in (0, 1, 2):
            calls = iter(range(allowed))

            def check(calls: Iterator[int] = calls) -> None:
                if next(calls, None) is None:
                    raise StorageClosedError

            self.patch(self.store._workers, "raise_if_stopped", check)
            self.successResultOf(self.store.stage(0, self.copy.part(0)))
            installing = self.store.install(5, 1, {}, self.copy.digest, 2)
            self.failureResultOf(installing, StorageClosedError)
            self.successResultOf(self.store.close())
            self.store = storage(self.path, InlineDisk())
            self.successResultOf(self.store.open())
            self.assert_holds(3, 2)

    def test_invalid_snapshot_leaves_the_database_usable(self) -> None:
        for row in ([1, 16, 5], [1, None, 5]):
            invalid = msgspec.json.encode([("till", [row])])
            self.assertFalse(self.install(invalid), row)

        self.assert_holds(3, 2)
        self.successResultOf(
            self.store.write(Write(None, numbered(3, 3), 3, flush=True))
        )
        self.assert_holds(6, 3)
        self.assertTrue(self.install(self.copy.part(0)))
        self.assert_holds(15, 5)
