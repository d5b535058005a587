"""Finds the tax rates of a place, and calculates the tax on an order's charges."""

from collections.abc import Sequence
from copy import copy
from typing import NamedTuple

from cartnet.base.arithmetic import (
    normalise_percent,
    parse_percent,
    percent_of,
    spread,
    tax_included_in,
)
from cartnet.shop.machines import old_rules
from cartnet.shop.pricing import vat_area
from cartnet.shop.pricing.results import Charge, Tax
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.model import NO_TAX, TAX_LIKE_GOODS, Settings
from cartnet.shop.tax_table.results import PlaceRates


class LocalRates:
    """The tax rates that apply in one place.

    If a region has rates of its own, they replace those of its country. If the place
    has any rates, those from the tax table then replace them class by class.

    :ivar country: The place's country, or None if the place is unknown, in which case
        only the flat rate can apply.
    :ivar is_listed: Whether the setting ``tax_rates`` has rates for the place itself.
    :ivar tax_place: The place's name in the tax table, if the table applies, or the
        name of a territory whose postcode has decided about the tax.
    """

    def __init__(
        self,
        settings: Settings,
        country: str | None,
        region: str | None,
        place: PlaceRates | None = None,
    ) -> None:
        self.country, self.region = country, region
        self._settings = settings
        self._by_class: dict[str, str] = {}
        if settings.tax_rates:
            self._by_class = saved_rates(settings, country, region)
        elif settings.tax is not None:
            self._by_class = {STANDARD_CLASS: settings.tax}
        self.is_listed = bool(settings.tax_rates and self._by_class)
        self.tax_place: str | None = None
        self._home: LocalRates | None = None
        self._is_away_from_home = False
        self._taxes_shipping: dict[str | None, bool] = {}
        if place is not None and self.is_listed:
            self.tax_place = place.name
            for found in place.rates:
                self._by_class[found.tax_class] = found.rate
                self._taxes_shipping[found.tax_class] = found.taxes_shipping

    def keep_zero_rates(self) -> None:
        """Let this place's rates of 0 override the items' own rates.

        A 0 that is the shop's rate at home does not. Such a shop taxes only the items
        that have a rate.
        """
        if not self.is_listed:
            return
        self._home = home = LocalRates(self._settings, *home_of(self._settings))
        saved = {(each.country, each.region) for each in self._settings.tax_rates}
        places = {(self.country, self.region), (home.country, home.region)}
        is_other_region = home.region not in (None, self.region) and places & saved
        self._is_away_from_home = bool(self.country != home.country or is_other_region)

    def _is_exempt(self, tax_class: str | None) -> bool:
        if self._home is None or self._of_class(tax_class) != "0":
            return False
        return self._is_away_from_home or self._home._of_class(tax_class) not in (
            None,
            "0",
        )

    def for_place(self, country: str | None, region: str | None) -> LocalRates:
        """Return a copy of these rates for a place that has none of its own."""
        rates = copy(self)
        rates.country, rates.region, rates.is_listed = country, region, False
        return rates

    def for_export(self) -> LocalRates:
        """Return a copy for the same place, in which nothing is taxed."""
        rates = copy(self)
        rates._by_class = {}
        return rates

    def of_item(self, tax_class: str | None, own_rate: str | None) -> str | None:
        """Return an item's tax rate in this place.

        An item's own rate overrides the rate of its tax class. But if the shop has tax
        rates only for other places, the item is not taxed here at all. See also
        :meth:`keep_zero_rates`.
        """
        if self._is_exempt(tax_class):
            return "0"
        if own_rate is not None and (self._by_class or not self._settings.tax_rates):
            return normalise_percent(own_rate)
        return self._of_class(tax_class)

    def _of_class(self, tax_class: str | None) -> str | None:
        rates = self._by_class
        rate = rates.get(tax_class or STANDARD_CLASS) or rates.get(STANDARD_CLASS)
        return None if rate is None else normalise_percent(rate)

    def taxes_shipping(self, tax_class: str | None) -> bool:
        """Return false if the tax table exempts the shipping of a class of goods."""
        flags = self._taxes_shipping
        return not flags or flags.get(tax_class, flags.get(STANDARD_CLASS, True))

    def split_shipping(
        self, cost: int, goods: Sequence[Charge], version: int
    ) -> list[Charge]:
        """Split the cost of shipping ``goods`` into one charge for each tax rate.

        :param version: The inventory's format version. Before version 8, shipping is
            not taxed in a shop where only the items have rates.
        """
        settings = self._settings
        if settings.shipping_tax == NO_TAX:
            return [Charge(cost)]
        is_flat = not settings.tax_rates and (
            settings.tax is not None
            or not old_rules.SHIPPING_TAXED_LIKE_ITEMS.is_available(version)
        )
        if is_flat or settings.shipping_tax != TAX_LIKE_GOODS:
            if not self.taxes_shipping(settings.shipping_tax):
                return [Charge(cost)]
            return [Charge(cost, self._of_class(settings.shipping_tax))]
        values: dict[str | None, int] = {}
        for line in goods:
            values[line.rate] = values.get(line.rate, 0) + line.amount + line.discount
        shares = spread(cost, list(values.values()))
        return [Charge(share, rate) for rate, share in zip(values, shares, strict=True)]


def saved_rates(
    settings: Settings, country: str | None, region: str | None
) -> dict[str, str]:
    """Return a place's rates in the setting ``tax_rates``, by tax class."""
    national = [each for each in settings.tax_rates if each.country == country]
    rates = [each for each in national if each.region == region] or [
        each for each in national if each.region is None
    ]
    return {each.tax_class: each.rate for each in rates}


def has_regional_rate(
    settings: Settings, country: str | None, region: str | None
) -> bool:
    """Return whether the setting ``tax_rates`` gives a region itself a rate above 0."""
    return region is not None and any(
        (each.country, each.region) == (country, region) and parse_percent(each.rate)
        for each in settings.tax_rates
    )


def follows_vat_area(settings: Settings) -> bool:
    """Return whether a shop is in the EU's VAT area, and has tax rates by place."""
    is_inside = vat_area.contains(settings.country, settings.postcode)
    return is_inside and bool(settings.tax_rates)


class Fallback(NamedTuple):
    """The address whose rates apply in a place that has none."""

    country: str | None
    region: str | None
    postcode: str


def find_fallback(
    settings: Settings, country: str | None, region: str | None
) -> Fallback | None:
    """Return the address whose rates apply in a place in the VAT area that has none.

    Monaco gets those of France. Otherwise, a shop in the area charges its own rates
    (Directive 2006/112/EC, Article 59c).
    """
    if not follows_vat_area(settings) or saved_rates(settings, country, region):
        return None
    state = vat_area.TAXED_AS.get(country or "")
    if state is not None and saved_rates(settings, state, None):
        return Fallback(state, None, "")
    if saved_rates(settings, settings.country, settings.region):
        return Fallback(settings.country, settings.region, settings.postcode or "")
    return None


def home_of(settings: Settings) -> tuple[str | None, str | None]:
    """Return the shop's own country and region."""
    if settings.country is None and settings.tax_rates:
        return settings.tax_rates[0].country, settings.tax_rates[0].region
    return settings.country, settings.region


def apply_tax(
    charges: Sequence[Charge], *, is_included: bool
) -> tuple[list[Charge], tuple[Tax, ...]]:
    """Calculate the tax, and round it once for each rate.

    :param is_included: Whether the charges already contain the tax.
    :return: The charges with tax, and the taxes from the highest rate to the lowest.
    """
    positions: dict[str, list[int]] = {}
    for at, charge in enumerate(charges):
        if charge.rate is not None:
            positions.setdefault(charge.rate, []).append(at)
    gross, taxes = list(charges), []
    for rate in sorted(positions, key=parse_percent, reverse=True):
        amounts = [charges[at].amount for at in positions[rate]]
        amount = sum(amounts)
        if is_included:
            tax = tax_included_in(amount, rate)
            taxes.append(Tax(rate, amount - tax, tax))
            continue
        tax = percent_of(amount, rate)
        taxes.append(Tax(rate, amount, tax))
        for at, share in zip(positions[rate], spread(tax, amounts), strict=True):
            gross[at] = Charge(charges[at].amount + share, rate, charges[at].discount)
    return gross, tuple(taxes)
