"""Compares the ``expected`` values of ``change_items`` with the stored items."""

from collections.abc import Iterator, Sequence
from typing import Any, Final

import msgspec

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import fields, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import ExpectedValues
from cartnet.shop.catalogue.details import DETAILS, ItemChange
from cartnet.shop.catalogue.tables import DescriptionRow, ItemRow
from cartnet.shop.machines.preconditions import Expectation

_FLAG_DEFAULTS: Final = {d.name: d.default for d in DETAILS if d.default is not None}


def list_expectations(
    tables: Tables, expected: Sequence[ExpectedValues], changes: Sequence[ItemChange]
) -> Iterator[Expectation]:
    """Yield each expected value, with the stored one and the one after the changes."""
    by_item: dict[str, dict[str, Any]] = {}
    for each in expected:
        for item in each.ids:
            by_item.setdefault(item, {}).update(each.values)
    rows = {row.item: row for row in view.get_many(tables, [*by_item])}
    descriptions = view.description_rows(tables, [*rows])
    changed = {change.item: change for change in changes}
    for item, values in by_item.items():
        row, description = rows.get(item), descriptions.get(item)
        stored, new = _to_values(row, description), None
        if (change := changed.get(item)) is not None:
            new_description = fields.updated_description(description, change)
            new = _to_values(fields.updated(row, change, 0), new_description)
        for field, value in values.items():
            seen, old = _or_none(field, value), stored.get(field)
            if field == "compare_at_price" and not seen and _is_hidden_by_sale(row):
                continue
            yield Expectation(
                field, seen, old, seen if new is None else new.get(field), item
            )
    if any("position" in values for values in by_item.values()):
        yield from _expect_free_positions(tables, changed)


def _to_values(
    row: ItemRow | None, description: DescriptionRow | None
) -> dict[str, Any]:
    """Return the fields that ``list_items`` shows for an item, if it exists."""
    if row is None:
        return {}
    item = catalogue.to_listed(row, description)
    shown = msgspec.json.decode(msgspec.json.encode(item))
    return {field: _or_none(field, value) for field, value in shown.items()}


def _or_none(field: str, value: Any) -> Any:
    """Return None for any value that responses omit, or that clears a field."""
    if field in _FLAG_DEFAULTS:
        return None if value == _FLAG_DEFAULTS[field] else value
    return value or None


def _is_hidden_by_sale(row: ItemRow | None) -> bool:
    """A running sale shows the stored price in place of a lower compare-at price."""
    return row is not None and (row.compare_at_price or 0) <= row.price


def _expect_free_positions(
    tables: Tables, changes: dict[str, ItemChange]
) -> Iterator[Expectation]:
    """Yield a conflict for each other item that already has a requested position."""
    given = {change.position for change in changes.values() if change.position}
    for row in view.positioned(tables):
        change = changes.get(row.item)
        if row.position in given and (change is None or change.position is None):
            yield Expectation("position", None, row.position, None, row.item)
