"""Starts and ends the sales that items have of their own, and opens waiting items.

Each step is written to the item's row, so the price history, the search index and every
cache follow it as they follow an edit. Until then, pages and checkouts agree on the
earlier price. A sale whose start and end have both passed is removed without starting.

An item is opened by clearing its ``available_from``. Checkouts compare that time with
their own, so they do not wait for this.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import fields, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.tables import ItemRow

STEP_ITEMS: Final = 100
"""The most sales that one log entry starts, sales that it ends, and items it opens."""

# Each condition repeats that of its partial index.
_DUE: Final = (
    "sale_starts_at IS NOT NULL AND removed = 0 AND sale_starts_at <= ?"
    " ORDER BY sale_starts_at, item LIMIT ?",
    "sale_price IS NOT NULL AND removed = 0 AND sale_ends_at <= ?"
    " ORDER BY sale_ends_at, item LIMIT ?",
    "available_from IS NOT NULL AND removed = 0 AND available_from <= ?"
    " ORDER BY available_from, item LIMIT ?",
)


def is_due(tables: Tables, now: int) -> bool:
    """Return whether :func:`advance` would change anything."""
    return bool(_due_changes(tables, now))


def advance(tables: Tables, index: int, now: int) -> None:
    """Start and end some of the sales that are due, and open some of the due items."""
    for old, new in _due_changes(tables, now):
        catalogue.write(tables, old, replace(new, revision=index))


def _due_changes(tables: Tables, now: int) -> list[tuple[ItemRow, ItemRow]]:
    """Return the present and the new row of the next items to change.

    A time that an import job has brought is found once the merge has stored it.
    """
    at = group.to_wall_time(tables, now)
    ids = {
        row.item for due in _DUE for row in tables.select(ItemRow, due, at, STEP_ITEMS)
    }
    rows = view.get_many(tables, sorted(ids))
    return [(old, new) for old in rows if (new := row_at(old, at)) != old]


def row_at(row: ItemRow, time: int) -> ItemRow:
    """Return an item as its own sale and its drop leave it at a Unix time."""
    if row.available_from and row.available_from <= time:
        row = replace(row, available_from=None)
    return fields.with_sale_at(row, time)
