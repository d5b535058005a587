"""The items before and after a command, and the successors of their products."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import defaultdict
from typing import TYPE_CHECKING, override

from msgspec.structs import replace

from cartnet.shop.catalogue import fields, succession, view
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.tables import ImportedItemRow

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.commands import StagedItem
    from cartnet.shop.catalogue.succession import Product
    from cartnet.shop.catalogue.tables import ImportJobRow, ItemRow


def product_named_by(row: ItemRow) -> Product:
    """Return the product that a row names: its group, or else the item itself."""
    return ("group", row.item_group) if row.item_group else ("item", row.item)


def stem_of(item: str) -> str:
    """Return the id of the item from which an import has split a variant, if any."""
    return item.rpartition(ID_SEPARATOR)[0]


class Edit(ABC):
    """Changes to some items. It describes them only as long as none is written."""

    def __init__(self, tables: Tables) -> None:
        self.tables = tables

    @abstractmethod
    def change_of(self, item: str) -> StagedItem | None:
        """Return the fields that the edit sets on an item."""

    @abstractmethod
    def _removes(self, item: str) -> bool: ...

    @abstractmethod
    def _list_joining(self, group: str) -> Sequence[str]:
        """Return the ids of the items on which the edit sets a group."""

    @abstractmethod
    def _find_split_group(self, item: str) -> str | None:
        """Return the group of the variants that the edit splits off an item, if any."""

    def is_leaving(self, row: ItemRow) -> bool:
        """Return whether the edit removes, hides, moves or splits an item."""
        is_hidden = self._after(row.item).hidden and not row.hidden
        return bool(is_hidden) or self._destination(row) != product_named_by(row)

    def find_successor(self, product: Product) -> Product | None:
        """Return the product that another one becomes, if there is exactly one.

        All its remaining items must go there, and be joined by none but new items.
        """
        targets = {self._destination(row) for row in self._list_before(product)}
        target, *others = [each for each in targets if each] or [product]
        if others or target == product:
            return None
        kind, name = target
        if kind == "item":
            return target
        origins = {self._origin(item) for item in self._list_joining(name)}
        if origins - {None, product} or self._list_before(target):
            return None
        return target if self.list_remaining(target) else None

    def list_remaining(self, product: Product) -> list[ItemRow]:
        """Return the variants that a product has after the edit, first to last."""
        kind, name = product
        ids = {row.item for row in self._list_before(product)}
        ids.update(self._list_joining(name) if kind == "group" else [name])
        rows = [row for row in map(self._after, ids) if not row.removed]
        remaining = [row for row in rows if product_named_by(row) == product]
        return sorted(remaining, key=succession.rank)

    def _list_before(self, product: Product) -> list[ItemRow]:
        kind, name = product
        if kind == "group":
            return succession.list_variants(self.tables, name)
        return [row for row in view.get_many(self.tables, [name]) if not row.item_group]

    def _after(self, item: str) -> ItemRow:
        row = view.get(self.tables, item)
        if (change := self.change_of(item)) is not None:
            row = fields.updated(row, change, 0)
        assert row is not None, "the item exists, or the edit adds it"
        return replace(row, removed=1) if self._removes(item) else row

    def _origin(self, item: str) -> Product | None:
        """Return the product that an item comes from, or None if it is a new one."""
        rows = view.get_many(self.tables, [item, stem_of(item)])
        return product_named_by(rows[0]) if rows else None

    def _destination(self, row: ItemRow) -> Product | None:
        """Return the product that an item goes to, or None if it is only removed."""
        new = self._after(row.item)
        may_be_split = not (new.item_group or succession.is_visible(new))
        if may_be_split and (group := self._find_split_group(row.item)):
            return "group", group
        is_gone = new.removed and new.item_group == row.item_group
        return None if is_gone else product_named_by(new)


class ListedEdit(Edit):
    """The changes of a bulk edit or of a small import.

    :ivar rows: The existing items that it changes, removes or splits.
    """

    def __init__(
        self, tables: Tables, changes: Iterable[StagedItem], removed: Iterable[ItemRow]
    ) -> None:
        super().__init__(tables)
        self._changes = {change.item: change for change in changes}
        self._removed = {row.item for row in removed}
        self._joining: dict[str, list[str]] = defaultdict(list)
        self._split_groups: dict[str, str] = {}
        for item, change in sorted(self._changes.items()):
            if change.group:
                self._joining[change.group].append(item)
                self._split_groups.setdefault(stem_of(item), change.group)
        ids = {*self._changes, *self._removed, *self._split_groups} - {""}
        self.rows = view.get_many(tables, sorted(ids))

    @override
    def change_of(self, item: str) -> StagedItem | None:
        return self._changes.get(item)

    @override
    def _removes(self, item: str) -> bool:
        return item in self._removed

    @override
    def _list_joining(self, group: str) -> Sequence[str]:
        return self._joining[group]

    @override
    def _find_split_group(self, item: str) -> str | None:
        return self._split_groups.get(item)


class JobEdit(Edit):
    """The changes of an import job that is about to be committed."""

    def __init__(self, tables: Tables, job: ImportJobRow) -> None:
        super().__init__(tables)
        self._job = job

    @override
    def change_of(self, item: str) -> StagedItem | None:
        row = self.tables.get(ImportedItemRow, (self._job.number, item))
        return view.decode_change(row.change) if row and row.change else None

    @override
    def _removes(self, item: str) -> bool:
        return bool(self._job.replaces) and self.change_of(item) is None

    @override
    def _list_joining(self, group: str) -> Sequence[str]:
        return succession.list_imported(self.tables, self._job.number, group)

    @override
    def _find_split_group(self, item: str) -> str | None:
        following = "number = ? AND item > ? ORDER BY item LIMIT 1"
        prefix = item + ID_SEPARATOR
        rows = self.tables.select(ImportedItemRow, following, self._job.number, prefix)
        return next((row.item_group for row in rows if stem_of(row.item) == item), None)
