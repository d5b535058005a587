"""The owner's daily mail about the items that sales have made run low."""

from collections.abc import Sequence
from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import low_stock, view
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines.daily_notices import DailyNoticeRow
from cartnet.shop.notifications.mails.mail_layout import Block, MailMessage, Row, Table
from cartnet.shop.notifications.mails.mail_parts import owner_letterhead, shop_link
from cartnet.shop.settings.cache import SettingsCache

_LISTED_ITEMS: Final = 100


def low_stock_mail(
    tables: Tables,
    shop: SettingsCache,
    to: str,
    notices: Sequence[DailyNoticeRow],
    now: int,
) -> MailMessage | None:
    """Return the mail about the queued items that are still low, the lowest first.

    Return None if there are none, or if the owner has turned the mail off.
    """
    if (threshold := low_stock.read_threshold(tables)) is None:
        return None
    queued = view.get_many(tables, [notice.key for notice in notices])
    items = [item for item in queued if low_stock.is_low(item, threshold)]
    if not items:
        return None
    items.sort(key=lambda item: (item.stock, item.item))
    blocks: list[Block] = [Table([_row(item) for item in items[:_LISTED_ITEMS]])]
    if len(items) > _LISTED_ITEMS:
        blocks.append(f"… and {len(items) - _LISTED_ITEMS:,} more.")
    blocks += [
        *shop_link(shop, "View all low stock", "/operator#/items?show=low"),
        _explain(threshold),
    ]
    return MailMessage(to, _title(items), blocks, now, owner_letterhead(shop))


def _title(items: Sequence[ItemRow]) -> str:
    state = "low on stock" if any(item.stock for item in items) else "sold out"
    if len(items) == 1:
        return f"An item is {state}"
    return f"{len(items):,} items are {state}"


def _row(item: ItemRow) -> Row:
    name = line_name(item.name, item.option, item.options)
    left = f"{item.stock:,} left" if item.stock else "Sold out"
    return Row(name, left, notes=[f"SKU: {item.item}"])


def _explain(threshold: int) -> str:
    reason = "sells an item out"
    if threshold:
        reason = f"takes an item's stock down to {threshold:,}, and when it sells out"
    return (
        f"The shop tells you when an order {reason}. It sends at most one such email a"
        " day. You can change this under Settings, Stock."
    )
