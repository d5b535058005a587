"""A shard's handlers for erasing a guest's data."""

from functools import partial

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.customers import calls, guest_data
from cartnet.shop.customers.commands import EraseGuestOrder
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX
from cartnet.shop.customers.results import ErasedOrders, OpenOrders
from cartnet.shop.order_index.buyer_orders import find_buyer_orders
from cartnet.shop.orders import contacts
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.owners import has_account
from cartnet.shop.orders.rules import by_id
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX, is_guest


class GuestHandlers:
    """Handles the internal calls for erasing a guest's data from this shard.

    :mod:`cartnet.shop.customers.guest_routes` makes these calls.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_OPEN_GUEST_ORDERS, self._list_open)
        dispatcher.serve(calls.ERASE_GUEST_ORDERS, self._erase)
        dispatcher.serve(calls.ERASE_ORDER, self._erase_order)

    async def _find(
        self, context: RequestContext[calls.GuestOrdersArgs]
    ) -> tuple[list[OrderRow], tuple[str, ...]]:
        """Return the orders that guests have placed with an email address.

        Also return the aliases under which accounts own further orders with it.
        """
        args = context.args
        found = await find_buyer_orders(self._dispatcher, context, args.email)
        users = {order.username for order in found if is_guest(order.username)}
        aliases = set(filter(has_account, users)).difference(args.abandoned)
        guests = users - aliases
        return [o for o in found if o.username in guests], tuple(sorted(aliases))

    async def _list_open(
        self, context: RequestContext[calls.GuestOrdersArgs]
    ) -> OpenOrders:
        found, aliases = await self._find(context)
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> OpenOrders:
            ids = guest_data.open_ids(tables, group.time_at(tables, now), found)
            return OpenOrders(tuple(ids[:OPEN_ORDERS_LISTED_MAX]), aliases)

        return await self._dispatcher.read_linearizable(context, query)

    async def _erase(
        self, context: RequestContext[calls.GuestOrdersArgs]
    ) -> ErasedOrders:
        found, _ = await self._find(context)
        return ErasedOrders(sum([await self._anonymise(o, context) for o in found]))

    async def _erase_order(
        self, context: RequestContext[calls.OrderDataArgs]
    ) -> ErasedOrders:
        query = partial(by_id, order=context.args.order)
        # The command has no effect if the order has changed since it was read.
        while order := await self._dispatcher.read_linearizable(context, query):
            if order.username == GUEST_PREFIX:
                await self._erase_again(order, context)
                return ErasedOrders(0)
            if not is_guest(order.username):
                guest_data.HAS_ACCOUNT.raise_()
            if await self._anonymise(order, context):
                return ErasedOrders(1)
        return UNKNOWN.raise_()

    async def _erase_again(self, order: OrderRow, context: RequestContext) -> None:
        """Erase what an erased order has gained since, such as a late transfer."""
        version = await self._dispatcher.read_linearizable(context, group.version)
        if versions.ERASING_AGAIN.is_available(version):
            await self._anonymise(order, context)

    async def _anonymise(self, order: OrderRow, context: RequestContext) -> int:
        command = EraseGuestOrder(order.order_id, contacts.digest(order.contact))
        result = await self._dispatcher.propose(command, context.deadline)
        assert isinstance(result, ErasedOrders)
        return result.erased
