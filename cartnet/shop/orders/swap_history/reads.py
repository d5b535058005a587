"""Reads an order's swaps, and the lines that it had before them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.shop.orders.results import Swap
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderLineRow

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.orders.tables import OrderRow

decode_swaps = msgspec.json.Decoder(tuple[Swap, ...]).decode
_decode_lines = msgspec.json.Decoder(tuple[OrderLineRow, ...]).decode


def done_swaps(tables: Tables, order: OrderRow) -> list[OrderSwapRow]:
    """Return the swaps that have changed an order, oldest first."""
    if not order.swaps:
        return []
    condition = "order_index = ? AND state = 'done' ORDER BY change"
    return tables.select(OrderSwapRow, condition, order.log_index)


def first_lines(
    tables: Tables, order: OrderRow
) -> tuple[tuple[OrderLineRow, ...], str | None]:
    """Return the lines and the encoded breakdown with which an order was placed.

    The lines of a swapped order have no texts.
    """
    if swaps := done_swaps(tables, order):
        return lines_before(swaps[0]), swaps[0].earlier_breakdown
    return order.lines, order.breakdown


def lines_before(swap: OrderSwapRow) -> tuple[OrderLineRow, ...]:
    """Return the lines that a swap has replaced, without their texts."""
    assert swap.earlier_lines is not None, "the swap is done"
    return _decode_lines(swap.earlier_lines)
