"""A shard's handler for the counts of its orders."""

from functools import partial

from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.overview import queries
from cartnet.shop.overview.calls import COUNT_ORDERS
from cartnet.shop.overview.results import OrderListCounts


class OrderCountHandler:
    """Handles ``count_orders``.

    It uses the shard's clock, as a search does, so both find the same overdue orders.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(COUNT_ORDERS, self._count)

    async def _count(self, context: RequestContext) -> Response[OrderListCounts]:
        query = partial(queries.count_orders, now=self._dispatcher.store.now())
        return await self._dispatcher.read_response(context, query)
