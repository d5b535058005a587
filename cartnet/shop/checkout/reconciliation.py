"""Reconciles the allocations in a restored or copied shop with a shard's orders.

- Stock that is allocated to an order that no shard has goes back into stock.
- An order that the inventory lacks is allocated again.
- The uses of discount codes are recounted. A lost code keeps only that count.
- An order that has its code again uses up that code for its email address.
- A pending checkout is finished with the inventory's decision.

See :mod:`cartnet.shop.checkout.stock_corrections`.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from cartnet.config.shop import Terms
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.allocation import with_lookups
from cartnet.shop.checkout.commands import (
    AlreadyFinished,
    Decision,
    RequestedLine,
    Restock,
)
from cartnet.shop.checkout.exchange_restocks import units_left
from cartnet.shop.checkout.stock_corrections import (
    OF_ORDER,
    Deduction,
    WorkingCopy,
    allocation_of,
    code_of,
    describe,
    ensure_item,
)
from cartnet.shop.checkout.tables import (
    AllocationLineRow,
    AllocationRow,
    ExchangeRestockRow,
    PartialRestockRow,
    RestockRow,
    StockSwapRow,
)
from cartnet.shop.checkout.units import units_of
from cartnet.shop.discounts import once
from cartnet.shop.discounts.tables import CodeUseRow, DiscountRow
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.return_plans import is_restocked_in_full
from cartnet.shop.orders.swap_history.reads import done_swaps, first_lines
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.swaps.reconciliation import record_swap

_UNUSED_REFUND_ID: Final = 0
"""An id that no refund has, because log indexes start at 1."""


def undo_lost_orders(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[str]:
    """Undo the allocations of the orders that a shard has lost, with a note on each."""
    known = shard.column("SELECT log_index FROM orders")
    for index in sorted(_allocated(shard, shard_id, inventory) - known):
        allocation = allocation_of(inventory, (shard_id, index))
        _undo_allocation(inventory, allocation)
        yield f"{describe(allocation)} is lost: its items are back in stock"


def repeat_lost_allocations(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[Deduction]:
    """Allocate stock again to the placed orders that the inventory has lost."""
    placed = shard.column("SELECT log_index FROM orders WHERE placed_at IS NOT NULL")
    for index in sorted(placed - _allocated(shard, shard_id, inventory)):
        order = shard.objects.get(OrderRow, index)
        assert order is not None, "the query just returned this order"
        yield reallocate(inventory, shard, shard_id, order)


def _allocated(shard: WorkingCopy, shard_id: str, inventory: WorkingCopy) -> set[int]:
    """Return the log indexes of a shard's allocated orders, up to that of its copy.

    Later ones belong to orders placed during the backup, which do not count as lost.
    """
    return inventory.column(
        "SELECT order_index FROM takings WHERE group_id = ? AND order_index <= ?",
        shard_id,
        shard.index,
    )


def undo_later_allocations(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> None:
    """Undo the stock allocations of a shard's orders made after it was copied."""
    for allocation in inventory.objects.select(
        AllocationRow, "group_id = ? AND order_index > ?", shard_id, shard.index
    ):
        _undo_allocation(inventory, allocation)


def _undo_allocation(inventory: WorkingCopy, allocation: AllocationRow) -> None:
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


def reallocate(
    inventory: WorkingCopy, shard: WorkingCopy, shard_id: str, order: OrderRow
) -> Deduction:
    """Allocate an order's stock again, on the terms on which it was sold.

    The caller must restock any units that the order's refunds have returned.
    """
    objects = inventory.objects
    first = _allocation_for(shard, shard_id, order)
    for line in first.lines:
        ensure_item(inventory, line.item, line.name, line.price)
    objects.add(first)
    for swap in done_swaps(shard.objects, order):
        record_swap(inventory, shard_id, swap)
    allocation = objects.get(AllocationRow, (shard_id, order.log_index))
    assert allocation is not None, "it was just added"
    if is_restocked_in_full(shard.objects, order):
        objects.put(replace(allocation, discount_code=None))
        objects.add(RestockRow(shard_id, order.log_index, allocation.taken_at))
        note = f"{describe(allocation)} is cancelled: its items stay in stock"
        return Deduction(Counter(), note)
    note = f"{describe(allocation)} is kept: its items are taken from stock again"
    return Deduction(units_of(allocation), note, order)


def _allocation_for(
    shard: WorkingCopy, shard_id: str, order: OrderRow
) -> AllocationRow:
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
        code_of(breakdown),
        lines=lines,
    )


def recount_codes(inventory: WorkingCopy) -> list[str]:
    """Recount each discount code's uses from the stock allocations.

    Return a note on each code that orders have used but that the copy lacks. Such a
    code is stored as a removed code, so that its uses still count if staff create it
    again.
    """
    objects = inventory.objects
    objects.flush()
    objects.cursor.execute(
        "SELECT discount_code, COUNT(*) FROM takings WHERE discount_code IS NOT NULL"
        " GROUP BY discount_code ORDER BY discount_code"
    )
    lost = dict(objects.cursor.fetchall())
    for row in objects.select(DiscountRow, "TRUE"):
        objects.put(replace(row, used=lost.pop(row.code, 0)))
    for code, used in lost.items():
        objects.add(DiscountRow(code, None, None, 0, None, None, None, None, used, 1))
    return [
        f"the discount code {code} is lost: create it again if it is still needed"
        for code in lost
    ]


def repeat_code_uses(inventory: WorkingCopy, deductions: Iterable[Deduction]) -> None:
    """Record the uses of once-only codes by the orders that have their code again.

    Call this after all restocks, because they give uses back. Other orders are left
    alone: one from before its code became once-only rightly has no use.
    """
    objects = inventory.objects
    for order in filter(None, (each.code_user for each in deductions)):
        key = order.order_id.rpartition("-")[0], order.log_index
        code = allocation_of(inventory, key).discount_code
        if code is None or (salt := once.salt_of(objects, code)) is None:
            continue
        digest = once.describe_use(salt, contacts.buyer_email(order.contact)).digest
        if digest and objects.get(CodeUseRow, digest) is None:
            objects.add(CodeUseRow(digest, code, *key))


def finish_checkouts(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy, terms: Terms
) -> None:
    """Finish the pending checkouts, as the shard's next leader would."""
    for begun in orders.pending(shard.objects):
        command = messages.allocate_command(shard_id, begun, 0, terms)
        command = with_lookups(
            inventory.objects, command, begun.postcode, begun.email, begun.text_hashes
        )
        decision = inventory.apply(command)
        if not isinstance(decision, Decision):
            # Another order already has this order's number, so the inventory can never
            # allocate stock to this one.
            decision = AlreadyFinished()
        shard.apply(messages.finish_command(begun, decision, terms))
