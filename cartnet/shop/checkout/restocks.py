"""Puts allocated units back into stock, in the inventory's state machine.

Each restock is recorded, so a repeated request changes nothing. When refunds or a
cancellation have restocked all of an order's units, the order no longer counts as a use
of its discount code. After an exchange, the shard says when that is so.
"""

from collections import Counter
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout.commands import Restock
from cartnet.shop.checkout.exchange_restocks import WHOLE_ORDER, record_restock
from cartnet.shop.checkout.tables import AllocationRow, PartialRestockRow, RestockRow
from cartnet.shop.checkout.units import to_rows, units_of
from cartnet.shop.discounts import once
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.machines.results import NoResult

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
    time = group.to_wall_time(tables, now)
    if command.refund is None:
        return _restock_order(tables, index, time, allocation)
    return _restock_refund(tables, index, time, allocation, command)


def _restock_order(
    tables: Tables, index: int, time: int, allocation: AllocationRow
) -> NoResult | CommandRejected:
    order = allocation.group_id, allocation.order_index
    if tables.get(RestockRow, order) is not None:
        return NoResult()
    if allocation.restocked_units:
        return ALREADY_RESTOCKED
    returning = record_restock(tables, allocation, WHOLE_ORDER, units_of(allocation))
    tables.add(RestockRow(*order, time))
    catalogue.restock(tables, index, returning.items())
    _return_code(tables, allocation)
    return NoResult()


def _restock_refund(
    tables: Tables,
    index: int,
    time: int,
    allocation: AllocationRow,
    command: Restock,
) -> NoResult | CommandRejected:
    order, refund = (allocation.group_id, allocation.order_index), command.refund
    assert refund is not None, "the caller restocks whole orders otherwise"
    units = Counter({line.item: line.quantity for line in command.lines or ()})
    if tables.get(PartialRestockRow, (*order, refund)) is not None:
        return NoResult()
    allocated = units_of(allocation)
    if not units <= allocated:
        return NOT_ALLOCATED
    restocked_units = allocation.restocked_units + units.total()
    if tables.get(RestockRow, order) or restocked_units > allocated.total():
        return ALREADY_RESTOCKED
    returning = record_restock(tables, allocation, refund, units)
    returns_code = int(command.returns_code)
    tables.add(PartialRestockRow(*order, refund, time, returns_code, to_rows(units)))
    allocation = replace(allocation, restocked_units=restocked_units)
    tables.put(allocation)
    catalogue.restock(tables, index, sorted(returning.items()))
    if returns_code or restocked_units == allocated.total():
        _return_code(tables, allocation)
    return NoResult()


def _return_code(tables: Tables, allocation: AllocationRow) -> None:
    if allocation.discount_code is not None:
        order = allocation.group_id, allocation.order_index
        once.give_back(tables, allocation.discount_code, *order)
        discounts.count_use(tables, allocation.discount_code, -1)
        tables.put(replace(allocation, discount_code=None))
