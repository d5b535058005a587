"""A check of stock conservation in SQL, independent of the product's own check."""

from cartnet.base.dbapi import Cursor


def _units(table: str, condition: str = "TRUE") -> str:
    return (
        f"(SELECT COALESCE(SUM(t.quantity), 0) FROM {table} t"
        f" WHERE t.item = i.item AND {condition})"
    )


def _held(table: str) -> str:
    return _units(
        table,
        "NOT EXISTS (SELECT 1 FROM returns r"
        " WHERE r.group_id = t.group_id AND r.order_index = t.order_index)",
    )


def assert_conserved(cursor: Cursor) -> None:
    """Fail unless stock is conserved for every item ever known (S7)."""
    cursor.execute(
        "SELECT i.item, i.stock, i.removed, i.initial_stock + i.operator_changes"
        f" - i.stock, {_held('taking_lines')} + {_held('swap_lines')}"
        f" - {_units('partial_return_lines')} - {_units('exchange_restock_lines')}"
        " FROM items i ORDER BY i.item"
    )
    for item, stock, removed, gone, sold in cursor.fetchall():
        assert stock >= 0, f"the stock of {item} is {stock}"
        assert not (removed and stock), f"{item} is removed and has stock"
        assert gone == sold, f"{item}: {gone} units left the stock, {sold} were sold"
    cursor.execute(
        "SELECT COUNT(*) FROM taking_lines WHERE item NOT IN (SELECT item FROM items)"
    )
    assert cursor.fetchone()[0] == 0, "every allocated item has a row"
