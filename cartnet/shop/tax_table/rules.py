"""Stores an upload's rates in parts, activates them, and deletes replaced rates."""

from typing import Final

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.tax_table.commands import DiscardTaxRates, StagedRate, StageTaxRates
from cartnet.shop.tax_table.lookup import StoredRate, current, place_key, stored_rates
from cartnet.shop.tax_table.tables import TaxBatchRow, TaxPlaceRow, TaxTableRow

TAX_TABLE_ROWS_MAX: Final = 100_000
"""The most rates in the tax table. Each postcode of a list or range counts."""

TAX_TABLE_STEP_ROWS_MAX: Final = 250
"""The most postcodes that one call stages, or that one log entry deletes."""

TAX_PLACE_CLASSES_MAX: Final = 20
"""The most tax classes for one postcode in the tax table."""

TAX_BATCH_IDLE_SECONDS: Final = 600
"""An unfinished upload of a tax table is discarded after this long without a part."""

_CLOSED: Final = stored_rejection(
    "conflict", "This upload has ended or expired. Upload the tax table again."
)
_INCOMPLETE: Final = stored_rejection(
    "conflict", "The number of uploaded rates is wrong. Upload the tax table again."
)
_TOO_LARGE: Final = stored_rejection(
    "too_large",
    f"A tax table can have at most {TAX_TABLE_ROWS_MAX} rates, and"
    f" {TAX_PLACE_CLASSES_MAX} tax classes for each postcode.",
)


def stage(
    tables: Tables, index: int, now: int, command: StageTaxRates
) -> CommandRejected | None:
    """Add all of a command's rates to its batch, or return the reason to add none."""
    batch, expires_at = command.batch, now + TAX_BATCH_IDLE_SECONDS
    old = tables.get(TaxBatchRow, batch) or TaxBatchRow(batch, expires_at)
    if old.expires_at <= now or _is_in_use(tables, batch):
        return _CLOSED
    given = [
        (place_key(batch, each.country, each.region, postcode), each)
        for each in command.rates
        for postcode in each.postcodes
    ]
    tables.load(TaxPlaceRow, [key for key, _ in given])
    places = {key: stored_rates(tables, key) for key, _ in given}
    count = old.rates
    for key, each in given:
        if each.tax_class not in places[key]:
            rate = StoredRate(each.rate, each.taxes_shipping, each.name)
            places[key][each.tax_class] = rate
            count += 1
        if count > TAX_TABLE_ROWS_MAX or len(places[key]) > TAX_PLACE_CLASSES_MAX:
            return _TOO_LARGE
    for key, rates in places.items():
        tables.put(TaxPlaceRow(key, msgspec.json.encode(rates).decode()))
    new = command.rates
    countries = _add_countries(old.countries, *new)
    regional = _add_countries(old.regional_countries, *[r for r in new if r.region])
    taxed = _add_countries(old.taxed_countries, *[r for r in new if r.rate != "0"])
    tables.put(TaxBatchRow(batch, expires_at, count, countries, regional, taxed))
    return None


def switch(tables: Tables, now: int, batch: str, rates: int) -> CommandRejected | None:
    """Make a complete batch the tax table. Doing so again has no effect."""
    if _is_in_use(tables, batch):
        return None
    row = tables.get(TaxBatchRow, batch)
    if row is None or row.expires_at <= now:
        return _CLOSED
    if row.rates != rates:
        return _INCOMPLETE
    remove(tables)
    tables.remove(row)
    countries = row.countries, row.regional_countries, row.taxed_countries
    tables.put(TaxTableRow(1, batch, rates, *countries))
    return None


def remove(tables: Tables) -> None:
    """Take the tax table out of use. A background job deletes its rows later."""
    if table := current(tables):
        tables.remove(table)
        tables.put(TaxBatchRow(table.batch, 0))


def find_unused(tables: Tables, now: int) -> TaxBatchRow | None:
    """Return a batch that was replaced or abandoned, if there is one."""
    rows = tables.select(TaxBatchRow, "expires_at <= ? ORDER BY batch LIMIT 1", now)
    return rows[0] if rows else None


def discard(tables: Tables, index: int, now: int, command: DiscardTaxRates) -> None:
    """Delete the first rows of an unused batch, and finally the batch itself."""
    unused = find_unused(tables, now)
    if unused is None:
        return
    first = "place_key > ? AND place_key < ? ORDER BY place_key LIMIT ?"
    bounds = f"{unused.batch}/", f"{unused.batch}0"  # In ASCII, 0 follows the slash.
    places = tables.select(TaxPlaceRow, first, *bounds, TAX_TABLE_STEP_ROWS_MAX)
    for row in places:
        tables.remove(row)
    if len(places) < TAX_TABLE_STEP_ROWS_MAX:
        tables.remove(unused)
    else:
        # On PostgreSQL, a later command may have an earlier time.
        tables.put(TaxBatchRow(unused.batch, 0))


def _is_in_use(tables: Tables, batch: str) -> bool:
    table = current(tables)
    return table is not None and table.batch == batch


def _add_countries(known: str, *rates: StagedRate) -> str:
    return " ".join(sorted({*known.split(), *[each.country for each in rates]}))
