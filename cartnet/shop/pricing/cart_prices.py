"""Adds names and prices from a balancer's catalogue cache to a shard's cart."""

from collections.abc import Mapping
from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.shop.carts.results import Cart, PricedCart, PricedLine
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.results import Item
from cartnet.shop.pricing.quote import Prices, quote
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table.results import PlaceRates


class ShardCart(Cart, frozen=True):
    """A cart in a shard's response."""

    stale: bool = False

    @property
    def item_ids(self) -> list[str]:
        return [line.item for line in self.items]


decode_cart: Final = msgspec.json.Decoder(ShardCart).decode


def price_cart(
    cart: ShardCart,
    catalogue: Mapping[str, Item | None],
    settings: Settings,
    *,
    version: int = versions.NEWEST,
    home: PlaceRates | None = None,
    stale: bool = False,
) -> PricedCart:
    """Add names, prices and the checkout total to a cart that a shard returned.

    :param catalogue: The items by id. A line whose item is missing or hidden gets no
        name and no price.
    :param version: The format version of the inventory group, whose rules apply.
    :param home: The tax table's rates for the shop's own address, for a pickup.
    :param stale: Whether ``catalogue`` may be outdated, or lack items that exist.
    """
    lines = []
    for_sale = []
    for line in cart.items:
        item = catalogue.get(line.item)
        if item is None or item.hidden:
            lines.append(PricedLine(line.item, None, line.quantity, None, line.texts))
        else:
            name = line_name(item.name, item.option, item.options)
            price, date = item.price, item.preorder_date
            lines.append(
                PricedLine(line.item, name, line.quantity, price, line.texts, date)
            )
            for_sale.append((item, line.quantity))
    total, shipping = 0, None
    if lines:  # An empty cart has no shipping cost.
        prices = quote(for_sale, settings, version=version, home=home)
        assert isinstance(prices, Prices), "only the customer's choices can be declined"
        total, shipping = prices.total, prices.shipping.cost
    return PricedCart(
        cart.version,
        lines,
        total,
        cart.pending,
        cart.stale or stale,
        cart.checkout_takes,
        shipping,
    )
