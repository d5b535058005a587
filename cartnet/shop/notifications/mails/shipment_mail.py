"""The notice that tells a customer about a parcel."""

import re
from collections.abc import Iterator
from typing import Final
from urllib.parse import quote

from cartnet.base.i18n import _
from cartnet.shop.notifications.mails.mail_layout import Block, Link, isolate_bidi
from cartnet.shop.notifications.mails.order_parts import Announcement, staff_note
from cartnet.shop.notifications.mails.payment_requests import amount_due
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.entries import MailKind

_WEB_URL: Final = re.compile(r"(?i:https?)://\w.*")


def shipping_notice(shop: SettingsCache, order: Order) -> Announcement | None:
    """Announce a shipment, or a tracking number that has arrived after it."""
    *earlier, change = order.changes or ()
    is_first = all(each.what != "shipped" for each in earlier)
    if change.what == "tracked":
        if order.stage != "shipped":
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
    due = amount_due(shop, order, is_first=is_first)
    kind: MailKind | None = "shipped" if change.what == "shipped" else None
    return Announcement(title, [*blocks, *due, *staff_note(order)], kind=kind)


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
