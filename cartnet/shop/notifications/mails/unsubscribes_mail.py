"""The owner's daily mail about the addresses that have unsubscribed."""

from collections.abc import Sequence
from typing import Final

from cartnet.shop.machines.daily_notices import DailyNoticeRow
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import owner_letterhead, shop_link
from cartnet.shop.settings.cache import SettingsCache

_LISTED_ADDRESSES: Final = 200


def unsubscribes_mail(
    _tables: object,
    shop: SettingsCache,
    to: str,
    notices: Sequence[DailyNoticeRow],
    now: int,
) -> MailMessage:
    """Return the mail that lists the queued addresses."""
    addresses = sorted(notice.key for notice in notices)
    title, which = "A customer has unsubscribed", "this address"
    if len(addresses) > 1:
        title = f"{len(addresses):,} customers have unsubscribed"
        which = "these addresses"
    listed, others = addresses[:_LISTED_ADDRESSES], addresses[_LISTED_ADDRESSES:]
    if others:
        listed.append(f"… and {len(others):,} more")
    blocks: list[Block] = [
        f"If you send a newsletter, unsubscribe {which} in your mailing tool:",
        isolate_bidi("\n".join(listed)),
        "Customers who unsubscribe get no more requests for reviews, and are left out"
        " of the export of marketing consents, unless they agree again with a new"
        " order. They still get the emails about their orders.",
        "For the whole list, go to Orders, More, Export, and choose Unsubscribes."
        " Keep this email, because restoring a backup can lose recent unsubscribes.",
        *shop_link(shop, "Open the orders", "/operator#/orders"),
    ]
    return MailMessage(to, title, blocks, now, owner_letterhead(shop))
