"""Merges several shards' pages of orders into one, without decoding the orders."""

from collections.abc import Callable, Coroutine, Sequence
from math import ceil
from typing import Any, Final

import msgspec

from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.base.timeouts import gather
from cartnet.shop.orders.search.criteria import OrderPosition


class Page(msgspec.Struct):
    """One shard's page of orders, newest first. ``next`` is an ``OrderPosition``."""

    orders: list[msgspec.Raw]
    next: str | None


class _SortFields(msgspec.Struct):
    """The fields that determine an order's position among all shards' orders."""

    id: str
    placed_at: int | None


_SORT_FIELDS: Final = msgspec.json.Decoder(_SortFields)


async def read_in_shares[S](
    read: Callable[[S, int, str | None], Coroutine[Any, Any, Page]],
    shards: Sequence[S],
    limit: int,
    before: str | None,
) -> list[Page]:
    """Read enough orders for one merged page, but not a whole page from each shard.

    Each shard is asked for an equal share, and then for as many as are still missing.

    :param read: Returns a shard's page, given its limit and its cursor.
    """
    share = ceil(limit / len(shards))
    pages = await gather(read(shard, share, before) for shard in shards)
    merged, last = merge_pages(pages, limit)
    missing = limit - len(merged)
    cursors = {page.next for page in pages if page.next and len(page.orders) == share}
    if not missing or str(last) not in cursors:
        return pages  # The page has enough orders or bytes, or it is the last one.

    async def extend(shard: S, page: Page) -> Page:
        if page.next not in cursors:
            return page
        more = await read(shard, missing, page.next)
        return Page(page.orders + more.orders, more.next)

    return await gather(map(extend, shards, pages, strict=True))


def merge_pages(
    pages: Sequence[Page], limit: int
) -> tuple[list[msgspec.Raw], OrderPosition | None]:
    """Return the newest orders of some pages and, if more follow, the last position."""
    # Stop at the newest `next` cursor. Beyond it, a shard may have orders that it has
    # not returned yet.
    through = max(
        (OrderPosition.parse(page.next) for page in pages if page.next), default=None
    )
    positioned = sorted(
        ((_position(order), order) for page in pages for order in page.orders),
        key=lambda pair: pair[0],
        reverse=True,
    )
    merged: list[msgspec.Raw] = []
    last, bytes_left = None, ORDERS_PAGE_BYTES_MAX
    for position, order in positioned:
        bytes_left -= len(order) + 1
        if len(merged) == limit or (through and position < through) or bytes_left < 0:
            break
        merged.append(order)
        last = position
    has_more = through is not None or len(merged) < len(positioned)
    return merged, last if has_more else None


def _position(order: msgspec.Raw) -> OrderPosition:
    fields = _SORT_FIELDS.decode(order)
    return OrderPosition.parse(f"{fields.placed_at or 0}-{fields.id}")
