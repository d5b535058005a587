"""Items in the inventory group's state machine: their fields, stock and revisions."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple, TypeVar

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base import versions
from cartnet.base.limits import (
    CATALOGUE_ITEMS_MAX,
    LINE_BYTES_MAX,
    REVISIONS_BEHIND_MAX,
    STOCK_MAX,
)
from cartnet.config.shop import format_tax_rate, parse_tax_rate
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import version
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import (
    CatalogueChanges,
    DescribedItem,
    DescribedItems,
    Inventory,
    Item,
)
from cartnet.shop.catalogue.tables import DescriptionRow, ItemRow
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.settings.model import STANDARD_CLASS

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.commands import ChangeItem, PutItem

T = TypeVar("T", str, int)

CATALOGUE_BYTES_MAX: Final = LINE_BYTES_MAX - 4_096
"""The largest encoded size of the whole catalogue, without descriptions. The catalogue
must fit in one response line; a change that would exceed this fails with ``too_large``.
"""


INITIAL_ITEMS: Final = (
    Item("A", "Item A", 100, 100),
    Item("B", "Item B", 250, 100),
    Item("C", "Item C", 999, 100),
)
"""The sample items of a new or reset inventory. Prices are in cents."""

FULL: Final = stored_rejection(
    "too_large", f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items."
)
"""The rejection for a full catalogue in format versions below 5."""

STOCK_TOO_LARGE: Final = stored_rejection(
    "too_large", f"The stock of an item is at most {STOCK_MAX}."
)
STOCK_TOO_SMALL: Final = stored_rejection(
    "conflict", "The stock of an item cannot fall below zero."
)

_RECENT: Final = "recent items"
"""The key under which recent changes are cached: a revision, and the items changed
since that revision, by id.
"""

_ITEM_BYTES: Final = 150
"""An upper bound on an item's encoded size in bytes, without its strings and its
shipping and tax fields.
"""

_encode = msgspec.json.Encoder().encode


class CatalogueSize(NamedTuple):
    """The size of a catalogue.

    :ivar length: An upper bound on the encoded size of its items, in bytes.
    """

    items: int = 0
    length: int = 0

    def with_change(self, old: ItemRow | None, new: ItemRow | None) -> CatalogueSize:
        """Return the size after ``old`` is replaced with ``new``."""
        items, length = self
        for item, sign in ((old, -1), (new, 1)):
            if item is not None and not item.removed:
                items += sign
                length += sign * _length(item)
        return CatalogueSize(items, length)

    @property
    def rejection(self) -> CommandRejected | None:
        """The rejection for a catalogue of this size, or None if it is allowed."""
        if self.items > CATALOGUE_ITEMS_MAX:
            return stored_rejection(
                "too_large",
                f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items; this would"
                f" make {self.items}.",
            )
        if self.length > CATALOGUE_BYTES_MAX:
            return stored_rejection(
                "too_large",
                "The names of all items, with their categories and pictures, are too"
                f" long together: {self.length} bytes of {CATALOGUE_BYTES_MAX}.",
            )
        return None


def _length(item: ItemRow) -> int:
    texts = (item.item, item.name, item.category, item.picture, item.item_group)
    length = _ITEM_BYTES + len(_encode((*texts, item.option)))
    # Newer fields count only when set, so that every release computes the same size
    # for an item without them.
    if item.tax_class is not None:
        length += len(f',"tax_class":"{item.tax_class}"')
    if item.weight_grams is not None:
        length += len(f',"weight_grams":{item.weight_grams}')
    if not item.requires_shipping:
        length += len(',"requires_shipping":false')
    return length


# --- Reads ---------------------------------------------------------------------------


def revision(tables: Tables) -> int:
    """Return the log index of the latest change to any item, or 0 if there is none."""
    latest: int | None = tables.notes.get(ItemRow)
    if latest is None:
        tables.flush()
        tables.cursor.execute("SELECT COALESCE(MAX(revision), 0) FROM items")
        latest = int(tables.cursor.fetchone()[0])
        tables.note(ItemRow, latest)
    return latest


def to_response(item: ItemRow) -> Item:
    """Convert an item row to a response."""
    return Item(
        item.item,
        item.name,
        item.price,
        item.stock,
        item.category,
        item.picture,
        bool(item.hidden),
        item.tax,
        item.item_group,
        item.option,
        item.tax_class,
        item.weight_grams,
        bool(item.requires_shipping),
    )


def items(tables: Tables, *, hidden: bool = True) -> Inventory:
    """Return all items, sorted by id, and the current revision.

    :param hidden: Whether to include hidden items.
    """
    found = tables.select(ItemRow, "removed = 0 ORDER BY item")
    listed = [to_response(item) for item in found if hidden or not item.hidden]
    return Inventory(revision(tables), tuple(listed))


def changes(
    tables: Tables, from_revision: int | None, *, hidden: bool = True
) -> CatalogueChanges:
    """Return the changes since ``from_revision``.

    Return the full catalogue if that revision is None, in the future or from before a
    restore. Also do so if more items have changed than a catalogue can hold: removed
    items keep their rows, so the list might not fit in one response.
    """
    latest = revision(tables)
    oldest = max(0, latest - REVISIONS_BEHIND_MAX)
    if from_revision is None or not oldest <= from_revision <= latest:
        return CatalogueChanges(latest, True, items(tables, hidden=hidden).items, ())
    # Sort here. With ORDER BY, SQLite would scan all items by id.
    changed = sorted(_changed_since(tables, from_revision), key=lambda item: item.item)
    if len(changed) > CATALOGUE_ITEMS_MAX:
        return CatalogueChanges(latest, True, items(tables, hidden=hidden).items, ())
    visible = [
        item for item in changed if not item.removed and (hidden or not item.hidden)
    ]
    ids = {item.item for item in visible}
    return CatalogueChanges(
        latest,
        False,
        tuple([to_response(item) for item in visible]),
        tuple([item.item for item in changed if item.item not in ids]),
    )


def _changed_since(tables: Tables, after: int) -> list[ItemRow]:
    """Return the items changed after a revision. Recent changes come from memory."""
    recent = tables.notes.get(_RECENT)
    if recent is None or after < recent[0]:
        return tables.select(ItemRow, "revision > ?", after)
    return [item for item in recent[1].values() if item.revision > after]


def find(tables: Tables, item: str) -> Item | None:
    """Return an item, or None if it does not exist or was removed."""
    found = tables.get(ItemRow, item)
    return None if found is None or found.removed else to_response(found)


def with_description(tables: Tables, item: Item) -> DescribedItem:
    description_row = tables.get(DescriptionRow, item.id)
    return DescribedItem(
        **asdict(item),
        description=None if description_row is None else description_row.text,
    )


def list_page(tables: Tables, after: str | None, length_max: int) -> DescribedItems:
    """Return a page of items with their descriptions, of at most ``length_max`` bytes.

    :param after: The id of the last item on the previous page.
    """
    listed: list[DescribedItem] = []
    length = 0
    rows = tables.select(ItemRow, "removed = 0 AND item > ? ORDER BY item", after or "")
    for row in rows:
        item = with_description(tables, to_response(row))
        length += len(_encode(item)) + 1
        if length > length_max:
            return DescribedItems(tuple(listed), listed[-1].id)
        listed.append(item)
    return DescribedItems(tuple(listed), None)


def size(tables: Tables) -> CatalogueSize:
    known: CatalogueSize | None = tables.notes.get(CatalogueSize)
    if known is None:
        known = CatalogueSize()
        for item in tables.select(ItemRow, "removed = 0"):
            known = known.with_change(None, item)
        tables.note(CatalogueSize, known)
    return known


# --- Writes --------------------------------------------------------------------------


def before_and_after(
    tables: Tables, index: int, command: PutItem | ChangeItem | StagedItem
) -> tuple[ItemRow | None, ItemRow]:
    """Return an item's row before and after a command, without storing anything.

    Fields that the command omits keep their value, or are empty in a new item. The
    stock with which an item id is first created is stored as ``initial_stock``. Later
    changes by staff are summed in ``operator_changes``.
    """
    old = tables.get(ItemRow, command.item)
    present = old is not None and not old.removed
    before = old if old is not None and present else None
    blank = ItemRow(command.item, "", 0, 0, 0, 0, 0, 0)
    base = before or blank
    stock = base.stock if command.stock is None else command.stock
    assert 0 <= stock <= STOCK_MAX, "the leader validates the stock"
    initial, operator_changes = stock, 0
    if old is not None:
        initial = old.initial_stock
        operator_changes = old.operator_changes + stock - old.stock
    new = ItemRow(
        command.item,
        base.name if command.name is None else command.name,
        base.price if command.price is None else command.price,
        stock,
        0,
        index,
        initial,
        operator_changes,
        _updated(command.category, base.category),
        _updated(command.picture, base.picture),
        _updated_flag(command.hidden, base.hidden),
        _updated_tax_rate(command.tax, base.tax),
        _updated(command.group, base.item_group),
        _updated(command.option, base.option),
        _updated_tax_class(command.tax_class, base.tax_class),
        _updated(command.weight_grams, base.weight_grams),
        _updated_flag(command.requires_shipping, base.requires_shipping),
    )
    return before, new


def _updated(value: T | None, before: T | None) -> T | None:
    """Return a field's new value. None keeps it; an empty string or 0 clears it."""
    return before if value is None else value or None


def _updated_flag(flag: bool | None, before: int) -> int:
    return before if flag is None else int(flag)


def _updated_tax_class(label: str | None, before: str | None) -> str | None:
    return None if label == STANDARD_CLASS else _updated(label, before)


def _updated_tax_rate(text: str | None, before: str | None) -> str | None:
    return format_tax_rate(parse_tax_rate(text)) if text else _updated(text, before)


def put(
    tables: Tables,
    index: int,
    command: PutItem | ChangeItem | StagedItem,
    *,
    skip_size_check: bool = False,
) -> CommandRejected | None:
    """Create an item, or update the given fields of an existing one.

    :param skip_size_check: Set by an import, which has already checked its final size.
    """
    old, new = before_and_after(tables, index, command)
    if old is not None and not differs(tables, old, new, command):
        return None
    if not skip_size_check and (old is None or _length(new) > _length(old)):
        rejection = _check_size(tables, size(tables).with_change(old, new), old)
        if rejection is not None:
            return rejection
    write(tables, old, new)
    if command.description is not None:
        _set_description(tables, command.item, command.description)
    return None


def _check_size(
    tables: Tables, new_size: CatalogueSize, old: ItemRow | None
) -> CommandRejected | None:
    """Reject a catalogue that is too large for the group's format version."""
    if version(tables) >= versions.V5_ITEM_DETAILS:
        return new_size.rejection
    return FULL if old is None and new_size.items > CATALOGUE_ITEMS_MAX else None


def differs(
    tables: Tables,
    old: ItemRow,
    new: ItemRow,
    command: PutItem | ChangeItem | StagedItem,
) -> bool:
    """Return whether a command changes an item or its description."""
    if to_response(old) != to_response(new):
        return True
    if command.description is None:
        return False
    description_row = tables.get(DescriptionRow, command.item)
    return command.description != (
        "" if description_row is None else description_row.text
    )


def _set_description(tables: Tables, item: str, text: str) -> None:
    """Set an item's description. An empty string deletes it."""
    if text:
        tables.put(DescriptionRow(item, text))
    elif (description_row := tables.get(DescriptionRow, item)) is not None:
        tables.remove(description_row)


def set_stock(
    tables: Tables, index: int, item: Item, stock: int
) -> CommandRejected | None:
    """Set the stock of an existing item, and count the difference as a staff change."""
    if stock < 0:
        return STOCK_TOO_SMALL
    if stock > STOCK_MAX:
        return STOCK_TOO_LARGE
    if stock != item.stock:
        old = _existing_row(tables, item.id)
        operator_changes = old.operator_changes + stock - old.stock
        _write(
            tables,
            replace(
                old, stock=stock, revision=index, operator_changes=operator_changes
            ),
        )
    return None


def remove(tables: Tables, index: int, item: str) -> None:
    """Mark an item as removed, and write its stock off as a staff change."""
    old = _existing_row(tables, item)
    gone = replace(
        old,
        removed=1,
        revision=index,
        operator_changes=old.operator_changes - old.stock,
        stock=0,
    )
    write(tables, old, gone)
    _set_description(tables, item, "")


def reset(tables: Tables, index: int) -> None:
    """Restore the sample items, and remove all others."""
    initial = {item.id: item for item in INITIAL_ITEMS}
    present = {item.id: item for item in items(tables).items}
    for item in sorted(present.keys() - initial.keys()):
        remove(tables, index, item)
    for item in sorted(initial):
        if present.get(item) != initial[item]:
            if item in present:
                remove(tables, index, item)
            sample = initial[item]
            put(
                tables,
                index,
                StagedItem(item, sample.name, sample.price, sample.stock),
            )


def sell(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Deduct sold units from stock. The caller has checked that there are enough."""
    for item, quantity in lines:
        old = _existing_row(tables, item)
        assert old.stock >= quantity, "stock never becomes negative (S7)"
        _write(tables, replace(old, stock=old.stock - quantity, revision=index))


def restock(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Put sold units back into stock.

    Units that would exceed ``STOCK_MAX``, or whose item was removed, are written off as
    if staff had removed them, so that the stock still adds up (guarantee S7).
    """
    for item, quantity in lines:
        old = _existing_row(tables, item)
        room = 0 if old.removed else min(quantity, STOCK_MAX - old.stock)
        _write(
            tables,
            replace(
                old,
                stock=old.stock + room,
                operator_changes=old.operator_changes - (quantity - room),
                revision=index,
            ),
        )


def write(tables: Tables, old: ItemRow | None, new: ItemRow) -> None:
    """Store an item's new row, and update the cached size of the catalogue."""
    known: CatalogueSize | None = tables.notes.get(CatalogueSize)
    if known is not None:
        tables.note(CatalogueSize, known.with_change(old, new))
    _write(tables, new)


def _write(tables: Tables, item: ItemRow) -> None:
    tables.put(item)
    if tables.notes.get(ItemRow) != item.revision:
        tables.note(ItemRow, item.revision)
    if _RECENT not in tables.notes:
        tables.note(_RECENT, (item.revision, {}))
    tables.note(item.item, item, tables.notes[_RECENT][1])


def _existing_row(tables: Tables, item: str) -> ItemRow:
    found = tables.get(ItemRow, item)
    assert found is not None, "the caller has checked that the item exists"
    return found
