"""The one calculation of an order's discount, shipping, tax and total.

Carts, quotes and checkouts all use it, so they agree. The order stores the result, and
mails, invoices and spreadsheets show the stored amounts.

The calculation runs in a state machine, so it uses only integers. Replicas on different
releases must get the same result for the same log entry, so a rule changes only with
the inventory group's format version.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple, Protocol

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.arithmetic import percent_of, spread
from cartnet.shop.discounts.results import Discount
from cartnet.shop.machines import old_rules
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.results import Charge, Choice, StaffDiscount, Tax
from cartnet.shop.pricing.shipping import (
    Parcel,
    Shipping,
    choose_shipping,
    with_staff_choice,
)
from cartnet.shop.pricing.shipping_rules import ShippedItem
from cartnet.shop.pricing.tax import (
    LocalRates,
    apply_tax,
    find_fallback,
    follows_vat_area,
    has_regional_rate,
    home_of,
)
from cartnet.shop.pricing.vat_area import NORTHERN_IRELAND, VatPlace
from cartnet.shop.settings.model import Settings, depends_on_region
from cartnet.shop.tax_table.results import PlaceRates

NO_CHOICE: Final = Choice()


class PricedItem(ShippedItem, Protocol):
    """The fields of an item that affect its price."""

    @property
    def price(self) -> int: ...

    @property
    def tax(self) -> str | None:
        """The item's own tax percentage, which overrides the rate of its tax class."""

    @property
    def tax_class(self) -> str | None: ...


class Prices(NamedTuple):
    """The amounts of a cart or an order, in minor units.

    :ivar lines: One charge for each line. Together with ``shipping_charges``, they add
        up to ``total``.
    :ivar missing: The reason why the amounts are only an estimate, or None.
    :ivar rates: The tax rates that apply, and their place as far as it is known.
    :ivar uses_code: Whether an order would count as a use of the discount code.
    """

    total: int
    lines: tuple[Charge, ...]
    shipping: Shipping
    shipping_charges: tuple[Charge, ...]
    taxes: tuple[Tax, ...]
    missing: Declined | None
    rates: LocalRates
    uses_code: bool

    @property
    def tax(self) -> int | None:
        """The sum of all taxes, or None if no rate applies."""
        return sum([each.tax for each in self.taxes]) if self.taxes else None


def quote(
    lines: Sequence[tuple[PricedItem, int]],
    settings: Settings,
    choice: Choice = NO_CHOICE,
    discount: Discount | None = None,
    *,
    version: int = versions.NEWEST,
    selected: Sequence[bool] | None = None,
    place: PlaceRates | None = None,
    home: PlaceRates | None = None,
    vat_place: VatPlace | None = None,
    fallback: PlaceRates | None = None,
) -> Prices | Declined:
    """Calculate the amounts for pairs of item and quantity.

    :param discount: The terms of the customer's discount code. The caller has checked
        that the code is currently valid.
    :param version: The format version of the inventory group, whose rules apply.
    :param selected: Whether the code applies to each line; None if it applies to all.
    :param place: The tax table's rates for the customer's address.
    :param home: The tax table's rates for the shop's own address, for a pickup.
    :param vat_place: The position of the customer's address in the EU's VAT area. It is
        None before format version 15, when only a place's own rates apply, and an
        item's own rate overrides even a rate of 0.
    :param fallback: The tax table's rates for the address of ``find_fallback``.
    """
    amounts = [item.price * quantity for item, quantity in lines]
    if choice.staff_discount is None:
        shares = _discount_shares(amounts, discount, selected)
    else:
        shares = _staff_shares(amounts, choice.staff_discount)
    if isinstance(shares, Declined):
        return shares

    shipped = [at for at, (item, _) in enumerate(lines) if item.requires_shipping]
    shipping: Shipping | Declined = Shipping()
    if shipped:
        parcel = Parcel(sum(amounts) - sum(shares), lines, discount)
        shipping = choose_shipping(parcel, settings, choice, version)
    if choice.staff is not None:
        shipping = with_staff_choice(shipping, choice.staff, is_needed=bool(shipped))
    if isinstance(shipping, Declined):
        return shipping

    if shipping.is_pickup:
        rates, missing = LocalRates(settings, *home_of(settings), home), None
    else:
        rates, missing = _customer_rates(settings, choice, place)
        if vat_place is not None:
            rates.keep_zero_rates()
        if vat_place is not None and follows_vat_area(settings):
            rates = _by_vat_rules(
                rates, settings, vat_place, fallback, has_goods=bool(shipped)
            )
    charges = [
        Charge(amount - share, rates.of_item(item.tax_class, item.tax), share)
        for (item, _), amount, share in zip(lines, amounts, shares, strict=True)
    ]
    if shipping.cost:
        goods = [
            charges[at]
            if rates.taxes_shipping(lines[at][0].tax_class)
            else replace(charges[at], rate=None)
            for at in shipped
        ]
        charges += rates.split_shipping(shipping.cost, goods, version)
    charges, taxes = apply_tax(charges, is_included=settings.prices_include_tax)
    return Prices(
        sum([charge.amount for charge in charges]),
        tuple(charges[: len(lines)]),
        shipping,
        tuple([charge for charge in charges[len(lines) :] if charge.amount]),
        taxes,
        shipping.missing or missing,
        rates,
        discount is not None and _is_used(discount, shipping, choice, version),
    )


def _is_used(
    discount: Discount, shipping: Shipping, choice: Choice, version: int
) -> bool:
    if not (discount.free_shipping and old_rules.UNUSED_CODES.is_available(version)):
        return True
    staff = choice.staff
    if staff is not None and (staff.handed_over, staff.shipping_price) != (None, None):
        return False
    method = None if shipping.chosen is None else shipping.chosen.id
    return shipping.cost is not None and discount.covers_shipping(method)


def _discount_shares(
    amounts: Sequence[int], discount: Discount | None, selected: Sequence[bool] | None
) -> list[int] | Declined:
    """Return each line's share of the discount."""
    if discount is None:
        return [0] * len(amounts)
    if selected is not None and not any(selected):
        return Declined("code_not_applicable")
    if sum(amounts) < (discount.minimum or 0):
        return Declined("code_minimum", discount.minimum)
    if selected is not None:
        # A line of weight 0 has no remainder, so it never gets a leftover cent.
        pairs = zip(amounts, selected, strict=True)
        amounts = [amount if is_selected else 0 for amount, is_selected in pairs]
    if discount.percent is not None:
        return spread(percent_of(sum(amounts), discount.percent), amounts)
    return spread(min(discount.amount or 0, sum(amounts)), amounts)


def _staff_shares(amounts: Sequence[int], given: StaffDiscount) -> list[int] | Declined:
    """Return each line's share of a discount that staff give."""
    if given.percent is not None:
        return spread(percent_of(sum(amounts), given.percent), amounts)
    shares = list(given.amounts) or [0] * len(amounts)
    if any(share > amount for share, amount in zip(shares, amounts, strict=True)):
        return Declined("discount_too_large")
    return shares


def _customer_rates(
    settings: Settings, choice: Choice, place: PlaceRates | None
) -> tuple[LocalRates, Declined | None]:
    """Return the tax rates of the place where the customer is.

    If the address or the region is still needed to know that place, also return a
    ``Declined`` that says so.
    """
    country, region, missing = choice.country, choice.region, None
    if country is None and settings.tax_rates:
        missing = Declined("address_missing")
        # Estimate the tax at the shop's own rates. Prices include the tax, so a wrong
        # estimate does not change the total.
        if settings.prices_include_tax:
            country, region = home_of(settings)
    elif country and region is None and depends_on_region(settings, country):
        missing = Declined("region_missing")
    return LocalRates(settings, country, region, place), missing


def _by_vat_rules(
    own: LocalRates,
    settings: Settings,
    place: VatPlace,
    table_rates: PlaceRates | None,
    *,
    has_goods: bool,
) -> LocalRates:
    """Return a place's rates for a shop in the EU's VAT area.

    A territory outside the area does not get its country's rates. A place inside the
    area that has no rates gets those of :func:`find_fallback`.
    """
    if place.is_excluded:
        is_taxed = has_regional_rate(settings, own.country, own.region)
        rates = own if is_taxed or place.has_table_rate else own.for_export()
        rates.tax_place = place.territory
        return rates
    if not place.is_inside:
        return own
    fallback = find_fallback(settings, own.country, own.region)
    if fallback is None or (place.territory == NORTHERN_IRELAND and not has_goods):
        return own
    rates = LocalRates(settings, fallback.country, fallback.region, table_rates)
    if fallback.country != settings.country:
        rates.keep_zero_rates()
    rates = rates.for_place(own.country, own.region)
    rates.tax_place = place.territory or rates.tax_place
    return rates
