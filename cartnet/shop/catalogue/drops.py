"""Makes the new variants of a product wait for its drop."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import fields, succession, view
from cartnet.shop.catalogue.details import ItemChange
from cartnet.shop.catalogue.split_ids import stem_of_variant
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines import old_rules


def inherit[C: ItemChange](
    tables: Tables, rows: Mapping[str, ItemRow | None], changes: Sequence[C]
) -> Sequence[C]:
    """Return a command's changes, with its product's time for each new variant.

    A variant that names its own ``available_from`` keeps it, even if that is 0.

    :param rows: The changed items before the command.
    """
    heirs: dict[str, list[str]] = defaultdict(list)
    named: dict[str, list[C]] = defaultdict(list)
    for change in changes:
        if change.group and change.available_from is not None:
            named[change.group].append(change)
        elif change.group and fields.if_present(rows.get(change.item)) is None:
            heirs[change.group].append(change.item)
    if not heirs or not old_rules.INHERITED_DROPS.is_available(group.version(tables)):
        return changes
    given = {c.item: c.available_from for c in changes if c.available_from is not None}
    if not any(given.values()) and not view.has_waiting_items(tables):
        return changes
    times: dict[str, int] = {}
    for name, ids in heirs.items():
        opening = {
            row.item: given.get(row.item, row.available_from or 0)
            for row in _list_present(tables, name, ids)
        } | {change.item: given[change.item] for change in named[name]}
        # A product is on sale as soon as one of its variants is.
        if time := min(opening.values(), default=0):
            times |= dict.fromkeys(ids, time)
    return [
        replace(each, available_from=times[each.item]) if each.item in times else each
        for each in changes
    ]


def _list_present(tables: Tables, name: str, new_ids: Sequence[str]) -> list[ItemRow]:
    """Return a group's variants, or else the single item that the new ones replace.

    Hidden variants count only if all are hidden.
    """
    rows = succession.list_variants(tables, name)
    if not rows and (stems := set(filter(None, map(stem_of_variant, new_ids)))):
        rows = view.get_many(tables, sorted(stems))
    return [row for row in rows if not row.hidden] or rows
