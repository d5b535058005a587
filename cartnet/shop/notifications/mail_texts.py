"""The subjects and plain-text bodies of the shop's mails."""

from __future__ import annotations

import unicodedata
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Final
from zoneinfo import ZoneInfo

from cartnet.shop.pricing.currencies import Currency, decimals_before_v7

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.config.shop import Shop
    from cartnet.shop.machines.results import Order, ShownLine

_ISOLATED: Final = "\u2068{}\u2069"
"""Unicode's first strong isolate, which keeps a text's direction from leaking out."""

_TURNING: Final = frozenset({"R", "AL", "AN", "RLE", "RLO", "LRE", "LRO", "PDF", "RLI"})


@dataclass(frozen=True)
class Message:
    """A mail that is ready to be encoded.

    :ivar to: the recipient's address, as the user typed it.
    :ivar at: the time of the event that the mail is about, in Unix seconds.
    """

    to: str
    subject: str
    text: str
    at: int


def happened(order: Order) -> tuple[str, str]:
    """Return the kind of an order's latest change, and its status after that change."""
    return order.changes[-1].what if order.changes else order.status, order.status


def _at(order: Order) -> int:
    return order.changes[-1].at if order.changes else order.placed_at or 0


def to_shopper(shop: Shop, order: Order) -> Message | None:
    """Return the customer's mail about an order's latest change, if it has one."""
    address = order.contact and order.contact.email
    if not address:
        return None
    name = f"order {_name(order)}"
    match happened(order):
        case ("unpaid", "unpaid") if shop.payment_text is not None:
            subject = f"Please pay your {name}"
            until = _date(shop, order.pay_by or 0)
            opening = [
                "Thank you for your order. Everything in it is kept for you until"
                f" {until}.",
                f"Please pay {_money(shop, order, order.total or 0)} with the reference"
                f' "{name}":'
                f" {shown(shop.payment_text)}",
            ]
        case ("placed" | "paid", "placed"):
            subject, opening = f"Your {name}", ["Thank you for your order."]
        case ("paid", "cancelled"):
            subject = f"Your payment for {name} came too late"
            opening = ["The order was cancelled by then.", *_owed(shop, order)]
        case ("refunded", _):
            subject = f"You get your money for {name} back"
            opening = ["The shop has paid it back."]
        case ("shipped", _):
            subject, opening = f"Your {name} is on its way", ["It has been sent."]
            if order.tracking:
                opening = [f"This number follows it: {shown(order.tracking)}"]
            if order.changes and (note := order.changes[-1].note):
                opening.append(shown(note))
        case ("cancelled", _):
            subject, opening = (
                f"Your {name} is cancelled",
                [*_why(order), *_owed(shop, order)],
            )
            if order.delivery == "returned":
                subject = f"Your {name} has come back"
        case _:
            return None
    signed = [shop.name] if shop.address is None else [f"{shop.name}\n{shop.address}"]
    text = "\n\n".join([*opening, *_about(shop, order), *signed])
    return Message(address, f"{shop.name}: {subject}", text, _at(order))


def _why(order: Order) -> Iterator[str]:
    """Yield the reason for an order's cancellation, if it is known."""
    [*_, change] = order.changes or ()
    if change.by is None:
        yield "It was not paid in time."
    elif change.note:
        yield f"The reason: {shown(change.note)}"


def _owed(shop: Shop, order: Order) -> Iterator[str]:
    """Yield the promise of a refund, if the order was paid."""
    if order.payment is not None:
        yield f"The shop pays you {_money(shop, order, order.payment.amount)} back."


def to_owner(shop: Shop, owner: str, order: Order) -> Message | None:
    """Return the owner's mail about a new order, or None for any other change."""
    if happened(order) not in (("placed", "placed"), ("paid", "placed")):
        return None
    contact = order.contact
    who = [order.user or ""]
    if contact is not None:
        fields = (contact.name, contact.email, contact.phone, contact.address)
        who += [each for each in fields if each]
        if contact.note:
            who.append(f"Note: {contact.note}")
    customer = "\n".join(shown(each) for each in who)
    text = "\n\n".join([f"From\n{customer}", *_about(shop, order, "operator")])
    return Message(owner, f"{shop.name}: new order {_name(order)}", text, _at(order))


def given_up(shop: Shop, owner: str, receiver: str, why: str, at: int) -> Message:
    """Return the owner's mail about a subscriber that has been suspended."""
    text = (
        f"{receiver} does not accept events: {shown(why)}\n\n"
        "It is tried no more. Nothing is lost: once it works again, resume it on the"
        " page of the programs, and it gets everything since."
    )
    if shop.url is not None:
        text += f"\n\n{shop.url.rstrip('/')}/operator#/programs"
    return Message(owner, f"{shop.name}: {receiver} is given up", text, at)


def new_password(shop: Shop, to: str, username: str, link: str, at: int) -> Message:
    """Return the mail with a password reset link."""
    text = (
        f"Somebody, you perhaps, has asked for a new password for {shown(username)}."
        f" This link sets one, within an hour and once:\n\n{link}\n\n"
        "If it was not you, do nothing: your password stays as it is.\n\n"
        f"{shop.name}"
    )
    return Message(to, f"{shop.name}: a new password", text, at)


def _about(shop: Shop, order: Order, page: str = "") -> Iterator[str]:
    yield f"Order {_name(order)} of {_date(shop, order.placed_at or 0)}"
    rows = [_line(shop, order, line) for line in order.lines]
    if order.shipping is not None:
        rows.append(("Shipping", _money(shop, order, order.shipping)))
    rows.append(("Total", _money(shop, order, order.total or 0)))
    if order.tax is not None:
        rows.append(("Tax in it", _money(shop, order, order.tax)))
    width = max(len(amount) for _, amount in rows)
    yield "\n".join(f"{amount:>{width}}  {what}" for what, amount in rows)
    if shop.url is not None:
        link = f"{shop.url.rstrip('/')}/{page}#/orders/{order.id}"
        yield link if page or not order.access_key else f"{link}?key={order.access_key}"


def _line(shop: Shop, order: Order, line: ShownLine) -> tuple[str, str]:
    what = f"{line.quantity} x {shown(line.name or line.item)}"
    return what, _money(shop, order, line.quantity * (line.price or 0))


def _money(shop: Shop, order: Order, amount: int) -> str:
    # Only orders of a shop that an older release created can lack a currency.
    decimals = shop.decimals
    if decimals is None:
        decimals = decimals_before_v7(shop.currency)
    return order.currency_or(Currency(shop.currency, decimals)).format(amount)


def _date(shop: Shop, at: int) -> str:
    local = datetime.fromtimestamp(at, ZoneInfo(shop.timezone))
    return f"{local:%Y-%m-%d %H:%M} ({shop.timezone})"


def _name(order: Order) -> str:
    return order.id if order.number is None else str(order.number)


def shown(text: str) -> str:
    """Isolate user input, so that right-to-left text cannot reorder the mail."""
    if any(unicodedata.bidirectional(each) in _TURNING for each in text):
        return "\n".join(_ISOLATED.format(line) for line in text.split("\n"))
    return text
