"""A shard's handlers for the orders that accounts keep."""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.customers.deletion import find_obstacles
from cartnet.shop.customers.results import OpenOrders
from cartnet.shop.kept_orders import calls, rules
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.calls import GET_OWNED_ORDER, OwnedOrderArgs
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.results import Orders, PlacedOrder, as_placed
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.orders.views import for_customer, for_download

_OLDER_ORDERS: Final = (
    "username = ? AND (COALESCE(placed_at, 0), log_index) < (?, ?)"
    " ORDER BY COALESCE(placed_at, 0) DESC, log_index DESC LIMIT ?"
)
"""The SQL condition for a user's orders below an ``OrderPosition``, newest first."""


class KeptOrderHandlers:
    """Gives orders to accounts, and serves an account's orders to the balancers."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.KEEP_ORDER, self._keep)
        dispatcher.serve(calls.ADD_OTHER_SHARD, self._add_shard)
        dispatcher.serve(GET_OWNED_ORDER, self._get)
        dispatcher.serve(calls.LIST_OWNED_ORDERS, self._list)
        dispatcher.serve(calls.FENCE_ALIAS, self._fence)

    async def _keep(self, context: RequestContext[calls.KeepOrderArgs]) -> PlacedOrder:
        """Keep an order. A wrong key, or a repeated call, adds nothing to the log."""
        args, dispatcher = context.args, self._dispatcher
        session = None if args.alias else dispatcher.session_hash(context)
        command = rules.KeepOrder(
            args.order, args.access_key, session, args.alias, args.ticket or 0
        )
        now = dispatcher.store.now()

        def find_kept(tables: Tables) -> PlacedOrder | None:
            found = rules.find_order(tables, group.time_at(tables, now), command)
            if isinstance(found, CommandRejected):
                found.raise_()
            order, owner = found
            if rules.find_unkept(tables, order, owner):
                return None
            return _read_order(tables, owner, order.order_id)

        while (kept := await dispatcher.read_linearizable(context, find_kept)) is None:
            await dispatcher.propose(command, context.deadline)
        return kept

    async def _add_shard(
        self, context: RequestContext[calls.AddOtherShardArgs]
    ) -> calls.Ticket:
        session = self._dispatcher.session_hash(context)
        command = rules.AddOtherShard(session, context.args.shard)
        ticket = await self._dispatcher.propose(command, context.deadline)
        assert isinstance(ticket, calls.Ticket)
        return ticket

    async def _get(self, context: RequestContext[OwnedOrderArgs]) -> PlacedOrder:
        args = context.args
        return await self._dispatcher.read_linearizable(
            context, lambda tables: _read_order(tables, args.owner, args.order)
        )

    async def _list(self, context: RequestContext[calls.ListOwnedArgs]) -> Orders:
        return await self._dispatcher.read_linearizable(
            context, lambda tables: _read_page(tables, context.args)
        )

    async def _fence(self, context: RequestContext[calls.FenceAliasArgs]) -> OpenOrders:
        """Refuse an alias's tickets so far, and then list its open orders."""
        command = rules.FenceAlias(context.args.owner, context.args.ticket)
        await self._dispatcher.propose(command, context.deadline)
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> OpenOrders:
            time = group.time_at(tables, now)
            found = find_obstacles(tables, time, context.args.owner)
            return OpenOrders(tuple([order.order_id for order in found]))

        return await self._dispatcher.read_linearizable(context, query)


def _read_order(tables: Tables, owner: str, order: str) -> PlacedOrder:
    found = orders.find(tables, owner, order) or UNKNOWN.raise_()
    return as_placed(for_customer(found))


def _read_page(tables: Tables, args: calls.ListOwnedArgs) -> Orders:
    """Return a page of an owner's orders that can be merged with other shards'."""
    below = orders.INDEX_MAX, orders.INDEX_MAX
    if args.before is not None:
        below = OrderPosition.parse(args.before).bound_in(group.group_id(tables) or "")
    rows = tables.select(OrderRow, _OLDER_ORDERS, args.owner, *below, args.limit + 1)
    page = orders.page_by_size(
        for_download(orders.to_response(tables, row)) for row in rows[: args.limit]
    )
    has_more = len(page) < len(rows)
    return Orders(tuple(page), str(OrderPosition.of(page[-1])) if has_more else None)
