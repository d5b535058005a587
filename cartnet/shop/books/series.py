"""Starts series of invoice numbers, and picks the series for each new document.

These rules run in the inventory's state machine.
"""

import re
from datetime import UTC, date, datetime, timedelta
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books.commands import StartInvoiceSeries
from cartnet.shop.books.results import Series, SeriesList
from cartnet.shop.books.tables import LedgerRow, SeriesRow
from cartnet.shop.documents import days
from cartnet.shop.documents.results import LEGACY_SERIES, TEST_SERIES
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.documents.tables import BooksRow
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.restores import rules as reviews

FIRST_PREFIX: Final = "INV-"
"""The prefix of a new shop's invoice numbers, until its owner starts another series."""

_TEST_PREFIX: Final = "TEST-"
_RESERVED: Final = (LEGACY_SERIES, TEST_SERIES, _TEST_PREFIX)

_TIME_ZONES_APART_MAX: Final = timedelta(days=2)

_LIKE_ORDER_NUMBER: Final = re.compile(r"[1-9][0-9]*-?|")

PREFIX_USED: Final = stored_rejection(
    "conflict",
    "That prefix could repeat the numbers of another series. Choose a different one.",
    {"field": "prefix"},
)
LIKE_ORDER_NUMBERS: Final = stored_rejection(
    "conflict",
    "Older invoices and credit notes have numbers such as 1024 and 1024-2, which this"
    " series could repeat. Begin the prefix with a letter.",
    {"field": "prefix"},
)


def prefix_of(series: str) -> str:
    return _TEST_PREFIX if series == TEST_SERIES else series


def start(
    tables: Tables, now: int, command: StartInvoiceSeries
) -> CommandRejected | None:
    """Start a series of invoice numbers with the prefix that the owner has chosen."""
    prefix, first = command.prefix, command.first
    if _may_collide(tables, prefix):
        return PREFIX_USED
    if _may_repeat_order_numbers(tables, prefix, first):
        return LIKE_ORDER_NUMBERS
    started_at = group.to_wall_time(tables, now)
    tables.put(SeriesRow(prefix, prefix, started_at, first, first - 1))
    tables.put(BooksRow(series=prefix))
    return None


def _may_collide(tables: Tables, prefix: str) -> bool:
    """Return whether a new prefix could repeat the numbers of another series.

    That is the case if it equals a used or reserved prefix, or if the two differ only
    by digits at the end of the longer one, as ``INV-`` and ``INV-2`` do.
    """
    used = [row.series for row in tables.select(SeriesRow, "TRUE")]
    for other in (*used, *_RESERVED):
        shorter, longer = sorted((prefix.lower(), other.lower()), key=len)
        if re.fullmatch(re.escape(shorter) + "[0-9]*", longer):
            return True
    return False


def _may_repeat_order_numbers(tables: Tables, prefix: str, first: int) -> bool:
    """Return whether a new series could repeat a number of the series ``legacy``.

    That series holds the older documents, which were numbered after their orders.
    """
    is_new_shop = old_rules.BOOKS.is_available(group.first_version(tables))
    if is_new_shop or not _LIKE_ORDER_NUMBER.fullmatch(prefix):
        return False
    tables.flush()
    tables.cursor.execute("SELECT COALESCE(MAX(number), 0) FROM takings")
    lowest = prefix.removesuffix("-") if prefix.endswith("-") else f"{prefix}{first}"
    return int(lowest) <= int(tables.cursor.fetchone()[0])


def interrupt(tables: Tables, at: int) -> None:
    """Record that the ledger may have lost some numbers, so that none is issued twice.

    The next document then starts a new series.
    """
    tables.put(replace(tables.get(BooksRow, 1) or BooksRow(), interrupted_at=at))


def end_if_misdated(tables: Tables, now: int, today: str) -> str | None:
    """End the current series if a wrong clock gave its last document a future date.

    Return the prefix of the series that was ended, or None.

    Within a series, dates never go back, so every later document would get that future
    date. The series is kept if every document in the ledger is dated after today,
    because it is then more likely that the clock is wrong now.
    """
    books = tables.get(BooksRow, 1) or BooksRow()
    if books.series is None or books.interrupted_at is not None:
        return None
    row = tables.get(SeriesRow, books.series)
    latest = date.fromisoformat(today) + _TIME_ZONES_APART_MAX
    if row is None or row.day <= days.to_column(latest.isoformat()):
        return None
    if not tables.select(LedgerRow, "day <= ? LIMIT 1", days.to_column(today)):
        return None
    interrupt(tables, group.to_wall_time(tables, now))
    return row.series


def is_interrupted(tables: Tables) -> bool:
    books = tables.get(BooksRow, 1)
    return books is not None and books.interrupted_at is not None


def open_current(tables: Tables, now: int) -> SeriesRow:
    """Return the series of the next document, and start it if necessary."""
    row = _next_series(tables, group.to_wall_time(tables, now))
    if tables.get(SeriesRow, row.series) is None:
        tables.put(row)
        tables.put(BooksRow(series=row.series))
    return row


def open_test(tables: Tables, now: int) -> SeriesRow:
    """Return the series that numbers the invoices and credit notes of tests."""
    new = SeriesRow(TEST_SERIES, TEST_SERIES, group.to_wall_time(tables, now), 1, 0)
    return tables.get(SeriesRow, TEST_SERIES) or new


def _next_series(tables: Tables, wall_time: int) -> SeriesRow:
    books = tables.get(BooksRow, 1) or BooksRow()
    row = None if books.series is None else tables.get(SeriesRow, books.series)
    row = row or SeriesRow(FIRST_PREFIX, FIRST_PREFIX, wall_time, 1, 0)
    if books.interrupted_at is None:
        return row
    # Build the new prefix from the time of the interruption. Any series that was
    # started in the lost part of the log has an earlier time, so it cannot collide.
    at = books.interrupted_at
    while _may_collide(tables, prefix := _prefix_at(row.chosen_prefix, at)):
        at += 1
    return SeriesRow(prefix, row.chosen_prefix, books.interrupted_at, 1, 0)


def _prefix_at(chosen_prefix: str, seconds: int) -> str:
    return f"{chosen_prefix}{datetime.fromtimestamp(seconds, UTC):%y%m%d-%H%M%S}-"


def record_rebuilt(tables: Tables, now: int, series: str, count: int, day: int) -> None:
    """Update a series to include a document number that the ledger had lost.

    If it is the current series, it is marked as interrupted, because the ledger may
    have lost later numbers too and must not issue them again.
    """
    at = group.to_wall_time(tables, now)
    row = tables.get(SeriesRow, series) or SeriesRow(series, series, at, count, count)
    tables.put(
        replace(
            row,
            first_count=min(row.first_count, count),
            last_count=max(row.last_count, count),
            entries=row.entries + 1,
            day=max(row.day, day),
        )
    )
    books = tables.get(BooksRow, 1) or BooksRow()
    if series != TEST_SERIES and books.series in (None, series):
        tables.put(BooksRow(series=series, interrupted_at=books.interrupted_at or at))


def list_for_staff(tables: Tables, _: object = None) -> SeriesList:
    """List the series, and say whether a restore may have lost others."""
    listed = list_series(tables)
    # Earlier releases stored no review, but their restores left these other signs.
    was_restored = (
        reviews.latest(tables) is not None
        or group.group_id(tables) != group.original_id(tables)
        or is_interrupted(tables)
        or any(each.after_restore for each in listed.series)
    )
    return replace(listed, was_restored=was_restored)


def list_series(tables: Tables) -> SeriesList:
    if not keeps_books(tables):
        return SeriesList((), None)
    rows = tables.select(
        SeriesRow, "series <> ? ORDER BY started_at, series", TEST_SERIES
    )
    listed = [
        Series(
            row.series,
            row.first_count,
            row.last_count,
            row.started_at,
            row.series != row.chosen_prefix,
        )
        for row in rows
    ]
    upcoming = _next_series(tables, 0)
    return SeriesList(tuple(listed), f"{upcoming.series}{upcoming.last_count + 1}")
