"""An upgrade creates the indexes that a later release defines on existing columns."""

import pytest

from cartnet.base import versions
from cartnet.replication.objects import layout
from cartnet.shop.books.tables import LedgerRow
from cartnet.shop.orders.tables import OrderRow
from tests.databases import empty_database


@pytest.mark.parametrize("table", ["orders", "ledger"])
def test_upgrade_indexes_the_numbers(table):
    cursor = empty_database().cursor()
    layout.create(cursor, [OrderRow, LedgerRow])
    layout.add_columns(cursor, [table], versions.FIRST, versions.V8)
    cursor.execute(f"PRAGMA index_list({table})")
    assert "by_number" not in str(cursor.fetchall())

    layout.add_columns(cursor, [table], versions.V8, versions.V9)

    cursor.execute(
        f"EXPLAIN QUERY PLAN SELECT * FROM {table} WHERE number IN (?, ?)", (1, 2)
    )
    assert f"USING INDEX {table}_by_number" in str(cursor.fetchall())
