"""A balancer's routes for a customer's data, which can be on any shard."""

import msgspec

from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.customers import aliases, calls
from cartnet.shop.customers.account_export import AccountExport
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX, has_open_orders
from cartnet.shop.customers.guest_data import HAS_ACCOUNT
from cartnet.shop.customers.guest_export import GuestExport, OrderExport
from cartnet.shop.customers.results import AccountData, ErasedOrders, GuestData
from cartnet.shop.orders.calls import GET_ORDER, GetOrderArgs
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import FORBIDDEN
from cartnet.shop.unsubscribes.results import FoundUnsubscribe
from cartnet.shop.unsubscribes.sweep import erase_unsubscribe, read_order_unsubscribe


class GuestRoutes:
    """Exports a customer's data, and erases a guest's. Both need every shard."""

    def __init__(self, routes: Routes, ids: ShardIds) -> None:
        self._routes = routes
        self._ids = ids
        routes.add(calls.EXPORT_GUEST, self._export)
        routes.add(calls.ERASE_GUEST, self._erase)
        routes.add(calls.EXPORT_ACCOUNT, self._export_account)
        routes.add(calls.EXPORT_ORDER, self._export_order)
        routes.add(calls.ERASE_ORDER, self._erase_order)
        routes.add(calls.GET_ORDER_UNSUBSCRIBE, self._get_unsubscribe)

    async def _export(
        self, context: RequestContext[calls.ExportGuestArgs]
    ) -> GuestData:
        await self._routes.require_right(context)
        return await GuestExport(self._routes, context, self._ids).read_page()

    async def _export_account(
        self, context: RequestContext[calls.ExportAccountArgs]
    ) -> AccountData:
        if "orders" not in (await self._routes.require_right(context)).rights:
            FORBIDDEN.raise_()
        return await AccountExport(self._routes, context).read_page()

    async def _export_order(
        self, context: RequestContext[calls.ExportOrderArgs]
    ) -> GuestData:
        await self._routes.require_right(context)
        return await OrderExport(self._routes, context).read_page()

    async def _get_unsubscribe(
        self, context: RequestContext[calls.OrderDataArgs]
    ) -> FoundUnsubscribe:
        args = GetOrderArgs(context.args.order)
        response = await self._routes.call(GET_ORDER, args, context)
        order = GET_ORDER.decode_response(msgspec.json.encode(response))
        if order.by_link:
            UNKNOWN.raise_()
        forwarder, deadline = self._routes.forwarder, context.deadline
        record = await read_order_unsubscribe(forwarder, order, deadline)
        return FoundUnsubscribe(record)

    async def _erase(self, context: RequestContext[calls.GuestArgs]) -> ErasedOrders:
        """Erase a guest's orders on all shards, unless any of them is still open."""
        await self._routes.require_right(context)
        email, deadline = context.args.email, context.deadline
        shards = await self._routes.forwarder.shards.all(deadline)
        plans = await gather(self._plan(shard, email, deadline) for shard in shards)
        if ids := [order for _, still_open in plans for order in still_open]:
            has_open_orders("guest", ids[:OPEN_ORDERS_LISTED_MAX]).raise_()
        # The record goes first. If that fails, staff still find the guest to try again.
        await erase_unsubscribe(self._routes.forwarder, email, deadline)
        counts = await gather(
            _ask(shard, calls.ERASE_GUEST_ORDERS.bind(args), deadline)
            for shard, (args, _) in zip(shards, plans, strict=True)
        )
        return ErasedOrders(sum([each.erased for each in counts]))

    async def _plan(
        self, shard: Client, email: str, deadline: float
    ) -> tuple[calls.GuestOrdersArgs, tuple[str, ...]]:
        """Return the selection of a guest's orders on a shard, and the open ones."""
        found = await _ask(shard, calls.LIST_OPEN_GUEST_ORDERS(email), deadline)
        forwarder = self._routes.forwarder
        abandoned = [
            alias
            for alias in found.aliases
            if not await aliases.is_in_use(forwarder, alias, shard, deadline)
        ]
        args = calls.GuestOrdersArgs(email, tuple(abandoned))
        if abandoned:
            found = await _ask(shard, calls.LIST_OPEN_GUEST_ORDERS.bind(args), deadline)
        return args, found.orders

    async def _erase_order(
        self, context: RequestContext[calls.OrderDataArgs]
    ) -> ErasedOrders:
        await self._routes.require_right(context)
        call, deadline = calls.ERASE_ORDER.bind(context.args), context.deadline
        shard = await self._ids.of_order(context.args.order, deadline)
        order = await _ask(shard, GET_ORDER(order=context.args.order), deadline)
        if await aliases.is_in_use(self._routes.forwarder, order.user, shard, deadline):
            HAS_ACCOUNT.raise_()
        return await _ask(shard, call, deadline)


async def _ask[T](shard: Client, call: BoundCall[T], deadline: float) -> T:
    return await send(shard.call, call, resend=True, deadline=deadline)
