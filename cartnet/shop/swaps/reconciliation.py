"""Reconciles the stock in a restored or copied shop with a shard's swaps.

A swap is undone or applied to match the shard, and a pending one is finished. See
:mod:`cartnet.shop.checkout.stock_corrections`.
"""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from cartnet.shop.checkout.stock_corrections import (
    Deduction,
    WorkingCopy,
    allocation_of,
    describe_units,
    ensure_item,
    move_units,
)
from cartnet.shop.checkout.tables import AllocationRow, RestockRow, StockSwapRow
from cartnet.shop.checkout.units import add_units, sum_rows
from cartnet.shop.orders.swap_history.reads import decode_swaps, lines_before
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.swaps import messages, stock
from cartnet.shop.swaps import rules as swaps
from cartnet.shop.swaps.commands import (
    RequestedSwap,
    SwapDecision,
    Swapped,
    SwappedItem,
    SwapStock,
)


def correct_swaps(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[Deduction]:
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
            moved = record_swap(inventory, shard_id, done)
            note = f"has a swap of {_describe_swap(moved)}: it is applied to the stock"
            yield _move_swapped_units(inventory, order, moved, note)


def _is_kept(shard: WorkingCopy, swap: StockSwapRow) -> bool:
    """Return whether the inventory's decision about a swap agrees with the shard."""
    row = shard.objects.get(OrderSwapRow, (swap.order_index, swap.swap))
    if row is None:
        return False
    if not stock.matches(swap, _to_command(swap.group_id, row)):
        return False
    return row.state == "pending" or (row.state == "done" and bool(swap.lines))


def _undo_swap(inventory: WorkingCopy, swap: StockSwapRow) -> Deduction:
    order, moved = (swap.group_id, swap.order_index), sum_rows(swap.lines)
    back = Counter({item: -count for item, count in moved.items()})
    allocation = allocation_of(inventory, order)
    inventory.objects.put(
        replace(allocation, swapped=add_units(allocation.swapped, back))
    )
    note = f"has lost the swap of {_describe_swap(moved)}: check what was sent"
    return _move_swapped_units(inventory, order, back, note)


def _move_swapped_units(
    inventory: WorkingCopy, order: tuple[str, int], taken: Counter[str], note: str
) -> Deduction:
    # Once the whole order is restocked, its old and its new items are both in stock.
    is_restocked = inventory.objects.get(RestockRow, order) is not None
    return move_units(inventory, order, Counter() if is_restocked else taken, note)


def _describe_swap(moved: Counter[str]) -> str:
    old, new = describe_units(-moved), describe_units(+moved)
    return f"{old} for {new}"


def record_swap(
    inventory: WorkingCopy, shard_id: str, swap: OrderSwapRow
) -> Counter[str]:
    """Add a swap that is done to its order's allocation, without any check.

    Return the units that it took from stock, which are negative for the old items. The
    caller must move them.
    """
    prices = {line.item: line.price or 0 for line in lines_before(swap)}
    items = {}
    for each in decode_swaps(swap.swaps):
        ensure_item(inventory, each.to, each.to_name, prices[each.item])
        items[each.to] = SwappedItem(each.to, each.to_name)
    decision = Swapped(tuple(items.values()))
    return stock.store_decision(
        inventory.objects, _to_command(shard_id, swap), decision
    )


def _to_command(shard_id: str, swap: OrderSwapRow) -> SwapStock:
    """Return the command with which a shard's swap asks the inventory for stock."""
    requested = tuple(
        RequestedSwap(each.item, each.quantity, each.to)
        for each in decode_swaps(swap.swaps)
    )
    return SwapStock(shard_id, swap.order_index, swap.swap, requested)


def finish_swaps(shard: WorkingCopy, shard_id: str, inventory: WorkingCopy) -> None:
    """Finish the pending swaps, as the shard's next leader would."""
    for begun in swaps.pending(shard.objects):
        decision = inventory.apply(messages.stock_command(begun))
        assert isinstance(decision, SwapDecision), "the inventory decides every swap"
        shard.apply(messages.finish_command(begun, decision))
        row = inventory.objects.get(StockSwapRow, (shard_id, begun.index, begun.swap))
        if row is not None and not row.lines:  # Refusals go, as in `correct_swaps`.
            inventory.objects.remove(row)
