"""Follows a product whose variants are removed or get another group.

A group is only a name that items share, and a removed item keeps that name. Its reviews
and its address must follow the product if the group is renamed, and must not pass to
another product that takes the name later. So when a group is emptied, its removed
variants become orphans. Their successor is the group to which its last items have
moved, if any.

A group that gets other items in the same command or import job is never empty, and
keeps its removed variants. A job may refill a group in a later step of its merge.
During a merge, the groups that lose items are therefore only listed, and its last steps
examine them. A sale or an edit that stores an item's imported row before the merge
reaches it is not noticed, so a group also keeps its removed variants if that happens to
all its items.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.split_ids import id_stem
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    ImportedItemRow,
    ItemRow,
    OrphanedItemRow,
    ShrunkGroupRow,
)
from cartnet.shop.machines import old_rules

_VARIANTS_MAX: Final = 2_500
"""The most variants that are read for one product. Shopify allows 2,048."""

Product = tuple[str, str]
"""``("group", name)`` for a product with variants, or else ``("item", id)``.

A product whose variants have all been removed is ``("former group", name)``.
"""


def product_of(tables: Tables, item: ItemRow) -> Product:
    """Return the product to which an item belongs, even if the item is removed."""
    if not item.item_group:
        return "item", item.item
    orphan = _find_orphan(tables, item)
    if orphan is None:
        return "group", item.item_group
    if orphan.successor is None:
        return "former group", item.item_group
    return "group", orphan.successor


def is_visible(item: ItemRow) -> bool:
    """Return whether customers can see an item."""
    return not (item.hidden or item.removed)


def find_visible_variant(tables: Tables, item: ItemRow) -> ItemRow | None:
    """Return the first visible variant of an item's product, or None.

    An item that an import has split stands for the variants that were made from it.
    """
    kind, name = product_of(tables, item)
    if kind == "item":
        if is_visible(item):
            return item
        name = _find_split_group(tables, item.item)
    if kind == "former group" or not name:
        return None
    return next(filter(is_visible, list_variants(tables, name)), None)


def list_variants(tables: Tables, name: str) -> list[ItemRow]:
    """Return a group's items that are not removed, sorted by :func:`rank`."""
    condition = "item_group = ? AND removed = 0 ORDER BY item LIMIT ?"
    ids = {row.item for row in tables.select(ItemRow, condition, name, _VARIANTS_MAX)}
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is not None and catalogue.merged_until is not None:
        ids.update(list_imported(tables, catalogue.number, name))
    rows = view.get_many(tables, sorted(ids))
    return sorted((row for row in rows if row.item_group == name), key=rank)


def list_imported(tables: Tables, job: int, name: str) -> list[str]:
    """Return the ids of an import job's unmerged rows that set a given group."""
    condition = "item_group = ? AND number = ? ORDER BY item LIMIT ?"
    rows = tables.select(ImportedItemRow, condition, name, job, _VARIANTS_MAX)
    return [row.item for row in rows]


def passes_on(tables: Tables) -> bool:
    """Return whether a product's values, sales and codes pass to its successor yet."""
    return old_rules.SUCCESSION.is_available(group.writers_version(tables))


def rank(item: ItemRow) -> tuple[bool, int, str]:
    """Return a variant's sort key: its position among the variants, and then its id.

    Pages also sort by size. That order may improve, so no logged command can use it.
    """
    return not item.variant_position, item.variant_position or 0, item.item


def _find_split_group(tables: Tables, item: str) -> str:
    """Return the group of the variants that an import has made from an item, if any."""
    prefix = id_stem(item) + ID_SEPARATOR
    following = view.page(tables, prefix, 1)
    is_split = following and following[0].item.startswith(prefix)
    return (following[0].item_group or "") if is_split else ""


def record_changes(tables: Tables, old_rows: Iterable[ItemRow | None]) -> None:
    """Record the groups that a command has emptied, once it has written all its items.

    :param old_rows: The rows that those items had before. None stands for a new item.
    """
    if not old_rules.EMPTIED_GROUPS.is_available(group.version(tables)):
        return
    successors: dict[str, str | None] = {}
    removed = []
    for old in old_rows:
        if old is None or old.removed or not old.item_group:
            continue
        new = view.get(tables, old.item)
        assert new is not None, "a removed item keeps its row"
        if new.removed:
            removed.append(old.item)
            successors.setdefault(old.item_group, None)
        elif new.item_group != old.item_group:
            earlier_successor = successors.get(old.item_group)
            successors[old.item_group] = new.item_group or earlier_successor
    _forget_orphans(tables, removed)
    if not successors:
        return
    shrunk = [ShrunkGroupRow(*each) for each in sorted(successors.items())]
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.merged_until is None:
        _orphan_variants(tables, shrunk)
    else:
        _postpone(tables, shrunk)


def _forget_orphans(tables: Tables, items: Sequence[str]) -> None:
    """Delete the orphans' rows of items that were put back, and are removed again."""
    tables.load(OrphanedItemRow, items)
    for row in filter(None, [tables.get(OrphanedItemRow, item) for item in items]):
        tables.remove(row)


def _postpone(tables: Tables, shrunk: Sequence[ShrunkGroupRow]) -> None:
    """List groups for :func:`examine_postponed`, without losing a known successor."""
    tables.load(ShrunkGroupRow, [row.item_group for row in shrunk])
    for row in shrunk:
        if row.successor or tables.get(ShrunkGroupRow, row.item_group) is None:
            tables.put(row)


def examine_postponed(tables: Tables, limit: int) -> bool:
    """Examine some of the groups that have lost items during a merge.

    All items must have been merged. Return whether no groups are left to examine.
    """
    if not old_rules.EMPTIED_GROUPS.is_available(group.version(tables)):
        return True
    shrunk = tables.select(ShrunkGroupRow, "TRUE ORDER BY item_group LIMIT ?", limit)
    for row in shrunk:
        tables.remove(row)
    if shrunk:
        _orphan_variants(tables, shrunk)
    return len(shrunk) < limit


def _orphan_variants(tables: Tables, shrunk: Sequence[ShrunkGroupRow]) -> None:
    """Give successors to the removed variants of those groups that are now empty."""
    names = {name for row in shrunk for name in (row.item_group, row.successor) if name}
    in_use = _find_in_use(tables, sorted(names))
    successors = {
        row.item_group: row.successor if row.successor in in_use else None
        for row in shrunk
        if row.item_group not in in_use
    }
    if not successors:
        return
    condition, emptied = among("successor", list(successors))
    adopted = tables.select(OrphanedItemRow, f"{condition} ORDER BY item", *emptied)
    condition, emptied = among("item_group", list(successors))
    members = tables.select(ItemRow, f"{condition} ORDER BY item", *emptied)
    tables.load(OrphanedItemRow, [member.item for member in members])
    for orphan in adopted:
        tables.put(replace(orphan, successor=successors[orphan.successor or ""]))
    for member in members:
        # An earlier orphan belongs to an earlier product with this group's name.
        if tables.get(OrphanedItemRow, member.item) is None:
            successor = successors[member.item_group or ""]
            tables.put(OrphanedItemRow(member.item, successor))


def _find_in_use(tables: Tables, names: Sequence[str]) -> set[str]:
    """Return those of some groups that have an item which is not removed."""
    condition, parameters = among("item_group", names)
    tables.flush()
    tables.cursor.execute(
        f"SELECT DISTINCT item_group FROM items WHERE {condition} AND removed = 0",  # noqa: S608
        parameters,
    )
    return {name for (name,) in tables.cursor.fetchall()}


def _find_orphan(tables: Tables, item: ItemRow) -> OrphanedItemRow | None:
    """Return the row of a removed variant whose group has been emptied, or None."""
    if not (item.removed and item.item_group):
        return None
    stored = tables.get(ItemRow, item.item)
    if stored is None or not stored.removed:
        return None  # An import has removed it, and is still being merged.
    return tables.get(OrphanedItemRow, item.item)
