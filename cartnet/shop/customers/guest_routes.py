"""A balancer's routes for a guest's data, which can be on any shard."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar

import msgspec

from cartnet.base.timeouts import gather
from cartnet.shop.customers import calls
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX, has_open_orders
from cartnet.shop.customers.guest_export import GuestExport
from cartnet.shop.customers.results import ErasedOrders, OpenOrders

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.call import Call
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.routing.routes import Routes

T = TypeVar("T")


class GuestRoutes:
    """Exports and erases a guest's data. Both fail unless every shard responds."""

    def __init__(self, routes: Routes) -> None:
        self._routes = routes
        routes.add(calls.EXPORT_GUEST, self._export)
        routes.add(calls.ERASE_GUEST, self._erase)

    async def _export(self, context: RequestContext[calls.ExportGuestArgs]) -> object:
        await self._routes.require_right(context)
        return await GuestExport(self._routes, context).read_page()

    async def _erase(self, context: RequestContext[calls.GuestArgs]) -> ErasedOrders:
        """Erase a guest's orders on all shards, unless any of them is still open."""
        await self._routes.require_right(context)
        lists = await self._ask_all(calls.LIST_OPEN_GUEST_ORDERS, OpenOrders, context)
        if ids := [order for each in lists for order in each.orders]:
            has_open_orders("guest", ids[:OPEN_ORDERS_LISTED_MAX]).raise_()
        counts = await self._ask_all(calls.ERASE_GUEST_ORDERS, ErasedOrders, context)
        return ErasedOrders(sum([each.erased for each in counts]))

    async def _ask_all(
        self,
        call: Call[calls.GuestArgs],
        response_type: type[T],
        context: RequestContext[calls.GuestArgs],
    ) -> list[T]:
        args, deadline = {"email": context.args.email}, context.deadline

        async def ask(shard: Client) -> T:
            response = await shard.call(call.name, args, resend=True, deadline=deadline)
            return msgspec.json.decode(response, type=response_type)

        return await gather(map(ask, await self._routes.forwarder.shards.all(deadline)))
