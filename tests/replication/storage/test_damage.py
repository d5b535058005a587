"""Tests that opening a database detects any damage to storage's own tables."""

import shutil
from pathlib import Path
from typing import Any

import pytest
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import HardState, Incarnation
from cartnet.replication.replica.scrubber import is_disk_error
from cartnet.replication.storage.digest import is_damage
from cartnet.replication.storage.journal import (
    NULL_COMMAND,
    Damaged,
    JournalState,
    save,
)
from cartnet.replication.storage.schema import OWN_TABLES
from cartnet.replication.storage.storage import RecoveredState, Write
from tests.replication.storage.doubles import (
    InlineDisk,
    entry,
    numbered,
    sqlite,
    storage,
)

pytestmark = pytest.mark.standard

STAGING_TABLE = "incoming"
"""The table that is emptied on opening, so that damage to it does not matter."""

FILE_HEAD_BYTES = 100
HEAD_BYTES = 32
"""The size of a page header, in which even zero bytes are significant."""


class DamageCase(SynchronousTestCase):
    """A file with rows in every one of storage's own tables."""

    def setUp(self) -> None:
        self.path = Path(self.mktemp())
        store = storage(self.path, InlineDisk())
        self.successResultOf(store.open())
        entries = (*numbered(1, 3), entry(4, 2, NULL_COMMAND), entry(5, 2, b"5"))
        founders, lives = {"s1r0": "07" * 16}, {"s1r1": Incarnation("f1", 1, "now")}
        self.successResultOf(
            store.write(
                Write(HardState(3, "s1r1"), entries, 5, founders=founders, lives=lives)
            )
        )
        self.successResultOf(store.write(Write(compact_through=2)))
        self.successResultOf(store.close())
        self.intact_bytes = self.path.read_bytes()

    def opened(self) -> RecoveredState | Failure:
        """Open and close the database, and return the state or the failure."""
        store = storage(self.path, InlineDisk())
        outcome: list[Any] = []
        store.open().addBoth(outcome.append)
        self.successResultOf(store.close())
        recovered: RecoveredState | Failure = outcome[0]
        return recovered

    def assert_detected(self, statement: str) -> None:
        """Assert that the effect of ``statement`` is reported as damage."""
        self.path.write_bytes(self.intact_bytes)
        connection = sqlite.connect(self.path, isolation_level=None)
        try:
            connection.execute("PRAGMA ignore_check_constraints = ON")
            self.assertGreater(connection.execute(statement).rowcount, 0, statement)
        finally:
            connection.close()
        outcome = self.opened()
        assert isinstance(outcome, Failure), statement
        self.assertTrue(is_damage(outcome.value), f"{statement}: {outcome.value!r}")

    def query(self, sql: str) -> list[Any]:
        connection = sqlite.connect(self.path)
        try:
            found: list[Any] = connection.execute(sql).fetchall()
            return found
        finally:
            connection.close()


class ColumnTests(DamageCase):
    def test_changed_value_or_type_in_any_column_is_detected(self) -> None:
        for table in sorted(OWN_TABLES - {STAGING_TABLE}):
            # The first column is the key.
            columns = [row[1] for row in self.query(f"PRAGMA table_info({table})")]
            keys = [row[0] for row in self.query(f"SELECT {columns[0]} FROM {table}")]
            self.assertTrue(keys, table)
            for column in columns:
                values = [f"{column} + 100"]
                if column not in {"one", "idx"}:  # Row ids can only be integers.
                    values.append(f"{column} || 'x'")
                    values.append(f"CAST({column} || 'x' AS BLOB)")
                    values.append("CAST(x'ff' AS TEXT)")
                for value in values:
                    for key in keys:
                        self.path.write_bytes(self.intact_bytes)
                        self.assert_detected(
                            f"UPDATE {table} SET {column} = {value}"
                            f" WHERE {columns[0]} = {key!r}"
                        )

    def test_deleted_row_is_detected(self) -> None:
        for table, rows in {
            "hard_state": "1",
            "log_base": "1",
            "digest": "1",
            "log": "idx = 3",
            "meta": "key IN ('starts', 'checksum', 'schema', 'format', 'founders')",
        }.items():
            self.assert_detected(f"DELETE FROM {table} WHERE {rows}")

    def test_changed_term_of_an_old_entry_is_detected(self) -> None:
        """Elections depend on terms, so even old entries are verified."""
        self.assert_detected("UPDATE log SET term = 2 WHERE idx = 3")

    def test_invented_or_lost_vote_is_detected(self) -> None:
        self.assert_detected("UPDATE hard_state SET vote = 's1r0'")
        self.assert_detected("UPDATE hard_state SET vote = NULL")
        outcome = self.opened()
        assert isinstance(outcome, Failure)
        self.assertIn(
            "hard_state does not match its checksum", outcome.getErrorMessage()
        )
        self.assertTrue(outcome.check(Damaged))

    def test_older_hard_state(self) -> None:
        """A stale hard state with a valid checksum is detected by comparing the log."""
        for state in (
            JournalState(HardState(1), 5, 5),  # Behind the log's term, 2.
            JournalState(HardState(3, "s1r1"), 1, 1),  # Behind the log's base, 2.
        ):
            self.path.write_bytes(self.intact_bytes)
            connection = sqlite.connect(self.path, isolation_level=None)
            save(connection.cursor(), state)
            connection.close()
            outcome = self.opened()
            assert isinstance(outcome, Failure), state
            self.assertTrue(outcome.check(Damaged), outcome)
            self.assertIn("older than the log", outcome.getErrorMessage())


class ByteTests(DamageCase):
    """Every flipped bit is either harmless or detected."""

    def setUp(self) -> None:
        super().setUp()
        intact = self.opened()
        assert isinstance(intact, RecoveredState)
        self.intact = intact

    def flip(self, at: int) -> Failure | None:
        """Flip one bit and open the file. Return the failure, if there is one."""
        changed = bytearray(self.intact_bytes)
        changed[at] ^= 1 << at % 8
        self.path.write_bytes(changed)
        outcome = self.opened()
        if isinstance(outcome, Failure):
            return outcome
        self.assertEqual(outcome, self.intact, at)
        return None

    @pytest.mark.full
    def test_every_byte_of_the_storage_tables(self) -> None:
        ((size,),) = self.query("PRAGMA page_size")
        for table, page in self.query("SELECT name, rootpage FROM sqlite_master"):
            if table not in OWN_TABLES:
                continue
            for at in range((page - 1) * size, page * size):
                if self.intact_bytes[at] or at % size < HEAD_BYTES:
                    found = self.flip(at)
                    self.assertTrue(
                        found is None or is_damage(found.value),
                        f"{table} {at}: {found!r}",
                    )

    @pytest.mark.full
    def test_every_byte_of_the_schema(self) -> None:
        ((size,),) = self.query("PRAGMA page_size")
        for at in range(FILE_HEAD_BYTES, size):
            if self.intact_bytes[at] or at < FILE_HEAD_BYTES + HEAD_BYTES:
                found = self.flip(at)
                self.assertTrue(
                    found is None or is_damage(found.value), f"{at}: {found!r}"
                )

    def test_every_byte_of_an_index(self) -> None:
        """Damage to an index is detected, although every row is intact."""
        ((page,),) = self.query(
            "SELECT rootpage FROM sqlite_master WHERE name = 'by_sum'"
        )
        self.assert_harmless_or_detected(page)

    def test_every_byte_about_free_pages(self) -> None:
        """Damage to the free list is detected, since it could reuse a live page."""
        self.edit("CREATE TABLE spare AS SELECT zeroblob(20000)", "DROP TABLE spare")
        self.assert_harmless_or_detected(int.from_bytes(self.intact_bytes[32:36]))

    def edit(self, *statements: str) -> None:
        """Run ``statements``, and use the result as the intact file."""
        connection = sqlite.connect(self.path, isolation_level=None)
        for statement in statements:
            connection.execute(statement)
        connection.close()
        self.intact_bytes = self.path.read_bytes()
        intact = self.opened()
        assert isinstance(intact, RecoveredState)
        self.intact = intact

    def assert_harmless_or_detected(self, page: int) -> None:
        """Assert that each flipped bit in ``page`` is harmless or detected."""
        ((size,),) = self.query("PRAGMA page_size")
        self.assertGreater(page, 0)
        for at in range((page - 1) * size, page * size):
            if self.intact_bytes[at] or at % size < HEAD_BYTES:
                found = self.flip(at)
                if found is None:
                    intact = self.query("PRAGMA integrity_check")
                    self.assertEqual(intact, [("ok",)], at)
                else:
                    self.assertTrue(is_damage(found.value), f"{at}: {found!r}")

    def test_every_byte_of_the_file_header(self) -> None:
        """SQLite reports some of this damage as a disk error."""
        for at in range(FILE_HEAD_BYTES):
            found = self.flip(at)
            self.assertTrue(
                found is None or is_damage(found.value) or is_disk_error(found),
                f"{at}: {found!r}",
            )


class Killed(Exception):
    """Simulates the process being killed."""


class QuarantineTests(DamageCase):
    """A database that a power failure has left with its WAL."""

    def setUp(self) -> None:
        super().setUp()
        store = storage(self.path, InlineDisk())
        self.successResultOf(store.open())
        self.successResultOf(store.write(Write(None, numbered(6, 7, 3), 7)))
        held = Path(self.mktemp())
        held.mkdir()
        for path in self.files():
            shutil.copy(path, held)
        self.successResultOf(store.close())
        for path in held.iterdir():
            shutil.copy(path, self.path.parent)

    def files(self, of: str = "") -> list[Path]:
        name = self.path.name + of
        return [
            path
            for path in (
                self.path.with_name(name + suffix) for suffix in ("", "-wal", "-shm")
            )
            if path.exists()
        ]

    def quarantine(self) -> None:
        store = storage(self.path, InlineDisk())
        self.successResultOf(store.close())
        store.files.quarantine()

    def test_all_files_are_moved_and_a_new_database_opens(self) -> None:
        held = len(self.files())
        self.assertGreater(held, 1)

        self.quarantine()

        self.assertEqual(self.files(), [])
        self.assertEqual(len(self.files(".set-aside-1")), held)
        fresh = self.opened()
        assert isinstance(fresh, RecoveredState)
        self.assertEqual((fresh.last_index, fresh.starts), (0, 1))

    def test_interrupted_quarantine_leaves_no_older_copy(self) -> None:
        rename, renamed = Path.rename, list[Path]()

        def rename_once(source: Path, target: Path) -> Path:
            if renamed:
                raise Killed
            renamed.append(source)
            return rename(source, target)

        patch = self.patch(Path, "rename", rename_once)
        with self.assertRaises(Killed):
            self.quarantine()
        patch.restore()

        self.assertGreater(len(self.files()), 0)
        fresh = self.opened()
        assert isinstance(fresh, RecoveredState)
        self.assertEqual((fresh.last_index, fresh.starts), (0, 1))
        self.assertEqual(self.query("PRAGMA integrity_check"), [("ok",)])
