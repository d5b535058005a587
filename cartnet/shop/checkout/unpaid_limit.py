"""The limit on the units of an item that one customer may order without paying."""

from collections import Counter
from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown

_WITHOUT_PAYMENT: Final = (
    "username = ? AND (status IS NULL OR status = 'unpaid')"
    " AND (delivery IS NULL OR delivery = 'packed')"
    " AND NOT EXISTS (SELECT 1 FROM payments WHERE log_index = orders.log_index)"
)
"""The SQL that selects a user's orders that are not paid, shipped or cancelled."""


def check(tables: Tables, cart: CartRow, limit: int) -> CommandRejected | None:
    """Reject a cart whose checkout would give its customer too many unpaid units.

    Orders that staff have entered do not count.
    """
    units = Counter({line.item: line.quantity for line in cart.lines})
    for order in tables.select(OrderRow, _WITHOUT_PAYMENT, cart.username):
        is_unpaid = order.stage == "unpaid" or _pays_on_delivery(order)
        if is_unpaid and order.staff_entry is None:
            for line in order.lines:
                if line.item in units:
                    units[line.item] += line.quantity
    item = min((item for item in units if units[item] > limit), default=None)
    if item is None:
        return None
    return CommandRejected(
        "too_large",
        f"You can have at most {limit} unpaid units of {item}: order "
        "fewer, or pay for your other orders first.",
        {"item": item, "most": limit},
    )


def _pays_on_delivery(order: OrderRow) -> bool:
    breakdown = decode_breakdown(order.breakdown)
    method = None if breakdown is None else breakdown.payment_method
    return method is not None and method.id == "on_delivery"
