"""Finds the postcodes in a tax table that no address can have.

The answer depends on the address library's data, so no state machine may use it.
"""

from typing import Final, NamedTuple

from cartnet.replication.objects.tables import Tables
from cartnet.shop.addresses.countries import is_postcode
from cartnet.shop.tax_table.lookup import ZIP_DIGITS, current
from cartnet.shop.tax_table.results import CheckedTaxTable
from cartnet.shop.tax_table.tables import TaxPlaceRow, TaxTableRow

_EXAMPLES_MAX: Final = 20
_STEP_ROWS: Final = 1_000


class Progress(NamedTuple):
    """The state of a check of the stored table.

    :ivar after: The last key that was checked, or None if the check is complete.
    """

    table: TaxTableRow | None = None
    after: str | None = None
    result: CheckedTaxTable = CheckedTaxTable(0)


def can_match(country: str, region: str | None, pattern: str) -> bool:
    """Return false if no address in a place can match a postcode or prefix."""
    if country == "US" and len(pattern.removesuffix("*")) > ZIP_DIGITS:
        return False
    return pattern.endswith("*") or is_postcode(country, pattern, region)


def format_place(country: str, region: str | None, pattern: str = "") -> str:
    """Return a text such as ``CA-BC`` or ``CA-BC V6B``."""
    area = f"{country}-{region}" if region else country
    return f"{area} {pattern}" if pattern else area


def advance(tables: Tables, progress: Progress) -> Progress:
    """Check the next rows of the tax table. Start again if it has been replaced."""
    table = current(tables)
    if table is None:
        return Progress()
    if table != progress.table:
        progress = Progress(table, f"{table.batch}/", CheckedTaxTable(table.rates))
    if progress.after is None:
        return progress
    following = "place_key > ? AND place_key < ? ORDER BY place_key LIMIT ?"
    end = f"{table.batch}0"  # In ASCII, 0 follows the slash.
    rows = tables.select(TaxPlaceRow, following, progress.after, end, _STEP_ROWS)
    places = [_split_key(row.place_key.removeprefix(f"{table.batch}/")) for row in rows]
    found = [format_place(*place) for place in places if not can_match(*place)]
    result = CheckedTaxTable(
        table.rates,
        progress.result.unusable_count + len(found),
        (*progress.result.unusable, *found)[:_EXAMPLES_MAX],
    )
    after = rows[-1].place_key if len(rows) == _STEP_ROWS else None
    return Progress(table, after, result)


def _split_key(key: str) -> tuple[str, str, str]:
    """Return the country, region and postcode. A region's name may have a slash."""
    country, _, rest = key.partition("/")
    region, _, pattern = rest.rpartition("/")
    return country, region, pattern
