"""A balancer's routes for carts and quotes."""

from collections.abc import Mapping

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred
from twisted.internet.interfaces import IReactorTime

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.carts import calls as carts
from cartnet.shop.carts.results import PricedCart
from cartnet.shop.carts.texts import TextLimits
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.catalogue.results import Item
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.pricing import calls
from cartnet.shop.pricing.cart_pricer import CartPricer
from cartnet.shop.routing.routes import Routes


class PricingRoutes:
    """Forwards cart calls and quotes to the caller's shard, and prices the carts."""

    def __init__(
        self,
        routes: Routes,
        pricer: CartPricer,
        tracker: ItemTracker,
        guesses: GuessLimit,
        clock: IReactorTime,
    ) -> None:
        self._routes = routes
        self._pricer = pricer
        self._tracker = tracker
        self._catalogue = tracker.cache
        self._clock = clock
        routes.add(carts.GET_CART, self._forward_and_price)
        routes.add(carts.ADD_TO_CART, self._add_items)
        routes.add(carts.SET_CART_TEXTS, self._forward_and_price)
        routes.add(carts.SET_QUANTITY, self._add_items)
        routes.add(carts.REMOVE_FROM_CART, self._forward_and_price)
        routes.add(carts.MERGE_CART, self._add_items)
        routes.add(calls.QUOTE, guesses.wrap(routes.forward_by_session))

    def _forward_and_price(
        self, context: RequestContext, args: object = None
    ) -> Deferred[PricedCart]:
        response = self._routes.forward_by_session(context, args)
        return response.addCallback(self._pricer.price_response, context.deadline)

    def _add_items(
        self,
        context: RequestContext[
            carts.AddToCartArgs | carts.SetQuantityArgs | carts.MergeCartArgs
        ],
    ) -> Deferred[PricedCart]:
        """Forward a call that adds one item, or a list of items, to a cart."""
        catalogue, args = self._catalogue, context.args
        lines = args.items if isinstance(args, carts.MergeCartArgs) else (args,)
        for line in lines:
            if line.quantity and not _accepts(catalogue.items.get(line.item), args):
                ids = [line.item for line in lines if line.quantity]
                return ensureDeferred(self._add_uncached(context, ids))
        return self._forward_and_price(context)

    async def _add_uncached(
        self, context: RequestContext, ids: list[str]
    ) -> PricedCart:
        # This raises unless the session token names a shard, so that anonymous requests
        # fetch no items.
        self._routes.forwarder.shard_of(context.request)
        args = None
        items: Mapping[str, Item | None] = {}
        if self._catalogue.ready:
            # Spend at most half of the remaining time on fetching the items, and leave
            # the rest for the call to the shard.
            halfway = (self._clock.seconds() + context.deadline) / 2
            items = await self._tracker.load(ids, halfway)
        if not all(_accepts(items.get(each), context.args) for each in ids):
            # The item may be newer than the cache, so have the shard check with the
            # inventory. The shard also recognises a retry of an add that succeeded.
            args = {**msgspec.to_builtins(context.args), "unchecked": True}
        return await self._forward_and_price(context, args)


def _accepts(item: Item | None, args: object) -> bool:
    """Return whether a cached item is for sale, and takes a call's personal text."""
    if item is None or item.hidden:
        return False
    if not isinstance(args, carts.AddToCartArgs):
        return True
    if (field := item.text_field) is None:
        return not args.text
    limits = TextLimits(field.max_length, field.required, field.choices or ())
    return args.find_text_problem(limits) is None
