"""Tests that reading in chunks returns the same rows as a plain query."""

from contextlib import closing
from itertools import islice
from pathlib import Path
from typing import Any
from unittest import mock

from hypothesis import example, given, settings
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.storage import table_scan
from cartnet.replication.storage.table_scan import SCAN_ROWS_AT_ONCE
from tests.replication.storage.doubles import sqlite

VALUES = st.one_of(
    st.none(),
    st.integers(-(2**63), 2**63 - 1),
    st.text(),
    st.binary(max_size=3),
    st.floats(),
)

TABLES = (
    "t (a, b, value)",
    "t (a INTEGER PRIMARY KEY, b TEXT, value TEXT)",
    "t (a BIGINT, b TEXT, value BIGINT, PRIMARY KEY (b, a))",
    "t (a BIGINT, b TEXT, value, PRIMARY KEY (b, a)) WITHOUT ROWID",
    "t (a TEXT PRIMARY KEY, b, value) WITHOUT ROWID",
)


def filled(table: str, values: list[object], path: str = ":memory:") -> Any:
    connection = sqlite.connect(path)
    connection.execute(f"CREATE TABLE {table}")
    rows = [(n - 3, str(n % 2), value) for n, value in enumerate(values)]
    connection.executemany("INSERT INTO t VALUES (?, ?, ?)", rows)
    connection.commit()
    return connection


class ChunkTests(SynchronousTestCase):
    @given(st.lists(VALUES, max_size=9))
    @example([b"\x00", None, b"\x131", 1, 1.0, "1", "a\x00b", "[1]", float("inf")])
    @settings(deadline=None)
    def test_values_keep_their_types(self, values: list[object]) -> None:
        """This includes blobs that happen to be valid JSONB."""
        for table in TABLES:
            with (
                closing(filled(table, values)) as file,
                mock.patch.object(table_scan, "SCAN_ROWS_AT_ONCE", 2),
            ):
                chunks = table_scan.chunks(file.cursor(), "t")
                rows = [row for chunk in chunks for row in chunk]
                plain = file.execute("SELECT * FROM t").fetchall()
                self.assertEqual(repr(rows), repr(plain), table)

    def test_each_chunk_seeks_by_key_without_sorting(self) -> None:
        for table in TABLES:
            with closing(filled(table, ["x"] * (SCAN_ROWS_AT_ONCE + 1))) as file:
                statements: list[str] = []
                file.set_trace_callback(statements.append)
                list(table_scan.chunks(file.cursor(), "t"))
                _, second = [sql for sql in statements if sql.startswith("SELECT")]
                marks = [0] * second.count("?")
                plan = str(list(file.execute(f"EXPLAIN QUERY PLAN {second}", marks)))
                self.assertRegex(plan, "SEARCH .* PRIMARY KEY")
                self.assertNotIn("TEMP B-TREE", plan)

    def test_scan_ends_although_damaged_keys_are_out_of_order(self) -> None:
        path = Path(self.mktemp())
        table = "t (a, b, value TEXT PRIMARY KEY) WITHOUT ROWID"
        filled(table, [f"key{n}" for n in range(1, 10)], str(path)).close()
        path.write_bytes(path.read_bytes().replace(b"key8", b"key0"))
        self.patch(table_scan, "SCAN_ROWS_AT_ONCE", 2)

        with closing(sqlite.connect(path)) as file:
            chunks = list(islice(table_scan.chunks(file.cursor(), "t"), 20))

        self.assertLess(len(chunks), 20)
