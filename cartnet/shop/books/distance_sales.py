"""Compares the sales to other EU countries with the threshold for the home rates.

A shop may charge its own VAT rates until these sales exceed the threshold in the
current or the previous calendar year (Directive 2006/112/EC, Article 59c).
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from cartnet.base.arithmetic import parse_percent
from cartnet.shop.addresses.model import EU_COUNTRIES
from cartnet.shop.books.results import DistanceSales, TaxReportRow, YearSales
from cartnet.shop.pricing import vat_area
from cartnet.shop.pricing.tax import saved_rates
from cartnet.shop.settings.entries import OTHER_COUNTRIES, STANDARD_CLASS
from cartnet.shop.settings.model import Settings

THRESHOLD_CENTS: Final = 1_000_000


def applies_to(settings: Settings) -> bool:
    """Return whether a shop is in the EU's VAT area, and sells in euros."""
    is_inside = vat_area.contains(settings.country, settings.postcode)
    return is_inside and settings.currency == "EUR"


def compare(
    settings: Settings, rows_by_year: Mapping[int, Sequence[TaxReportRow]]
) -> DistanceSales:
    """Sum the sales abroad in each year's tax report, which is split by place."""
    sales = {
        year: _sum_by_country(settings, rows) for year, rows in rows_by_year.items()
    }
    years = [YearSales(year, each.total()) for year, each in sales.items()]
    is_exceeded = any(each.net > THRESHOLD_CENTS for each in years)
    missing: list[str] = []
    if is_exceeded:
        sold_to = {country for each in sales.values() for country in each}
        missing = _at_home_rates(settings, sold_to | _served_abroad(settings))
    return DistanceSales(THRESHOLD_CENTS, tuple(years), is_exceeded, tuple(missing))


def _state_of(country: str | None) -> str:
    return vat_area.TAXED_AS.get(country or "", country or "")


def _sum_by_country(settings: Settings, rows: Iterable[TaxReportRow]) -> Counter[str]:
    """Return the net sales to each other state of the VAT area, in cents."""
    sums: Counter[str] = Counter()
    for row in rows:
        state = _state_of(row.country)
        # A territory outside the area does not count, even if it has a rate of its own.
        is_taxed = row.rate is not None and row.tax_place == vat_area.NORTHERN_IRELAND
        if (
            row.currency == "EUR"
            and state != _state_of(settings.country)
            and vat_area.contains_sale(row.country, row.tax_place, is_taxed=is_taxed)
        ):
            sums[state] += row.net * 100 // 10**row.decimals
    return sums


def _served_abroad(settings: Settings) -> set[str]:
    """Return the other member states that the shipping methods deliver to."""
    named = {code for each in settings.shipping_methods for code in each.countries}
    served = {code for code in EU_COUNTRIES if {code, OTHER_COUNTRIES} & named}
    return served - {_state_of(settings.country)}


def _at_home_rates(settings: Settings, countries: Iterable[str]) -> list[str]:
    """Return those of the countries in which the shop charges its own rates."""

    def standard_rate(country: str | None, region: str | None = None) -> int | None:
        rate = saved_rates(settings, country, region).get(STANDARD_CLASS)
        return None if rate is None else parse_percent(rate)

    if not settings.tax_rates:
        return sorted(countries) if parse_percent(settings.tax or "0") else []
    home = standard_rate(settings.country, settings.region)
    if not home:
        return []
    # No rate is that of most member states. The owner has then given the whole European
    # Union the home rate.
    alike = [code for code in EU_COUNTRIES if standard_rate(code) == home]
    copies = alike if 2 * len(alike) > len(EU_COUNTRIES) else []
    return sorted(c for c in countries if standard_rate(c) is None or c in copies)
