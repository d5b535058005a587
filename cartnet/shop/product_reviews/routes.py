"""A balancer's routes for product reviews."""

from typing import Any

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.page_revision import PageCaller
from cartnet.shop.orders.calls import GET_ORDER, VIEW_ORDER, ViewOrderArgs
from cartnet.shop.orders.other_shards import read_own_order
from cartnet.shop.orders.results import Order
from cartnet.shop.product_reviews import calls
from cartnet.shop.product_reviews.eligibility import (
    REFUSALS,
    find_item_refusal,
    find_refusal,
    unsent_items,
)
from cartnet.shop.product_reviews.results import (
    FoundProductReviews,
    OrderedProducts,
    OwnProductReview,
)
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache


class ProductReviewRoutes:
    """Checks who may write and read reviews, before it asks the inventory.

    Only an order's customer may review its products. Staff see a review's order only if
    they have the right ``orders``.
    """

    def __init__(self, routes: Routes, settings: SettingsCache) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._settings = settings
        routes.add(calls.SUBMIT_PRODUCT_REVIEW, self._submit)
        routes.add(calls.LIST_OWN_PRODUCT_REVIEWS, self._list_own)
        routes.add(calls.LIST_PRODUCT_REVIEWS, self._read_public)
        routes.add(calls.GET_PRODUCT_RATINGS, self._read_public)
        routes.add(calls.FIND_PRODUCT_REVIEWS, self._find)

    def _require_setting(self) -> None:
        if not self._settings.current.product_reviews:
            raise ApiError("forbidden", "This shop has no product reviews.")

    async def _read_public(self, context: RequestContext[Any]) -> msgspec.Raw:
        self._require_setting()
        is_for_page = isinstance(context.caller, PageCaller)
        args = replace(context.args, with_revision=True) if is_for_page else None
        return await self._forwarder.forward(context, self._forwarder.inventory, args)

    async def _submit(
        self, context: RequestContext[calls.SubmitReviewArgs]
    ) -> OwnProductReview:
        self._require_setting()
        args, order = context.args, await self._read_order(context)
        items = tuple(line.item for line in order.lines)
        if args.item not in items:
            raise ApiError("not_found", "The order does not contain this item.")
        if refusal := find_item_refusal(order, args.item):
            raise ApiError("conflict", REFUSALS[refusal], {"reason": refusal})
        name, text = ((each or "").strip() or None for each in (args.name, args.text))
        review = calls.STORE_PRODUCT_REVIEW(
            order.id, items, args.item, args.rating, name, text
        )
        return await self._ask_inventory(review, context)

    async def _list_own(
        self, context: RequestContext[calls.ListOwnReviewsArgs]
    ) -> OrderedProducts:
        order = await self._read_order(context)
        items = tuple(line.item for line in order.lines)
        after, unsent = context.args.after, unsent_items(order)
        call = calls.LIST_ORDERED_PRODUCTS(order.id, items, after, unsent)
        found = await self._ask_inventory(call, context)
        is_on = self._settings.current.product_reviews
        return replace(found, refusal=find_refusal(order) if is_on else "turned_off")

    async def _read_order(self, context: RequestContext[Any]) -> Order:
        """Return the caller's own order.

        The route of ``get_order`` would also give staff their customers' orders.
        """
        args: calls.OwnOrderArgs = context.args
        if args.access_key is not None:
            link = ViewOrderArgs(args.order, args.access_key)
            response = await self._routes.call(VIEW_ORDER, link, context)
            return VIEW_ORDER.decode_response(msgspec.json.encode(response))
        request, deadline = context.request, context.deadline
        own = await read_own_order(self._forwarder, request, args.order, deadline)
        return GET_ORDER.decode_response(own)

    async def _find(
        self, context: RequestContext[calls.FindReviewsArgs]
    ) -> FoundProductReviews:
        staff = await self._routes.require_right(context)
        call = calls.FIND_PRODUCT_REVIEWS.bind(context.args)
        found = await self._ask_inventory(call, context)
        if "orders" in staff.rights:
            return found
        reviews = tuple(replace(each, order=None) for each in found.reviews)
        return replace(found, reviews=reviews)

    async def _ask_inventory[T](
        self, call: BoundCall[T], context: RequestContext[Any]
    ) -> T:
        inventory = self._forwarder.inventory
        return await send(inventory.call, call, resend=True, deadline=context.deadline)
