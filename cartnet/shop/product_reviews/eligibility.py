"""The rule for which orders may review their products."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from cartnet.shop.orders.results import Order

REFUSALS: Final = {
    "not_shipped": "You can review this order's products once it has been shipped.",
    "test_payment": "An order with a test payment cannot review its products.",
    "free_order": "A free order cannot review its products.",
}
"""The message for each result of :func:`find_refusal`."""


def find_refusal(order: Order) -> str | None:
    """Return the reason why an order cannot review its products, or None if it can.

    A refund, a return or a dispute is no reason, because an unhappy buyer has as much
    right to be heard as a happy one.
    """
    if order.payment and order.payment.test:
        return "test_payment"
    if order.total == 0:
        return "free_order"
    return "not_shipped" if order.first_shipped_at() is None else None
