"""A balancer's route for numbered pages of orders.

Every shard must respond, because a partial list would move a client's bookmark past the
missing orders for good.
"""

from collections.abc import Sequence
from math import isqrt
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.order_lists import calls
from cartnet.shop.order_lists.queries import OrderKeys
from cartnet.shop.routing.routes import Routes

_STRIDE_MIN: Final = 250


class OrderListRoutes:
    """Merges the shards' sort keys, and cuts a page out of them.

    For a deep page, each shard first sends a sample: one key in every ``stride``. The
    rank of a sampled key is then known to within one stride per shard, so the merge can
    start at a key shortly before the page.
    """

    def __init__(self, routes: Routes) -> None:
        self._routes = routes
        routes.add(calls.PAGE_ORDERS, self._page)

    async def _page(
        self, context: RequestContext[calls.PageOrdersArgs]
    ) -> calls.NumberedPage:
        await self._routes.require_right(context)
        shards = await self._routes.forwarder.shards.all(context.deadline)
        offset, limit = context.args.offset, context.args.limit
        stride = max(_STRIDE_MIN, isqrt(offset))
        after, margin = None, min(offset, (len(shards) + 2) * stride)
        if margin < offset:
            sample = await _merge(shards, context, count=offset, stride=stride)
            if sample.total <= offset:
                return calls.NumberedPage(sample.total, ())
            after = sample.keys[offset // stride - len(shards) - 1]
        found = await _merge(shards, context, count=margin + limit, after=after)
        start = offset - found.skipped
        if not 0 <= start <= margin:
            raise ApiError("unavailable", "Many orders have just changed. Try again.")
        page = found.keys[start : start + limit]
        return calls.NumberedPage(found.total, tuple(number for _, number in page))


async def _merge(
    shards: Sequence[Client], context: RequestContext[calls.PageOrdersArgs], **part: Any
) -> OrderKeys:
    call = calls.LIST_ORDER_KEYS(**msgspec.to_builtins(context.args), **part)
    found = await gather(
        send(shard.call, call, resend=True, deadline=context.deadline)
        for shard in shards
    )
    keys = [key for each in found for key in each.keys]
    return OrderKeys(
        sum(each.total for each in found),
        sum(each.skipped for each in found),
        sorted(keys, reverse=context.args.descending),
    )
