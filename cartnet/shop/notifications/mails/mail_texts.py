"""The subjects and contents of the shop's mails."""

from __future__ import annotations

import re
from functools import partial
from io import BytesIO
from itertools import takewhile
from typing import TYPE_CHECKING, Final, NamedTuple
from urllib.parse import quote

from cartnet.base.contact import labelled_values
from cartnet.base.i18n import (
    _,
    current_locale,
    format_money,
    use_language,
)
from cartnet.base.translations import N_
from cartnet.shop.documents.days import date_at
from cartnet.shop.notifications.mails.delay_mail import delay_notice
from cartnet.shop.notifications.mails.mail_layout import (
    Link,
    MailMessage,
    OwnerText,
    Panel,
    QrCode,
    Table,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    customer_letterhead,
    format_time,
    greeting,
    owner_letterhead,
    shop_link,
)
from cartnet.shop.notifications.mails.mail_tables import (
    MailContext,
    order_rows,
    refund_rows,
    unrefunded_lines,
)
from cartnet.shop.notifications.mails.payment_mails import (
    payment_alert,
    transfer_advice,
)
from cartnet.shop.notifications.mails.swap_mail import swap_notice
from cartnet.shop.orders.move_to_cart import is_moved_to_cart
from cartnet.shop.orders.results import CONFIRMATION_RESENT
from cartnet.shop.payments.transfer_qr import transfer_code, transfer_reference
from cartnet.shop.refunds.disputes import is_disputed_after
from cartnet.shop.refunds.history import CANCELLATION
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.settings.shop_currency import configured_currency

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.base.currencies import Currency
    from cartnet.base.stripe_api import PaymentAction
    from cartnet.shop.notifications.mails.mail_layout import Block
    from cartnet.shop.orders.results import Order
    from cartnet.shop.refunds.results import Refund
    from cartnet.shop.settings.cache import SettingsCache
    from cartnet.shop.settings.model import MailKind, MailTexts

_WEB_URL: Final = re.compile(r"(?i:https?)://\w.*")


def latest_change(order: Order) -> tuple[str, str]:
    """Return the kind of an order's latest change, and its status after that change."""
    return order.changes[-1].what if order.changes else order.status, order.status


def change_time(order: Order) -> int:
    return order.changes[-1].at if order.changes else order.placed_at or 0


def customer_mail(
    shop: SettingsCache, order: Order, *, owner_texts: MailTexts | None = None
) -> MailMessage | None:
    """Return the mail to the customer about an order's latest change, if one is due.

    :param owner_texts: Texts to preview in place of the setting ``mail_texts``.
    """
    owner_texts = owner_texts or shop.current.mail_texts
    address = order.contact and order.contact.email
    with use_language(shop.current.language):
        announcement = _announcement(shop, order) if address else None
        if not address or announcement is None:
            return None
        title = announcement.title % {"number": _order_reference(order)}
        form = f"/withdraw#order={order.id}"
        if order.access_key:
            form += f"&key={order.access_key}"
        # Anyone can order with a stranger's address, and type a message as a text.
        is_paid = order.paid_at() and not (order.payment and order.payment.test)
        is_exchange = order.staff_entry and order.staff_entry.returned
        with_texts = bool(is_paid or is_exchange or order.first_shipped_at())
        blocks: list[Block] = [
            *announcement.blocks,
            *_origin(order),
            *(_preorder_notice(order) if announcement.has_address else ()),
            *_paragraphs(announcement.kind and getattr(owner_texts, announcement.kind)),
            _order_summary(shop, order, with_texts=with_texts),
            *(_shipping_address(order) if announcement.has_address else ()),
            *(_contact_details(order) if announcement.has_address else ()),
            *shop_link(shop, _("View your order"), _page(order)),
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
    """Explain, in its first mail, an order that follows from an earlier one."""
    entry = order.staff_entry
    if entry is None or (order.changes and not _is_resent(order)):
        return
    if entry.returned and not order.total:
        yield _("This is an exchange for items of an earlier order. It costs nothing.")
    elif entry.replaces and entry.paid_by:
        # The mail about the cancellation may have promised a refund.
        yield _(
            "This order replaces your cancelled order. If you paid for that order, we "
            "have used the payment for this one instead of refunding it."
        )
    elif entry.replaces:
        yield _("This order replaces your cancelled order. Do not pay for that one.")
    elif entry.ships_with:
        yield _("These items are an addition to your earlier order.")


def _is_resent(order: Order) -> bool:
    return latest_change(order)[0] == CONFIRMATION_RESENT


def _preorder_notice(order: Order) -> Iterator[str]:
    if order.status == "cancelled" or not any(line.waiting for line in order.lines):
        return
    if order.shipping_method and order.shipping_method.pickup:
        yield _("We will write to you when your whole order is ready to collect.")
    else:
        yield _(
            "Your whole order ships together, once the pre-ordered items have arrived."
        )


def _page(order: Order) -> str:
    """Return the path of an order's page, with the secret of its private link."""
    key = f"?key={order.access_key}" if order.access_key else ""
    return f"/#/orders/{order.id}{key}"


class _Announcement(NamedTuple):
    """The part of a customer's mail that depends on the order's latest change.

    :ivar title: the title, with the placeholder ``%(number)s`` for the order number.
    :ivar has_address: whether the mail is an order confirmation, and so includes the
        shipping address, the contact fields that have labels, and the withdrawal
        notice.
    :ivar kind: the key of the text in ``mail_texts`` that the mail includes, if any.
    """

    title: str
    blocks: list[Block]
    has_address: bool = False
    kind: MailKind | None = None


def _announcement(shop: SettingsCache, order: Order) -> _Announcement | None:
    if order.staff_entry and not (order.staff_entry.notify or order.changes):
        return None
    is_pickup = order.shipping_method is not None and order.shipping_method.pickup
    is_unmailed = bool(order.changes and order.changes[-1].unmailed)
    match latest_change(order):
        case ("unpaid" | "extended", "unpaid") if not order.clearing:
            return _payment_request(shop, order)
        case ("clearing", "unpaid") if order.payment_action:
            return _payment_request(shop, order)
        case ("clearing", "unpaid"):
            return _clearing_notice()
        case ("confirmation_resent", "unpaid"):
            return _payment_reminder(shop, order)
        case ("confirmation_resent", _):
            again = _(
                "We are sending you this confirmation again. It is not a new order."
            )
            confirmation = _confirmation(shop, order)
            return confirmation._replace(blocks=[again, *confirmation.blocks])
        case ("payment_failed", "unpaid") if (order.pay_by or 0) > change_time(order):
            request = _(
                "Your payment has failed. You can pay again on your order's page. We "
                "will keep your items until %(deadline)s."
            )
            return _Announcement(
                _("Your payment for order %(number)s has failed"),
                [request % {"deadline": format_time(shop, order.pay_by or 0)}],
            )
        case ("placed" | "paid", "placed"):
            return _confirmation(shop, order)
        case ("paid", "cancelled") if not (order.payment and order.payment.matched_by):
            apology = _(
                "Unfortunately, your order had already been cancelled when we "
                "received your payment."
            )
            return _Announcement(
                _("Your payment for order %(number)s arrived too late"),
                [apology, *_refund_promise(shop, order)],
            )
        case ("refunded", _):
            return _Announcement(
                _("Your refund for order %(number)s"),
                [_("We have refunded your payment.")],
                kind="refunded",
            )
        case ("refund_due" | "refund_pending" | "refund_done", _):
            return _partial_refund(shop, order)
        case ("packed", _) if is_pickup:
            ready = _("Your order is ready for you to collect.")
            due = _amount_due(shop, order, is_first=True)
            return _Announcement(
                _("Your order %(number)s is ready"),
                [ready, *_shipping_instructions(order), *due, *_note(order)],
                kind="ready",
            )
        case ("shipped" | "tracked", _) if not is_pickup:
            return _shipping_notice(shop, order)
        case ("delayed", _) if not is_unmailed:
            title = _("A new date for your order %(number)s")
            together = _preorder_notice(order) if len(order.lines) > 1 else ()
            return _Announcement(title, [*delay_notice(shop, order), *together])
        case ("swapped", _):
            return _swap_announcement(shop, order)
        case ("corrected" | "text_corrected", _) if not is_unmailed:
            # Repeat the request to pay, which may have gone to a mistyped address.
            reminder = _payment_request(shop, order)
            return _Announcement(
                _("We have updated the details of your order %(number)s"),
                [_("Please check that they are correct now.")]
                + (reminder.blocks if reminder else []),
                has_address=True,
            )
        case ("cancelled", _) if not is_moved_to_cart(order):
            return _Announcement(
                _("We have received the return of your order %(number)s")
                if order.delivery == "returned"
                else _("Your order %(number)s has been cancelled"),
                [*_cancellation_reason(order), *_refund_promise(shop, order)],
                kind=None if order.delivery == "returned" else "cancelled",
            )
        case _:
            return None


def _swap_announcement(shop: SettingsCache, order: Order) -> _Announcement:
    """Say what has been swapped, and repeat any request to pay."""
    blocks: list[Block] = [*swap_notice((order.changes or ())[-1])]
    if order.status == "unpaid" and (reminder := _payment_reminder(shop, order)):
        blocks += reminder.blocks
    blocks += _amount_due(shop, order, is_first=True)
    if len(order.lines) > 1:
        blocks += _preorder_notice(order)
    return _Announcement(_("We have changed your order %(number)s"), blocks)


def _payment_reminder(shop: SettingsCache, order: Order) -> _Announcement | None:
    """Ask for an unpaid order's payment, unless that is already on its way."""
    if order.clearing and not order.payment_action:
        return _clearing_notice()
    return _payment_request(shop, order, with_link=True)


def _clearing_notice() -> _Announcement:
    thanks = _(
        "Thank you for your order. Your payment can take several days to "
        "arrive. We will keep your items, and write to you when it is here."
    )
    title = _("We are waiting for your payment for order %(number)s")
    return _Announcement(title, [thanks], has_address=True)


def _payment_request(
    shop: SettingsCache, order: Order, *, with_link: bool = False
) -> _Announcement | None:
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
    instructions = shop.current.payment_instructions(method)
    values = {
        "deadline": format_time(shop, order.pay_by),
        "total": _money(shop, order, order.total or 0),
        "number": _order_reference(order),
    }
    is_transfer = method is not None and method.id == "bank_transfer"
    is_card = method is not None and method.id == "stripe"
    requests: list[Block] = []
    if is_transfer and instructions:
        requests.append(_transfer_panel(shop, order, instructions))
    elif is_transfer or (instructions is not None and not is_card):
        request = _('Please pay %(total)s with the reference "order %(number)s".')
        requests.append(request % values)
        if instructions:
            requests.append(isolate_bidi(instructions))
    # The buyer of an order that staff entered has seen no checkout, so only the mail
    # leads to the payment page.
    if (with_link or order.staff_entry) and not is_transfer:
        requests = requests or [
            _("Please pay %(total)s on your order's page.") % values
        ]
        requests += shop_link(shop, _("Pay now"), _page(order))
    # The owner's text may ask for a transfer, and so invite a second payment.
    kind: MailKind | None = None if is_card else "unpaid"
    if latest_change(order)[0] == "extended":
        extension = _(
            "You have more time to pay: we will keep your items until %(deadline)s."
        )
        return _Announcement(
            _("More time to pay for your order %(number)s"),
            [extension % values, *requests],
            kind=kind,
        )
    if not requests:
        return None
    thanks = _("Thank you for your order. Your items are reserved until %(deadline)s.")
    return _Announcement(
        _("Please pay for your order %(number)s"),
        [thanks % values, *requests],
        kind=kind,
        has_address=True,
    )


def _transfer_panel(shop: SettingsCache, order: Order, bank_details: str) -> Panel:
    values = {
        "total": _money(shop, order, order.total or 0),
        "reference": transfer_reference(shop.current, order),
    }
    picture = None
    if code := transfer_code(shop.current, order):
        png = BytesIO()
        code.save(png, kind="png", scale=8, border=4, dark="black", light="white")
        caption = _("Or scan this code with your banking app.")
        picture = QrCode(png.getvalue(), caption, _("QR code for the transfer"))
    heading = _("Transfer %(total)s to this account") % values
    request = _("Use “%(reference)s” as the payment reference.") % values
    return Panel(heading, [isolate_bidi(bank_details), request], picture)


def _action_request(
    shop: SettingsCache, order: Order, action: PaymentAction
) -> _Announcement:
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
    return _Announcement(title, blocks, has_address=True)


def _confirmation(shop: SettingsCache, order: Order) -> _Announcement:
    """Confirm a placed order, and its payment if that has arrived."""
    if order.paid_at() is None:
        title, thanks = _("Your order %(number)s"), [*_thanks_unpaid(shop, order)]
    else:
        title = _("Your order %(number)s is paid and confirmed")
        thanks = [_("Thank you for your order. We have received your payment.")]
    blocks: list[Block] = [*thanks, *_shipping_instructions(order)]
    return _Announcement(title, blocks, has_address=True, kind="confirmed")


def _thanks_unpaid(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Thank the customer for an order that was placed without a payment."""
    yield _("Thank you for your order.")
    method = order.payment_method
    if method is not None and method.id == "on_delivery":
        yield _("Please pay %(total)s when you receive it.") % {
            "total": _money(shop, order, order.total or 0)
        }
        if method.instructions:
            yield isolate_bidi(method.instructions)


def _shipping_notice(shop: SettingsCache, order: Order) -> _Announcement | None:
    """Announce a shipment, or a tracking number that has arrived after it."""
    *earlier, change = order.changes or ()
    is_first = all(each.what != "shipped" for each in earlier)
    if change.what == "tracked":
        if order.delivery != "shipped":
            return None  # The mail about the shipment will list this parcel.
        title = _("The tracking number for your order %(number)s")
    elif change.another_parcel and not is_first:
        title = _("Another parcel of your order %(number)s is on its way")
    else:
        title = _("Your order %(number)s is on its way")
    urls = {each.id: each.tracking_url for each in shop.current.shipping_methods}
    template = urls.get(order.shipping_method.id) if order.shipping_method else None
    numbers = [*order.tracking_numbers[:-1], order.tracking or ""]
    new = numbers if is_first else numbers[-1:]
    blocks = [block for number in new for block in _parcel(number, template)]
    if old := numbers[: -len(new)]:
        blocks.append("\n".join([_("Earlier parcels:"), *map(isolate_bidi, old)]))
    due = _amount_due(shop, order, is_first=is_first)
    kind: MailKind | None = "shipped" if change.what == "shipped" else None
    return _Announcement(title, [*blocks, *due, *_note(order)], kind=kind)


def _amount_due(shop: SettingsCache, order: Order, *, is_first: bool) -> Iterator[str]:
    """Say what is to be paid on delivery, if anything.

    :param is_first: False if the customer may have paid for an earlier parcel, which
        staff have not recorded yet.
    """
    if not (amount := order.due_on_delivery()):
        return
    if is_first:
        request = _("Please pay %(total)s when you receive your order.")
    else:
        request = _(
            "Unless you have already paid, %(total)s is due on delivery for the whole "
            "order."
        )
    yield request % {"total": _money(shop, order, amount)}
    if order.payment_method and order.payment_method.instructions:
        yield isolate_bidi(order.payment_method.instructions)


def _parcel(tracking: str, template: str | None) -> Iterator[Block]:
    """Announce a parcel. Link to the URLs in its tracking, or else to the carrier."""
    words = tracking.split()
    urls = [word for word in words if _WEB_URL.fullmatch(word) and word.isprintable()]
    if words != urls:
        yield _("Your tracking number is %(tracking)s") % {
            "tracking": isolate_bidi(tracking)
        }
    else:
        yield _("We have shipped your order.")
    if template and words and not urls:
        urls = [template.replace("{tracking}", quote("".join(words), safe=""))]
    for url in urls:
        yield Link(_("Track your parcel"), url)


def _shipping_instructions(order: Order) -> Iterator[str]:
    if order.shipping_method and order.shipping_method.instructions:
        yield isolate_bidi(order.shipping_method.instructions)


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


def _note(order: Order) -> Iterator[str]:
    """Yield the staff's message about an order's latest change, if there is one."""
    if order.changes and (note := order.changes[-1].note):
        yield isolate_bidi(note)


def _partial_refund(shop: SettingsCache, order: Order) -> _Announcement | None:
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
    if refund.status == "done":
        announcement = _("We have refunded %(amount)s to you.")
    else:
        announcement = _("We will refund %(amount)s to you.")
    amount = _money(shop, order, refund.amount)
    blocks: list[Block] = [announcement % {"amount": amount}]
    if refund.lines or refund.shipping:
        blocks.append(Table(refund_rows(order, refund, _currency(shop, order))))
    return _Announcement(
        _("Your refund for order %(number)s"), [*blocks, *_note(order)], kind="refunded"
    )


def _cancellation_reason(order: Order) -> Iterator[str]:
    """Say that an order was cancelled or returned, and why, if staff gave a reason.

    A reason that the customer typed is never mailed. Anyone could otherwise send text
    to a stranger, by ordering with the stranger's address.
    """
    change = (order.changes or ())[-1]
    if change.by is None:
        yield _("We did not receive your payment in time.")
        return
    if order.delivery == "returned":
        yield _("We have received the items that you returned.")
    else:
        yield _("Your order has been cancelled.")
    if change.note and change.by != order.user:
        yield _("Reason: %(reason)s") % {"reason": isolate_bidi(change.note)}


def _refund_promise(shop: SettingsCache, order: Order) -> Iterator[str]:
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
        yield promise % {"amount": _money(shop, order, amount)}


def _find_refund(order: Order, refund_id: str | None) -> Refund | None:
    return next((each for each in order.refunds if each.id == refund_id), None)


def owner_mail(shop: SettingsCache, owner: str, order: Order) -> MailMessage | None:
    """Return the mail to the shop's owner about a new order or a payment, if any."""
    with use_language("en"):
        alert = payment_alert(
            order, partial(_money, shop, order), partial(format_time, shop)
        )
        unpaid_advice = transfer_advice(order, partial(format_time, shop))
    link = shop_link(shop, "Open the order", f"/operator#/orders/{order.id}")
    at, letterhead = change_time(order), owner_letterhead(shop)
    if alert is not None:
        title, texts = alert
        return MailMessage(owner, title, [*texts, *link], at, letterhead)
    is_placed = latest_change(order) in (("placed", "placed"), ("paid", "placed"))
    if not (is_placed or unpaid_advice):
        return None
    if order.staff_entry and order.staff_entry.handed_over:
        return None  # Nothing is left to do.
    with use_language("en"):
        blocks: list[Block] = [
            _customer_details(order, with_links=is_placed),
            _order_summary(shop, order, with_texts=is_placed),
            *link,
        ]
    title = f"New order {_order_reference(order)}"
    if unpaid_advice:
        title = f"Order {_order_reference(order)} awaits payment"
        blocks.insert(0, unpaid_advice)
    elif any(line.waiting for line in order.lines):
        advice = 'Click "Goods have arrived" on the product\'s page to release it.'
        blocks.insert(0, f"This pre-order is on hold. {advice}")
    return MailMessage(owner, title, blocks, at, letterhead)


def _customer_details(order: Order, *, with_links: bool) -> str:
    """Describe an order's customer to the owner.

    :param with_links: Whether web addresses in the customer's text stay intact. In
        an unpaid order they do not, or any stranger could mail the owner a link.
    """
    contact, user = order.contact, order.user or ""
    details = ["Guest" if is_guest(user) else user]
    if contact is not None:
        fields = (contact.name, contact.email, contact.phone, contact.address)
        details += [each for each in fields if each]
        labelled = [("Note", contact.note), *labelled_values(contact)]
        details += [f"{label}: {value}" for label, value in labelled if value]
    if not with_links:
        email = contact and contact.email
        details = [each if each == email else break_links(each) for each in details]
    if order.staff_entry:
        details.append(f"Entered by {order.staff_entry.by}")
    if order.payment_method and order.payment_method.id == "on_delivery":
        details.append("Pays on delivery")
    if order.payment and order.payment.test:
        details.append("Test payment: no money has arrived, so do not ship this order")
    return "\n".join(["Customer:", *map(isolate_bidi, details)])


def password_reset_mail(
    shop: SettingsCache, to: str, username: str, link: str, at: int
) -> MailMessage:
    with use_language(shop.current.language):
        request = _(
            "We received a request to reset the password for %(username)s. Use this "
            "link to choose a new one. It works once, and expires in an hour."
        )
        blocks: list[Block] = [
            request % {"username": isolate_bidi(username)},
            Link(_("Choose a new password"), link),
            _(
                "If you did not request this, you can ignore this message. Your "
                "password will not change."
            ),
        ]
        return MailMessage(
            to, _("Reset your password"), blocks, at, customer_letterhead(shop)
        )


def _order_summary(shop: SettingsCache, order: Order, *, with_texts: bool) -> Block:
    """Itemise an order's total or, after a refund, list the units that are left.

    A mail about a refund or a cancellation always shows the whole order, and so does a
    confirmation that is sent again.
    """
    caption = _("Order %(number)s, placed on %(date)s") % {
        "number": _order_reference(order),
        "date": format_time(shop, order.placed_at or 0),
    }
    kind, status = latest_change(order)
    is_whole = status == "cancelled" or kind.startswith("refund") or _is_resent(order)
    today = date_at(change_time(order), shop.current.timezone)
    mail = MailContext(with_texts, today)
    if not is_whole and any(refund.lines for refund in order.refunds):
        return "\n".join([caption, *unrefunded_lines(order, mail)])
    return Table(order_rows(order, _currency(shop, order), mail), caption)


def _money(shop: SettingsCache, order: Order, amount: int) -> str:
    return format_money(amount, _currency(shop, order))


def _currency(shop: SettingsCache, order: Order) -> Currency:
    # Only orders of a shop that an older release created can lack a currency.
    return order.currency_or(configured_currency(shop.config, created_before_v7=True))


def _order_reference(order: Order) -> str:
    return order.id if order.number is None else str(order.number)
