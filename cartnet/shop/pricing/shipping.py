"""Finds the shipping methods that can carry a cart, and chooses one."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from cartnet.base import versions
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.results import ShippingOption
from cartnet.shop.settings.model import OTHER_COUNTRIES

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.shop.pricing.results import Choice
    from cartnet.shop.settings.model import Settings, ShippingMethod


class Parcel(NamedTuple):
    """The properties of a cart that decide its shipping.

    :ivar value: The price of all items after the discount.
    :ivar is_free: Whether a discount code pays for the shipping.
    """

    value: int
    weight_grams: int
    is_free: bool

    def cost(self, price: int, free_from: int | None) -> int:
        is_free = self.is_free or (free_from is not None and self.value >= free_from)
        return 0 if is_free else price


class Shipping(NamedTuple):
    """The shipping of a cart.

    :ivar cost: The shipping cost. None if the shop does not charge for shipping, or if
        the cost depends on an address that the customer has not given.
    :ivar chosen: The shipping method in use. None if the shop has no shipping methods,
        or the address is missing.
    """

    cost: int | None = None
    chosen: ShippingOption | None = None
    options: tuple[ShippingOption, ...] = ()


def choose_shipping(
    parcel: Parcel, settings: Settings, choice: Choice, version: int
) -> Shipping | Declined:
    """Price the method that the customer chose, or else the cheapest delivery.

    A shop that does not deliver at all offers its pickup methods instead.

    :param version: The inventory's format version. Before version 8, a pickup-only shop
        refuses a cart that has an address but no chosen method.
    """
    methods, wanted = settings.shipping_methods, choice.shipping_method
    if not methods:
        if wanted is not None:
            return Declined("shipping_method_unavailable")
        if settings.shipping is None:
            return Shipping()
        return Shipping(parcel.cost(settings.shipping, settings.shipping_free_from))
    serving = _deliveries_to(choice.country, methods)
    options = tuple(
        [
            _to_option(method, parcel)
            for method in methods
            if (method.pickup or method in serving) and _can_carry(method, parcel)
        ]
    )
    is_collected = all(method.pickup for method in methods) and (
        choice.country is None or versions.PICKUP_WITH_ADDRESS.is_available(version)
    )
    if wanted is None:
        defaults = [option for option in options if is_collected or not option.pickup]
        chosen = min(defaults, key=lambda option: option.price, default=None)
    else:
        chosen = next((option for option in options if option.id == wanted), None)
    if chosen is not None:
        return Shipping(chosen.price, chosen, options)
    if choice.country is not None and not (serving or is_collected):
        return Declined("country_not_served")
    if wanted is None:
        return (
            Shipping(options=options)
            if choice.country is None
            else Declined("too_heavy")
        )
    is_delivery = any(each.id == wanted and not each.pickup for each in methods)
    if choice.country is None and is_delivery:
        return Shipping(options=options)
    return Declined("shipping_method_unavailable")


def _deliveries_to(
    country: str | None, methods: Sequence[ShippingMethod]
) -> list[ShippingMethod]:
    if country is None:
        return []
    deliveries = [method for method in methods if not method.pickup]
    return [each for each in deliveries if country in each.countries] or [
        each for each in deliveries if OTHER_COUNTRIES in each.countries
    ]


def _can_carry(method: ShippingMethod, parcel: Parcel) -> bool:
    limit = method.max_weight_grams
    return limit is None or parcel.weight_grams <= limit


def _to_option(method: ShippingMethod, parcel: Parcel) -> ShippingOption:
    price = parcel.cost(method.price, method.free_from)
    return ShippingOption(
        method.id, method.name, price, method.pickup, method.instructions
    )
