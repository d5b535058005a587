"""Reads an order's swaps, and the lines that it had before them."""

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import AtCheckout, Order, Swap
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderLineRow, OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown

decode_swaps = msgspec.json.Decoder(tuple[Swap, ...]).decode
_decode_lines = msgspec.json.Decoder(tuple[OrderLineRow, ...]).decode
_decode_slots = msgspec.json.Decoder(dict[str, int]).decode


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


def slots_after(swap: OrderSwapRow) -> dict[str, int]:
    """Return the slot of each item that the order had after a swap."""
    assert swap.slots is not None, "the swap is done"
    return _decode_slots(swap.slots)


def as_before(order: OrderRow, swap: OrderSwapRow) -> OrderRow:
    """Return an order with the lines and the breakdown that it had before a swap.

    Earlier texts are not stored, so only a line that is still the same has any.
    """
    texts = {(line.item, line.quantity): line.texts for line in order.lines}
    lines = [
        replace(line, texts=texts.get((line.item, line.quantity)))
        for line in lines_before(swap)
    ]
    return replace(order, lines=tuple(lines), breakdown=swap.earlier_breakdown)


def with_swaps(order: Order, swaps: Sequence[OrderSwapRow]) -> Order:
    """Add the swaps that are in a response's history to that response."""
    slots = slots_after(swaps[-1])
    by_position = {swap.change: decode_swaps(swap.swaps) for swap in swaps}
    changes = [
        replace(change, swaps=by_position.get(position, ()))
        for position, change in enumerate(order.changes or (), 1)
    ]
    return replace(
        order,
        lines=tuple([replace(line, slot=slots[line.item]) for line in order.lines]),
        changes=tuple(changes),
        at_checkout=_describe_checkout(swaps[0]),
    )


def _describe_checkout(first_swap: OrderSwapRow) -> AtCheckout:
    lines = lines_before(first_swap)
    breakdown = decode_breakdown(first_swap.earlier_breakdown)
    rates = [each.rate for each in breakdown.lines if each.rate] if breakdown else []
    is_preorder = any(line.preorder_date for line in lines)
    return AtCheckout(len(lines), is_preorder, tuple(dict.fromkeys(rates)))
