"""The notice that tells a customer the new shipping day of a pre-order.

US law (16 CFR 435.2(b)) requires such a notice to offer a free way to cancel for a full
and prompt refund, and to say what the customer's silence means.
"""

from collections.abc import Iterator
from datetime import date

from cartnet.base.i18n import _, format_date
from cartnet.shop.documents.days import date_at
from cartnet.shop.notifications.mails.mail_layout import isolate_bidi
from cartnet.shop.orders.results import Change, Order
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.settings.cache import SettingsCache


def delay_notice(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Yield the paragraphs about an order's latest change, which is ``delayed``."""
    change = (order.changes or ())[-1]
    yield _new_day(order, change)
    if change.note:
        yield isolate_bidi(change.note)
    yield _(
        "If you do not want to wait, reply to this email. We will then cancel your "
        "order at no cost, and promptly refund everything that you have paid."
    )
    yield from _meaning_of_silence(shop, change)
    if contact := shop.current.footer_contact:
        yield "\n".join([_("You can also reach us here:"), isolate_bidi(contact)])


def _new_day(order: Order, change: Change) -> str:
    if order.shipping_method and order.shipping_method.pickup:
        text = _("We now expect your order to be ready to collect on %(date)s.")
    else:
        text = _("We now expect to ship your order on %(date)s.")
    return text % {"date": _format_day(change.ships_on or _latest_known_date(order))}


def _latest_known_date(order: Order) -> str:
    """Return an order's shipping day, for a delay that release 0.11.0 recorded."""
    return max(order.expected_dates())


def _meaning_of_silence(shop: SettingsCache, change: Change) -> Iterator[str]:
    """Yield the paragraph on what happens unless the customer replies, if needed."""
    if change.agree_by is None:
        if change.ships_on and home_of(shop.current)[0] == "US":
            yield _(
                "If we do not hear from you before we ship your order, we will assume "
                "that you agree to the new date."
            )
    elif change.agree_by < date_at(change.at, shop.current.timezone):
        yield _(
            "If you want to keep your order, please reply straight away that you agree "
            "to the new date. Otherwise your order will be cancelled and refunded."
        )
    else:
        yield _(
            "If you want to keep your order, please reply by %(date)s that you agree "
            "to the new date. Otherwise your order will be cancelled and refunded, "
            "unless we have shipped it by then."
        ) % {"date": _format_day(change.agree_by)}


def _format_day(day: str) -> str:
    return format_date(date.fromisoformat(day))
