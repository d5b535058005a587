"""Begins and finishes swaps in a shard's state machine."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.orders.swap_history.reads import decode_swaps
from cartnet.shop.orders.swap_history.tables import IS_PENDING, OrderSwapRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.swaps.commands import RequestedSwap, SwapBegun

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables


def pending(tables: Tables) -> tuple[SwapBegun, ...]:
    """Return the swaps that await the inventory group's decision, oldest first."""
    rows = tables.select(OrderSwapRow, f"{IS_PENDING} ORDER BY swap")
    return tuple([_to_begun(tables, row) for row in rows])


def _to_begun(tables: Tables, row: OrderSwapRow) -> SwapBegun:
    order = tables.get(OrderRow, row.order_index)
    assert order is not None, "placed orders are never deleted"
    swaps = [RequestedSwap(s.item, s.quantity, s.to) for s in decode_swaps(row.swaps)]
    return SwapBegun(
        order.order_id, order.log_index, row.swap, tuple(swaps), bool(row.any_price)
    )
