"""Items in the inventory's state machine: their fields, stock and revisions."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base import versions
from cartnet.base.limits import (
    CATALOGUE_BYTES_MAX,
    CATALOGUE_ITEMS_MAX,
    REVISIONS_BEHIND_MAX,
    STOCK_MAX,
)
from cartnet.config.shop import rate_of, tax_text
from cartnet.replication.objects.group import version
from cartnet.shop.machines import state
from cartnet.shop.machines.inventory_commands import StagedItem
from cartnet.shop.machines.results import (
    Changes,
    DescribedItem,
    DescribedItems,
    Inventory,
    Item,
    Refusal,
)

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.inventory_commands import ChangeItem, PutItem

INITIAL_ITEMS: Final = (
    Item("A", "Item A", 100, 100),
    Item("B", "Item B", 250, 100),
    Item("C", "Item C", 999, 100),
)
"""The sample items of a new or reset inventory. Prices are in cents."""

FULL: Final = Refusal(
    "too_large", f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items."
)
"""The rejection for a full catalogue in format versions below 5."""

STOCK_TOO_LARGE: Final = Refusal(
    "too_large", f"The stock of an item is at most {STOCK_MAX}."
)
STOCK_TOO_SMALL: Final = Refusal(
    "conflict", "The stock of an item cannot fall below zero."
)

_RECENT: Final = "recent items"
"""The cache key of a pair: a revision, and the items changed since then, by id."""

_ITEM_BYTES: Final = 150
"""An upper bound on an item's encoded size in bytes, without its strings."""

_encode = msgspec.json.Encoder().encode


class Size(NamedTuple):
    """The size of a catalogue.

    :ivar length: An upper bound on the encoded size of its items, in bytes.
    """

    items: int = 0
    length: int = 0

    def with_change(self, old: state.Item | None, new: state.Item | None) -> Size:
        """Return the size after ``old`` is replaced with ``new``."""
        items, length = self
        for item, sign in ((old, -1), (new, 1)):
            if item is not None and not item.removed:
                items += sign
                length += sign * _length(item)
        return Size(items, length)

    @property
    def refusal(self) -> Refusal | None:
        """The rejection for a catalogue of this size, or None if it is within the
        limits.
        """
        if self.items > CATALOGUE_ITEMS_MAX:
            return Refusal(
                "too_large",
                f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items; this would"
                f" make {self.items}.",
            )
        if self.length > CATALOGUE_BYTES_MAX:
            return Refusal(
                "too_large",
                "The names of all items, with their categories and pictures, are too"
                f" long together: {self.length} bytes of {CATALOGUE_BYTES_MAX}.",
            )
        return None


def _length(item: state.Item) -> int:
    texts = (item.item, item.name, item.category, item.picture, item.item_group)
    return _ITEM_BYTES + len(_encode((*texts, item.option)))


# --- Reads ---------------------------------------------------------------------------


def revision(tables: Tables) -> int:
    """Return the log index of the latest change to any item, or 0 if there is none."""
    latest: int | None = tables.notes.get(state.Item)
    if latest is None:
        tables.flush()
        tables.cursor.execute("SELECT COALESCE(MAX(revision), 0) FROM items")
        latest = int(tables.cursor.fetchone()[0])
        tables.note(state.Item, latest)
    return latest


def shown(item: state.Item) -> Item:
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
    )


def items(tables: Tables, *, hidden: bool = True) -> Inventory:
    """Return all items, sorted by id, and the current revision.

    :param hidden: Whether to include hidden items.
    """
    found = tables.select(state.Item, "removed = 0 ORDER BY item")
    listed = [shown(item) for item in found if hidden or not item.hidden]
    return Inventory(revision(tables), tuple(listed))


def changes(
    tables: Tables, from_revision: int | None, *, hidden: bool = True
) -> Changes:
    """Return the changes since ``from_revision``.

    Return the full catalogue if that revision is None, in the future or from before a
    restore. Also do so if more items have changed than a catalogue can hold: removed
    items keep their rows, so the list might not fit in one response.
    """
    latest = revision(tables)
    oldest = max(0, latest - REVISIONS_BEHIND_MAX)
    if from_revision is None or not oldest <= from_revision <= latest:
        return Changes(latest, True, items(tables, hidden=hidden).items, ())
    # Sort here. With ORDER BY, SQLite would scan all items by id.
    changed = sorted(_changed(tables, from_revision), key=lambda item: item.item)
    if len(changed) > CATALOGUE_ITEMS_MAX:
        return Changes(latest, True, items(tables, hidden=hidden).items, ())
    here = [
        item for item in changed if not item.removed and (hidden or not item.hidden)
    ]
    ids = {item.item for item in here}
    return Changes(
        latest,
        False,
        tuple([shown(item) for item in here]),
        tuple([item.item for item in changed if item.item not in ids]),
    )


def _changed(tables: Tables, after: int) -> list[state.Item]:
    """Return the items changed after a revision. Recent changes come from memory."""
    recent = tables.notes.get(_RECENT)
    if recent is None or after < recent[0]:
        return tables.select(state.Item, "revision > ?", after)
    return [item for item in recent[1].values() if item.revision > after]


def find(tables: Tables, item: str) -> Item | None:
    """Return an item, or None if it does not exist or was removed."""
    found = tables.get(state.Item, item)
    return None if found is None or found.removed else shown(found)


def described(tables: Tables, item: Item) -> DescribedItem:
    """Return an item together with its description."""
    said = tables.get(state.Description, item.id)
    return DescribedItem(
        **asdict(item), description=None if said is None else said.text
    )


def listing(tables: Tables, after: str | None, length_max: int) -> DescribedItems:
    """Return up to ``length_max`` bytes of described items, after item ``after``."""
    listed: list[DescribedItem] = []
    length = 0
    rows = tables.select(
        state.Item, "removed = 0 AND item > ? ORDER BY item", after or ""
    )
    for row in rows:
        item = described(tables, shown(row))
        length += len(_encode(item)) + 1
        if length > length_max:
            return DescribedItems(tuple(listed), listed[-1].id)
        listed.append(item)
    return DescribedItems(tuple(listed), None)


def size(tables: Tables) -> Size:
    """Return the current size of the catalogue."""
    known: Size | None = tables.notes.get(Size)
    if known is None:
        known = Size()
        for item in tables.select(state.Item, "removed = 0"):
            known = known.with_change(None, item)
        tables.note(Size, known)
    return known


# --- Writes --------------------------------------------------------------------------


def changed(
    tables: Tables, index: int, command: PutItem | ChangeItem | StagedItem
) -> tuple[state.Item | None, state.Item]:
    """Return an item's row before and after a command, without storing anything.

    Fields that the command omits keep their value, or are empty in a new item. The
    first stock that an id ever gets is its ``initial_stock``; later changes count
    towards ``operator_changes``.
    """
    old = tables.get(state.Item, command.item)
    present = old is not None and not old.removed
    before = old if old is not None and present else None
    blank = state.Item(command.item, "", 0, 0, 0, 0, 0, 0)
    base = before or blank
    stock = base.stock if command.stock is None else command.stock
    assert 0 <= stock <= STOCK_MAX, "form is checked before the log"
    initial, put_in = stock, 0
    if old is not None:
        initial = old.initial_stock
        put_in = old.operator_changes + stock - old.stock
    new = state.Item(
        command.item,
        base.name if command.name is None else command.name,
        base.price if command.price is None else command.price,
        stock,
        0,
        index,
        initial,
        put_in,
        _said(command.category, base.category),
        _said(command.picture, base.picture),
        base.hidden if command.hidden is None else int(command.hidden),
        _rate(command.tax, base.tax),
        _said(command.group, base.item_group),
        _said(command.option, base.option),
    )
    return before, new


def _said(text: str | None, before: str | None) -> str | None:
    """Return a field's new value: None keeps the old one, and an empty string clears
    it.
    """
    return before if text is None else text or None


def _rate(text: str | None, before: str | None) -> str | None:
    return tax_text(rate_of(text)) if text else _said(text, before)


def put(
    tables: Tables,
    index: int,
    command: PutItem | ChangeItem | StagedItem,
    *,
    fits: bool = False,
) -> Refusal | None:
    """Create an item, or update the given fields of an existing one.

    :param skip_size_check: Set by an import, which has already checked its final size.
    """
    old, new = changed(tables, index, command)
    if old is not None and not differs(tables, old, new, command):
        return None
    if not fits and (old is None or _length(new) > _length(old)):
        refusal = _no_room(tables, size(tables).with_change(old, new), old)
        if refusal is not None:
            return refusal
    write(tables, old, new)
    if command.description is not None:
        _describe(tables, command.item, command.description)
    return None


def _no_room(tables: Tables, wanted: Size, old: state.Item | None) -> Refusal | None:
    """Reject a catalogue that is too large for the group's format version."""
    if version(tables) >= versions.DESCRIBED:
        return wanted.refusal
    return FULL if old is None and wanted.items > CATALOGUE_ITEMS_MAX else None


def differs(
    tables: Tables,
    old: state.Item,
    new: state.Item,
    command: PutItem | ChangeItem | StagedItem,
) -> bool:
    """Return whether a command changes an item or its description."""
    if shown(old) != shown(new):
        return True
    if command.description is None:
        return False
    said = tables.get(state.Description, command.item)
    return command.description != ("" if said is None else said.text)


def _describe(tables: Tables, item: str, text: str) -> None:
    """Set an item's description. An empty string deletes it."""
    if text:
        tables.put(state.Description(item, text))
    elif (said := tables.get(state.Description, item)) is not None:
        tables.remove(said)


def set_stock(tables: Tables, index: int, item: Item, stock: int) -> Refusal | None:
    """Set the stock of an existing item, and count the difference as a staff change."""
    if stock < 0:
        return STOCK_TOO_SMALL
    if stock > STOCK_MAX:
        return STOCK_TOO_LARGE
    if stock != item.stock:
        old = _known(tables, item.id)
        put_in = old.operator_changes + stock - old.stock
        _write(
            tables, replace(old, stock=stock, revision=index, operator_changes=put_in)
        )
    return None


def remove(tables: Tables, index: int, item: str) -> None:
    """Mark an item as removed, and write its stock off as a staff change."""
    old = _known(tables, item)
    gone = replace(
        old,
        removed=1,
        revision=index,
        operator_changes=old.operator_changes - old.stock,
        stock=0,
    )
    write(tables, old, gone)
    _describe(tables, item, "")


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
            again = initial[item]
            put(
                tables,
                index,
                StagedItem(item, again.name, again.price, again.stock),
            )


def sell(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Deduct sold units from stock. The caller has checked that there are enough."""
    for item, quantity in lines:
        old = _known(tables, item)
        assert old.stock >= quantity, "nothing is sold that is not there (S7)"
        _write(tables, replace(old, stock=old.stock - quantity, revision=index))


def take_back(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Put sold units back into stock.

    Units that exceed ``STOCK_MAX``, or whose item was removed, are written off as a
    staff change (S7).
    """
    for item, quantity in lines:
        old = _known(tables, item)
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


def write(tables: Tables, old: state.Item | None, new: state.Item) -> None:
    """Store an item's new row, and update the cached size of the catalogue."""
    known: Size | None = tables.notes.get(Size)
    if known is not None:
        tables.note(Size, known.with_change(old, new))
    _write(tables, new)


def _write(tables: Tables, item: state.Item) -> None:
    tables.put(item)
    if tables.notes.get(state.Item) != item.revision:
        tables.note(state.Item, item.revision)
    if _RECENT not in tables.notes:
        tables.note(_RECENT, (item.revision, {}))
    tables.note(item.item, item, tables.notes[_RECENT][1])


def _known(tables: Tables, item: str) -> state.Item:
    found = tables.get(state.Item, item)
    assert found is not None, "it has just been found"
    return found
