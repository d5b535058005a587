"""Tests that the incremental digest always equals a recomputed one."""

import weakref
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec
from hypothesis import given, settings
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.layout import create, stored
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import digest, journal, owner
from cartnet.replication.storage.digest import (
    DIGEST_ENTRIES,
    DIGESTS_KEPT_MAX,
    StateDamaged,
)
from cartnet.replication.storage.journal import JournalState
from tests.replication.storage.doubles import sqlite

VALUES = st.one_of(
    st.none(),
    st.integers(-(2**63), 2**63 - 1),
    st.sampled_from([0, 1, "0", "1", b"1", b"", ""]),
    st.text(st.characters(exclude_categories=["Cs"], exclude_characters="\0")),
    st.binary(max_size=4),
)


@stored("shelf", "place")
class Thing(msgspec.Struct, frozen=True):
    place: int
    value: str | None


class Shelf:
    """A table on a connection, with a digest."""

    def __init__(self, path: str = ":memory:") -> None:
        self.connection: Any = sqlite.connect(
            path, isolation_level=None, check_same_thread=False
        )
        # Close it in whichever thread collects this object.
        weakref.finalize(self, self.connection.close)
        self.cursor = self.connection.cursor()
        self.tables = Tables(self.cursor)
        self.cursor.execute("BEGIN")
        if owner.is_fresh(self.cursor):
            journal.create(self.cursor)
        create(self.cursor, (Thing,))
        digest.open_tables(self.cursor)
        self.cursor.execute("COMMIT")

    def put(self, *rows: tuple[int, str | None]) -> None:
        """Write rows, in one transaction."""
        self.cursor.execute("BEGIN")
        for row in rows:
            self.tables.put(Thing(*row))
        self.tables.flush()
        digest.save(self.cursor, self.tables)
        self.cursor.execute("COMMIT")

    def difference(self) -> str | None:
        return digest.scrub(self.cursor).difference

    def stored(self) -> str:
        return digest.digest_at(self.cursor)[1]


class HashTests(SynchronousTestCase):
    @given(VALUES, VALUES)
    @settings(deadline=None)
    def test_hash_depends_on_value_type_and_table(
        self, one: object, other: object
    ) -> None:
        same = type(one) is type(other) and one == other
        self.assertEqual(
            digest.row_hash(("t", one)) == digest.row_hash(("t", other)), same
        )
        self.assertNotEqual(digest.row_hash(("t", one)), digest.row_hash(("u", one)))

    @given(st.dictionaries(st.integers(0, 5), st.text("ab", max_size=2)), st.data())
    @settings(deadline=None)
    def test_digest_is_independent_of_order_and_batching(
        self, rows: dict[int, str], data: st.DataObject
    ) -> None:
        together, apart = Shelf(), Shelf()
        with closing(together.connection), closing(apart.connection):
            together.put(*rows.items())
            for place in data.draw(st.permutations(list(rows))):
                apart.put((place, "on the way"))
                apart.put((place, rows[place]))
            self.assertEqual(together.stored(), apart.stored())


class FileTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.path = self.mktemp()
        self.shelf = Shelf(self.path)
        self.shelf.put((1, "one"), (2, "2"))

    def tearDown(self) -> None:
        self.shelf.connection.close()

    def reopened(self) -> Shelf:
        self.shelf.connection.close()
        self.shelf = Shelf(self.path)
        return self.shelf

    def edit(self, sql: str) -> None:
        """Change the file from another connection, bypassing the digest."""
        other = sqlite.connect(self.path, isolation_level=None)
        try:
            other.execute(sql)
        finally:
            other.close()

    def test_digest_continues_after_reopening(self) -> None:
        digest_before = self.shelf.stored()
        shelf = self.reopened()
        self.assertEqual(shelf.stored(), digest_before)
        shelf.put((2, "3"))
        self.assertNotEqual(shelf.stored(), digest_before)
        shelf.put((2, "2"))
        self.assertEqual(shelf.stored(), digest_before)

    def test_missing_digest_table_is_recomputed(self) -> None:
        digest_before = self.shelf.stored()
        self.edit("DROP TABLE digest")
        self.assertEqual(self.reopened().stored(), digest_before)

    def test_altered_row_is_found_by_scrub_and_on_opening(self) -> None:
        self.edit("UPDATE shelf SET value = '3' WHERE value = '2'")
        difference = self.shelf.difference()
        assert difference is not None
        self.assertIn("differ from what was applied", difference)
        with self.assertRaisesRegex(StateDamaged, "differ"):
            self.reopened()
        self.shelf = Shelf()

    def test_altered_or_missing_digest_is_reported(self) -> None:
        self.edit("UPDATE digest SET digest = substr(digest, 2) || 'x'")
        self.assertIsNotNone(self.shelf.difference())
        self.edit("DELETE FROM digest")
        difference = self.shelf.difference()
        self.assertEqual(difference, "the digest of the tables is missing")
        with self.assertRaisesRegex(StateDamaged, "missing"):
            digest.digest_at(self.shelf.cursor)

    def test_invalid_utf8_is_reported_as_damage(self) -> None:
        self.edit("UPDATE shelf SET value = CAST(x'ff' AS TEXT) WHERE value = '2'")
        difference = self.shelf.difference()
        assert difference is not None
        self.assertIn("damaged", difference)

    def test_storage_tables_do_not_affect_the_digest(self) -> None:
        journal.save(self.shelf.cursor, JournalState(HardState(9), 0, 0))
        self.assertIsNone(self.shelf.difference())

    def test_damaged_index(self) -> None:
        """An index that lacks a row is detected, although every row is intact."""
        self.edit("CREATE INDEX by_value ON shelf (value)")
        self.edit("CREATE TABLE spare (value)")
        self.edit("CREATE INDEX spare_by_value ON spare (value)")
        self.assertIsNone(self.shelf.difference())
        other = sqlite.connect(self.path, isolation_level=None)
        other.execute("PRAGMA writable_schema = ON")
        other.execute(
            "UPDATE sqlite_master SET rootpage ="
            " (SELECT rootpage FROM sqlite_master WHERE name = 'spare_by_value')"
            " WHERE name = 'by_value'"
        )
        other.close()
        self.shelf.connection.close()
        self.shelf.connection = sqlite.connect(self.path, isolation_level=None)
        self.shelf.cursor = self.shelf.connection.cursor()
        self.assertIsNotNone(self.shelf.difference())

    def test_every_bit(self) -> None:
        """Each flipped bit in the table's page is either harmless or detected."""
        self.edit("PRAGMA journal_mode = DELETE")
        connection = sqlite.connect(self.path)
        (page,) = connection.execute(
            "SELECT rootpage FROM sqlite_master WHERE name = 'shelf'"
        ).fetchone()
        (size,) = connection.execute("PRAGMA page_size").fetchone()
        connection.close()
        self.shelf.connection.close()
        whole = Path(self.path).read_bytes()
        start = (page - 1) * size
        rows = [(1, "one"), (2, "2")]
        for at in [*range(start, start + 20), *range(start + size - 20, start + size)]:
            changed = bytearray(whole)
            changed[at] ^= 0x04
            Path(self.path).write_bytes(changed)
            connection = sqlite.connect(self.path, isolation_level=None)
            cursor = connection.cursor()
            try:
                if digest.scrub(cursor).difference is None:
                    found = cursor.execute("SELECT * FROM shelf").fetchall()
                    self.assertEqual(found, rows, f"byte {at - start}")
            finally:
                connection.close()
        self.shelf = Shelf()

    def test_recorded_digests_keep_their_value_and_are_pruned(self) -> None:
        expected = []
        tables = self.shelf.tables
        for index in range(1, DIGESTS_KEPT_MAX + 4):
            self.shelf.cursor.execute("BEGIN")
            tables.put(Thing(1, str(index)))
            tables.flush()
            expected.append((index, digest.record(tables.cursor, tables, index)))
            tables.put(Thing(1, "later"))
            tables.flush()
            digest.save(tables.cursor, tables)
            self.shelf.cursor.execute("COMMIT")
            self.assertIsNone(self.shelf.difference())
        recorded = digest.read_recorded(self.shelf.cursor)
        self.assertEqual(list(recorded), expected[-DIGESTS_KEPT_MAX:])
        self.assertEqual(
            digest.read_recorded(self.shelf.cursor, expected[-2][0]),
            tuple(expected[-2:]),
        )

    def test_digest_is_due_at_intervals_and_after_no_ops(self) -> None:
        self.assertTrue(digest.is_due(DIGEST_ENTRIES, b"[1]"))
        self.assertTrue(digest.is_due(3, journal.NULL_COMMAND))
        self.assertFalse(digest.is_due(3, b"[1]"))

    def test_check_can_cancel_a_recomputation(self) -> None:

        class Enough(Exception):
            pass

        def check() -> None:
            raise Enough

        with self.assertRaises(Enough):
            digest.recompute(self.shelf.cursor, check)
