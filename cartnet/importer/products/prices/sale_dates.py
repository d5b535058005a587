"""Reads the dates of a sale, and the cell for a sale in cartnet's own export.

A time without an offset is in the shop's time zone. A sale includes its last day.
"""

import re
from datetime import UTC, date, datetime, time, timedelta
from typing import Final, NamedTuple
from zoneinfo import ZoneInfo

from cartnet.base.currencies import format_amount
from cartnet.importer.fields.cells.date_cells import (
    AmbiguousDate,
    DateCell,
    is_no_date,
    parse_date,
)
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.money import parse_number, to_minor_units
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.text import quoted
from cartnet.shop.catalogue.details import LAST_SALE_TIME, ScheduledSale

_SALE_CELL: Final = re.compile(r"([\d.,]+)(?: from (.+?))?(?: until (.+))?")
_UNKNOWN: Final = "?"


class Period(NamedTuple):
    """The start of a sale and the first second after it, in Unix seconds, if known."""

    starts_at: int | None = None
    ends_at: int | None = None


def start_of_day(today: date, zone: str) -> int:
    """Return the Unix time at which a day begins in a time zone."""
    return int(datetime.combine(today, time(), ZoneInfo(zone)).timestamp())


def read_period(row: ProductRow, context: Context) -> Period | None:
    """Return the time in which a row's sale applies, or None if there is none.

    A date such as 03/04/2030 can be read in two ways. The period then has only the days
    on which the sale is running under both readings.
    """
    flag = row.texts.get("on sale", "yes")
    if not yes_or_no(flag):
        if flag and yes_or_no(flag) is None:
            text = (
                "The sale prices of these products were not imported, because their"
                f" 'on sale' column says {quoted(flag)}, which is neither yes nor no"
            )
            row.note(text, is_warning=True)
        return None
    both = row.text("sale period")
    start, _, end = both.partition("/")
    if both and not end:
        end = _UNKNOWN
    zone = context.options.timezone
    starts = _possible_times(row.text("sale start") or start.strip(), zone, False)
    ends = _possible_times(row.text("sale end") or end.strip(), zone, True)
    today = start_of_day(context.today, zone)
    if ends and max(ends) <= today:
        row.note("These products get their regular price, because their sale has ended")
    elif not (starts and ends) or min(ends) <= max(today, *starts):
        row.note(
            "These products get their regular price, because the dates of their sale"
            " are unclear (write dates as 2030-12-31)",
            is_warning=True,
        )
        return None
    elif len(ends) > 1 or (len(starts) > 1 and max(starts) > today):
        row.note(
            "The dates of these sales can be read in two ways, so the shorter period"
            " applies (write dates as 2030-12-31)",
            is_warning=True,
        )
    first, last = max(starts, default=0), min(ends)
    if last <= first:
        return None
    if last == LAST_SALE_TIME:
        return Period(first) if first > today else Period()
    return Period(first or None, last)


def _possible_times(text: str, zone: str, is_end: bool) -> set[int]:
    """Return each Unix time that a start or an end may mean, within a sale's limits."""
    if is_no_date(text):
        return {LAST_SALE_TIME if is_end else 0}
    try:
        cell = parse_date(text, ZoneInfo(zone))
    except ValueError:
        return set()
    return {_to_seconds(each, cell, is_end) for each in cell.readings.values()}


def _to_seconds(moment: datetime, cell: DateCell, is_end: bool) -> int:
    """Return a reading of a cell as a Unix time, within a sale's limits."""
    seconds = moment.timestamp()
    if is_end and moment.date() < date.max:
        # Platforms write the last day with a time of 0:00, or with one of 23:59.
        if moment.time() == time() and not cell.has_zone:
            seconds = (moment + timedelta(days=1)).timestamp()
        elif moment.minute == 59:
            seconds += 60 - moment.second
    return min(max(0, int(seconds)), LAST_SALE_TIME)


def format_sale(sale: ScheduledSale, decimals: int, decimal: str) -> str:
    """Return a sale as a cell, such as ``9.90 until 2030-07-01T00:00:00Z``."""
    words = [format_amount(sale.price, decimals, decimal)]
    for word, at in (("from", sale.starts_at), ("until", sale.ends_at)):
        if at is not None:
            words += word, f"{datetime.fromtimestamp(at, UTC):%Y-%m-%dT%H:%M:%SZ}"
    return " ".join(words)


def parse_sale(text: str, context: Context) -> ScheduledSale:
    """Read a cell from :func:`format_sale`, which a user may have edited.

    :raises InvalidCell: if the cell is invalid.
    """
    decimals = context.currency.decimals
    if found := _SALE_CELL.fullmatch(text):
        try:
            value = parse_number(found[1], decimals).value
            price, _ = to_minor_units(found[1], value, decimals, is_cents=False)
            zone = context.options.timezone
            starts_at = _parse_time(found[2], zone, is_end=False)
            return ScheduledSale(
                price, starts_at, _parse_time(found[3], zone, is_end=True)
            )
        except AmbiguousDate as error:
            raise InvalidCell("scheduled_sale", str(error)) from None
        except ValueError:
            pass
    raise InvalidCell(
        "scheduled_sale",
        "expected a price with a start and a later end, such as 9.90 from 2030-06-01"
        f" until 2030-06-30, not {quoted(text)}",
    )


def _parse_time(text: str | None, zone: str, *, is_end: bool) -> int | None:
    """Read one time of a sale's cell. A time with an offset is taken as it is.

    :raises ValueError: if the time is invalid or ambiguous.
    """
    if text is None:
        return None
    if is_no_date(text):
        return LAST_SALE_TIME if is_end else 0
    cell = parse_date(text, ZoneInfo(zone))
    return _to_seconds(cell.only_reading(), cell, is_end and not text.endswith("Z"))
