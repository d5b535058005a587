"""Finds all of a shard's orders that have one email address."""

from functools import partial

from msgspec.structs import replace

from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.search.finder import find_rows
from cartnet.shop.orders.tables import OrderRow


async def find_buyer_orders(
    dispatcher: Dispatcher, context: RequestContext, email: str
) -> list[OrderRow]:
    """Return the orders of an address, including pending ones, oldest first."""
    found: dict[int, OrderRow] = {}
    # Pending orders come first, so that none is missed while it is being placed.
    for status in ("pending", None):
        wanted = OrderFilter(status, buyer=email, limit=INDEX_MAX)
        while True:
            query = partial(find_rows, criteria=wanted)
            rows, end = await dispatcher.read_linearizable(context, query)
            found |= {row.log_index: row for row in rows}
            if end is None:
                break
            wanted = replace(wanted, before=end)
    return [found[index] for index in sorted(found)]
