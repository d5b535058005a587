"""Finds the items whose reviews count for a product."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from cartnet.replication.objects.tables import among
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.tables import EndedItemRow, ItemRow
from cartnet.shop.product_reviews.tables import ItemRatingRow

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.replication.objects.tables import Tables

Product = tuple[str, str]
"""``("group", name)`` for a product with variants, or else ``("item", id)``."""


def product_of(item: ItemRow) -> Product:
    return ("group", item.item_group) if item.item_group else ("item", item.item)


def name_of(item: ItemRow) -> str:
    """Return the name that all variants of an item's product share."""
    return item.title or item.item_group or item.name


def find_reviewed_items(
    tables: Tables, items: Sequence[ItemRow]
) -> dict[Product, list[ItemRatingRow]]:
    """Return the totals of every reviewed item of some items' products.

    A removed variant still counts, unless its whole group has been removed since. While
    an import is being merged, an item that it moves into a group may not count yet.
    """
    groups = sorted({item.item_group for item in items if item.item_group})
    in_groups, names = among("item_group", groups)
    # An import that splits an item into variants hides it, and gives it no group.
    split = {i.item.rpartition(ID_SEPARATOR)[0]: i for i in items if i.item_group}
    listed, ids = among("item", [*(item.item for item in items), *split])
    members = f"item IN (SELECT item FROM items WHERE {in_groups})"  # noqa: S608
    rows = {
        row.item: row
        for condition, parameters in ((members, names), (listed, ids))
        for row in tables.select(ItemRatingRow, condition, *parameters)
    }
    tables.load(ItemRow, list(rows))
    found: dict[Product, list[ItemRatingRow]] = defaultdict(list)
    for row in rows.values():
        item = view.get(tables, row.item)
        if item is None or _has_ended(tables, item):
            continue
        if item.item in split and not item.item_group and (item.hidden or item.removed):
            found[product_of(split[item.item])].append(row)
        found[product_of(item)].append(row)
    return found


def _has_ended(tables: Tables, item: ItemRow) -> bool:
    if not (item.removed and item.item_group):
        return False
    stored = tables.get(ItemRow, item.item)
    if stored is None or not stored.removed:
        return False  # An import has removed it, and is still being merged.
    return tables.get(EndedItemRow, item.item) is not None
