"""The items before and after a command, and the successors of their products."""

from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import Final, override

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import fields, succession, view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.split_ids import STEM_CHARACTERS, id_stem, stem_of_variant
from cartnet.shop.catalogue.succession import Product
from cartnet.shop.catalogue.tables import ImportedItemRow, ImportJobRow, ItemRow

_LAST_CHARACTER: Final = "\U0010ffff"


def product_named_by(row: ItemRow) -> Product:
    """Return the product that a row names: its group, or else the item itself."""
    return ("group", row.item_group) if row.item_group else ("item", row.item)


class Edit(ABC):
    """Changes to some items. It describes them only as long as none is written."""

    def __init__(self, tables: Tables) -> None:
        self.tables = tables
        self._variants: dict[str, list[ItemRow]] = {}

    @abstractmethod
    def change_of(self, item: str) -> StagedItem | None:
        """Return the fields that the edit sets on an item."""

    @abstractmethod
    def _removes(self, item: str) -> bool: ...

    @abstractmethod
    def _list_joining(self, group: str) -> Sequence[str]:
        """Return the ids of the items on which the edit sets a group."""

    @abstractmethod
    def _find_split_groups(self, item: str) -> Mapping[str, str]:
        """Return the variants that the edit splits off an item, with their groups."""

    def is_leaving(self, row: ItemRow) -> bool:
        """Return whether the edit removes, hides, moves or splits an item."""
        if row.item_group and not self._removes(row.item):
            # Most rows of a large import set only such fields as the price.
            change = self.change_of(row.item)
            keeps_group = change is None or change.group in (None, row.item_group)
            if keeps_group and not (change and change.hidden):
                return False
        is_hidden = self._after(row.item).hidden and not row.hidden
        return bool(is_hidden) or self._destination(row) != product_named_by(row)

    def find_successor(self, product: Product) -> Product | None:
        """Return the product that another one becomes, if there is exactly one.

        All its remaining items must go there, and be joined by none but new items.
        """
        before = self._list_before(product)
        if any(self._destination(row) == product for row in before):
            return None
        targets = {self._destination(row) for row in before}
        target, *others = [each for each in targets if each] or [product]
        if others or target == product:
            return None
        kind, name = target
        if kind == "item":
            return target
        ids = {row.item for row in before}
        stems = {*map(id_stem, ids), *map(stem_of_variant, ids)}
        joining = [item for item in self._list_joining(name) if item not in ids]
        if not all(self._is_new(item, stems) for item in joining):
            return None
        if self._list_before(target):
            return None
        return target if self.list_remaining(target) else None

    def list_replacements(self, item: str) -> list[str]:
        """Return the ids of the new variants that take a split item's place."""
        if succession.is_visible(self._after(item)):
            return []
        ids = list(self._find_split_groups(item))
        existing = {row.item for row in view.get_many(self.tables, ids)}
        return [each for each in ids if each not in existing]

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
            if name not in self._variants:
                self._variants[name] = succession.list_variants(self.tables, name)
            return self._variants[name]
        return [row for row in view.get_many(self.tables, [name]) if not row.item_group]

    def _after(self, item: str) -> ItemRow:
        row = view.get(self.tables, item)
        if (change := self.change_of(item)) is not None:
            row = fields.updated(row, change, 0)
        assert row is not None, "the item exists, or the edit adds it"
        return replace(row, removed=1) if self._removes(item) else row

    def _is_new(self, item: str, own_stems: Container[str]) -> bool:
        """Return whether an item is new, and is not split off another product.

        A shortened stem cannot be looked up, so an unknown one counts as another's.
        """
        if view.get_many(self.tables, [item]):
            return False
        stem = stem_of_variant(item)
        if not stem or stem in own_stems:
            return True
        return len(stem) < STEM_CHARACTERS and not view.get_many(self.tables, [stem])

    def _destination(self, row: ItemRow) -> Product | None:
        """Return the product that an item goes to, or None if it is only removed."""
        new = self._after(row.item)
        may_be_split = not (new.item_group or succession.is_visible(new))
        if may_be_split and (groups := self._find_split_groups(row.item)):
            return "group", groups[min(groups)]
        is_gone = new.removed and new.item_group == row.item_group
        return None if is_gone else product_named_by(new)


class ListedEdit(Edit):
    """The changes of a bulk edit or of a small import.

    :ivar rows: The existing items that it changes or removes.
    :ivar may_split: Whether it has variants whose ids are made from another item's.
    """

    def __init__(
        self, tables: Tables, changes: Iterable[StagedItem], removed: Iterable[ItemRow]
    ) -> None:
        super().__init__(tables)
        self._changes = {change.item: change for change in changes}
        self._removed = {row.item for row in removed}
        self._joining: dict[str, list[str]] = defaultdict(list)
        self._split_groups: dict[str, dict[str, str]] = defaultdict(dict)
        for item, change in sorted(self._changes.items()):
            if change.group:
                self._joining[change.group].append(item)
                self._split_groups[stem_of_variant(item)][item] = change.group
        self.rows = view.get_many(tables, sorted({*self._changes, *self._removed}))
        self.may_split = any(self._split_groups)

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
    def _find_split_groups(self, item: str) -> Mapping[str, str]:
        return self._split_groups.get(id_stem(item), {})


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
    def _find_split_groups(self, item: str) -> Mapping[str, str]:
        stem = id_stem(item)
        prefix = stem + ID_SEPARATOR
        between = "number = ? AND item > ? AND item < ? ORDER BY item"
        bounds = prefix, prefix + _LAST_CHARACTER
        rows = self.tables.select(ImportedItemRow, between, self._job.number, *bounds)
        return {
            row.item: row.item_group
            for row in rows
            if row.item_group and stem_of_variant(row.item) == stem
        }
