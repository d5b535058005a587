"""A balancer's route for ``swap_items``."""

from msgspec import Raw
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.routing.routes import Routes
from cartnet.shop.swaps.calls import SWAP_ITEMS, SwapItemsArgs
from cartnet.shop.swaps.handlers import require_key


class SwapRoutes:
    """Checks the caller's rights, and forwards a swap to its order's shard."""

    def __init__(self, routes: Routes, ids: ShardIds) -> None:
        self._routes = routes
        self._ids = ids
        routes.add(SWAP_ITEMS, self._swap)

    async def _swap(self, context: RequestContext[SwapItemsArgs]) -> Raw:
        staff = await self._routes.require_right(context)
        require_key(context)  # Forwarding would make up a new one for each retry.
        if context.args.any_price and "payments" not in staff.rights:
            raise ApiError(
                "forbidden",
                "Swapping for an item at another price needs the right `payments`.",
            )
        shard = await self._ids.of_order(context.args.order, context.deadline)
        # Send false for shards without `versions.IMPLIED_ORDER_CHECKS`.
        args = replace(context.args, any_shipping=bool(context.args.any_shipping))
        context = replace(context, args=args)
        return await self._routes.forwarder.forward_as_staff(context, shard, staff.user)
