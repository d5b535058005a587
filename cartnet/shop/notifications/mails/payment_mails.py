"""The texts of the owner's mails about disputes, and payments that need her care."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from cartnet.shop.notifications.mail_limit import UNPAID_MAILS_PER_HOUR_MAX
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.mails.mail_parts import shop_link
from cartnet.shop.orders.results import Order
from cartnet.shop.refunds.results import Dispute
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.own_method import is_own_method

_DISPUTE_TITLES: Final = {
    "open": "The payment for order %s is disputed",
    "won": "The dispute about order %s has ended in your favour",
    "lost": "The payment for order %s has been taken back",
}


def transfer_advice(order: Order, date: Callable[[int], str]) -> str | None:
    """Return the advice on a customer's new order that still awaits a bank transfer."""
    method = order.payment_method
    is_transfer = method is not None and method.id == "bank_transfer"
    if not is_transfer or order.staff_entry or order.changes or order.pay_by is None:
        return None
    money = "payment" if is_own_method(method) else "bank transfer"
    return (
        f"Do not ship this order yet. When the {money} has arrived, click"
        f' "Mark as paid". The customer has until {date(order.pay_by)} to pay.'
    )


def add_limit_warning(shop: SettingsCache, notice: MailMessage) -> MailMessage:
    """Return a mail about an unpaid order, with the warning that it is the last."""
    warning = (
        "Further emails about unpaid orders are left out for up to an hour, because you"
        f" get at most {UNPAID_MAILS_PER_HOUR_MAX} an hour. You can see all these"
        " orders under Orders → Unpaid. You still get an email about each paid order."
    )
    link = shop_link(shop, "Open the unpaid orders", "/operator#/orders?show=unpaid")
    return replace(notice, blocks=[warning, *link, *notice.blocks])


def payment_alert(
    order: Order, money: Callable[[int], str], date: Callable[[int], str]
) -> tuple[str, list[str]] | None:
    """Return the subject and paragraphs of the alert about an order's latest change."""
    if not order.changes:
        return None
    change = order.changes[-1]
    if change.what == "payment_failed" and order.is_placed:
        return f"The payment at Stripe for order {order.number} has failed", [
            "This order was marked as paid while its payment at Stripe was clearing."
            " That payment has failed. Check that the customer has paid by other means."
        ]
    paid = order.payment
    if change.what == "paid" and paid and paid.matched_by == "amount":
        is_own = is_own_method(order.payment_method)
        source = "the payments that you received" if is_own else "your bank statement"
        return f"Check the late payment for order {order.number}", [
            f"A payment of {money(paid.amount)} has been reported for this cancelled"
            f" order. Order {paid.matched_order}, which replaced it, is already marked"
            " as paid with the same amount.",
            f'Check {source}. If the money arrived only once, click "Move'
            ' payment". If the customer has paid twice, refund this payment. The'
            " customer has had no email about it.",
        ]
    for dispute in order.disputes:
        if (change.what, change.note) == (f"dispute_{dispute.status}", dispute.id):
            title = _DISPUTE_TITLES[dispute.status] % order.number
            if dispute.inquiry and dispute.status == "won":
                title = f"The bank's inquiry about order {order.number} is closed"
            return title, [*_describe(order, dispute, money, date)]
    return None


def _describe(
    order: Order,
    dispute: Dispute,
    money: Callable[[int], str],
    date: Callable[[int], str],
) -> Iterator[str]:
    amount = money(dispute.amount)
    reason = f"The reason is: {(dispute.reason or 'unknown').replace('_', ' ')}."
    if dispute.status == "won":
        yield _describe_win(order, dispute, amount)
        return
    if dispute.status == "open":
        yield f"The customer disputes {amount}. {reason}"
        if dispute.due_by is not None:
            yield (
                f"Respond in Stripe's dashboard by {date(dispute.due_by)}, or you will"
                " lose the dispute."
            )
        paid = [r.amount for r in order.refunds if r.status == "done" and not r.failure]
        if any(paid):
            yield f"Tell the bank that you have already refunded {money(sum(paid))}."
        remedy = "cancelling the order or refunding all of it"
        if any(each.fee for each in order.refunds):
            remedy = "refunding the rest in the dashboard, including the return fee"
        yield (
            "So far this is only an inquiry. You can also end it without a dispute fee,"
            f" by {remedy}. Partial refunds wait."
            if dispute.inquiry
            else "Do not send the customer any money. Refunds wait for the result."
        )
    else:
        yield (
            f"The customer's bank has taken back {amount}, so do not refund that money."
            f" {reason}"
        )
        yield from _advise_after_loss(order, dispute)
    if order.is_in_packing:
        yield 'The order is no longer listed under "To pack". Do not ship it.'


def _advise_after_loss(order: Order, dispute: Dispute) -> Iterator[str]:
    if order.is_placed:
        yield (
            "Ask the customer to pay again, or cancel or refund the order to correct"
            " your books. If you do refund it, the money that the bank took back counts"
            " as already refunded."
        )
    if dispute.amount < (order.total or 0):
        yield (
            "The bank took less than the order's total, so a refund of the rest may be"
            " listed as due. If only the exchange rate has changed, the customer has"
            ' all their money back: click "Mark as not owed".'
        )


def _describe_win(order: Order, dispute: Dispute, amount: str) -> str:
    history = [(each.what, each.note) for each in order.changes or ()]
    is_due = any(each.status == "due" for each in order.refunds)
    if is_due and ("dispute_lost", dispute.id) in history:
        return (
            f"The bank has reversed its decision and returned {amount} to you, so the"
            " order's refund is due. If you entered that refund only to book the loss,"
            ' do not pay it: click "Mark as not owed".'
        )
    result = "The bank took no money." if dispute.inquiry else f"You keep the {amount}."
    return f"{result} Open the order to see whether a refund is due."
