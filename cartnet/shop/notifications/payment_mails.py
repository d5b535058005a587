"""The texts of the owner's mails about disputes and failed payments."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from cartnet.shop.orders.results import Order
    from cartnet.shop.refunds.results import Dispute

_DISPUTE_TITLES: Final = {
    "open": "The payment for order %s is disputed",
    "won": "The dispute about order %s has ended in your favour",
    "lost": "The payment for order %s has been taken back",
}


def payment_alert(
    order: Order, money: Callable[[int], str], date: Callable[[int], str]
) -> tuple[str, list[str]] | None:
    """Return the subject and paragraphs of the alert about an order's latest change."""
    if not order.changes:
        return None
    change = order.changes[-1]
    if change.what == "payment_failed" and order.status == "placed":
        return f"The payment at Stripe for order {order.number} has failed", [
            "This order was marked as paid while its payment at Stripe was clearing."
            " That payment has failed. Check that the customer has paid by other means."
        ]
    for dispute in order.disputes:
        if (change.what, change.note) == (f"dispute_{dispute.status}", dispute.id):
            title = _DISPUTE_TITLES[dispute.status] % order.number
            return title, [*_describe(order, dispute, money(dispute.amount), date)]
    return None


def _describe(
    order: Order, dispute: Dispute, amount: str, date: Callable[[int], str]
) -> Iterator[str]:
    reason = (dispute.reason or "unknown").replace("_", " ")
    is_unshipped = order.status == "placed" and order.delivery in ("open", "packed")
    if dispute.status == "open":
        yield f"The customer disputes {amount}. The reason is: {reason}."
        if dispute.due_by is not None:
            yield (
                f"Respond in Stripe's dashboard by {date(dispute.due_by)}, or you will"
                " lose the dispute."
            )
        yield "Do not send the customer any money. Refunds wait for the result."
    elif dispute.status == "lost":
        yield (
            f"The customer's bank has taken back {amount}, so do not refund that money."
            f" The reason is: {reason}."
        )
        if order.status == "placed":
            yield (
                "Ask the customer to pay again, or cancel or refund the order to"
                " correct your books. If you do refund it, the money that the bank"
                " took back counts as already refunded."
            )
    else:
        yield f"You keep the {amount}. Open the order to see whether a refund is due."
    if is_unshipped and dispute.status != "won":
        yield 'The order is no longer listed under "To pack". Do not ship it.'
