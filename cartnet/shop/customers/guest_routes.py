"""A balancer's routes for a guest's data, which can be on any shard."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar

from cartnet.base.timeouts import gather
from cartnet.shop.api.sender import send
from cartnet.shop.customers import calls
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX, has_open_orders
from cartnet.shop.customers.guest_export import GuestExport
from cartnet.shop.customers.results import ErasedOrders, GuestData

if TYPE_CHECKING:
    from cartnet.shop.api.call import BoundCall
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.routing.routes import Routes

T = TypeVar("T")


class GuestRoutes:
    """Exports and erases a guest's data. Both fail unless every shard responds."""

    def __init__(self, routes: Routes) -> None:
        self._routes = routes
        routes.add(calls.EXPORT_GUEST, self._export)
        routes.add(calls.ERASE_GUEST, self._erase)

    async def _export(
        self, context: RequestContext[calls.ExportGuestArgs]
    ) -> GuestData:
        await self._routes.require_right(context)
        return await GuestExport(self._routes, context).read_page()

    async def _erase(self, context: RequestContext[calls.GuestArgs]) -> ErasedOrders:
        """Erase a guest's orders on all shards, unless any of them is still open."""
        await self._routes.require_right(context)
        email, deadline = context.args.email, context.deadline
        lists = await self._ask_all(calls.LIST_OPEN_GUEST_ORDERS(email), deadline)
        if ids := [order for each in lists for order in each.orders]:
            has_open_orders("guest", ids[:OPEN_ORDERS_LISTED_MAX]).raise_()
        counts = await self._ask_all(calls.ERASE_GUEST_ORDERS(email), deadline)
        return ErasedOrders(sum([each.erased for each in counts]))

    async def _ask_all(self, call: BoundCall[T], deadline: float) -> list[T]:
        shards = await self._routes.forwarder.shards.all(deadline)
        return await gather(
            send(shard.call, call, resend=True, deadline=deadline) for shard in shards
        )
