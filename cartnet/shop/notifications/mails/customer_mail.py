"""Assembles the mail that tells a customer about an order's latest change."""

import re
from collections.abc import Iterator

from cartnet.base.contact import labelled_values
from cartnet.base.i18n import _, current_locale, use_language
from cartnet.base.translatable import N_
from cartnet.shop.notifications.mails.announcements import announce_change
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    OwnerText,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    customer_letterhead,
    greeting,
    shop_link,
)
from cartnet.shop.notifications.mails.order_parts import (
    change_time,
    is_resent,
    order_path,
    order_reference,
    order_summary,
    preorder_notice,
)
from cartnet.shop.notifications.mails.refund_mails import list_refunds
from cartnet.shop.notifications.mails.time_notice import time_notice
from cartnet.shop.orders.links import is_addition, is_exchange, is_replacement
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.entries import MailTexts


def customer_mail(
    shop: SettingsCache, order: Order, *, owner_texts: MailTexts | None = None
) -> MailMessage | None:
    """Return the mail to the customer about an order's latest change, if one is due.

    :param owner_texts: Texts to preview in place of the setting ``mail_texts``.
    """
    owner_texts = owner_texts or shop.current.mail_texts
    address = order.contact and order.contact.email
    with use_language(shop.current.language):
        announcement = announce_change(shop, order) if address else None
        if not address or announcement is None:
            return None
        title = announcement.title % {"number": order_reference(order)}
        form = f"/withdraw#order={order.id}"
        if order.access_key:
            form += f"&key={order.access_key}"
        # Anyone can order with a stranger's address, and type a message as a text.
        is_paid = order.paid_at() and not (order.payment and order.payment.test)
        with_texts = bool(is_paid or is_exchange(order) or order.first_shipped_at())
        blocks: list[Block] = [
            *([_("This is a test order.")] if order.test else ()),
            *announcement.blocks,
            *_origin(order),
            *(preorder_notice(order) if announcement.has_address else ()),
            *(time_notice(shop, order) if announcement.has_address else ()),
            *_paragraphs(announcement.kind and getattr(owner_texts, announcement.kind)),
            order_summary(shop, order, with_texts=with_texts),
            *(list_refunds(shop, order) if is_resent(order) else ()),
            *(_shipping_address(order) if announcement.has_address else ()),
            *(_contact_details(order) if announcement.has_address else ()),
            *shop_link(shop, _("View your order"), order_path(order)),
            *(_withdrawal_notice(shop) if announcement.has_address else ()),
        ]
        letterhead = customer_letterhead(shop, withdrawal_form=form)
    # The contact of a gift names its recipient, and the billing address its buyer.
    buyer = order.billing_address or order.contact
    at, hello = change_time(order), greeting(shop, buyer.name if buyer else None)
    return MailMessage(address, title, blocks, at, letterhead, greeting=hello)


def _paragraphs(text: str | None) -> Iterator[OwnerText]:
    """Split a text from the shop's settings at its blank lines."""
    if text:
        for paragraph in re.split(r"\n\s*\n", text):
            yield OwnerText(isolate_bidi(paragraph))


def _origin(order: Order) -> Iterator[str]:
    """Say that an order is an addition, an exchange or a successor.

    Every mail names an addition's first order. Only a confirmation explains the rest.
    """
    if order.addition_to is not None:
        addition = _("This order is an addition to order %(number)s.")
        yield addition % {"number": order.addition_to}
    entry = order.staff_entry
    if entry is None or (order.changes and not is_resent(order)):
        return
    if is_exchange(order) and not order.total:
        yield _("This is an exchange for items of an earlier order. It costs nothing.")
    elif is_replacement(order) and entry.paid_by:
        # The mail about the cancellation may have promised a refund.
        yield _(
            "This order replaces your cancelled order. If you paid for that order, we "
            "have used the payment for this one instead of refunding it."
        )
    elif is_replacement(order):
        yield _("This order replaces your cancelled order. Do not pay for that one.")
    elif is_addition(order) and order.addition_to is None:
        yield _("These items are an addition to your earlier order.")


def _shipping_address(order: Order) -> Iterator[str]:
    """Yield the recipient's name and address, if the order is to be shipped."""
    contact, method = order.contact, order.shipping_method
    is_shipped = not method.pickup if method else order.shipping is not None
    if not is_shipped or contact is None or not contact.address:
        return
    lines = contact.address.split("\n")
    locale = current_locale()
    if order.address is not None and locale.language != "en":
        # Translate the last line, which is stored as the English country name.
        lines[-1] = locale.territories.get(order.address.country, lines[-1])
    if contact.name and contact.name not in lines:
        lines.insert(0, contact.name)
    # Anyone can order with a stranger's e-mail address, and type a link here.
    shown = [isolate_bidi(break_links(line)) for line in lines]
    yield "\n".join([_("Shipping address:"), *shown])


def _contact_details(order: Order) -> Iterator[str]:
    """Yield a labelled paragraph for each of the customer's further details.

    These are the billing address, the VAT ID, and the contact fields that have a label.
    """
    billing = order.billing_address
    for label, value in [
        (N_("Billing address"), billing and f"{billing.name}\n{order.billing_label}"),
        (N_("VAT ID"), order.vat_id),
        *labelled_values(order.contact),
    ]:
        if value:
            lines = [isolate_bidi(break_links(line)) for line in value.split("\n")]
            yield "\n".join([f"{_(label)}:", *lines])


def _withdrawal_notice(shop: SettingsCache) -> Iterator[str]:
    """Yield the full text of the shop's notice about the right of withdrawal.

    A link is not enough, because consumer law requires a "durable medium", such as a
    mail.
    """
    settings = shop.current
    yield from _paragraphs(settings.withdrawal_notice)
    if settings.withdrawal:
        for form in shop_link(shop, "", "/withdraw"):
            # Personalised goods have no such right, and businesses have none either.
            offer = _(
                "If you have a right of withdrawal, you can exercise it online at "
                "%(url)s"
            )
            yield offer % {"url": form.url}
