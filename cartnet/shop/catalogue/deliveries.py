"""Adds the units of a delivery to the stock, and remembers them for a day.

Unlike other imports, a delivery does harm if it is repeated. The shop remembers each
line instead of the whole file, so it also recognises a file that was saved again or
partly corrected. One log entry checks the lines, adds them and records them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Final

import msgspec
from msgspec import Meta

from cartnet.base import versions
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

if TYPE_CHECKING:
    from collections.abc import Mapping

DELIVERY_ITEMS_MAX: Final = 1_000
"""The most items whose stock one delivery changes."""

DELIVERY_KEPT_SECONDS: Final = 24 * 3600
"""The time for which the shop recognises a line of a delivery that it has added."""

_ALREADY_ADDED: Final = CommandRejected(
    "conflict",
    "Some of these quantities were already added within the last day. If this is a new"
    " delivery, set add_again to the highest times that find_delivered_lines returns.",
    {"reason": "already_added"},
)

_Quantities = Annotated[
    dict[ItemId, QuantityChange],
    Meta(
        min_length=1,
        max_length=DELIVERY_ITEMS_MAX,
        description=f"an object of 1 to {DELIVERY_ITEMS_MAX} item ids, each with the"
        " number of units to add",
    ),
]


@stored("delivered_lines", "line")
class DeliveredLineRow(msgspec.Struct, frozen=True, gc=False):
    """The stored form of a :class:`DeliveredLine` (format version 15).

    :ivar line: The quantity, a space and the item's id.
    """

    line: str
    item: str
    batch: str
    times: int
    added_at: int


class DeliveredLine(msgspec.Struct, frozen=True):
    """The latest delivery that added the requested quantity to an item.

    :ivar batch: The id of that delivery.
    :ivar times: The value of ``add_again`` that adds the quantity once more.
    :ivar added_at: The time of that delivery, in Unix seconds.
    """

    item: str
    batch: str
    times: int
    added_at: int


class DeliveredLines(msgspec.Struct, frozen=True):
    """Those of the requested lines that were added within the last day."""

    lines: tuple[DeliveredLine, ...]


class AddDelivery(KeyedCommand, frozen=True, tag="add_delivery"):
    """Add units to the stock of several items atomically.

    Its ``batch`` makes it safe to repeat, so it stores no idempotency key.
    """

    call = "add_delivery"
    since = versions.V15
    locks = CHANGES_ANY_ITEM

    batch: str
    quantities: dict[str, int]
    add_again: int = 0
    by: str | None = None


def _line(item: str, quantity: int) -> str:
    return f"{quantity} {item}"


def _recent_rows(
    tables: Tables, now: int, quantities: Mapping[str, int]
) -> list[DeliveredLineRow]:
    lines = [_line(item, quantity) for item, quantity in quantities.items()]
    tables.load(DeliveredLineRow, lines)
    rows = (tables.get(DeliveredLineRow, line) for line in lines)
    return [row for row in rows if row and row.added_at > now - DELIVERY_KEPT_SECONDS]


def find(tables: Tables, now: int, quantities: Mapping[str, int]) -> DeliveredLines:
    """Return those of the lines that were added within the last day."""
    return DeliveredLines(
        tuple(
            DeliveredLine(
                row.item, row.batch, row.times, group.to_wall_time(tables, row.added_at)
            )
            for row in _recent_rows(tables, group.time_at(tables, now), quantities)
        )
    )


def _add(
    tables: Tables, index: int, now: int, command: AddDelivery
) -> CommandRejected | None:
    quantities = dict(sorted(command.quantities.items()))
    recent = _recent_rows(tables, now, quantities)
    has_new_lines = len(recent) < len(quantities)
    if not has_new_lines and any(row.batch == command.batch for row in recent):
        return None
    times = max((row.times for row in recent), default=0)
    if times > command.add_again:
        return _ALREADY_ADDED
    rows = {row.item: row for row in view.get_many(tables, list(quantities))}
    for item in quantities:
        if item not in rows:
            message = f"There is no item {item}. It may have been removed."
            return CommandRejected("not_found", message, {"item": item})
    _forget_old_lines(tables, now)
    # Every line gets more than ``add_again``, so that one consent is used only once.
    times = command.add_again + 1
    for item, quantity in quantities.items():
        stock = min(max(rows[item].stock + quantity, 0), STOCK_MAX)
        present = catalogue.to_response(rows[item], None)
        catalogue.set_stock(tables, index, present, stock)
        line = _line(item, quantity)
        tables.put(DeliveredLineRow(line, item, command.batch, times, now))
    return None


def _forget_old_lines(tables: Tables, now: int) -> None:
    """Delete as many expired lines as one delivery can add."""
    condition = "added_at <= ? ORDER BY line LIMIT ?"
    oldest = now - DELIVERY_KEPT_SECONDS
    for row in tables.select(DeliveredLineRow, condition, oldest, DELIVERY_ITEMS_MAX):
        tables.remove(row)


INVENTORY: Final = Part((DeliveredLineRow,), (_add,))


class FindDeliveredLinesArgs(Arguments, frozen=True):
    quantities: _Quantities


class AddDeliveryArgs(Arguments, frozen=True):
    """The arguments of ``add_delivery``.

    :ivar batch: An id of your choice. Repeating the call with it changes nothing.
    :ivar quantities: A negative number takes units out of stock, down to 0.
    :ivar add_again: To add lines once more, the highest ``times`` that
        ``find_delivered_lines`` returns for them.
    """

    batch: Logged[Batch]
    quantities: _Quantities
    add_again: Stock = 0
    by: Trusted[SingleLine] | None = None


FIND_DELIVERED_LINES: Final = Call(
    "find_delivered_lines",
    FindDeliveredLinesArgs,
    "staff",
    "Find the items to which a delivery has added the same quantity within the last"
    " day",
    DeliveredLines,
    http="POST /deliveries/find",
    right="catalogue",
    is_large=True,
    group="inventory",
    since=versions.V15,
)

ADD_DELIVERY: Final = Call(
    "add_delivery",
    AddDeliveryArgs,
    "staff",
    "Add units to the stock of several items atomically. It fails with `conflict` if"
    " another delivery has added the same quantity to one of them within the last day",
    http="POST /deliveries",
    errors=("not_found", "conflict"),
    right="catalogue",
    group="inventory",
    command=AddDelivery,
)

CALLS: Final = (FIND_DELIVERED_LINES, ADD_DELIVERY)
