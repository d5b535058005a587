"""Queues the owner's notice when a sale makes an item's stock run low."""

from collections.abc import Iterable, Mapping

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines import daily_notices
from cartnet.shop.settings import rules as settings


def read_threshold(tables: Tables) -> int | None:
    """Return the setting ``low_stock``, or None if the owner wants no mail about it."""
    saved = settings.saved(tables)
    return saved.low_stock if saved is not None and saved.low_stock_mail else None


def is_low(item: ItemRow, threshold: int) -> bool:
    """Return whether an item is running out.

    A pre-order item never is, because its stock only limits the pre-orders.
    """
    return bool(item.track_stock and not item.preorder_date and item.stock <= threshold)


def queue_notices(
    tables: Tables,
    index: int,
    sold: Iterable[tuple[str, int]],
    returned: Mapping[str, int] | None = None,
) -> None:
    """Queue a notice for each item that a sale has taken to the threshold, or to 0.

    Call this after the stock has changed.

    :param returned: The units that the same sale has put back, if it is an exchange.
    """
    if (threshold := read_threshold(tables)) is None:
        return
    for item_id, quantity in sold:
        taken = quantity - (returned.get(item_id, 0) if returned else 0)
        item = view.get(tables, item_id)
        assert item is not None, "an item that was sold has a row"
        has_crossed = item.stock == 0 or item.stock + taken > threshold
        if taken > 0 and has_crossed and is_low(item, threshold):
            daily_notices.queue(tables, daily_notices.LOW_STOCK, item_id, index)
