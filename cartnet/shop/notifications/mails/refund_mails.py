"""The texts that tell a customer about a refund or a cancellation."""

from collections.abc import Iterator
from itertools import takewhile

from cartnet.base.i18n import _
from cartnet.shop.notifications.mails.mail_layout import Block, Table, isolate_bidi
from cartnet.shop.notifications.mails.mail_tables import refund_rows
from cartnet.shop.notifications.mails.order_parts import (
    Announcement,
    format_amount,
    order_currency,
    staff_note,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.refunds.disputes import is_disputed_after
from cartnet.shop.refunds.history import CANCELLATION
from cartnet.shop.refunds.results import Refund
from cartnet.shop.settings.cache import SettingsCache


def partial_refund(shop: SettingsCache, order: Order) -> Announcement | None:
    """Return the announcement of a refund to the customer, if one is due.

    A refund is announced when it is created. If a payment dispute was blocking the
    refund at that time, it is announced only once it has been paid.
    """
    *earlier, change = order.changes or ()
    refund = _find_refund(order, change.refund)
    if refund is None or not refund.amount or refund.disputed:
        return None
    before = [*takewhile(lambda each: each.refund != refund.id, earlier)]
    is_new = len(before) == len(earlier)
    if not (is_new or (refund.status == "done" and is_disputed_after(before))):
        return None
    return Announcement(
        _("Your refund for order %(number)s"),
        [*_describe(shop, order, refund), *staff_note(order)],
        kind="refunded",
    )


def list_refunds(shop: SettingsCache, order: Order) -> Iterator[Block]:
    """Describe each refund of an order, except those that a dispute concerns."""
    for refund in order.refunds:
        if refund.amount and not refund.disputed:
            yield from _describe(shop, order, refund)


def _describe(shop: SettingsCache, order: Order, refund: Refund) -> Iterator[Block]:
    """Yield a refund's amount and state, and the table of its parts."""
    if refund.status == "done":
        announcement = _("We have refunded %(amount)s to you.")
    else:
        announcement = _("We will refund %(amount)s to you.")
    yield announcement % {"amount": format_amount(shop, order, refund.amount)}
    if refund.lines or refund.shipping:
        yield Table(refund_rows(order, refund, order_currency(shop, order)))


def cancellation_reason(order: Order) -> Iterator[str]:
    """Say that an order was cancelled or returned, and why, if staff gave a reason.

    A reason that the customer typed is never mailed. Anyone could otherwise send text
    to a stranger, by ordering with the stranger's address.
    """
    change = (order.changes or ())[-1]
    if change.by is None:
        yield _("We did not receive your payment in time.")
        return
    if order.is_returned:
        yield _("We have received the items that you returned.")
    else:
        yield _("Your order has been cancelled.")
    if change.note and change.by != order.user:
        yield _("Reason: %(reason)s") % {"reason": isolate_bidi(change.note)}


def end_of_debt(order: Order) -> Iterator[str]:
    """Say that a cancelled order is not owed, if it was billed but never paid."""
    if order.due_at is not None and order.payment is None:
        yield _("You no longer have to pay for this order.")


def refund_promise(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Yield the promise to refund what is left of a cancelled order's payment."""
    amount = order.payment.amount if order.payment else 0
    promise = _("We will refund %(amount)s to you.")
    if order.refunds:
        change = (order.changes or ())[-1]
        refund = _find_refund(order, change.refund or CANCELLATION)
        amount = refund.amount if refund and not refund.disputed else 0
        if refund is not None and refund.status == "done":
            promise = _("We have refunded %(amount)s to you.")
    if amount:
        yield promise % {"amount": format_amount(shop, order, amount)}


def _find_refund(order: Order, refund_id: str | None) -> Refund | None:
    return next((each for each in order.refunds if each.id == refund_id), None)
