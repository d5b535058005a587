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
from cartnet.shop.checkout.exchange_restocks import units_left
from cartnet.shop.checkout.tables import (
    AllocationLineRow,
    AllocationRow,
    ExchangeRestockRow,
    PartialRestockRow,
    RestockRow,
    StockSwapRow,
)
from cartnet.shop.checkout.units import sum_rows, units_of
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.swap_history.reads import (
    decode_swaps,
    done_swaps,
    first_lines,
    lines_before,
)
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history
from cartnet.shop.refunds.restocks import decode_plan
from cartnet.shop.swaps.commands import RequestedSwap, Swapped, SwappedItem, SwapStock
from cartnet.shop.swaps.stock import store_decision

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from cartnet.shop.orders.swap_history.tables import OrderSwapRow
    from cartnet.shop.orders.tables import OrderRow
    from cartnet.shop.refunds.results import RefundedLine
    from cartnet.tools.backup.working_copy import GroupCopy

OF_ORDER: Final = "group_id = ? AND order_index = ?"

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
        left = units_left(objects, allocation)
        lines = tuple(RequestedLine(*line) for line in left.items())
        inventory.apply(Restock(*order, _UNUSED_REFUND_ID, lines))
    for kind in (PartialRestockRow, StockSwapRow, ExchangeRestockRow):
        for row in objects.select(kind, OF_ORDER, *order):
            objects.remove(row)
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
        units = units_of(allocation)
        lost = "its cancellation"
    else:
        units = sum_rows(restock.lines)
        lost = f"the refund of {describe_units(units) or 'exchanged units'}"
        if restock.refund == restock.order_index:
            lost = "its cancellation"
        restocked_units = allocation.restocked_units - units.total()
        allocation = replace(allocation, restocked_units=restocked_units)
    objects.remove(restock)
    objects.put(replace(allocation, discount_code=_code_of(allocation.breakdown)))
    return Withdrawal(
        units,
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
    first = _allocation_for(shard, shard_id, order)
    for line in first.lines:
        _ensure_item(inventory, line.item, line.name, line.price)
    objects.add(first)
    for swap in done_swaps(shard.objects, order):
        record_swap(inventory, shard_id, swap)
    allocation = objects.get(AllocationRow, (shard_id, order.log_index))
    assert allocation is not None, "it was just added"
    if is_restocked_in_full(shard, order):
        objects.put(replace(allocation, discount_code=None))
        objects.add(RestockRow(shard_id, order.log_index, allocation.taken_at))
        note = f"{describe(allocation)} is cancelled: its items stay in stock"
        return Withdrawal(Counter(), note)
    note = f"{describe(allocation)} is kept: its items are taken from stock again"
    return Withdrawal(units_of(allocation), note)


def record_swap(
    inventory: GroupCopy, shard_id: str, swap: OrderSwapRow
) -> Counter[str]:
    """Add a swap that is done to its order's allocation, without any check.

    Return the units that it took from stock, which are negative for the old items. The
    caller must move them.
    """
    prices = {line.item: line.price or 0 for line in lines_before(swap)}
    items = {}
    for each in decode_swaps(swap.swaps):
        _ensure_item(inventory, each.to, each.to_name, prices[each.item])
        items[each.to] = SwappedItem(each.to, each.to_name)
    decision = Swapped(tuple(items.values()))
    return store_decision(inventory.objects, to_command(shard_id, swap), decision)


def to_command(shard_id: str, swap: OrderSwapRow) -> SwapStock:
    """Return the command with which a shard's swap asks the inventory for stock."""
    requested = tuple(
        RequestedSwap(each.item, each.quantity, each.to)
        for each in decode_swaps(swap.swaps)
    )
    return SwapStock(shard_id, swap.order_index, swap.swap, requested)


def _ensure_item(inventory: GroupCopy, item: str, name: str, price: int) -> None:
    """Store a sold item as a removed one, if the catalogue has lost it."""
    if view.get(inventory.objects, item) is None:
        removed = ItemRow(
            item,
            name,
            price,
            stock=0,
            removed=1,
            revision=inventory.index,
            initial_stock=0,
            operator_changes=0,
        )
        catalogue.write(inventory.objects, None, removed)


def is_restocked_in_full(shard: GroupCopy, order: OrderRow) -> bool:
    """Return whether an order's cancellation has returned all its units to stock.

    Without a return plan, that is assumed unless the order already had a refund. Its
    units are then restocked refund by refund instead.
    """
    if order.return_plan is not None:
        return decode_plan(order.return_plan).is_whole
    changes = order_events.changes(shard.objects, order, None)
    for count, change in enumerate(changes, 1):
        if change.what == "cancelled":
            refunds, _ = history.after_changes(shard.objects, order, changes[:count])
            return not refunds
    return False


def _allocation_for(shard: GroupCopy, shard_id: str, order: OrderRow) -> AllocationRow:
    """Return the allocation with which an order was placed, before any swap."""
    assert order.placed_at is not None, "only placed orders are reallocated"
    assert order.total is not None
    ordered, breakdown = first_lines(shard.objects, order)
    lines = tuple(
        AllocationLineRow(
            position,
            line.item,
            line.name or "",
            line.quantity,
            line.price or 0,
            line.preorder_date,
            line.choice_label,
        )
        for position, line in enumerate(ordered)
    )
    return AllocationRow(
        shard_id,
        order.log_index,
        order.total,
        order.placed_at,
        order.number,
        order.shipping,
        order.tax,
        breakdown,
        _code_of(breakdown),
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


def describe(allocation: AllocationRow) -> str:
    """Name an order for the user, with its number and lines."""
    number = "" if allocation.number is None else f"number {allocation.number}: "
    lines = describe_units(units_of(allocation))
    return f"order {allocation.group_id}-{allocation.order_index} ({number}{lines})"


def describe_lines(lines: Iterable[RequestedLine | RefundedLine]) -> str:
    return describe_units({line.item: line.quantity for line in lines})


def describe_units(units: Mapping[str, int]) -> str:
    return ", ".join(f"{quantity} x {item}" for item, quantity in units.items())
