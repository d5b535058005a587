"""A balancer's route for the review of a restore."""

from collections.abc import Sequence

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.restores import calls
from cartnet.shop.restores.queries import REVIEW_ORDERS_LISTED_MAX
from cartnet.shop.restores.results import (
    OpenRestoreReview,
    OrdersToReview,
    RestoreReview,
    ShardOrders,
    StoredRestoreReview,
)
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import OPERATOR


class RestoreReviewRoutes:
    """Gathers the review from the inventory and from the shards that answer."""

    def __init__(self, routes: Routes) -> None:
        self._routes = routes
        routes.add(calls.GET_RESTORE_REVIEW, self._get)

    async def _get(
        self, context: RequestContext[calls.GetRestoreReviewArgs]
    ) -> OpenRestoreReview:
        routes, deadline = self._routes, context.deadline
        staff = await routes.rights.find(context.request.session, deadline)
        if "orders" not in staff.rights:
            await routes.require_right(context)
        stored = await _read_review(routes.forwarder.inventory, deadline)
        if (row := stored.review) is None:
            return OpenRestoreReview(None)
        shards: list[Client] = []
        if context.args.with_orders:
            shards += await routes.forwarder.shards.all(deadline)
        lists = await gather(_list_orders(each, deadline) for each in shards)
        answers = zip(shards, lists, strict=True)
        return OpenRestoreReview(
            RestoreReview(
                row.began_at,
                row.lost_since,
                row.ends_at,
                row.last_number,
                row.next_number,
                _merge([each.unpaid for each in lists if each]),
                _merge([each.unshipped for each in lists if each]),
                tuple(shard.group.name for shard, found in answers if found is None),
                _merge([each.refunds_due for each in lists if each]),
                stored.access if staff.user == OPERATOR else None,
                bool(row.is_interruption),
            )
        )


async def _read_review(inventory: Client, deadline: float) -> StoredRestoreReview:
    call = calls.READ_RESTORE_REVIEW()
    return await send(inventory.call, call, resend=True, deadline=deadline)


async def _list_orders(shard: Client, deadline: float) -> ShardOrders | None:
    call = calls.LIST_ORDERS_TO_REVIEW()
    try:
        return await send(shard.call, call, resend=True, deadline=deadline)
    except ApiError:
        return None


def _merge(parts: Sequence[OrdersToReview]) -> OrdersToReview:
    orders = [order for part in parts for order in part.orders]
    orders.sort(key=lambda order: (order.placed_at, order.number or 0), reverse=True)
    count = sum(part.count for part in parts)
    return OrdersToReview(tuple(orders[:REVIEW_ORDERS_LISTED_MAX]), count)
