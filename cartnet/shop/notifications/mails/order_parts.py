"""The parts that several mails about an order share."""

from collections.abc import Iterator
from typing import NamedTuple

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, format_money
from cartnet.shop.documents.days import date_at
from cartnet.shop.documents.results import DocumentSummary
from cartnet.shop.notifications.mails.mail_layout import Block, Table, isolate_bidi
from cartnet.shop.notifications.mails.mail_parts import format_time
from cartnet.shop.notifications.mails.mail_tables import (
    MailContext,
    order_rows,
    unrefunded_lines,
)
from cartnet.shop.orders.results import CONFIRMATION_RESENT, Order
from cartnet.shop.orders.state import is_owed_on_invoice
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.entries import MailKind
from cartnet.shop.settings.shop_currency import configured_currency


def latest_change(order: Order) -> tuple[str, str]:
    """Return the kind of an order's latest change, and its status after that change."""
    return order.changes[-1].what if order.changes else order.status, order.status


def change_time(order: Order) -> int:
    return order.changes[-1].at if order.changes else order.placed_at or 0


def is_resent(order: Order) -> bool:
    return latest_change(order)[0] == CONFIRMATION_RESENT


class Announcement(NamedTuple):
    """The part of a customer's mail that depends on the order's latest change.

    :ivar title: the title, with the placeholder ``%(number)s`` for the order number.
    :ivar has_address: whether the mail is an order confirmation, and so includes the
        delivery time, the shipping address, the contact fields that have labels, and
        the withdrawal notice.
    :ivar kind: the key of the text in ``mail_texts`` that the mail includes, if any.
    """

    title: str
    blocks: list[Block]
    has_address: bool = False
    kind: MailKind | None = None


def preorder_notice(order: Order) -> Iterator[str]:
    if order.stage == "cancelled" or not any(line.waiting for line in order.lines):
        return
    if order.shipping_method and order.shipping_method.pickup:
        yield _("We will write to you when your whole order is ready to collect.")
    else:
        yield _(
            "Your whole order ships together, once the pre-ordered items have arrived."
        )


def order_path(order: Order, subpage: str = "") -> str:
    """Return the path of an order's page, with the secret of its private link."""
    key = f"?key={order.access_key}" if order.access_key else ""
    return f"/#/orders/{order.id}{subpage}{key}"


def owed_invoice(order: Order) -> DocumentSummary | None:
    """Return the invoice in force, if the order is owed on invoice and has one."""
    invoices = [each for each in order.documents or () if each.kind == "invoice"]
    return invoices[-1] if invoices and is_owed_on_invoice(order) else None


def staff_note(order: Order) -> Iterator[str]:
    """Yield the staff's message about an order's latest change, if there is one."""
    if order.changes and (note := order.changes[-1].note):
        yield isolate_bidi(note)


def order_summary(shop: SettingsCache, order: Order, *, with_texts: bool) -> Block:
    """Itemise an order's total or, after a refund, list the units that are left.

    A mail about a refund or a cancellation always shows the whole order, and so does a
    confirmation that is sent again.
    """
    caption = _("Order %(number)s, placed on %(date)s") % {
        "number": order_reference(order),
        "date": format_time(shop, order.placed_at or 0),
    }
    kind, status = latest_change(order)
    is_whole = status == "cancelled" or kind.startswith("refund") or is_resent(order)
    today = date_at(change_time(order), shop.current.timezone)
    mail = MailContext(with_texts, today)
    if not is_whole and any(refund.lines for refund in order.refunds):
        return "\n".join([caption, *unrefunded_lines(order, mail)])
    return Table(order_rows(order, order_currency(shop, order), mail), caption)


def format_amount(shop: SettingsCache, order: Order, amount: int) -> str:
    return format_money(amount, order_currency(shop, order))


def order_currency(shop: SettingsCache, order: Order) -> Currency:
    # Only orders of a shop that an older release created can lack a currency.
    return order.currency_or(configured_currency(shop.config, created_before_v7=True))


def order_reference(order: Order) -> str:
    return order.id if order.number is None else str(order.number)
