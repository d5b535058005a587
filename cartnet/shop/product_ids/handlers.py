"""Serves the calls of the product index in the inventory group."""

from functools import partial

from cartnet.replication.objects.group import version
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.product_ids import calls, queries
from cartnet.shop.product_ids.commands import IndexProducts
from cartnet.shop.product_ids.job import STEP_ITEMS, next_step
from cartnet.shop.product_ids.machine import scan_state


class ProductIdHandlers:
    """Indexes whatever a call needs, and then answers it."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._read, self._propose = dispatcher.read_linearizable, dispatcher.propose
        dispatcher.serve(calls.GET_PRODUCT_IDS, self._get_product_ids)
        dispatcher.serve(calls.PAGE_PRODUCTS, self._page_products)

    async def _get_product_ids(
        self, context: RequestContext[calls.GetProductIdsArgs]
    ) -> dict[str, calls.ProductIds]:
        skus = context.args.items
        while True:
            found = await self._read(context, partial(queries.find_ids, skus=skus))
            missing = tuple(sorted(set(skus) - found.keys()))
            if not missing:
                return found
            await self._propose(IndexProducts(missing[:STEP_ITEMS]), context.deadline)

    async def _page_products(
        self, context: RequestContext[calls.PageProductsArgs]
    ) -> calls.ProductPage:
        """Index the latest changes and the next part of a scan, and return a page.

        The first scan can outlast any deadline, so each call takes only one step of it.
        """
        if step := await self._read(context, next_step):
            await self._propose(step, context.deadline)
        return await self._read(context, partial(_page_or_empty, args=context.args))


def _page_or_empty(tables: Tables, args: calls.PageProductsArgs) -> calls.ProductPage:
    if scan_state(tables).is_complete:
        return queries.page(tables, args)
    return calls.ProductPage(args.offset + 1, [], {}, version(tables))
