"""The notice that tells a customer the new date of a pre-ordered item.

US law (16 CFR 435.2) requires such a notice to offer a free way to cancel for a full
and prompt refund.
"""

from __future__ import annotations

from datetime import date
from typing import TYPE_CHECKING

from cartnet.base.i18n import _, format_date
from cartnet.shop.notifications.mails.mail_layout import isolate_bidi

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.shop.orders.results import Order
    from cartnet.shop.settings.cache import SettingsCache


def delay_notice(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Yield the paragraphs about an order's latest change, which is ``delayed``."""
    change = (order.changes or ())[-1]
    line = next(each for each in order.lines if each.item == change.item)
    assert change.preorder_date is not None, "a delay has a date"
    yield _("We now expect to ship %(item)s on %(date)s.") % {
        "item": isolate_bidi(line.name or line.item),
        "date": format_date(date.fromisoformat(change.preorder_date)),
    }
    if change.note:
        yield isolate_bidi(change.note)
    yield _(
        "If you do not want to wait, reply to this email. We will then cancel your "
        "order at no cost, and promptly refund everything that you have paid."
    )
    if contact := shop.current.footer_contact:
        yield "\n".join([_("You can also reach us here:"), isolate_bidi(contact)])
