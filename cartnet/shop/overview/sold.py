"""Decides which orders count for the best sellers and for exports of sales."""

from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.results import Order, StaffEntry


def is_sale(order: Order) -> bool:
    """Apply :func:`counts_as_sold` to an order as the API returns it."""
    return counts_as_sold(
        order.status,
        order.staff_entry,
        has_payment=order.payment is not None,
        is_test=order.counts_as_test(),
        has_payment_method=order.payment_method is not None,
    )


def counts_as_sold(
    status: str,
    entry: StaffEntry | None,
    *,
    has_payment: bool,
    is_test: bool,
    has_payment_method: bool,
) -> bool:
    """Return whether an order is placed, and paid with real money.

    An order without a payment method counts as paid, unless it is a free exchange.
    """
    if status != "placed" or is_test:
        return False
    is_free = entry is not None and is_exchange(entry)
    return has_payment or not (has_payment_method or is_free)
