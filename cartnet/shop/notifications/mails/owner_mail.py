"""The mail that tells the shop's owner about a new order or a payment."""

from functools import partial

from cartnet.base.contact import labelled_values
from cartnet.base.i18n import use_language
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    format_time,
    owner_letterhead,
    shop_link,
)
from cartnet.shop.notifications.mails.order_parts import (
    change_time,
    format_amount,
    latest_change,
    order_reference,
    order_summary,
)
from cartnet.shop.notifications.mails.payment_mails import (
    payment_alert,
    transfer_advice,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.settings.cache import SettingsCache


def owner_mail(shop: SettingsCache, owner: str, order: Order) -> MailMessage | None:
    """Return the mail to the shop's owner about a new order or a payment, if any."""
    with use_language("en"):
        alert = payment_alert(
            order, partial(format_amount, shop, order), partial(format_time, shop)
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
            order_summary(shop, order, with_texts=is_placed),
            *link,
        ]
    title = f"New order {order_reference(order)}"
    if unpaid_advice:
        title = f"Order {order_reference(order)} awaits payment"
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
    if days := order.invoice_days:
        details.append(f"On invoice, due in {days} {'day' if days == 1 else 'days'}")
    if order.test:
        details.append("Test order: it stays out of the books")
    if order.payment and order.payment.test:
        details.append("Test payment: no money has arrived, so do not ship this order")
    return "\n".join(["Customer:", *map(isolate_bidi, details)])
