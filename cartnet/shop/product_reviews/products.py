"""Finds the items whose reviews count for a product."""

from collections import defaultdict
from collections.abc import Sequence

from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.split_ids import (
    find_long_id_range,
    id_stem,
    stem_of_variant,
)
from cartnet.shop.catalogue.succession import (
    Product,
    find_visible_variant,
    is_visible,
    product_of,
)
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.product_reviews.tables import ItemRatingRow


def name_of(item: ItemRow) -> str:
    """Return the name that all variants of an item's product share."""
    return item.title or item.item_group or item.name


def is_shown(tables: Tables, item: ItemRow) -> bool:
    """Return whether customers can see an item, or another variant of its product."""
    return is_visible(item) or find_visible_variant(tables, item) is not None


def find_reviewed_items(
    tables: Tables, items: Sequence[ItemRow]
) -> dict[Product, list[ItemRatingRow]]:
    """Return the totals of every reviewed item of some items' products.

    A removed variant still counts, and follows its group when that is renamed. While an
    import is being merged, an item that it moves into a group may not count yet.
    """
    groups = sorted({product_of(tables, item)[1] for item in items if item.item_group})
    in_groups, names = among("item_group", groups)
    adopted, _ = among("successor", groups)
    # An import that splits an item into variants hides it, and gives it no group.
    split = {stem_of_variant(i.item): i for i in items if i.item_group}
    listed, ids = among("item", [*(item.item for item in items), *split])
    members = (
        f"item IN (SELECT item FROM items WHERE {in_groups}"  # noqa: S608
        f" UNION ALL SELECT item FROM orphaned_items WHERE {adopted})"
    )
    rows = {
        row.item: row
        for condition, parameters in ((members, names * 2), (listed, ids))
        for row in tables.select(ItemRatingRow, condition, *parameters)
    }
    for bounds in sorted(set(filter(None, map(find_long_id_range, split)))):
        similar = tables.select(ItemRatingRow, "item > ? AND item < ?", *bounds)
        rows |= {row.item: row for row in similar if id_stem(row.item) in split}
    tables.load(ItemRow, list(rows))
    found: dict[Product, list[ItemRatingRow]] = defaultdict(list)
    for row in rows.values():
        item = view.get(tables, row.item)
        if item is None:
            continue
        variant = split.get(id_stem(item.item))
        if variant and not (item.item_group or is_visible(item)):
            found[product_of(tables, variant)].append(row)
        found[product_of(tables, item)].append(row)
    return found
