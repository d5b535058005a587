"""Puts allocated units back into stock, in the inventory's state machine.

Each restock is recorded, so a repeated request changes nothing. When all of an order's
units are back, the order no longer counts as a use of its discount code.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout.tables import (
    AllocationRow,
    PartialRestockRow,
    RestockedLineRow,
    RestockRow,
)
from cartnet.shop.discounts import once
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.machines.results import NoResult

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.checkout.commands import Restock

NOT_ALLOCATED: Final = CommandRejected(
    "conflict",
    "No stock was ever allocated to this order: the inventory's files are an "
    "outdated copy.",
)
ALREADY_RESTOCKED: Final = CommandRejected(
    "conflict",
    "These units of the order are back in stock already: the shard's files are an "
    "outdated copy.",
)


def restock(
    tables: Tables, index: int, now: int, command: Restock
) -> NoResult | CommandRejected:
    """Put an order's or a refund's lines back into stock, unless that has been done."""
    order = command.group_id, command.index
    allocation = tables.get(AllocationRow, order)
    if allocation is None:
        return NOT_ALLOCATED
    allocated = {line.item: line.quantity for line in allocation.lines}
    is_restocked = tables.get(RestockRow, order) is not None
    time = group.to_wall_time(tables, now)
    if command.refund is None:
        if is_restocked:
            return NoResult()
        if allocation.restocked_units:
            return ALREADY_RESTOCKED
        tables.add(RestockRow(*order, time))
        catalogue.restock(tables, index, allocated.items())
        _return_code(tables, allocation)
        return NoResult()

    if tables.get(PartialRestockRow, (*order, command.refund)) is not None:
        return NoResult()
    units = sorted([(line.item, line.quantity) for line in command.lines or ()])
    if any(quantity > allocated.get(item, 0) for item, quantity in units):
        return NOT_ALLOCATED
    restocked_units = allocation.restocked_units + sum([count for _, count in units])
    if is_restocked or restocked_units > sum(allocated.values()):
        return ALREADY_RESTOCKED
    lines = tuple([RestockedLineRow(*line) for line in units])
    tables.add(PartialRestockRow(*order, command.refund, time, lines))
    allocation = replace(allocation, restocked_units=restocked_units)
    tables.put(allocation)
    catalogue.restock(tables, index, units)
    if restocked_units == sum(allocated.values()):
        _return_code(tables, allocation)
    return NoResult()


def _return_code(tables: Tables, allocation: AllocationRow) -> None:
    if allocation.discount_code is not None:
        order = allocation.group_id, allocation.order_index
        once.give_back(tables, allocation.discount_code, *order)
        discounts.count_use(tables, allocation.discount_code, -1)
        tables.put(replace(allocation, discount_code=None))
