"""The inventory group's handlers for the public reads of product reviews."""

from collections.abc import Callable
from typing import Any

from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.page_revision import AtRevision
from cartnet.shop.product_reviews import calls, queries


class ProductReviewHandlers:
    """Serves the published reviews and ratings.

    With the argument ``with_revision``, a response includes the catalogue's revision,
    without which the web server could not cache the page that shows it.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve_unchecked(calls.LIST_PRODUCT_REVIEWS, self._list)
        dispatcher.serve_unchecked(calls.GET_PRODUCT_RATINGS, self._get_ratings)

    async def _list(self, context: RequestContext[calls.ListReviewsArgs]) -> object:
        args = context.args
        return await self._read(
            context, lambda t: queries.list_published(t, args.item, args.after)
        )

    async def _get_ratings(
        self, context: RequestContext[calls.GetRatingsArgs]
    ) -> object:
        items = context.args.items
        return await self._read(context, lambda t: queries.get_ratings(t, items))

    async def _read(
        self, context: RequestContext[Any], query: Callable[[Tables], object]
    ) -> object:
        if not context.args.with_revision:
            return await self._dispatcher.read_response(context, query)
        return await self._dispatcher.read(
            context, lambda tables: AtRevision(view.revision(tables), query(tables))
        )
