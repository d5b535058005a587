"""Tests that damage to table definitions is detected."""

import sqlite3

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.storage import journal, owner, schema
from cartnet.replication.storage.journal import Damaged
from tests.replication.storage.doubles import OWNER


class SchemaTests(SynchronousTestCase):
    """A database with a stored copy of its definitions."""

    def setUp(self) -> None:
        self.connection = sqlite3.connect(":memory:", isolation_level=None)
        self.addCleanup(self.connection.close)
        self.cursor = self.connection.cursor()
        owner.create(self.cursor, OWNER, bytes)
        journal.create(self.cursor)
        self.cursor.execute("CREATE TABLE digest (digest TEXT)")
        schema.save_definitions(self.cursor)

    def flip(self, table: str, old: str, new: str) -> None:
        """Corrupt a table's definition by editing ``sqlite_master`` directly."""
        self.cursor.execute("PRAGMA writable_schema = ON")
        self.cursor.execute(
            "UPDATE sqlite_master SET sql = REPLACE(sql, ?, ?), name = REPLACE(name,"
            " ?, ?), tbl_name = REPLACE(tbl_name, ?, ?) WHERE name = ?",
            (old, new, old, new, old, new, table),
        )
        image = self.connection.serialize()
        self.connection.deserialize(image)

    def assert_damaged(self, table: str) -> None:
        with self.assertRaisesRegex(Damaged, f"the table {table} "):
            owner.check(self.cursor, OWNER, "s1r0.db")
            schema.check(self.cursor)

    def test_additions_are_not_damage(self) -> None:
        self.cursor.execute("CREATE INDEX by_term ON log (term)")
        self.cursor.execute("CREATE TABLE later (x)")

        schema.check(self.cursor)

    def test_renamed_column_is_damage(self) -> None:
        self.flip("log", "command", "colmand")

        self.assert_damaged("log")

    def test_renamed_table_is_damage(self) -> None:
        self.flip("hard_state", "hard_state", "hard_stave")

        self.assert_damaged("hard_state")

    def test_altered_meta_table_is_damage(self) -> None:
        self.flip("meta", "value", "valve")

        self.assert_damaged("meta")

    def test_digest_table_may_be_dropped(self) -> None:
        self.cursor.execute("DROP TABLE digest")

        schema.check(self.cursor)
