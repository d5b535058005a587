"""Finds the rates that the tax table has for an address."""

import re
from typing import Final, NamedTuple

import msgspec

from cartnet.base.arithmetic import parse_percent
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.tax_classes import RENAMED_CLASSES, shop_class
from cartnet.shop.tax_table.results import PlaceRate, PlaceRates, TaxTable
from cartnet.shop.tax_table.tables import TaxPlaceRow, TaxTableRow

TAX_POSTCODE_CHARACTERS_MAX: Final = 12
"""The longest postcode in the tax table, without spaces and hyphens."""

ZIP_DIGITS: Final = 5


class StoredRate(NamedTuple):
    """One value of the JSON object in ``TaxPlaceRow.rates``."""

    rate: str
    taxes_shipping: bool
    name: str | None


_decode_rates: Final = msgspec.json.Decoder(dict[str, StoredRate]).decode


def current(tables: Tables) -> TaxTableRow | None:
    """Return the shop's tax table, or None if it has none."""
    if not old_rules.TAX_TABLE.is_available(group.version(tables)):
        return None
    return tables.get(TaxTableRow, 1)


def describe(tables: Tables) -> TaxTable:
    table = current(tables)
    return TaxTable(table.rates if table else 0)


def look_up(
    tables: Tables, country: str | None, region: str | None, postcode: str | None
) -> PlaceRates | None:
    """Return the most specific rate of each class, or None if there is no tax table.

    :param postcode: None if it is unknown, in which case nothing matches. An empty
        postcode matches only the rates for a whole region or country.
    """
    table = current(tables)
    if table is None:
        return None
    if country is None or postcode is None or not table.has_country(country):
        return PlaceRates(table.batch)
    best = _best_rates(tables, _matching_keys(table, country, region, postcode))
    if not best:
        return PlaceRates(table.batch)
    rates = [PlaceRate(c, best[c].rate, best[c].taxes_shipping) for c in sorted(best)]
    named = best.get(STANDARD_CLASS) or best[min(best)]
    return PlaceRates(table.batch, named.name, tuple(rates))


def has_local_rate(
    tables: Tables, country: str, region: str | None, postcode: str
) -> bool:
    """Return whether an address's region or postcode has a rate above 0."""
    if (table := current(tables)) is None:
        return False
    *local, _national = _matching_keys(table, country, region, postcode)
    return any(parse_percent(each.rate) for each in _best_rates(tables, local).values())


def _matching_keys(
    table: TaxTableRow, country: str, region: str | None, postcode: str
) -> list[str]:
    """Return the keys for an address, from the most specific to the whole country's."""
    return [
        place_key(table.batch, country, area, pattern)
        for pattern in matching_patterns(_normalise_postcode(country, postcode))
        for area in dict.fromkeys([region, None])
    ]


def _best_rates(tables: Tables, keys: list[str]) -> dict[str, StoredRate]:
    """Return each class's rate from the first key that has one."""
    tables.load(TaxPlaceRow, keys)
    best: dict[str, StoredRate] = {}
    for key in reversed(keys):
        best |= _add_shop_classes(tables, stored_rates(tables, key))
    return best


def stored_rates(tables: Tables, key: str) -> dict[str, StoredRate]:
    """Return the rates by tax class that are stored under a :func:`place_key`."""
    row = tables.get(TaxPlaceRow, key)
    return {} if row is None else _decode_rates(row.rates)


def _add_shop_classes(
    tables: Tables, rates: dict[str, StoredRate]
) -> dict[str, StoredRate]:
    """Also list each rate under the name that a catalogue import gives its class.

    The table keeps its file's names, because an item may have either name.
    """
    if RENAMED_CLASSES.keys().isdisjoint(rates):
        return rates
    saved, version = settings.saved(tables), group.version(tables)
    if saved is None or not old_rules.RENAMED_TAX_CLASSES.is_available(version):
        return rates
    known = {each.tax_class for each in saved.tax_rates}
    return {shop_class(name, known): rate for name, rate in rates.items()} | rates


def _normalise_postcode(country: str, postcode: str) -> str:
    """Return a postcode's letters and digits, without the last four of a ZIP+4."""
    code = re.sub("[^A-Za-z0-9]", "", postcode).upper()
    return code[: ZIP_DIGITS if country == "US" else TAX_POSTCODE_CHARACTERS_MAX]


def place_key(batch: str, country: str, region: str | None, pattern: str) -> str:
    return f"{batch}/{country}/{region or ''}/{pattern}"


def matching_patterns(postcode: str) -> list[str]:
    """Return the patterns that match a postcode: ``43``, ``43*``, ``4*`` and ``*``."""
    return [postcode, *[f"{postcode[:end]}*" for end in range(len(postcode), -1, -1)]]
