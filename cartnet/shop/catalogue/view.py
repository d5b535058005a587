"""Reads items as they are now, including the changes of a committed import job.

A job takes effect with one log entry, and is merged into the table of items afterwards.
Until the merge reaches an item, the item's current value is its stored row with the
job's changes applied on top. So the tables of items and descriptions must only be read
through this module.
"""

from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.replication.objects.tables import CacheView, Tables
from cartnet.shop.catalogue import fields, price_history
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.renaming import renames
from cartnet.shop.catalogue.tables import (
    HAS_FILTER_VALUES,
    HAS_SELLING_FIELDS,
    HAS_SEO_FIELDS,
    HAS_SHIPPING_FIELDS,
    MERGED_REVISION,
    CatalogueRow,
    DescriptionRow,
    ImportedItemRow,
    ItemRow,
    ReloadRow,
)

RECENT_CHANGES_MAX: Final = 8_192
"""The most changed items that a replica remembers for its feeds. Older changes are read
from the table.
"""

LOW_STOCK_MAX: Final = 5
"""The shop's pages say "Only 5 left" for this many units or fewer."""

LISTED_CLASSES_MAX: Final = 1_000
"""The most shipping classes that ``list_shipping_classes`` returns."""

_HANDLE_CANDIDATES_MAX: Final = 2_500
"""The most items that a search for a handle checks in each table during a merge.
Shopify allows 2,048 variants.
"""

_RECENT: Final = "recent items"
"""The key under which recent changes are cached: a revision, and the items changed
since that revision, by id.
"""

_EDITED_AT: Final = "items edited at"
"""The cache key for the latest revision that may have changed more than stock."""

_SHOWN_AT: Final = "items shown at"
"""The cache key for the latest revision that may have changed what pages show.

Pages show a stock level only when it is low. Later revisions have changed nothing but
higher stock levels.
"""

ORDINARY_SALES: Final = "SELECT 0 AS ordinary_sales"
LATEST_REVISION: Final = "SELECT COALESCE(MAX(revision), 0) FROM items"
CHANGED_SINCE: Final = "revision > ? ORDER BY revision LIMIT ?"
"""The SQL for reading the catalogue's revision and its changed items.

PostgreSQL uses the queries in :mod:`cartnet.postgres.backlog_queries` instead.
"""

decode_change = msgspec.json.Decoder(StagedItem).decode


def get(tables: Tables, item: str) -> ItemRow | None:
    """Return an item's row, even if it was removed, or None if it has never existed."""
    stored = tables.get(ItemRow, item)
    catalogue = merge_pending(tables, item)
    if catalogue is None:
        return stored
    imported = tables.get(ImportedItemRow, (catalogue.number, item))
    if imported is None:
        if catalogue.renames and stored is not None and not stored.removed:
            return renames.decode(catalogue.renames).apply_to_item(stored)
        if not catalogue.replaces or stored is None or stored.removed:
            return stored
        new = fields.removed(stored, MERGED_REVISION)
    elif imported.change is None:
        return stored
    else:
        new = fields.updated(stored, decode_change(imported.change), MERGED_REVISION)
    return price_history.with_import_history(tables, stored, new)


def get_many(tables: Tables, ids: Sequence[str]) -> list[ItemRow]:
    """Return the items in the order of ``ids``, skipping unknown and removed ones."""
    tables.load(ItemRow, ids)
    _load_import_rows(tables, ids)
    return [row for item in ids if (row := get(tables, item)) and not row.removed]


def description(tables: Tables, item: str) -> DescriptionRow | None:
    """Return an item's description, or None if it has none."""
    stored = tables.get(DescriptionRow, item)
    if (catalogue := merge_pending(tables, item)) is None:
        return stored
    imported = tables.get(ImportedItemRow, (catalogue.number, item))
    if imported is None:
        return None if catalogue.replaces else stored
    if imported.change is None:
        return stored
    return fields.updated_description(stored, decode_change(imported.change))


def positioned(tables: Tables) -> list[ItemRow]:
    """Return the items that have a position."""
    # Imports set no positions, but one that is being merged may have removed items.
    stored = tables.select(ItemRow, "position IS NOT NULL AND removed = 0")
    return get_many(tables, [row.item for row in stored])


def description_rows(tables: Tables, ids: Sequence[str]) -> dict[str, DescriptionRow]:
    """Return the descriptions of those items that have one, by id."""
    tables.load(DescriptionRow, ids)
    _load_import_rows(tables, ids)
    return {item: row for item in ids if (row := description(tables, item))}


def descriptions(tables: Tables, ids: Sequence[str]) -> dict[str, str]:
    """Return the plain-text description of each given item that has one, by id."""
    return {item: row.text for item, row in description_rows(tables, ids).items()}


def find_by_handle(
    tables: Tables, handle: str, *, hidden: bool = False
) -> ItemRow | None:
    """Return the first item by id that has a given handle and is for sale, or None.

    :param hidden: Whether to find a hidden item instead.
    """
    stored = "handle = ? AND removed = 0"
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.merged_until is None:
        first = f"{stored} AND hidden = {int(hidden)} ORDER BY item LIMIT 1"
        return next(iter(tables.select(ItemRow, first, handle)), None)
    # The job may have changed any stored item, so these rows are only candidates.
    some = f"ORDER BY item LIMIT {_HANDLE_CANDIDATES_MAX}"
    imported = f"handle = ? AND number = ? {some}"
    ids = {row.item for row in tables.select(ItemRow, f"{stored} {some}", handle)}
    for staged in tables.select(ImportedItemRow, imported, handle, catalogue.number):
        ids.add(staged.item)
    rows = get_many(tables, sorted(ids))
    matches = (row for row in rows if row.handle == handle and row.hidden == hidden)
    return next(matches, None)


def has_extra_categories(tables: Tables) -> bool:
    """Return whether any item has extra categories.

    Those that an import job removes still count until the merge reaches their item.
    """
    if tables.select(ItemRow, "extra_categories IS NOT NULL AND removed = 0 LIMIT 1"):
        return True
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.merged_until is None:
        return False
    imported = "has_extra_categories = 1 AND number = ? LIMIT 1"
    return bool(tables.select(ImportedItemRow, imported, catalogue.number))


def has_selling_fields(tables: Tables) -> bool:
    """Return whether an item may have a pre-order date, text field or position."""
    return _may_have(tables, HAS_SELLING_FIELDS)


def has_shipping_fields(tables: Tables) -> bool:
    """Return whether an item may have a shipping class or a lead time."""
    return _may_have(tables, HAS_SHIPPING_FIELDS)


def has_search_fields(tables: Tables) -> bool:
    """Return whether an item may have filter values or a text for search engines."""
    return _may_have(tables, HAS_FILTER_VALUES) or bool(
        tables.select(DescriptionRow, f"{HAS_SEO_FIELDS} LIMIT 1")
    )


def has_scheduled_sales(tables: Tables) -> bool:
    """Return whether an item may have a sale of its own."""
    return _may_have(tables, "sale_price IS NOT NULL")


def has_waiting_items(tables: Tables) -> bool:
    """Return whether an item may have ``available_from``."""
    return _may_have(tables, "available_from IS NOT NULL")


def shipping_classes(tables: Tables) -> tuple[str, ...]:
    """Return the stored items' shipping classes, sorted, with one lookup for each."""
    following = (
        f"{HAS_SHIPPING_FIELDS} AND removed = 0 AND shipping_class > ?"
        " ORDER BY shipping_class LIMIT 1"
    )
    names: list[str] = []
    while len(names) < LISTED_CLASSES_MAX and (
        rows := tables.select(ItemRow, following, names[-1] if names else "")
    ):
        names.append(rows[0].shipping_class or "")
    return tuple(sorted(names))


def _may_have(tables: Tables, condition: str) -> bool:
    """Return whether an item may meet an SQL condition.

    The rows of an import job are not searched, so any unfinished merge counts.
    """
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is not None and catalogue.merged_until is not None:
        return True
    return bool(tables.select(ItemRow, f"{condition} AND removed = 0 LIMIT 1"))


def page(tables: Tables, after: str, limit: int) -> list[ItemRow]:
    """Return the first ``limit`` items whose ids sort above ``after``."""
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.merged_until is None:
        return stored_page(tables, after, limit)
    merged = "removed = 0 AND item > ? AND item <= ? ORDER BY item LIMIT ?"
    found = tables.select(ItemRow, merged, after, catalogue.merged_until, limit)
    after = max(after, catalogue.merged_until)
    # If the job replaces the catalogue, every remaining item has an import row, so the
    # stored rows can be skipped. That saves reading a large catalogue that a small one
    # has replaced.
    while len(found) < limit and (
        ids := next_ids(
            tables, catalogue, after, limit - len(found), stored=not catalogue.replaces
        )
    ):
        found += get_many(tables, ids)
        after = ids[-1]
    return found


def stored_page(tables: Tables, after: str, limit: int) -> list[ItemRow]:
    """Return a page of the stored rows that are not marked as removed."""
    condition = "removed = 0 AND item > ? ORDER BY item LIMIT ?"
    return tables.select(ItemRow, condition, after, limit)


def next_ids(
    tables: Tables, catalogue: CatalogueRow, after: str, limit: int, *, stored: bool
) -> list[str]:
    """Return the latest import job's item ids that follow ``after``, sorted.

    :param stored: Whether to include the ids of the stored items.
    """
    condition = "number = ? AND item > ? ORDER BY item LIMIT ?"
    imported = tables.select(ImportedItemRow, condition, catalogue.number, after, limit)
    ids = {row.item for row in imported}
    if stored:
        ids.update(row.item for row in stored_page(tables, after, limit))
    return sorted(ids)[:limit]


def merge_pending(tables: Tables, item: str) -> CatalogueRow | None:
    """Return the catalogue's row if an import has yet to be merged into ``item``."""
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.merged_until is None:
        return None
    return catalogue if item > catalogue.merged_until else None


def _load_import_rows(tables: Tables, ids: Sequence[str]) -> None:
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is not None and (until := catalogue.merged_until) is not None:
        keys = [(catalogue.number, item) for item in ids if item > until]
        tables.load(ImportedItemRow, keys)


# --- Revisions -----------------------------------------------------------------------


def revision(tables: Tables) -> int:
    """Return the log index of the catalogue's latest change, or 0 if there is none."""
    latest: int | None = tables.notes.get(ItemRow)
    if latest is None:
        latest = _stored_revision(tables)
        tables.note(ItemRow, latest)
    return max(latest, reloaded_at(tables))


def revision_after_command(tables: Tables) -> int:
    """Return the revision that reads will show. Call this after a command's last write.

    On PostgreSQL, revisions come from a counter, so the command's log index is none.
    """
    return _stored_revision(tables) if tables.is_shared else revision(tables)


def _stored_revision(tables: Tables) -> int:
    tables.flush()
    tables.cursor.execute(LATEST_REVISION)
    return int(tables.cursor.fetchone()[0])


def reloaded_at(tables: Tables) -> int:
    """Return the last revision at which subscribers had to reload the catalogue.

    Only the changes after that revision can be listed.
    """
    reload = tables.get(ReloadRow, 1)
    return 0 if reload is None else reload.revision


def changed_since(tables: Tables, after: int, limit: int) -> list[ItemRow] | None:
    """Return the items changed after a revision, including the removed ones.

    Return None if there are more than ``limit``, or if a change since that revision
    requires subscribers to reload the whole catalogue.
    """
    if after < reloaded_at(tables):
        return None
    recent = tables.notes.get(_RECENT)
    if recent is None or after < recent[0]:
        changed = tables.select(ItemRow, CHANGED_SINCE, after, limit + 1)
    else:
        changed = [item for item in recent[1].values() if item.revision > after]
    if len(changed) > limit:
        return None
    # PostgreSQL may also list items that were sold just before an import's commit.
    _load_import_rows(tables, [row.item for row in changed])
    return [
        (merge_pending(tables, row.item) and get(tables, row.item)) or row
        for row in changed
    ]


def has_only_stock_changed(tables: Tables, after: int) -> bool:
    """Return whether it is certain that only stock has changed since a revision."""
    edited_at: int | None = tables.notes.get(_EDITED_AT)
    return edited_at is not None and max(edited_at, reloaded_at(tables)) <= after


def shown_at(tables: Tables) -> int:
    """Return a revision after which nothing has changed that the shop's pages show."""
    noted: int | None = tables.notes.get(_SHOWN_AT)
    return revision(tables) if noted is None else max(noted, reloaded_at(tables))


def ordinary_sales(tables: Tables) -> int:
    """Return the number of catalogue revisions that changed nothing on any page.

    Only a shop on PostgreSQL keeps this count. It cannot use :func:`shown_at`, because
    that relies on ``Tables.notes``, which are discarded after each PostgreSQL
    transaction.
    """
    if isinstance(tables, CacheView):
        # Running SQL here would move the read to a thread, where ``Tables.notes`` is
        # not available.
        return 0
    tables.cursor.execute(ORDINARY_SALES)
    return int(tables.cursor.fetchone()[0])


def is_shown(old: ItemRow | None, new: ItemRow) -> bool:
    """Return whether pages show a change of stock. They show only low stock."""
    return old is None or min(old.stock, new.stock) <= LOW_STOCK_MAX


def note_change(
    tables: Tables, old: ItemRow | None, item: ItemRow, *, only_stock: bool
) -> None:
    """Remember a stored change, so that feeds need not read the table."""
    if not only_stock or is_shown(old, item) or _SHOWN_AT not in tables.notes:
        tables.note(_SHOWN_AT, item.revision)
    if not only_stock or _EDITED_AT not in tables.notes:
        tables.note(_EDITED_AT, item.revision)
    if tables.notes.get(ItemRow) != item.revision:
        tables.note(ItemRow, item.revision)
    recent = tables.notes.get(_RECENT)
    if recent is None or len(recent[1]) >= RECENT_CHANGES_MAX:
        recent = item.revision, {}
        tables.note(_RECENT, recent)
    tables.note(item.item, item, recent[1])
