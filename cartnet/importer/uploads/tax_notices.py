"""Lists the effects of a file of tax rates that its owner may not expect."""

from collections.abc import Iterable, Iterator
from decimal import Decimal
from functools import cache
from typing import Final

from cartnet.importer.rows.text import shorten
from cartnet.importer.uploads.tax_rows import RateRow
from cartnet.shop.pricing.tax import LocalRates, home_of
from cartnet.shop.settings.entries import OTHER_COUNTRIES, STANDARD_CLASS
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.tax_classes import shop_class
from cartnet.shop.tax_table.check import can_match, format_place

_LIST_CHARACTERS_MAX: Final = 1_000

_ORIGIN_STATES: Final = (
    *("AZ", "CA", "IL", "MO", "MS", "OH", "PA", "TN", "TX", "UT", "VA"),
)
"""The states that take all or part of a local rate from an in-state seller's place."""


def list_notices(rows: list[RateRow], settings: Settings) -> Iterator[str]:
    """Yield the notices for the valid rows of a file."""
    if rest := [str(row.row) for row in rows if row.rate.country == OTHER_COUNTRIES]:
        yield (
            f"Rows without a country are left out: {_join(rest)}. The tax rates in the"
            " settings decide about the countries that this file does not name."
        )
    rows = [row for row in rows if row.rate.country != OTHER_COUNTRIES]
    yield from _unused_rates(rows, settings)
    yield from _doubtful_rates(rows, settings)
    yield from _other_effects(rows, settings)


def _unused_rates(rows: list[RateRow], settings: Settings) -> Iterator[str]:
    taxed = {(each.country, each.region) for each in settings.tax_rates}
    countries = {country for country, _ in taxed}

    def is_used(country: str, region: str | None) -> bool:
        if region is None:
            return country in countries
        return (country, region) in taxed or (country, None) in taxed

    if unused := [r for r in rows if not is_used(r.rate.country, r.rate.region)]:
        yield (
            f"The rates for {_list_areas(unused)} are not used. To charge them, add a"
            " tax rate for that state or country in the settings."
        )
    places = ((r.rate.country, r.rate.region, p) for r in rows for p in r.postcodes)
    if unusable := [format_place(*each) for each in places if not can_match(*each)]:
        yield (
            "No address has these postcodes, so their rates are never charged:"
            f" {_join(unusable)}. Correct them, or end a prefix with *."
        )
    known = _known_classes(settings)
    if unknown := sorted({shop_class(r.rate.tax_class, known) for r in rows} - known):
        yield (
            f"The settings have no rate for these tax classes: {_join(unknown)}. Add"
            " them there, so that you can choose them for products. Until then, they"
            " get the standard rate wherever this file has none for them."
        )


def _doubtful_rates(rows: list[RateRow], settings: Settings) -> Iterator[str]:
    known = _known_classes(settings)

    @cache
    def saved_rate(country: str, region: str | None, tax_class: str) -> Decimal:
        local = LocalRates(settings, country, region)
        return Decimal(local.of_item(shop_class(tax_class, known), None) or 0)

    if any(row.is_magento for row in rows):
        yield (
            "This is Magento's layout. Magento may add up the rates of several rows,"
            " but this shop never does. Check that each row has the combined rate."
        )
    american = [r for r in rows if r.rate.country == "US" and r.postcodes != ["*"]]
    if low := [
        row
        for row in american
        if row.rate.tax_class == STANDARD_CLASS
        and 0
        < Decimal(row.rate.rate)
        < saved_rate("US", row.rate.region, STANDARD_CLASS)
    ]:
        yield (
            f"Some rates for {_list_areas(low)} are lower than the state's rate in the"
            f" settings, first in row {low[0].row}. They replace that rate, so each"
            " must be the combined rate of state, county and city."
        )
    # The rates for a whole state or country, by country, state and class.
    whole = {
        (r.rate.country, r.rate.region, r.rate.tax_class): Decimal(r.rate.rate)
        for r in rows
        if "*" in r.postcodes
    }
    national = [(key, rate) for key, rate in whole.items() if key[1] is None]
    if replaced := [
        format_place(saved.country, saved.region)
        for saved in settings.tax_rates
        for (country, _, name), rate in national
        if saved.region
        and saved.country == country
        and (country, saved.region, name) not in whole
        and saved_rate(country, saved.region, name) != rate
    ]:
        yield (
            "The file's rate for a whole country replaces the different rate that the"
            f" settings have for {_join(replaced)}. To keep a region's rate, give the"
            " region its own row in the file."
        )
    country, home = home_of(settings)
    if country in ("US", None) and (
        origins := [
            state
            for state in _ORIGIN_STATES
            if home in (state, None)
            and any((row.rate.region or home) == state for row in american)
        ]
    ):
        yield (
            f"If you ship from within {_join(origins)}, your deliveries in that state"
            " are usually taxed wholly or partly at the rate of your own address. This"
            " table charges the rate of the customer's address. Ask your tax adviser"
            " before you load it: your own rate in the settings may be all you need."
        )


def _other_effects(rows: list[RateRow], settings: Settings) -> Iterator[str]:
    if untaxed := [row for row in rows if not row.rate.taxes_shipping]:
        yield (
            f"Shipping is not taxed in all or part of {_list_areas(untaxed)}, because"
            " the column Shipping has 0. Change it to 1 where shipping is taxable."
        )
    if empty := [row for row in rows if row.has_empty_shipping]:
        yield (
            f"The column Shipping is empty for all or part of {_list_areas(empty)}, so"
            " shipping there is taxed as the settings say. WooCommerce would leave it"
            " untaxed. For that, enter 0."
        )
    rates = {row.rate for row in rows}
    areas = {(rate.country, rate.region, rate.tax_class) for rate in rates}
    if len(rates) > len(areas) and len({rate.name for rate in rates}) == 1:
        yield (
            "The rates do not have different names, so the tax report cannot be split"
            " by place. If you need that, enter each county or city in the file."
        )
    if not settings.postcode and any(m.pickup for m in settings.shipping_methods):
        yield (
            "Pickups do not use this table until you enter the shop's own postcode"
            " under Settings → Shop details."
        )
    yield (
        "Carts show the rates in the settings until the customer enters a postcode."
        " Another program that sells for this shop must send the postcode with its"
        " quotes, or its checkouts may fail with price_changed."
    )


def _known_classes(settings: Settings) -> set[str]:
    return {STANDARD_CLASS, *(each.tax_class for each in settings.tax_rates)}


def _list_areas(rows: list[RateRow]) -> str:
    return _join(sorted({format_place(r.rate.country, r.rate.region) for r in rows}))


def _join(texts: Iterable[str]) -> str:
    return shorten(", ".join(dict.fromkeys(texts)), _LIST_CHARACTERS_MAX)
