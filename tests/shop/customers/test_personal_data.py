"""Every stored text is marked as personal or kept."""

from collections.abc import Mapping

import pytest
from msgspec import inspect

import cartnet.shop.assembly.machines  # noqa: F401 (declares every table)
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.customers.personal_data import MARKS
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.pricing.results import Breakdown, Choice

STRUCTS = {
    "orders.choice": Choice,
    "orders.breakdown": Breakdown,
    "orders.staff_entry": StaffEntry,
    "order_swaps.earlier_breakdown": Breakdown,
    "takings.breakdown": Breakdown,
    "documents.content": Document,
}
"""The struct that encodes each column that is marked by key."""


def can_hold_text(kind):
    """Return whether a type has room for any string but a fixed choice."""
    match kind:
        case inspect.StructType():
            return any(can_hold_text(field.type) for field in kind.fields)
        case inspect.UnionType():
            return any(map(can_hold_text, kind.types))
        case inspect.Metadata():
            return can_hold_text(kind.type)
        case inspect.CollectionType():
            return can_hold_text(kind.item_type)
        case inspect.IntType() | inspect.BoolType() | inspect.NoneType():
            return False
    return not isinstance(kind, inspect.LiteralType)


def test_the_marks_name_exactly_the_text_columns():
    columns = {
        f"{table.name}.{column.name}"
        for layout in LAYOUTS.values()
        for table in filter(None, (layout.table, layout.lines))
        for column in table.columns
        if column.type == "TEXT" and layout.kind.__module__.startswith("cartnet.")
    }

    assert set(MARKS) == columns, "Update cartnet/shop/customers/personal_data.py."


def test_each_column_with_marks_by_key_has_a_struct():
    by_key = {column for column, mark in MARKS.items() if isinstance(mark, Mapping)}

    assert by_key == set(STRUCTS)


@pytest.mark.parametrize("column", STRUCTS)
def test_the_marks_name_exactly_the_keys_with_text(column):
    fields = inspect.type_info(STRUCTS[column]).fields
    keys = {field.encode_name for field in fields if can_hold_text(field.type)}

    assert set(MARKS[column]) == keys, "Update cartnet/shop/customers/personal_data.py."
