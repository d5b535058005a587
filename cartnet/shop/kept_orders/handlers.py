"""A shard's handlers for the guests' orders that accounts add."""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.customers import guest_orders
from cartnet.shop.customers.deletion import find_obstacles
from cartnet.shop.customers.email_change import correct_open_orders
from cartnet.shop.customers.results import OpenOrders
from cartnet.shop.kept_orders import calls, rules
from cartnet.shop.orders import contacts, kept
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.calls import GET_OWNED_ORDER, OwnedOrderArgs
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.results import Order, Orders, PlacedOrder, as_placed
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.tables import OrderRow

_OLDER_ORDERS: Final = (
    "(COALESCE(placed_at, 0), log_index) < (?, ?)"
    " ORDER BY COALESCE(placed_at, 0) DESC, log_index DESC LIMIT ?"
)
"""The SQL condition for the orders below an ``OrderPosition``, newest first."""

_KEPT_LISTED_MAX: Final = 100


class KeptOrderHandlers:
    """Adds orders to accounts, and serves an account's orders to the balancers."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.KEEP_ORDER, self._keep)
        dispatcher.serve(calls.DROP_KEPT_ORDER, self._drop)
        dispatcher.serve(calls.FIND_KEPT_ORDERS, self._find_kept)
        dispatcher.serve(calls.LIST_GUEST_EMAILS, self._list_guest_emails)
        dispatcher.serve(calls.JOIN_ORDERS, self._join)
        dispatcher.serve(calls.CHANGE_ALIAS_EMAIL, self._change_email)
        dispatcher.serve(calls.ADD_OTHER_SHARD, self._add_shard)
        dispatcher.serve(GET_OWNED_ORDER, self._get)
        dispatcher.serve(calls.LIST_OWNED_ORDERS, self._list)
        dispatcher.serve(calls.FENCE_ALIAS, self._fence)

    async def _keep(self, context: RequestContext[calls.KeepOrderArgs]) -> PlacedOrder:
        """Keep an order. A wrong key, or a repeated call, adds nothing to the log."""
        args, dispatcher = context.args, self._dispatcher
        session = None if args.alias else dispatcher.session_hash(context)
        command = rules.KeepLink(
            args.order, args.access_key, session, args.alias, args.ticket or 0
        )
        now = dispatcher.store.now()

        def find_listed(tables: Tables) -> Order | None:
            found = rules.find_order(tables, group.time_at(tables, now), command)
            if isinstance(found, CommandRejected):
                found.raise_()
            order, user = found
            return orders.find_listed(tables, user, order.order_id)

        while not (listed := await dispatcher.read_linearizable(context, find_listed)):
            await dispatcher.propose(command, context.deadline)
        return as_placed(listed)

    async def _drop(self, context: RequestContext[calls.DropKeptOrderArgs]) -> object:
        command = rules.DropLink(context.args.owner or "", context.args.order)
        await self._dispatcher.propose(command, context.deadline)
        return {}

    async def _find_kept(
        self, context: RequestContext[calls.OwnerArgs]
    ) -> calls.KeptOrders:
        def query(tables: Tables) -> calls.KeptOrders:
            oldest = "TRUE ORDER BY log_index LIMIT ?"
            rows = kept.select(tables, context.args.owner, oldest, _KEPT_LISTED_MAX)
            found = [calls.KeptOrder(row.order_id, row.number) for row in rows]
            return calls.KeptOrders(tuple(found))

        return await self._dispatcher.read_linearizable(context, query)

    async def _list_guest_emails(self, context: RequestContext) -> calls.GuestEmails:
        session = self._dispatcher.session_hash(context)
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> calls.GuestEmails:
            rows = guest_orders.find_newest(tables, group.time_at(tables, now), session)
            emails = [contacts.decode_stored(row.contact).email for row in rows]
            folded = {contacts.fold_term(email) for email in emails if email}
            return calls.GuestEmails(tuple(sorted(folded)))

        return await self._dispatcher.read_linearizable(context, query)

    async def _join(self, context: RequestContext[calls.JoinOrdersArgs]) -> object:
        args, guest = context.args, self._dispatcher.session_hash(context)
        command = rules.JoinOrders(args.owner, args.email, guest, args.ticket)
        await self._dispatcher.propose(command, context.deadline)
        return {}

    async def _change_email(
        self, context: RequestContext[calls.ChangeAliasEmailArgs]
    ) -> object:
        args = context.args
        await correct_open_orders(
            self._dispatcher, context, args.owner, args.old, args.new, args.by
        )
        return {}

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
    return as_placed(orders.find_listed(tables, owner, order) or UNKNOWN.raise_())


def _read_page(tables: Tables, args: calls.ListOwnedArgs) -> Orders:
    """Return a page of an owner's orders that can be merged with other shards'."""
    below = orders.INDEX_MAX, orders.INDEX_MAX
    if args.before is not None:
        below = OrderPosition.parse(args.before).bound_in(group.group_id(tables) or "")
    owner, bounds = args.owner, (*below, args.limit + 1)
    rows = [
        *tables.select(OrderRow, f"username = ? AND {_OLDER_ORDERS}", owner, *bounds),
        *kept.select(tables, owner, _OLDER_ORDERS, *bounds),
    ]
    rows.sort(key=lambda row: (row.placed_at or 0, row.log_index), reverse=True)
    page = orders.page_by_size(
        orders.to_listed(tables, owner, row) for row in rows[: args.limit]
    )
    has_more = len(page) < len(rows)
    return Orders(tuple(page), str(OrderPosition.of(page[-1])) if has_more else None)
