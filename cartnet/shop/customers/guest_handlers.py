"""A shard's handlers for erasing a guest's data."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.replication.objects.group import time_at
from cartnet.shop.customers import calls, guest_data
from cartnet.shop.customers.commands import EraseGuestOrder
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX
from cartnet.shop.customers.results import ErasedOrders, OpenOrders
from cartnet.shop.orders import contacts

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class GuestHandlers:
    """Handles the internal calls for erasing a guest's data from this shard.

    :mod:`cartnet.shop.customers.guest_routes` makes these calls.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_OPEN_GUEST_ORDERS, self._list_open)
        dispatcher.serve(calls.ERASE_GUEST_ORDERS, self._erase)

    async def _list_open(self, context: RequestContext[calls.GuestArgs]) -> OpenOrders:
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> OpenOrders:
            ids = guest_data.find_open(tables, time_at(tables, now), context.args.email)
            return OpenOrders(tuple(ids[:OPEN_ORDERS_LISTED_MAX]))

        return await self._dispatcher.read_linearizable(context, query)

    async def _erase(self, context: RequestContext[calls.GuestArgs]) -> ErasedOrders:
        found = await self._dispatcher.read_linearizable(
            context, lambda tables: guest_data.find(tables, context.args.email)
        )
        erased = 0
        for order in found:
            command = EraseGuestOrder(order.order_id, contacts.digest(order.contact))
            result = await self._dispatcher.propose(command, context.deadline)
            assert isinstance(result, ErasedOrders)
            erased += result.erased
        return ErasedOrders(erased)
