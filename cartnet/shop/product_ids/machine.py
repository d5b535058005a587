"""The product index's part of the inventory's state machine."""

from collections import Counter
from collections.abc import Iterable, Sequence
from hashlib import sha256
from itertools import batched
from typing import Final

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base.categories import category_paths, path_and_ancestors
from cartnet.base.limits import ENTRIES_PER_SECOND_MAX
from cartnet.replication.objects.group import to_wall_time, version
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.accounts.tables import ApiTokenRow
from cartnet.shop.catalogue import sale_prices, view
from cartnet.shop.catalogue.rules import (
    to_response,
    with_description,
    with_scheduled_sale,
)
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.machines.results import NoResult
from cartnet.shop.product_ids import prices
from cartnet.shop.product_ids.commands import IndexProducts, MarkHidden
from cartnet.shop.product_ids.tables import (
    HIDDEN,
    REMOVED,
    SOLD_OUT,
    Kind,
    ProductIdRow,
    ProductScanRow,
)

_IDS_PER_QUERY: Final = 512

_IDS_PER_SECOND: Final = 10_000
"""A restore moves the log index to its time multiplied by ``ENTRIES_PER_SECOND_MAX``.
Ids follow at this lower rate, so that they exceed every id that the restore has lost.
"""


def highest_lost_id(index: int) -> int:
    """Return a bound on the ids that restores before a log index may have lost."""
    return index // ENTRIES_PER_SECOND_MAX * _IDS_PER_SECOND


def index_of_last_id(tables: Tables) -> int:
    """Return the log index at which :func:`highest_lost_id` reaches the last id."""
    return scan_state(tables).last_id * ENTRIES_PER_SECOND_MAX // _IDS_PER_SECOND


def scan_state(tables: Tables) -> ProductScanRow:
    return tables.get(ProductScanRow, 1) or ProductScanRow()


def restored_at(tables: Tables) -> int:
    return (tables.get(RestoreReviewRow, 1) or RestoreReviewRow()).began_at


def connected_at(tables: Tables) -> int | None:
    """Return the log time at which the oldest app key was created, if there is one."""
    keys = tables.select(ApiTokenRow, "app_key IS NOT NULL")
    return min((key.created_at for key in keys), default=None)


def variants_of(tables: Tables, group: int, limit: int) -> list[ProductIdRow]:
    """Return a group's variants, starting with the one that represents the group."""
    condition = f"parent_id > 0 AND parent_id = ? AND availability < {REMOVED}"
    order = "ORDER BY availability, price, id LIMIT ?"
    return tables.select(ProductIdRow, f"{condition} {order}", group, limit)


def category_paths_by_id(tables: Tables, ids: Sequence[int]) -> dict[int, str]:
    """Look up categories, including those that have become empty."""
    rows = (row for each in ids for row in tables.select(ProductIdRow, "id = ?", each))
    return {row.id: row.name for row in rows if row.kind == "category"}


class _Update:
    """Indexes items, and then the groups and categories that they affect."""

    def __init__(self, tables: Tables, index: int, time: int) -> None:
        self._tables, self._time = tables, time
        self._restored_at = restored_at(tables)
        self._remembers = old_rules.PRODUCT_MEMORY.is_available(version(tables))
        self._groups: set[int] = set()
        self._counts: Counter[int] = Counter()
        self.last_id = max(scan_state(tables).last_id, highest_lost_id(index))

    def index_item(self, row: ItemRow, *, is_changed: bool) -> None:
        item = with_description(self._tables, to_response(row, None))
        item = with_scheduled_sale(item, row)
        price = sale_prices.reduced(row, sale_prices.schedule(self._tables)).price
        # A restore modifies every item, because apps may have read what it has lost.
        values = msgspec.json.encode((item, price, row.removed, self._restored_at))
        checksum = sha256(values).hexdigest()[:16]
        parent = self._find_or_add("group", item.group).id if item.group else 0
        old = self._find_or_add("item", item.id)
        if checksum == old.checksum and not is_changed:
            return
        paths = category_paths(item.category or "", item.extra_categories or ())
        availability = SOLD_OUT * (item.stock == 0) + HIDDEN * item.hidden
        new = replace(
            old,
            parent_id=parent,
            availability=REMOVED if row.removed else availability,
            price=price,
            folded_sku=item.id.casefold(),
            folded_title=(item.title or item.group or item.name).casefold(),
            category_ids=self._category_ids(paths),
            checksum=checksum,
        )
        if self._remembers:
            time = max(old.modified_at, self._time)
            is_shown_again = old.availability >= HIDDEN and not item.hidden
            new = replace(
                new,
                prices=prices.with_current(old, item, price, time),
                hidden_as=0 if is_shown_again else old.hidden_as,
            )
        self._store(old, new)
        self._groups |= {old.parent_id, parent}

    def finish(self) -> None:
        """Update the affected groups and categories."""
        groups = self._by_ids(self._groups - {0})
        # All searches come first, because each one flushes the changes before it.
        found = [variants_of(self._tables, group.id, 1) for group in groups]
        for group, variants in zip(groups, found, strict=True):
            first = variants[0] if variants else replace(group, availability=REMOVED)
            new = replace(
                group,
                availability=first.availability,
                price=first.price,
                folded_title=first.folded_title,
                category_ids=first.category_ids,
            )
            self._store(group, new)
        for row in self._by_ids(each for each, added in self._counts.items() if added):
            count = row.product_count + self._counts[row.id]
            state = 0 if count else REMOVED
            self._tables.put(replace(row, product_count=count, availability=state))

    def _store(self, old: ProductIdRow, new: ProductIdRow) -> None:
        self._tables.put(replace(new, modified_at=max(old.modified_at, self._time)))
        for row, sign in ((old, -1), (new, 1)):
            if not row.parent_id and row.availability != REMOVED:
                for category in row.category_ids.split():
                    self._counts[int(category)] += sign

    def _category_ids(self, paths: list[str]) -> str:
        ids = set()
        for path in paths:
            parent = 0
            for each in path_and_ancestors(path):
                parent = self._find_or_add("category", each, parent).id
                ids.add(parent)
        return "".join(f" {each} " for each in sorted(ids))

    def _find_or_add(self, kind: Kind, name: str, parent: int = 0) -> ProductIdRow:
        row = self._tables.get(ProductIdRow, (kind, name))
        if row is None:
            self.last_id += 1
            row = ProductIdRow(kind, name, self.last_id, self._time, self._time, parent)
            row = replace(row, folded_title=name.casefold())
            self._tables.add(row)
        return row

    def _by_ids(self, ids: Iterable[int]) -> list[ProductIdRow]:
        rows = []
        for batch in batched(sorted(ids), _IDS_PER_QUERY, strict=False):
            condition, values = among("id", batch)
            rows += self._tables.select(ProductIdRow, condition, *values)
        return rows


def _index(tables: Tables, index: int, now: int, command: IndexProducts) -> None:
    scan = scan_state(tables)
    # An app's first list starts the first scan, and may ask for the products from
    # before that moment. So they are dated to the time when the app was connected, or
    # to a later restore, which the app must notice.
    time = to_wall_time(tables, now)
    if not scan.is_complete and (connected := connected_at(tables)):
        time = max(to_wall_time(tables, connected), restored_at(tables))
    update = _Update(tables, index, time)
    changed = set(command.changed)
    skus = sorted(changed.union(command.items))
    tables.load(ItemRow, skus)
    tables.load(ProductIdRow, [("item", sku) for sku in skus])
    view.description_rows(tables, skus)
    rows = [row for sku in skus if (row := view.get(tables, sku))]
    groups = sorted({row.item_group for row in rows if row.item_group})
    tables.load(ProductIdRow, [("group", name) for name in groups])
    for row in rows:
        update.index_item(row, is_changed=row.item in changed)
    update.finish()
    if position := command.position:
        has_scanned = scan.is_complete or position.scanned_until is None
        is_complete = has_scanned and position.revision is not None
        scan = replace(scan, is_complete=int(is_complete), **asdict(position))
    tables.put(replace(scan, last_id=update.last_id))


def _mark_hidden(tables: Tables, index: int, now: int, command: MarkHidden) -> NoResult:
    keys = [("item", sku) for sku in command.items]
    tables.load(ProductIdRow, keys)
    for key in keys:
        if row := tables.get(ProductIdRow, key):
            tables.put(replace(row, hidden_as=command.hidden_as))
    return NoResult()


INVENTORY: Final = Part(
    tables=(ProductIdRow, ProductScanRow), rules=(_index, _mark_hidden)
)
