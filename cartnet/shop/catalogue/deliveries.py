"""Adds the units of a delivery to the stock, and remembers them for a day.

Unlike other imports, a delivery does harm if it is repeated. The shop remembers what
each item got instead of the whole file, so it also recognises a file that was saved
again or corrected. One log entry checks the lines, adds them and records them.
"""

from collections.abc import Collection
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from cartnet.base.limits import STOCK_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Batch,
    ItemId,
    QuantityChange,
    SingleLine,
    Stock,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.commands import CHANGES_ANY_ITEM
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.machine import Part

DELIVERY_ITEMS_MAX: Final = 1_000
"""The most items whose stock one delivery changes."""

DELIVERY_KEPT_SECONDS: Final = 24 * 3600
"""The time for which the shop recognises a delivery that it has added."""

_LINES_KEPT: Final = 5
"""The most deliveries that the shop remembers for one item."""

_ALREADY_ADDED: Final = CommandRejected(
    "conflict",
    "Stock was already added to some of these items within the last day. If this is a"
    " new delivery, set add_again to the times that find_delivered_lines returns.",
    {"reason": "already_added"},
)

_NOTHING_TO_CORRECT: Final = CommandRejected(
    "conflict", "This batch has added to none of these items within the last day."
)

_IN_OTHER_BATCH: Final = CommandRejected(
    "conflict",
    "Some of these items have had a delivery within the last day, but not from this"
    " batch. Leave them out of the correction.",
)

_Items = Annotated[
    tuple[ItemId, ...],
    Meta(
        min_length=1,
        max_length=DELIVERY_ITEMS_MAX,
        description=f"a list of 1 to {DELIVERY_ITEMS_MAX} item ids",
    ),
]
_Quantities = Annotated[
    dict[ItemId, QuantityChange],
    Meta(
        min_length=1,
        max_length=DELIVERY_ITEMS_MAX,
        description=f"an object of 1 to {DELIVERY_ITEMS_MAX} item ids, each with the"
        " number of units to add",
    ),
]


class _Line(msgspec.Struct, frozen=True, array_like=True):
    """The stored form of a :class:`DeliveredLine`."""

    batch: str
    quantity: int
    added: int
    added_at: int


@stored("delivered_items", "item")
class DeliveredItemRow(msgspec.Struct, frozen=True, gc=False):
    """An item's latest deliveries (format version 15).

    :ivar history: A JSON list of :class:`_Line`, with the latest first.
    :ivar times: The value of ``add_again`` that allows a further delivery.
    :ivar added_at: The time of the latest line.
    """

    item: str
    history: str
    times: int
    added_at: int


class DeliveredLine(msgspec.Struct, frozen=True):
    """The units that one delivery has added to one item.

    :ivar batch: The id of that delivery.
    :ivar added: The change of the stock. It is ``quantity``, unless the stock ran out.
    :ivar age: The seconds since that delivery was added or corrected.
    """

    item: str
    batch: str
    quantity: int
    added: int
    age: int


class DeliveredLines(msgspec.Struct, frozen=True):
    """The last day's deliveries of some items.

    :ivar lines: At most five for each item, with its latest first.
    :ivar times: The value of ``add_again`` that allows a further delivery of the items.
    """

    lines: tuple[DeliveredLine, ...] = ()
    times: int = 0


class AddDelivery(KeyedCommand, frozen=True, tag="add_delivery"):
    """Add units to the stock of several items atomically.

    Its ``batch`` makes it safe to repeat, so it stores no idempotency key.
    """

    call = "add_delivery"
    locks = CHANGES_ANY_ITEM

    batch: str
    quantities: dict[str, int]
    add_again: int = 0
    correct: bool = False
    by: str | None = None


def _recent_rows(
    tables: Tables, now: int, items: Collection[str]
) -> dict[str, DeliveredItemRow]:
    tables.load(DeliveredItemRow, list(items))
    rows = (tables.get(DeliveredItemRow, item) for item in items)
    oldest = now - DELIVERY_KEPT_SECONDS
    return {row.item: row for row in rows if row and row.added_at > oldest}


def _recent_lines(row: DeliveredItemRow | None, now: int) -> list[_Line]:
    lines = msgspec.json.decode(row.history, type=list[_Line]) if row else []
    return [line for line in lines if line.added_at > now - DELIVERY_KEPT_SECONDS]


def find(tables: Tables, now: int, items: Collection[str]) -> DeliveredLines:
    """Return the last day's deliveries of some items."""
    now = group.time_at(tables, now)
    rows = _recent_rows(tables, now, items).values()
    lines = tuple(
        DeliveredLine(
            row.item, line.batch, line.quantity, line.added, max(now - line.added_at, 0)
        )
        for row in rows
        for line in _recent_lines(row, now)
    )
    return DeliveredLines(lines, max((row.times for row in rows), default=0))


def units_to_add(quantity: int, earlier: _Line | DeliveredLine | None) -> int:
    """Return the change of stock for a quantity, which may correct an earlier line."""
    if earlier is None:
        return quantity
    return 0 if quantity == earlier.quantity else quantity - earlier.added


def _add(
    tables: Tables, index: int, now: int, command: AddDelivery
) -> CommandRejected | None:
    quantities = dict(sorted(command.quantities.items()))
    recent = _recent_rows(tables, now, quantities)
    lines = {item: _recent_lines(recent.get(item), now) for item in quantities}
    own = {
        item: line
        for item in quantities
        for line in lines[item]
        if line.batch == command.batch
    }
    if {item: line.quantity for item, line in own.items()} == quantities:
        return None
    if command.correct and not own:
        return _NOTHING_TO_CORRECT
    if command.correct and recent.keys() - own.keys():
        return _IN_OTHER_BATCH
    times = max((row.times for row in recent.values()), default=0)
    if not command.correct:
        if times > command.add_again:
            return _ALREADY_ADDED
        # Every item gets more than ``add_again``, so that a consent is used only once.
        own, times = {}, command.add_again + 1
    rows = {row.item: row for row in view.get_many(tables, list(quantities))}
    for item in quantities:
        if item not in rows:
            message = f"There is no item {item}. It may have been removed."
            return CommandRejected("not_found", message, {"item": item})
    _forget_old_rows(tables, now)
    for item, quantity in quantities.items():
        earlier, before = own.get(item), rows[item].stock
        stock = min(max(before + units_to_add(quantity, earlier), 0), STOCK_MAX)
        present = catalogue.to_response(rows[item], None)
        catalogue.set_stock(tables, index, present, stock)
        added = (earlier.added if earlier else 0) + stock - before
        others = [line for line in lines[item] if line.batch != command.batch]
        kept = [_Line(command.batch, quantity, added, now), *others][:_LINES_KEPT]
        encoded = msgspec.json.encode(kept).decode()
        tables.put(DeliveredItemRow(item, encoded, times, now))
    return None


def _forget_old_rows(tables: Tables, now: int) -> None:
    """Delete as many expired rows as one delivery can add."""
    condition = "added_at <= ? ORDER BY item LIMIT ?"
    oldest = now - DELIVERY_KEPT_SECONDS
    for row in tables.select(DeliveredItemRow, condition, oldest, DELIVERY_ITEMS_MAX):
        tables.remove(row)


INVENTORY: Final = Part((DeliveredItemRow,), (_add,))


class FindDeliveredLinesArgs(Arguments, frozen=True):
    items: _Items


class AddDeliveryArgs(Arguments, frozen=True):
    """The arguments of ``add_delivery``.

    :ivar batch: An id of your choice. Repeating the call with it changes nothing.
    :ivar quantities: A negative number takes units out of stock, down to 0.
    :ivar add_again: For a further delivery of an item within a day, the ``times`` that
        ``find_delivered_lines`` returns for this delivery's items.
    :ivar correct: Whether the quantities replace those that ``batch`` has added within
        the last day. Each item then gets only the difference.
    """

    batch: Logged[Batch]
    quantities: _Quantities
    add_again: Stock = 0
    correct: bool = False
    by: Trusted[SingleLine] | None = None


FIND_DELIVERED_LINES: Final = Call(
    "find_delivered_lines",
    FindDeliveredLinesArgs,
    "staff",
    "Find what deliveries have added to some items within the last day",
    DeliveredLines,
    http="POST /deliveries/find",
    right="catalogue",
    is_large=True,
    group="inventory",
)

ADD_DELIVERY: Final = Call(
    "add_delivery",
    AddDeliveryArgs,
    "staff",
    "Add units to the stock of several items atomically. It fails with `conflict` if"
    " one of them has had another delivery within the last day",
    http="POST /deliveries",
    errors=("not_found", "conflict"),
    right="catalogue",
    group="inventory",
    command=AddDelivery,
)

CALLS: Final = (FIND_DELIVERED_LINES, ADD_DELIVERY)
