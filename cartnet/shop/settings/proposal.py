"""Proposes the first settings of a new shop from its country.

Currencies and languages come from CLDR, and time zones from the IANA database.
"""

from datetime import date
from functools import cache
from importlib.resources import files
from typing import Final

import msgspec
from babel.languages import get_official_languages
from babel.numbers import get_territory_currencies

from cartnet.base.currencies import iso_decimals
from cartnet.shop.addresses.countries import country_codes, normalise_place
from cartnet.shop.settings.languages import language_tags
from cartnet.shop.settings.model import Settings

_TAX_ADDED_AT_CHECKOUT: Final = ("CA", "PR", "US")
"""The countries whose shops show prices without tax."""

_PRICED_IN_DOLLARS: Final = ("PA", "ZW")
"""The countries whose shops use US dollars, although they have their own currency."""

_MAIN_ZONES: Final = {
    "AU": "Australia/Sydney",
    "BR": "America/Sao_Paulo",
    "CA": "America/Toronto",
    "FM": "Pacific/Pohnpei",
    "RU": "Europe/Moscow",
    "UA": "Europe/Kyiv",
    "UZ": "Asia/Tashkent",
    "XK": "Europe/Belgrade",
}
"""The main zone of each country for which the database lists another one, or none."""


class SettingsProposal(msgspec.Struct, frozen=True):
    """Values for ``change_settings`` that suit a country. It has no tax rates.

    :ivar country: Null if none was given, and the time zone is in none.
    :ivar decimals: The current number of decimals, if it must stay so that existing
        amounts keep their meaning. Otherwise null: it then follows the currency.
    :ivar language: One of the tags that ``list_languages`` returns.
    """

    country: str | None
    currency: str | None
    decimals: int | None
    timezone: str
    language: str
    prices_include_tax: bool


def propose_settings(
    current: Settings, country: str | None, own_zone: str | None, *, has_prices: bool
) -> SettingsProposal:
    """Return a proposal that keeps what ``current`` has already decided.

    :param own_zone: The owner's time zone. It is preferred if it is in the country.
    :param has_prices: Whether the owner has given prices to products.
    :raises ApiError: ``bad_request`` if the country is unknown.
    """
    zone_countries = _zone_countries()
    if country is not None:
        country, _ = normalise_place(country, None, "")
    elif own_zone is not None:
        country = zone_countries.get(own_zone)
    keeps_decimals = (
        has_prices
        or bool(current.shipping or current.shipping_free_from)
        or current.decimals != iso_decimals(current.currency)
    )
    timezone = current.timezone
    if country and timezone == "UTC":
        timezone = _zone(country, own_zone)
    # The configuration file's flat rate is contained in the prices.
    includes_tax = current.tax is not None or country not in _TAX_ADDED_AT_CHECKOUT
    return SettingsProposal(
        country=country,
        currency=current.currency or (country and _currency(country)),
        decimals=current.decimals if keeps_decimals else None,
        timezone=timezone,
        language=_language(country) if country else current.language,
        prices_include_tax=includes_tax,
    )


def _currency(country: str) -> str | None:
    """Return a currency that has no end date, preferably the country's own."""
    if country in _PRICED_IN_DOLLARS:
        return "USD"
    codes = get_territory_currencies(country, date.max)
    own = [code for code in codes if code.startswith(country)]
    return next(iter(own or codes), None)


def _zone(country: str, own_zone: str | None) -> str:
    zones = [zone for zone, place in _zone_countries().items() if place == country]
    if own_zone is not None and own_zone in zones:
        return own_zone
    return _MAIN_ZONES.get(country) or next(iter(zones), "UTC")


def _language(country: str) -> str:
    """Return the most spoken official language that is translated, or else English."""
    languages = (*get_official_languages(country, de_facto=True), "en")
    wanted = (tag for each in languages for tag in (f"{each}-{country}", each))
    available = language_tags()
    return next(tag for tag in wanted if tag in available)


@cache
def _zone_countries() -> dict[str, str]:
    """Return each time zone's country, in the order of the IANA database."""
    table = files("tzdata").joinpath("zoneinfo/zone.tab").read_text("utf-8")
    rows = (line.split("\t") for line in table.splitlines())
    return {row[2]: row[0] for row in rows if row[0] in country_codes()}
