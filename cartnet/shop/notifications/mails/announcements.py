"""Chooses the title and the opening of a customer's mail, by the order's change."""

from collections.abc import Iterator

from cartnet.base.i18n import _
from cartnet.shop.notifications.mails.delay_mail import delay_notice
from cartnet.shop.notifications.mails.mail_layout import Block, isolate_bidi
from cartnet.shop.notifications.mails.mail_parts import format_time
from cartnet.shop.notifications.mails.order_parts import (
    Announcement,
    change_time,
    format_amount,
    latest_change,
    preorder_notice,
    staff_note,
)
from cartnet.shop.notifications.mails.payment_requests import (
    amount_due,
    clearing_notice,
    invoice_reminder,
    invoice_request,
    payment_reminder,
    payment_request,
)
from cartnet.shop.notifications.mails.refund_mails import (
    cancellation_reason,
    end_of_debt,
    partial_refund,
    refund_promise,
)
from cartnet.shop.notifications.mails.shipment_mail import shipping_notice
from cartnet.shop.notifications.mails.swap_mail import swap_notice
from cartnet.shop.notifications.mails.time_notice import time_notice
from cartnet.shop.orders.move_to_cart import is_moved_to_cart
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.state import is_owed_on_invoice
from cartnet.shop.settings.cache import SettingsCache


def announce_change(shop: SettingsCache, order: Order) -> Announcement | None:
    if order.staff_entry and not (order.staff_entry.notify or order.changes):
        return None
    is_pickup = order.shipping_method is not None and order.shipping_method.pickup
    is_unmailed = bool(order.changes and order.changes[-1].unmailed)
    match latest_change(order):
        case ("unpaid" | "extended", "unpaid") if not order.clearing:
            return payment_request(shop, order)
        case ("clearing", "unpaid") if order.payment_action:
            return payment_request(shop, order)
        case ("clearing", "unpaid"):
            return clearing_notice()
        case ("confirmation_resent", "unpaid"):
            return payment_reminder(shop, order)
        case ("confirmation_resent", _) if is_owed_on_invoice(order) and order.due_at:
            return invoice_reminder(shop, order)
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
            return Announcement(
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
            return Announcement(
                _("Your payment for order %(number)s arrived too late"),
                [apology, *refund_promise(shop, order)],
            )
        case ("refunded", _):
            return Announcement(
                _("Your refund for order %(number)s"),
                [_("We have refunded your payment.")],
                kind="refunded",
            )
        case ("refund_due" | "refund_pending" | "refund_done", _):
            return partial_refund(shop, order)
        case ("packed", _) if is_pickup:
            ready = _("Your order is ready for you to collect.")
            due = amount_due(shop, order, is_first=True)
            return Announcement(
                _("Your order %(number)s is ready"),
                [ready, *_shipping_instructions(order), *due, *staff_note(order)],
                kind="ready",
            )
        case ("shipped" | "tracked", _) if not (is_pickup or is_unmailed):
            return shipping_notice(shop, order)
        case ("shipped", _) if is_owed_on_invoice(order) and not is_unmailed:
            # Collecting an order starts its payment term, and causes no other mail.
            collected = _("You have collected your order.")
            title = _("Please pay for your order %(number)s")
            return Announcement(title, [collected, *invoice_request(shop, order)])
        case ("delayed", _) if not is_unmailed:
            title = _("A new date for your order %(number)s")
            together = preorder_notice(order) if len(order.lines) > 1 else ()
            return Announcement(title, [*delay_notice(shop, order), *together])
        case ("swapped", _):
            return _swap_announcement(shop, order)
        case ("corrected" | "text_corrected", _) if not is_unmailed:
            # Repeat the request to pay, which may have gone to a mistyped address.
            reminder = payment_request(shop, order)
            return Announcement(
                _("We have updated the details of your order %(number)s"),
                [_("Please check that they are correct now.")]
                + (reminder.blocks if reminder else invoice_request(shop, order)),
                has_address=True,
            )
        case ("cancelled", _) if not is_moved_to_cart(order):
            return Announcement(
                _("We have received the return of your order %(number)s")
                if order.is_returned
                else _("Your order %(number)s has been cancelled"),
                [
                    *cancellation_reason(order),
                    *end_of_debt(order),
                    *refund_promise(shop, order),
                ],
                kind=None if order.is_returned else "cancelled",
            )
        case _:
            return None


def _swap_announcement(shop: SettingsCache, order: Order) -> Announcement:
    """Say what was swapped and when it will arrive, and repeat any request to pay."""
    blocks: list[Block] = [*swap_notice((order.changes or ())[-1])]
    if order.stage == "unpaid" and (reminder := payment_reminder(shop, order)):
        blocks += reminder.blocks
    blocks += amount_due(shop, order, is_first=True)
    if len(order.lines) > 1:
        blocks += preorder_notice(order)
    blocks += time_notice(shop, order)
    return Announcement(_("We have changed your order %(number)s"), blocks)


def _confirmation(shop: SettingsCache, order: Order) -> Announcement:
    """Confirm a placed order, and its payment if that has arrived."""
    if order.paid_at() is None:
        title, thanks = _("Your order %(number)s"), [*_thanks_unpaid(shop, order)]
    else:
        title = _("Your order %(number)s is paid and confirmed")
        thanks = [_("Thank you for your order. We have received your payment.")]
    blocks: list[Block] = [*thanks, *_shipping_instructions(order)]
    return Announcement(title, blocks, has_address=True, kind="confirmed")


def _thanks_unpaid(shop: SettingsCache, order: Order) -> Iterator[Block]:
    """Thank the customer for an order that was placed without a payment."""
    yield _("Thank you for your order.")
    yield from invoice_request(shop, order, is_first=not order.changes)
    method = order.payment_method
    if method is not None and method.id == "on_delivery":
        yield _("Please pay %(total)s when you receive it.") % {
            "total": format_amount(shop, order, order.total or 0)
        }
        if method.instructions:
            yield isolate_bidi(method.instructions)


def _shipping_instructions(order: Order) -> Iterator[str]:
    if order.shipping_method and order.shipping_method.instructions:
        yield isolate_bidi(order.shipping_method.instructions)
