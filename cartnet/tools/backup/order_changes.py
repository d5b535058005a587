"""Reconciles the stock in a copy of a shop with a shard's swaps and exchanges.

The groups may have been copied at different moments. If they disagree, the shard wins.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout.exchange_restocks import units_left
from cartnet.shop.checkout.tables import (
    AllocationRow,
    ExchangeRestockRow,
    RestockRow,
    StockSwapRow,
)
from cartnet.shop.checkout.units import add_units, encode_units, sum_rows, to_rows
from cartnet.shop.orders.responses import decode_entry
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.swaps import messages, stock
from cartnet.shop.swaps import rules as swaps
from cartnet.shop.swaps.commands import SwapDecision
from cartnet.tools.backup import allocations
from cartnet.tools.backup.allocations import OF_ORDER, Withdrawal

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.tools.backup.working_copy import GroupCopy

_HAS_EXCHANGES: Final = (
    "SELECT order_index FROM takings WHERE group_id = ? AND exchanged IS NOT NULL"
)


def correct_swaps(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> Iterator[Withdrawal]:
    """Undo the swaps that only the inventory has, and apply those that it lacks.

    The inventory keeps its decisions about pending swaps. All other refusals are
    deleted: nothing is left to retry, and a copy may use their ids again.
    """
    objects = inventory.objects
    for swap in objects.select(
        StockSwapRow, "group_id = ? ORDER BY order_index, swap DESC", shard_id
    ):
        if not _is_kept(shard, swap):
            objects.remove(swap)
            if swap.lines:
                yield _undo_swap(inventory, swap)
    for done in shard.objects.select(
        OrderSwapRow, "state = 'done' ORDER BY order_index, change"
    ):
        order = shard_id, done.order_index
        is_lost = objects.get(StockSwapRow, (*order, done.swap)) is None
        if is_lost and objects.get(AllocationRow, order) is not None:
            moved = allocations.record_swap(inventory, shard_id, done)
            note = f"has a swap of {_describe_swap(moved)}: it is applied to the stock"
            yield _move_swapped_units(inventory, order, moved, note)


def _is_kept(shard: GroupCopy, swap: StockSwapRow) -> bool:
    """Return whether the inventory's decision about a swap agrees with the shard."""
    row = shard.objects.get(OrderSwapRow, (swap.order_index, swap.swap))
    if row is None:
        return False
    if not stock.matches(swap, allocations.to_command(swap.group_id, row)):
        return False
    return row.state == "pending" or (row.state == "done" and bool(swap.lines))


def _undo_swap(inventory: GroupCopy, swap: StockSwapRow) -> Withdrawal:
    order, moved = (swap.group_id, swap.order_index), sum_rows(swap.lines)
    back = Counter({item: -count for item, count in moved.items()})
    allocation = _allocation(inventory, order)
    inventory.objects.put(
        replace(allocation, swapped=add_units(allocation.swapped, back))
    )
    note = f"has lost the swap of {_describe_swap(moved)}: check what was sent"
    return _move_swapped_units(inventory, order, back, note)


def _move_swapped_units(
    inventory: GroupCopy, order: tuple[str, int], taken: Counter[str], note: str
) -> Withdrawal:
    # Once the whole order is restocked, its old and its new items are both in stock.
    is_restocked = inventory.objects.get(RestockRow, order) is not None
    return _move(inventory, order, Counter() if is_restocked else taken, note)


def _describe_swap(moved: Counter[str]) -> str:
    old, new = allocations.describe_units(-moved), allocations.describe_units(+moved)
    return f"{old} for {new}"


def finish_swaps(shard: GroupCopy, shard_id: str, inventory: GroupCopy) -> None:
    """Finish the pending swaps, as the shard's next leader would."""
    for begun in swaps.pending(shard.objects):
        decision = inventory.apply(messages.stock_command(begun))
        assert isinstance(decision, SwapDecision), "the inventory decides every swap"
        shard.apply(messages.finish_command(begun, decision))
        row = inventory.objects.get(StockSwapRow, (shard_id, begun.index, begun.swap))
        if row is not None and not row.lines:  # Refusals go, as in `correct_swaps`.
            inventory.objects.remove(row)


def correct_exchanges(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> Iterator[Withdrawal]:
    """Restock the exchanges that the inventory lacks, and undo those only it has.

    Call this once the swaps are corrected and the lost restocks undone, because both
    change the limit described in :mod:`cartnet.shop.checkout.exchange_restocks`.
    """
    objects = inventory.objects
    returned = _returned_units(shard, shard_id, inventory)
    for index in sorted(returned.keys() | inventory.column(_HAS_EXCHANGES, shard_id)):
        order = shard_id, index
        if (allocation := objects.get(AllocationRow, order)) is None:
            continue
        rows = objects.select(ExchangeRestockRow, OF_ORDER, *order)
        due = returned[index] & units_left(objects, allocation)
        surplus = sum_rows([line for row in rows for line in row.lines])
        surplus.subtract(due)
        exchanged = encode_units(returned[index])
        if exchanged == allocation.exchanged and not any(surplus.values()):
            continue
        objects.put(replace(allocation, exchanged=exchanged))
        # Replace all rows, because a copy may use the ids of lost causes again. No
        # exchange or refund has the order's own index.
        for row in rows:
            objects.remove(row)
        if due:
            objects.put(ExchangeRestockRow(*order, index, to_rows(due)))
        if any(surplus.values()):
            yield _move(inventory, order, surplus, _describe_surplus(surplus))


def _returned_units(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> defaultdict[int, Counter[str]]:
    """Add up the units that exchanges restock, by the log index of their original.

    A pending exchange without an allocation is left out, because it restocks its units
    when it is finished.
    """
    returned: defaultdict[int, Counter[str]] = defaultdict(Counter)
    for order in shard.objects.select(OrderRow, "is_follow_up = 1"):
        assert order.staff_entry is not None, "only staff make exchanges"
        assert order.copied_from is not None, "an exchange has an original"
        entry, key = decode_entry(order.staff_entry), (shard_id, order.log_index)
        is_allocated = inventory.objects.get(AllocationRow, key) is not None
        if entry.restocked_units and (is_allocated or order.placed_at is not None):
            units = {line.item: line.quantity for line in entry.restocked_units}
            returned[order.copied_from].update(units)
    return returned


def _describe_surplus(surplus: Counter[str]) -> str:
    notes = []
    if +surplus:
        units = allocations.describe_units(+surplus)
        notes.append(f"has lost an exchange: {units} is taken from stock again")
    if -surplus:
        units = allocations.describe_units(-surplus)
        notes.append(f"has an exchange: {units} is restocked again")
    return "; it ".join(notes)


def _move(
    inventory: GroupCopy, order: tuple[str, int], taken: Counter[str], note: str
) -> Withdrawal:
    """Restock the negative units of ``taken``, and return the others to withdraw."""
    inventory.index += 1
    catalogue.restock(inventory.objects, inventory.index, (-taken).items())
    name = allocations.describe(_allocation(inventory, order))
    return Withdrawal(+taken, f"{name} {note}")


def _allocation(inventory: GroupCopy, order: tuple[str, int]) -> AllocationRow:
    allocation = inventory.objects.get(AllocationRow, order)
    assert allocation is not None, "only an allocated order has moved stock"
    return allocation
