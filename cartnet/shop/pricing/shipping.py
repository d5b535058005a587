"""Finds the shipping methods that can carry a cart, and chooses one."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.shop.discounts.results import Discount
from cartnet.shop.machines import old_rules
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.results import Choice, ShippingOption, StaffChoice
from cartnet.shop.pricing.shipping_rules import (
    Lines,
    fits_classes,
    fits_weight,
    longest_lead_days,
    surcharge_for,
)
from cartnet.shop.settings.entries import OTHER_COUNTRIES, ShippingMethod
from cartnet.shop.settings.model import Settings

HANDED_OVER: Final = "handed over"
"""The shipping option of goods that staff handed over. No method's id has a space."""


class Parcel(NamedTuple):
    """The properties of a cart that decide its shipping.

    :ivar value: The price of all items after the discount.
    :ivar discount: The customer's discount code, which may pay for the shipping.
    """

    value: int
    lines: Lines
    discount: Discount | None

    def cost(self, price: int, free_from: int | None, method: str | None = None) -> int:
        if self.discount is not None and self.discount.covers_shipping(method):
            return 0
        return 0 if free_from is not None and self.value >= free_from else price


class Shipping(NamedTuple):
    """The shipping of a cart.

    :ivar cost: The shipping cost. None if the shop does not charge for shipping, or if
        the cost depends on an address that the customer has not given.
    :ivar chosen: The shipping method in use. None if the shop has no shipping methods,
        or the address is missing.
    :ivar missing: The reason why the cost is only an estimate, or None.
    """

    cost: int | None = None
    chosen: ShippingOption | None = None
    options: tuple[ShippingOption, ...] = ()
    missing: Declined | None = None

    @property
    def is_pickup(self) -> bool:
        return self.chosen is not None and self.chosen.pickup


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
    national = _deliveries_to(choice.country, methods)
    serving = [method for method in national if _serves_region(method, choice)]
    options = tuple(
        [
            _to_option(method, parcel)
            for method in methods
            if (method.pickup or method in serving)
            and _is_offered(method, parcel, choice)
        ]
    )
    is_collected = all(method.pickup for method in methods) and (
        choice.country is None or old_rules.PICKUP_WITH_ADDRESS.is_available(version)
    )
    if wanted is None:
        defaults = [option for option in options if is_collected or not option.pickup]
        chosen = min(defaults, key=lambda option: option.price, default=None)
    else:
        chosen = next((option for option in options if option.id == wanted), None)
    missing = None
    if choice.country is None:
        missing = Declined("address_missing")
    elif choice.region is None and len(serving) < len(national):
        missing = Declined("region_missing")
    if chosen is not None:
        return Shipping(
            chosen.price, chosen, options, None if chosen.pickup else missing
        )
    if missing is None and not (serving or is_collected):
        return Declined("region_not_served" if national else "country_not_served")
    is_delivery = any(each.id == wanted and not each.pickup for each in methods)
    if missing is not None and (wanted is None or is_delivery):
        return Shipping(options=options, missing=missing)
    if wanted is not None:
        return Declined("shipping_method_unavailable")
    return _decline_goods(serving, parcel.lines)


def with_staff_choice(
    shipping: Shipping | Declined, staff: StaffChoice, *, is_needed: bool
) -> Shipping | Declined:
    """Replace an order's usual shipping if staff hand it over, or set its price.

    :param is_needed: Whether any line has to be shipped or collected.
    """
    if staff.handed_over is not None:
        return Shipping(0, ShippingOption(HANDED_OVER, staff.handed_over, 0, True))
    if staff.shipping_price is None or isinstance(shipping, Declined):
        return shipping
    if not is_needed:
        return Declined("shipping_method_unavailable")
    chosen = shipping.chosen and replace(shipping.chosen, price=staff.shipping_price)
    return shipping._replace(cost=staff.shipping_price, chosen=chosen)


def wants_pickup(settings: Settings, choice: Choice) -> bool:
    """Return whether the chosen method is a pickup, or else whether all methods are."""
    if choice.staff is not None and choice.staff.handed_over is not None:
        return True
    wanted = choice.shipping_method
    return {
        each.pickup for each in settings.shipping_methods if wanted in (None, each.id)
    } == {True}


def methods_serving(settings: Settings, choice: Choice) -> list[ShippingMethod]:
    """Return the pickup methods, and the deliveries that serve the chosen place."""
    national = _deliveries_to(choice.country, settings.shipping_methods)
    return [
        method
        for method in settings.shipping_methods
        if method.pickup or (method in national and _serves_region(method, choice))
    ]


def _deliveries_to(
    country: str | None, methods: Sequence[ShippingMethod]
) -> list[ShippingMethod]:
    if country is None:
        return []
    deliveries = [method for method in methods if not method.pickup]
    return [each for each in deliveries if country in each.countries] or [
        each for each in deliveries if OTHER_COUNTRIES in each.countries
    ]


def _serves_region(method: ShippingMethod, choice: Choice) -> bool:
    """Return whether a method serves the region or, if none is given, every region."""
    if not (method.regions or method.excluded_regions):
        return True
    prefix = f"{choice.country}-"
    only = [each for each in method.regions if each.startswith(prefix)]
    excluded = [each for each in method.excluded_regions if each.startswith(prefix)]
    if choice.region is None:
        return not (only or excluded)
    region = prefix + choice.region
    return region not in excluded and (not only or region in only)


def _is_offered(method: ShippingMethod, parcel: Parcel, choice: Choice) -> bool:
    """Return whether a method can carry the goods.

    Staff who choose a method and set its price are not bound by its class rules.
    """
    if not fits_weight(method, parcel.lines):
        return False
    return fits_classes(method, parcel.lines) or (
        method.id == choice.shipping_method
        and choice.staff is not None
        and choice.staff.shipping_price is not None
    )


def _decline_goods(deliveries: Sequence[ShippingMethod], lines: Lines) -> Declined:
    """Return the reason why none of the deliveries to an address can carry the goods.

    If the goods' classes are the reason, it names the first item that cannot be shipped
    alone, or else the first that has a class.
    """

    def is_accepted(goods: Lines) -> bool:
        return any(fits_classes(method, goods) for method in deliveries)

    if not deliveries or is_accepted(lines):
        return Declined("too_heavy")
    shipped = [item for item, _ in lines if item.requires_shipping]
    suspects = [item for item in shipped if not is_accepted([(item, 1)])]
    suspects += [item for item in shipped if item.shipping_class]
    return Declined("not_shippable", item=suspects[0].id)


def _to_option(method: ShippingMethod, parcel: Parcel) -> ShippingOption:
    price = parcel.cost(method.price, method.free_from, method.id)
    if method.surcharges:
        price += surcharge_for(method, parcel.lines)
    option = ShippingOption(
        method.id,
        method.name,
        price,
        method.pickup,
        method.instructions,
        method.min_days,
        method.max_days,
    )
    if method.max_days is None:
        return option
    return option.with_lead_days(longest_lead_days(parcel.lines))
