"""The inventory's items: what there is, how much of it, and when it last changed."""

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
"""What a fresh inventory holds, and a reset one again; prices in cents."""

FULL: Final = Refusal(
    "too_large", f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items."
)
"""So releases before 0.4.0 say it."""

STOCK_TOO_LARGE: Final = Refusal(
    "too_large", f"The stock of an item is at most {STOCK_MAX}."
)
STOCK_TOO_SMALL: Final = Refusal(
    "conflict", "The stock of an item cannot fall below zero."
)

_RECENT: Final = "recent items"
"""The note of a revision, and of all items that have changed after it, by id."""

_ITEM_BYTES: Final = 150
"""What an item takes of a line at most, besides its texts."""

_encode = msgspec.json.Encoder().encode


class Size(NamedTuple):
    """How large a catalogue is.

    :ivar length: how many bytes of a line its items take at most.
    """

    items: int = 0
    length: int = 0

    def with_change(self, old: state.Item | None, new: state.Item | None) -> Size:
        """Return it with one item in another's place."""
        items, length = self
        for item, sign in ((old, -1), (new, 1)):
            if item is not None and not item.removed:
                items += sign
                length += sign * _length(item)
        return Size(items, length)

    @property
    def refusal(self) -> Refusal | None:
        """Why no catalogue may be that large, if it may not."""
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
    """Return the log index of the last change of any item; 0 before the first."""
    latest: int | None = tables.notes.get(state.Item)
    if latest is None:
        tables.flush()
        tables.cursor.execute("SELECT COALESCE(MAX(revision), 0) FROM items")
        latest = int(tables.cursor.fetchone()[0])
        tables.note(state.Item, latest)
    return latest


def shown(item: state.Item) -> Item:
    """Return an item as everybody gets it."""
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
    """Return all items by id, and their revision.

    :param hidden: whether those are among them that only the staff sees.
    """
    found = tables.select(state.Item, "removed = 0 ORDER BY item")
    listed = [shown(item) for item in found if hidden or not item.hidden]
    return Inventory(revision(tables), tuple(listed))


def changes(
    tables: Tables, from_revision: int | None, *, hidden: bool = True
) -> Changes:
    """Return what someone with the items of ``from_revision`` lacks.

    Everything (``full``) where that is ``None``, lies ahead or before a restore, or
    where more has come and gone since than a catalogue holds: removed items stay as
    rows, and all of them might not fit a line.
    """
    latest = revision(tables)
    oldest = max(0, latest - REVISIONS_BEHIND_MAX)
    if from_revision is None or not oldest <= from_revision <= latest:
        return Changes(latest, True, items(tables, hidden=hidden).items, ())
    # Sorted here, or SQLite would go through all items in the order of their ids.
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
    """Return the items of later revisions: from memory, for watchers that keep up."""
    recent = tables.notes.get(_RECENT)
    if recent is None or after < recent[0]:
        return tables.select(state.Item, "revision > ?", after)
    return [item for item in recent[1].values() if item.revision > after]


def find(tables: Tables, item: str) -> Item | None:
    """Return the item, or ``None`` where there is none (any more)."""
    found = tables.get(state.Item, item)
    return None if found is None or found.removed else shown(found)


def described(tables: Tables, item: Item) -> DescribedItem:
    """Return an item with what its page says of it."""
    said = tables.get(state.Description, item.id)
    return DescribedItem(
        **asdict(item), description=None if said is None else said.text
    )


def listing(tables: Tables, after: str | None, length_max: int) -> DescribedItems:
    """Return the items after one with all that is known of them, as far as they fit."""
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
    """Return how large the catalogue is."""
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
    """Return the item that a command is about, as it is and as it will be.

    What the command does not say stays, and is empty where the item is new. Its first
    stock ever is its initial one, the rest are the operator's changes.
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
    """Nothing is said: as before; an empty text takes it away."""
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
    """Make an item, or set what is said of the one there is.

    :param fits: there is room for it, once all that comes with it is done.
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
    """Refuse what is too much, as all replicas of the group's version do."""
    if version(tables) >= versions.DESCRIBED:
        return wanted.refusal
    return FULL if old is None and wanted.items > CATALOGUE_ITEMS_MAX else None


def differs(
    tables: Tables,
    old: state.Item,
    new: state.Item,
    command: PutItem | ChangeItem | StagedItem,
) -> bool:
    """Say whether a command changes an item, or what its page says."""
    if shown(old) != shown(new):
        return True
    if command.description is None:
        return False
    said = tables.get(state.Description, command.item)
    return command.description != ("" if said is None else said.text)


def _describe(tables: Tables, item: str, text: str) -> None:
    """Set what an item's page says of it; an empty text is none."""
    if text:
        tables.put(state.Description(item, text))
    elif (said := tables.get(state.Description, item)) is not None:
        tables.remove(said)


def set_stock(tables: Tables, index: int, item: Item, stock: int) -> Refusal | None:
    """Set the stock of an item, as just found, for the operator."""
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
    """Take an item out of the catalogue; what was in stock is the operator's change."""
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
    """Go back to the initial items; others are removed."""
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
    """Take items out of stock, which is known to have them."""
    for item, quantity in lines:
        old = _known(tables, item)
        assert old.stock >= quantity, "nothing is sold that is not there (S7)"
        _write(tables, replace(old, stock=old.stock - quantity, revision=index))


def take_back(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Put what was sold back into stock.

    What there is no room for, or no item any more, is the operator's change (S7).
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
    """Put an item in place of what it was."""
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
