"""Restocks the units that came back in exchanges, but never more than were ordered.

A later refund or cancellation may ask to restock the same units. Its own records stay
as they would be without the exchange, and the exchanges' share is what is left::

    share = min(exchanged, ordered - restocked by refunds and cancellations)

An item's units that are back in stock are the restocked ones plus that share, whatever
the order of events. Each change of the share is recorded in an ``ExchangeRestockRow``.

Call these functions before any other write of a log entry. They may search a table,
which flushes. On PostgreSQL, an early flush would take locks in the wrong order.
"""

from collections import Counter
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import (
    AllocationRow,
    ExchangeRestockRow,
    PartialRestockRow,
    RestockRow,
)
from cartnet.shop.checkout.units import (
    add_units,
    decode_units,
    sum_rows,
    to_rows,
    units_of,
)
from cartnet.shop.pricing.results import ReturnedUnits

WHOLE_ORDER: Final = 0
"""The ``cause`` of the row that is written when a whole order is restocked."""


def record_exchange(
    tables: Tables, group_id: str, exchange_index: int, returned: ReturnedUnits
) -> Counter[str]:
    """Record an exchange's returned units, and return those to put back into stock."""
    original = tables.get(AllocationRow, (group_id, returned.order_index))
    if original is None:
        return Counter()
    left = units_left(tables, original)
    exchanged = add_units(original.exchanged, dict(returned.lines))
    # The intersection of two counters has the smaller count of each item.
    old_share = decode_units(original.exchanged) & left
    added = (decode_units(exchanged) & left) - old_share
    tables.put(replace(original, exchanged=exchanged))
    _add_row(tables, original, exchange_index, added)
    return added


def record_restock(
    tables: Tables, allocation: AllocationRow, cause: int, units: Counter[str]
) -> Counter[str]:
    """Return the units of a restock that no exchange has put back into stock already.

    The others are recorded as leaving the exchanges' share.
    """
    if allocation.exchanged is None:
        return units
    exchanged, left = decode_units(allocation.exchanged), units_left(tables, allocation)
    old_share, new_share = exchanged & left, exchanged & (left - units)
    already_back = old_share - new_share
    change = Counter({item: -count for item, count in already_back.items()})
    _add_row(tables, allocation, cause, change)
    return units - already_back


def units_left(tables: Tables, allocation: AllocationRow) -> Counter[str]:
    """Return the units of an order that no refund or cancellation has restocked."""
    order = allocation.group_id, allocation.order_index
    if tables.get(RestockRow, order) is not None:
        return Counter()
    if not allocation.restocked_units:
        return units_of(allocation)
    refunds = tables.select(
        PartialRestockRow, "group_id = ? AND order_index = ?", *order
    )
    return units_of(allocation) - sum_rows(
        [line for refund in refunds for line in refund.lines]
    )


def _add_row(
    tables: Tables, allocation: AllocationRow, cause: int, change: Counter[str]
) -> None:
    if change:
        order = allocation.group_id, allocation.order_index
        tables.add(ExchangeRestockRow(*order, cause, to_rows(change)))
