"""The subjects and plain-text bodies of the shop's mails."""

from __future__ import annotations

import unicodedata
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Final
from zoneinfo import ZoneInfo

from cartnet.shop.pricing.shop_currency import configured_currency

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.shop.orders.results import Order, ShownLine
    from cartnet.shop.settings.cache import SettingsCache

_ISOLATED: Final = "\u2068{}\u2069"
"""Wraps text in Unicode bidirectional isolates, so that right-to-left text cannot
reorder its surroundings.
"""

_DIRECTIONAL_CLASSES: Final = frozenset(
    {"R", "AL", "AN", "RLE", "RLO", "LRE", "LRO", "PDF", "RLI"}
)


@dataclass(frozen=True)
class MailMessage:
    """A mail that is ready to be encoded.

    :ivar to: the recipient's address, as the user typed it.
    :ivar at: the time of the event that the mail is about, in Unix seconds.
    """

    to: str
    subject: str
    text: str
    at: int


def latest_change(order: Order) -> tuple[str, str]:
    """Return the kind of an order's latest change, and its status after that change."""
    return order.changes[-1].what if order.changes else order.status, order.status


def _change_time(order: Order) -> int:
    return order.changes[-1].at if order.changes else order.placed_at or 0


def customer_mail(shop: SettingsCache, order: Order) -> MailMessage | None:
    """Return the mail to the customer about an order's latest change, if one is due."""
    address = order.contact and order.contact.email
    if not address:
        return None
    name = f"order {_order_reference(order)}"
    match latest_change(order):
        case ("unpaid", "unpaid") if shop.current.payment_text is not None:
            subject = f"Please pay for your {name}"
            until = _date(shop, order.pay_by or 0)
            opening = [
                f"Thank you for your order. Your items are reserved until {until}.",
                f"Please pay {_money(shop, order, order.total or 0)} with the reference"
                f' "{name}":'
                f" {isolate_bidi(shop.current.payment_text)}",
            ]
        case ("placed" | "paid", "placed"):
            subject, opening = f"Your {name}", ["Thank you for your order."]
        case ("paid", "cancelled"):
            subject = f"Your payment for {name} arrived too late"
            opening = [
                "Unfortunately, your order had already been cancelled when we "
                "received your payment.",
                *_refund_promise(shop, order),
            ]
        case ("refunded", _):
            subject = f"Your refund for {name}"
            opening = ["We have refunded your payment."]
        case ("shipped", _):
            subject, opening = (
                f"Your {name} is on its way",
                ["We have shipped your order."],
            )
            if order.tracking:
                opening = [f"Your tracking number is {isolate_bidi(order.tracking)}"]
            if order.changes and (note := order.changes[-1].note):
                opening.append(isolate_bidi(note))
        case ("cancelled", _):
            subject, opening = (
                f"Your {name} has been cancelled",
                [*_cancellation_reason(order), *_refund_promise(shop, order)],
            )
            if order.delivery == "returned":
                subject = f"We have received the return of your {name}"
        case _:
            return None
    signature = (
        [shop.current.name]
        if shop.current.address is None
        else [f"{shop.current.name}\n{shop.current.address}"]
    )
    text = "\n\n".join([*opening, *_order_summary(shop, order), *signature])
    return MailMessage(
        address, f"{shop.current.name}: {subject}", text, _change_time(order)
    )


def _cancellation_reason(order: Order) -> Iterator[str]:
    """Yield the reason for an order's cancellation, if it is known."""
    [*_, change] = order.changes or ()
    if change.by is None:
        yield "We did not receive your payment in time."
    elif change.note:
        yield f"Reason: {isolate_bidi(change.note)}"


def _refund_promise(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Yield the promise of a refund, if the order was paid."""
    if order.payment is not None:
        yield f"We will refund {_money(shop, order, order.payment.amount)} to you."


def owner_mail(shop: SettingsCache, owner: str, order: Order) -> MailMessage | None:
    """Return the mail to the shop's owner about a new order; None for other changes."""
    if latest_change(order) not in (("placed", "placed"), ("paid", "placed")):
        return None
    contact = order.contact
    details = [order.user or ""]
    if contact is not None:
        fields = (contact.name, contact.email, contact.phone, contact.address)
        details += [each for each in fields if each]
        if contact.note:
            details.append(f"Note: {contact.note}")
    customer = "\n".join(isolate_bidi(each) for each in details)
    text = "\n\n".join([f"From\n{customer}", *_order_summary(shop, order, "operator")])
    return MailMessage(
        owner,
        f"{shop.current.name}: new order {_order_reference(order)}",
        text,
        _change_time(order),
    )


def suspension_mail(
    shop: SettingsCache, owner: str, subscriber: str, reason: str, at: int
) -> MailMessage:
    """Return the mail telling the shop's owner that a subscriber has been suspended."""
    text = (
        f"{subscriber} is not accepting events: "
        f"{isolate_bidi(reason)}\n\nDeliveries to it have been suspended, but "
        "nothing is lost. Once it works again, resume it under API tokens on "
        "the operator's page, and it will receive everything that it has "
        "missed."
    )
    if shop.config.url is not None:
        text += f"\n\n{shop.config.url.rstrip('/')}/operator#/programs"
    return MailMessage(
        owner, f"{shop.current.name}: {subscriber} has been suspended", text, at
    )


def password_reset_mail(
    shop: SettingsCache, to: str, username: str, link: str, at: int
) -> MailMessage:
    text = (
        "We received a request to reset the password for "
        f"{isolate_bidi(username)}. Use this link to choose a new one. It "
        f"works once, and expires in an hour:\n\n{link}\n\nIf you did not "
        "request this, you can ignore this message. Your password will not "
        f"change.\n\n{shop.current.name}"
    )
    return MailMessage(to, f"{shop.current.name}: Reset your password", text, at)


def _order_summary(shop: SettingsCache, order: Order, page: str = "") -> Iterator[str]:
    yield (
        f"Order {_order_reference(order)}, placed on "
        f"{_date(shop, order.placed_at or 0)}"
    )
    rows = [_summary_row(shop, order, line) for line in order.lines]
    if order.shipping is not None:
        rows.append(("Shipping", _money(shop, order, order.shipping)))
    rows.append(("Total", _money(shop, order, order.total or 0)))
    if order.tax is not None:
        rows.append(("Tax included", _money(shop, order, order.tax)))
    width = max(len(amount) for _, amount in rows)
    yield "\n".join(f"{amount:>{width}}  {label}" for label, amount in rows)
    if shop.config.url is not None:
        link = f"{shop.config.url.rstrip('/')}/{page}#/orders/{order.id}"
        yield link if page or not order.access_key else f"{link}?key={order.access_key}"


def _summary_row(shop: SettingsCache, order: Order, line: ShownLine) -> tuple[str, str]:
    label = f"{line.quantity} x {isolate_bidi(line.name or line.item)}"
    return label, _money(shop, order, line.quantity * (line.price or 0))


def _money(shop: SettingsCache, order: Order, amount: int) -> str:
    # Only orders of a shop that an older release created can lack a currency.
    fallback = configured_currency(shop.config, created_before_v7=True)
    return order.currency_or(fallback).format(amount)


def _date(shop: SettingsCache, at: int) -> str:
    local = datetime.fromtimestamp(at, ZoneInfo(shop.current.timezone))
    return f"{local:%Y-%m-%d %H:%M} ({shop.current.timezone})"


def _order_reference(order: Order) -> str:
    return order.id if order.number is None else str(order.number)


def isolate_bidi(text: str) -> str:
    """Isolate user input, so that right-to-left text cannot reorder the mail."""
    if any(unicodedata.bidirectional(each) in _DIRECTIONAL_CLASSES for each in text):
        return "\n".join(_ISOLATED.format(line) for line in text.split("\n"))
    return text
