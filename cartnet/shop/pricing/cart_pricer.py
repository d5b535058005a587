"""Prices carts at a balancer or web server, from its caches."""

from collections.abc import Mapping
from typing import Final

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred

from cartnet.shop.carts.results import PricedCart
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.catalogue.results import Item
from cartnet.shop.pricing import pickup_rates
from cartnet.shop.pricing.cart_prices import ShardCart, decode_cart, price_cart
from cartnet.shop.settings.cache import SettingsCache

FETCH_SECONDS_MAX: Final = 2.0
"""A cart is marked as stale if its uncached items take longer than this to fetch."""


class CartPricer:
    """Adds names, prices and the total to the carts that shards return."""

    def __init__(self, tracker: ItemTracker, settings: SettingsCache) -> None:
        self._tracker = tracker
        self._catalogue = tracker.cache
        self._settings = settings

    def price(
        self, cart: ShardCart, items: Mapping[str, Item | None], *, stale: bool = False
    ) -> PricedCart:
        """Price a cart, taking names and prices from the given catalogue items."""
        return price_cart(
            cart,
            items,
            self._settings.current,
            version=self._settings.inventory_version,
            home=pickup_rates.decode(self._settings.pickup_rates),
            stale=stale,
        )

    def price_response(
        self, response: msgspec.Raw, deadline: float
    ) -> PricedCart | Deferred[PricedCart]:
        """Price the cart in a shard's response, at once if its items are cached."""
        cart = decode_cart(response)
        if not self._settings.is_loading:
            if self._catalogue.complete:
                return self.price(cart, self._catalogue.items)
            items = self._catalogue.lookup(cart.item_ids)
            if len(items) == len(cart.items):
                return self.price(cart, items)
        return ensureDeferred(self.load_and_price(cart, deadline))

    async def load_and_price(self, cart: ShardCart, deadline: float) -> PricedCart:
        """Price a cart after fetching its items.

        If the items or the settings are missing, the cart is marked as stale. The
        request may already have changed the cart, and an error would wrongly tell the
        client that it had no effect (guarantee S10).
        """
        if self._settings.is_loading:
            await self._settings.get()
        items = await self._tracker.load(cart.item_ids, deadline, FETCH_SECONDS_MAX)
        stale = len(items) < len(cart.items) or self._settings.is_loading
        return self.price(cart, items, stale=stale)
