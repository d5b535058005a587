"""The texts that ask a customer to pay for an order."""

from collections.abc import Iterator
from datetime import datetime
from io import BytesIO
from typing import override
from zoneinfo import ZoneInfo

from cartnet.base.i18n import _, format_date, ngettext
from cartnet.base.stripe_api import PaymentAction
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    Link,
    OwnerText,
    Panel,
    QrCode,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import format_time, shop_link
from cartnet.shop.notifications.mails.order_parts import (
    Announcement,
    change_time,
    format_amount,
    latest_change,
    order_path,
    order_reference,
    owed_invoice,
)
from cartnet.shop.notifications.mails.web_addresses import split_at_addresses
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.state import due_on_delivery, is_owed_on_invoice
from cartnet.shop.payments.transfer_qr import transfer_code, transfer_reference
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.entries import MailKind
from cartnet.shop.settings.own_method import is_own_method


class _Instructions(OwnerText):
    """The owner's payment instructions. Only their ``https`` addresses are links."""

    __slots__ = ()

    @property
    @override
    def linked_lines(self) -> list[Iterator[tuple[str, str | None]]]:
        return [_split_at_https(line) for line in self.splitlines()]


def _split_at_https(text: str) -> Iterator[tuple[str, str | None]]:
    for part, url in split_at_addresses(text):
        yield part, url if part.lower().startswith("https://") else None


def payment_reminder(shop: SettingsCache, order: Order) -> Announcement | None:
    """Ask for an unpaid order's payment, unless that is already on its way."""
    if order.clearing and not order.payment_action:
        return clearing_notice()
    return payment_request(shop, order, with_link=True)


def clearing_notice() -> Announcement:
    thanks = _(
        "Thank you for your order. Your payment can take several days to "
        "arrive. We will keep your items, and write to you when it is here."
    )
    title = _("We are waiting for your payment for order %(number)s")
    return Announcement(title, [thanks], has_address=True)


def payment_request(
    shop: SettingsCache, order: Order, *, with_link: bool = False
) -> Announcement | None:
    """Ask for the payment of a new order, or announce its extended deadline.

    A new order gets no such mail if the customer pays straight after the checkout.

    :param with_link: Whether to ask even that customer, with a link to the payment.
    """
    if order.pay_by is None:
        return None  # The order has been paid or cancelled since.
    if order.payment_action is not None:
        return _action_request(shop, order, order.payment_action)
    if order.clearing:
        return None
    method = order.payment_method
    values = {
        "deadline": format_time(shop, order.pay_by),
        "total": format_amount(shop, order, order.total or 0),
    }
    is_transfer = method is not None and method.id == "bank_transfer"
    is_card = method is not None and method.id == "stripe"
    requests = [] if is_card else _how_to_pay(shop, order)
    # The buyer of an order that staff entered has seen no checkout, so only the mail
    # leads to the payment page.
    if (with_link or order.staff_entry) and not is_transfer:
        requests = requests or [
            _("Please pay %(total)s on your order's page.") % values
        ]
        requests += shop_link(shop, _("Pay now"), order_path(order))
    # The owner's text may ask for a transfer, and so invite a second payment.
    kind: MailKind | None = None if is_card else "unpaid"
    if latest_change(order)[0] == "extended":
        extension = _(
            "You have more time to pay: we will keep your items until %(deadline)s."
        )
        return Announcement(
            _("More time to pay for your order %(number)s"),
            [extension % values, *requests],
            kind=kind,
        )
    if not requests:
        return None
    thanks = _("Thank you for your order. Your items are reserved until %(deadline)s.")
    return Announcement(
        _("Please pay for your order %(number)s"),
        [thanks % values, *requests],
        kind=kind,
        has_address=True,
    )


def invoice_request(
    shop: SettingsCache, order: Order, *, is_first: bool = False, lead: str = ""
) -> list[Block]:
    """Say when and how to pay an order, if it is owed on invoice.

    :param is_first: Whether no earlier mail has said how to pay. Otherwise the customer
        may have made a transfer that staff have not recorded yet.
    :param lead: A sentence to begin with, in place of the one that names the invoice.
    """
    if not is_owed_on_invoice(order):
        return []
    invoice = owed_invoice(order)
    if invoice and invoice.number and not lead:
        lead = _("Your invoice has the number %(number)s.") % {"number": invoice.number}
    blocks: list[Block] = [lead] if lead else []
    blocks += [_due_date(shop, order), *_how_to_pay(shop, order)]
    if not is_first:
        blocks.append(_("If you have already paid, please do not pay again."))
    if invoice:
        page = order_path(order, f"/documents/{invoice.id}")
        blocks += shop_link(shop, _("View your invoice"), page)
    return blocks


def invoice_reminder(shop: SettingsCache, order: Order) -> Announcement:
    """Remind the customer of an order that is owed on invoice, and has a due date."""
    invoice = owed_invoice(order)
    if invoice and invoice.number:
        text = _("We have not yet received your payment for invoice %(number)s.")
        text %= {"number": invoice.number}
    else:
        text = _("We have not yet received your payment for this order.")
    title = _("Payment reminder for your order %(number)s")
    return Announcement(title, invoice_request(shop, order, lead=text))


def _due_date(shop: SettingsCache, order: Order) -> str:
    """Say when a payment on invoice is due, as seen from the order's latest change."""
    if order.due_at is None:
        days = order.invoice_days or 0
        invoice = _("The invoice follows with the goods, so you need not pay yet.")
        term = ngettext(
            "Payment is due within %(days)s day of the invoice date.",
            "Payment is due within %(days)s days of the invoice date.",
            days,
        )
        return f"{invoice} {term % {'days': days}}"
    zone = ZoneInfo(shop.current.timezone)
    day = datetime.fromtimestamp(order.due_at, zone).date()
    if datetime.fromtimestamp(change_time(order), zone).date() > day:
        return _("Payment was due on %(date)s.") % {"date": format_date(day)}
    return _("Payment is due by %(date)s.") % {"date": format_date(day)}


def _how_to_pay(shop: SettingsCache, order: Order) -> list[Block]:
    """Give the amount, the reference and the owner's instructions for a payment."""
    method = order.payment_method
    instructions = shop.current.payment_instructions(method)
    is_transfer = method is not None and method.id == "bank_transfer"
    if method and instructions and is_own_method(method):
        return _own_method_blocks(shop, order, method.name or "", instructions)
    if is_transfer and instructions:
        return [_transfer_panel(shop, order, instructions)]
    if not is_transfer and instructions is None:
        return []
    request = _('Please pay %(total)s with the reference "order %(number)s".') % {
        "total": format_amount(shop, order, order.total or 0),
        "number": order_reference(order),
    }
    return [request, isolate_bidi(instructions)] if instructions else [request]


def _own_method_blocks(
    shop: SettingsCache, order: Order, name: str, instructions: str
) -> list[Block]:
    total = format_amount(shop, order, order.total or 0)
    values = {"total": total, "method": isolate_bidi(name)}
    heading = _("Pay %(total)s via %(method)s") % values
    paragraphs = [
        _Instructions(isolate_bidi(instructions)),
        _reference_request(shop, order),
    ]
    if any(url for _part, url in _split_at_https(instructions)):
        return [heading, *paragraphs]  # The templates link nothing in a panel.
    return [Panel(heading, paragraphs)]


def _transfer_panel(shop: SettingsCache, order: Order, bank_details: str) -> Panel:
    picture = None
    if code := transfer_code(shop.current, order):
        png = BytesIO()
        code.save(png, kind="png", scale=8, border=4, dark="black", light="white")
        caption = _("Or scan this code with your banking app.")
        picture = QrCode(png.getvalue(), caption, _("QR code for the transfer"))
    total = format_amount(shop, order, order.total or 0)
    heading = _("Transfer %(total)s to this account") % {"total": total}
    paragraphs = [isolate_bidi(bank_details), _reference_request(shop, order)]
    return Panel(heading, paragraphs, picture)


def _reference_request(shop: SettingsCache, order: Order) -> str:
    reference = transfer_reference(shop.current, order)
    return _("Use “%(reference)s” as the payment reference.") % {"reference": reference}


def _action_request(
    shop: SettingsCache, order: Order, action: PaymentAction
) -> Announcement:
    """Ask the customer to pay a voucher, or to take another step at Stripe."""
    if action.kind == "voucher":
        request = _("Please pay your voucher by %(deadline)s.")
        label = _("Show the voucher")
    else:
        request = _("Please follow Stripe's instructions by %(deadline)s.")
        label = _("Complete your payment")
    deadline = min(filter(None, (action.expires_at, order.pay_by)))
    blocks: list[Block] = [
        request % {"deadline": format_time(shop, deadline)},
        *([Link(label, action.url)] if action.url else []),
        _("Once you have done so, your payment can take several days to arrive."),
    ]
    title = _("Please pay for your order %(number)s")
    return Announcement(title, blocks, has_address=True)


def amount_due(shop: SettingsCache, order: Order, *, is_first: bool) -> Iterator[Block]:
    """Say what is to be paid on delivery or on invoice, if anything.

    :param is_first: False if the customer may have paid for an earlier parcel, which
        staff have not recorded yet.
    """
    yield from invoice_request(shop, order)
    if not (amount := due_on_delivery(order)):
        return
    if is_first:
        request = _("Please pay %(total)s when you receive your order.")
    else:
        request = _(
            "Unless you have already paid, %(total)s is due on delivery for the whole "
            "order."
        )
    yield request % {"total": format_amount(shop, order, amount)}
    if order.payment_method and order.payment_method.instructions:
        yield isolate_bidi(order.payment_method.instructions)
