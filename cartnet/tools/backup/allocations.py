"""Corrects the stock allocations in a copy of the inventory, to match the shards.

Stock stays conserved throughout (guarantee S7). A correction that takes units from
stock is returned as a :class:`Withdrawal`, and is carried out after all restocks, so
that the restocked units are available to it.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.commands import RequestedLine, Restock
from cartnet.shop.checkout.tables import (
    AllocationLineRow,
    AllocationRow,
    PartialRestockRow,
    RestockRow,
)
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.orders import events as order_events
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.shop.checkout.tables import UnitsRow
    from cartnet.shop.orders.tables import OrderRow
    from cartnet.shop.refunds.results import RefundedLine
    from cartnet.tools.backup.working_copy import GroupCopy

    Lines = Iterable[AllocationLineRow | RequestedLine | UnitsRow | RefundedLine]

_OF_ORDER: Final = "group_id = ? AND order_index = ?"

_UNUSED_REFUND_ID: Final = 0
"""An id that no refund has, because log indexes start at 1."""


class Withdrawal(NamedTuple):
    """Units that have to be taken from stock, with the reason to show to the user."""

    units: Counter[str]
    note: str


def undo_allocation(inventory: GroupCopy, allocation: AllocationRow) -> None:
    """Put an order's remaining units back into stock, and delete its allocation."""
    objects, order = inventory.objects, (allocation.group_id, allocation.order_index)
    whole = objects.get(RestockRow, order)
    if whole is not None:
        objects.remove(whole)
    else:
        left = _units(allocation.lines)
        for restock in objects.select(PartialRestockRow, _OF_ORDER, *order):
            left -= _units(restock.lines)
        lines = tuple(RequestedLine(*line) for line in left.items())
        inventory.apply(Restock(*order, _UNUSED_REFUND_ID, lines))
    for restock in objects.select(PartialRestockRow, _OF_ORDER, *order):
        objects.remove(restock)
    objects.remove(allocation)


def undo_restock(
    inventory: GroupCopy, restock: RestockRow | PartialRestockRow
) -> Withdrawal:
    """Delete a restock that the order's shard has no record of.

    Return the units that must therefore be taken from stock again. The refund that
    caused the restock is not recreated. The inventory does not know its amount, and a
    new refund could pay the customer a second time.
    """
    objects = inventory.objects
    allocation = objects.get(AllocationRow, (restock.group_id, restock.order_index))
    assert allocation is not None, "only allocated orders are restocked"
    if isinstance(restock, RestockRow):
        lines: Lines = allocation.lines
        lost = "its cancellation"
    else:
        lines = restock.lines
        lost = f"the refund of {describe_lines(lines)}"
        restocked_units = allocation.restocked_units - _units(lines).total()
        allocation = replace(allocation, restocked_units=restocked_units)
    objects.remove(restock)
    objects.put(replace(allocation, discount_code=_code_of(allocation.breakdown)))
    return Withdrawal(
        _units(lines),
        f"{describe(allocation)} has lost {lost}: those items are taken from stock"
        " again; check whether the customer was already refunded",
    )


def reallocate(
    inventory: GroupCopy, shard: GroupCopy, shard_id: str, order: OrderRow
) -> Withdrawal:
    """Allocate an order's stock again, on the terms on which it was sold.

    The caller must restock any units that the order's refunds have returned.
    """
    objects = inventory.objects
    allocation = _allocation_for(shard_id, order)
    for line in allocation.lines:
        if view.get(objects, line.item) is None:
            removed = ItemRow(
                line.item,
                line.name,
                line.price,
                stock=0,
                removed=1,
                revision=inventory.index,
                initial_stock=0,
                operator_changes=0,
            )
            catalogue.write(objects, None, removed)
    if _is_restocked_in_full(shard, order):
        objects.add(replace(allocation, discount_code=None))
        objects.add(RestockRow(shard_id, order.log_index, allocation.taken_at))
        note = f"{describe(allocation)} is cancelled: its items stay in stock"
        return Withdrawal(Counter(), note)
    objects.add(allocation)
    note = f"{describe(allocation)} is kept: its items are taken from stock again"
    return Withdrawal(_units(allocation.lines), note)


def _is_restocked_in_full(shard: GroupCopy, order: OrderRow) -> bool:
    """Return whether an order was cancelled, with no refund up to that point.

    Such a cancellation returns all units to stock. If the order already had a refund,
    its units are restocked refund by refund instead.
    """
    changes = order_events.changes(shard.objects, order, None)
    for count, change in enumerate(changes, 1):
        if change.what == "cancelled":
            refunds, _ = history.after_changes(shard.objects, order, changes[:count])
            return not refunds
    return False


def _allocation_for(shard_id: str, order: OrderRow) -> AllocationRow:
    assert order.placed_at is not None, "only placed orders are reallocated"
    assert order.total is not None
    lines = tuple(
        AllocationLineRow(
            position,
            line.item,
            line.name or "",
            line.quantity,
            line.price or 0,
            line.preorder_date,
        )
        for position, line in enumerate(order.lines)
    )
    return AllocationRow(
        shard_id,
        order.log_index,
        order.total,
        order.placed_at,
        order.number,
        order.shipping,
        order.tax,
        order.breakdown,
        _code_of(order.breakdown),
        lines=lines,
    )


def withdraw(inventory: GroupCopy, withdrawal: Withdrawal) -> str:
    """Take units from stock, and return the note for the user.

    If too few units are in stock, the shortfall is recorded as stock added by staff.
    If the item's stock is not tracked, the whole quantity is recorded that way, as it
    is in an ordinary sale.
    """
    objects, note = inventory.objects, withdrawal.note
    inventory.index += 1
    for item_id, quantity in withdrawal.units.items():
        item = view.get(objects, item_id)
        assert item is not None, "an allocated item keeps its row"
        added = max(0, quantity - item.stock) if item.track_stock else quantity
        updated = replace(
            item,
            stock=item.stock + added - quantity,
            operator_changes=item.operator_changes + added,
            revision=inventory.index,
        )
        catalogue.write(objects, item, updated)
        if added and item.track_stock:
            note += f"; the stock was short by {added} x {item_id}"
    return note


def recount_codes(inventory: GroupCopy) -> list[str]:
    """Recount each discount code's uses from the stock allocations.

    Return a note on each code that orders have used but that the copy lacks. Such a
    code is stored as a removed code, so that its uses still count if staff create it
    again.
    """
    objects = inventory.objects
    objects.flush()
    inventory.cursor.execute(
        "SELECT discount_code, COUNT(*) FROM takings WHERE discount_code IS NOT NULL"
        " GROUP BY discount_code ORDER BY discount_code"
    )
    lost = dict(inventory.cursor.fetchall())
    for row in objects.select(DiscountRow, "TRUE"):
        objects.put(replace(row, used=lost.pop(row.code, 0)))
    for code, used in lost.items():
        objects.add(DiscountRow(code, None, None, 0, None, None, None, None, used, 1))
    return [
        f"the discount code {code} is lost: create it again if it is still needed"
        for code in lost
    ]


def _code_of(encoded_breakdown: str | None) -> str | None:
    breakdown = decode_breakdown(encoded_breakdown)
    return None if breakdown is None else breakdown.discount_code


def _units(lines: Lines) -> Counter[str]:
    return Counter({line.item: line.quantity for line in lines})


def describe(allocation: AllocationRow) -> str:
    """Name an order for the user, with its number and lines."""
    number = "" if allocation.number is None else f"number {allocation.number}: "
    lines = describe_lines(allocation.lines)
    return f"order {allocation.group_id}-{allocation.order_index} ({number}{lines})"


def describe_lines(lines: Lines) -> str:
    return ", ".join(f"{line.quantity} x {line.item}" for line in lines)
