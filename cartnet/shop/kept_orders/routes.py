"""A balancer's routes that list an order in an account, and reach it on any shard."""

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.identity import GET_ACCOUNT, AccountArgs, OwnAccount
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.kept_orders import calls
from cartnet.shop.kept_orders.rules import HAS_ACCOUNT, NO_ACCOUNT
from cartnet.shop.kept_orders.tickets import with_ticket
from cartnet.shop.orders import calls as order_calls
from cartnet.shop.orders.merged_pages import Page, merge_pages
from cartnet.shop.orders.other_shards import look_elsewhere, read_own_account
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.routing.reach import reach, reach_all
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import is_guest


class _Gaps(msgspec.Struct):
    """The part of a shard's list of orders that tells whether it is complete."""

    missing_shards: tuple[str, ...] = ()


class KeptOrderRoutes:
    """Routes ``keep_order``, and adds other shards to a customer's calls on orders."""

    def __init__(self, routes: Routes, ids: ShardIds) -> None:
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._routes = routes
        self._ids = ids
        routes.add(calls.KEEP_ORDER, self._keep)
        routes.add(calls.DROP_KEPT_ORDER, self._drop)
        routes.add(calls.LIST_KEPT_ORDERS, self._list_kept)
        self._cancel_at_home = routes.replace(order_calls.CANCEL_ORDER, self._cancel)
        routes.add(order_calls.LIST_ORDERS, self._list)
        self._get_at_home = routes.replace(order_calls.GET_ORDER, self._get)

    async def _keep(self, context: RequestContext[calls.KeepOrderArgs]) -> msgspec.Raw:
        args, deadline = context.args, context.deadline
        home = self._forwarder.shard_of(context.request)
        shard = await self._ids.of_order(args.order, deadline)
        if shard.group.name == home.group.name:
            own = calls.KEEP_ORDER(args.order, args.access_key)
            session = context.request.session
            return await send_raw(
                home.call, own, session=session, resend=True, deadline=deadline
            )
        await self._check_can_keep(context, shard)

        async def keep(ticket: calls.Ticket) -> msgspec.Raw:
            link = args.order, args.access_key
            call = calls.KEEP_ORDER(*link, ticket.alias, ticket.number)
            return await send_raw(shard.call, call, resend=True, deadline=deadline)

        return await with_ticket(home, context.request.session, shard, deadline, keep)

    async def _check_can_keep(
        self, context: RequestContext[calls.KeepOrderArgs], shard: Client
    ) -> None:
        """Refuse the call unless an account asks for a guest's order, with its key.

        This comes first, so that a mistaken call records no shard in the account.
        """
        args, deadline = context.args, context.deadline
        account = await read_own_account(self._forwarder, context.request, deadline)
        if is_guest(account.user):
            NO_ACCOUNT.raise_()
        view = order_calls.VIEW_ORDER(args.order, args.access_key)
        order = await send(shard.call, view, resend=True, deadline=deadline)
        # An alias looks like a guest, and may be the caller's own.
        if not is_guest(order.user or ""):
            HAS_ACCOUNT.raise_()

    async def _drop(self, context: RequestContext[calls.DropKeptOrderArgs]) -> object:
        order, deadline = context.args.order, context.deadline
        account = await read_own_account(self._forwarder, context.request, deadline)
        shard = await self._ids.of_order(order, deadline)
        call = calls.DROP_KEPT_ORDER(order, _name_on(shard, account))
        return await send_raw(shard.call, call, resend=True, deadline=deadline)

    async def _list_kept(
        self, context: RequestContext[calls.ListKeptOrdersArgs]
    ) -> calls.KeptOrders:
        forwarder, deadline = self._forwarder, context.deadline
        args = AccountArgs(context.args.user)
        account = await self._routes.fetch(GET_ACCOUNT, args, context)
        shards, missing = await reach_all(forwarder, deadline)

        async def read(shard: Client) -> calls.KeptOrders:
            call = calls.FIND_KEPT_ORDERS(_name_on(shard, account))
            return await send(shard.call, call, resend=True, deadline=deadline)

        lists = await gather(map(read, shards))
        found = [order for each in lists for order in each.orders]
        found.sort(key=lambda order: order.number or 0)
        return calls.KeptOrders(tuple(found), tuple(missing))

    async def _cancel(
        self, context: RequestContext[order_calls.CancelOrderArgs]
    ) -> Response[PlacedOrder]:
        """Cancel an order. One on another shard cannot go back into the cart."""
        request, args, deadline = context.request, context.args, context.deadline
        try:
            return await self._cancel_at_home(context)
        except ApiError as error:
            is_customer = not self._rights.is_inventory_session(request.session)
            if error.code != "not_found" or args.to_cart or not is_customer:
                raise
            account = await read_own_account(self._forwarder, request, deadline)
            if account.alias is None:
                raise
        shard = await self._ids.of_order(args.order, deadline)
        call = order_calls.CANCEL_ORDER.bind(replace(args, alias=account.alias))
        return await send_raw(shard.call, call, resend=True, deadline=deadline)

    async def _get(
        self, context: RequestContext[order_calls.GetOrderArgs]
    ) -> Response[PlacedOrder]:
        request, order = context.request, context.args.order
        try:
            return await self._get_at_home(context)
        except ApiError as error:
            if self._rights.is_inventory_session(request.session):
                raise
            return await look_elsewhere(
                self._forwarder, request, order, context.deadline, error
            )

    async def _list(
        self, context: RequestContext[order_calls.ListOrdersArgs]
    ) -> msgspec.Raw:
        """List a customer's orders. Most accounts need no shard but their own."""
        forwarder, request = self._forwarder, context.request
        try:
            page = await forwarder.forward(context, forwarder.shard_of(request))
        except ApiError as error:
            if error.code != "not_found":
                raise
            # The previous page may have ended with an order on another shard.
            account = await read_own_account(forwarder, request, context.deadline)
            if not account.other_shards:
                raise
        else:
            if not msgspec.json.decode(page, type=_Gaps).missing_shards:
                return page
            account = await read_own_account(forwarder, request, context.deadline)
        return await self._list_everywhere(context, account)

    async def _list_everywhere(
        self, context: RequestContext[order_calls.ListOrdersArgs], account: OwnAccount
    ) -> msgspec.Raw:
        limit, deadline = context.args.limit, context.deadline
        before = await self._find_position(context.args.before, deadline)

        async def read_page(shard: Client, owner: str) -> Page:
            call = calls.LIST_OWNED_ORDERS(owner, limit, before).decoded_as(Page)
            return await send(shard.call, call, resend=True, deadline=deadline)

        assert account.alias is not None, "an account with other shards has an alias"
        others, missing = await reach(self._forwarder, account.other_shards, deadline)
        owned = [(shard, account.alias) for shard in others]
        owned.append((self._forwarder.shard_of(context.request), account.user))
        pages = await gather(read_page(shard, owner) for shard, owner in owned)
        orders, last = merge_pages(pages, limit)
        merged: dict[str, object] = {"orders": orders, "next": last and last.order_id}
        if missing:
            merged["missing_shards"] = missing
        return msgspec.Raw(msgspec.json.encode(merged))

    async def _find_position(self, order: str | None, deadline: float) -> str | None:
        """Return the position of the previous page's last order among all shards'."""
        if order is None:
            return None
        shard, call = await self._ids.of_order(order, deadline), order_calls.GET_ORDER
        found = await send(shard.call, call(order), resend=True, deadline=deadline)
        return str(OrderPosition.of(found))


def _name_on(shard: Client, account: OwnAccount) -> str:
    """Return the name by which a shard knows an account."""
    is_other = shard.group.name in account.other_shards
    return account.alias if is_other and account.alias else account.user
