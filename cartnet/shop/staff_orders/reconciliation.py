"""Reconciles the stock in a restored or copied shop with a shard's exchanges.

The restock of an exchange's returned units is undone or applied to match the shard. See
:mod:`cartnet.shop.checkout.stock_corrections`.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from cartnet.shop.checkout.exchange_restocks import units_left
from cartnet.shop.checkout.stock_corrections import (
    OF_ORDER,
    Deduction,
    WorkingCopy,
    describe_units,
    move_units,
)
from cartnet.shop.checkout.tables import AllocationRow, ExchangeRestockRow
from cartnet.shop.checkout.units import encode_units, sum_rows, to_rows
from cartnet.shop.orders.copies import original_of
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.tables import OrderRow

_HAS_EXCHANGES: Final = (
    "SELECT order_index FROM takings WHERE group_id = ? AND exchanged IS NOT NULL"
)


def correct_exchanges(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[Deduction]:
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
            yield move_units(inventory, order, surplus, _describe_surplus(surplus))


def _returned_units(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> defaultdict[int, Counter[str]]:
    """Add up the units that exchanges restock, by the log index of their original.

    A pending exchange without an allocation is left out, because it restocks its units
    when it is finished.
    """
    returned: defaultdict[int, Counter[str]] = defaultdict(Counter)
    for order in shard.objects.select(OrderRow, "is_follow_up = 1"):
        assert order.staff_entry is not None, "only staff make exchanges"
        entry, key = decode_entry(order.staff_entry), (shard_id, order.log_index)
        is_allocated = inventory.objects.get(AllocationRow, key) is not None
        if entry.restocked_units and (is_allocated or order.placed_at is not None):
            units = {line.item: line.quantity for line in entry.restocked_units}
            returned[original_of(shard.objects, order).log_index].update(units)
    return returned


def _describe_surplus(surplus: Counter[str]) -> str:
    notes = []
    if +surplus:
        units = describe_units(+surplus)
        notes.append(f"has lost an exchange: {units} is taken from stock again")
    if -surplus:
        units = describe_units(-surplus)
        notes.append(f"has an exchange: {units} is restocked again")
    return "; it ".join(notes)
