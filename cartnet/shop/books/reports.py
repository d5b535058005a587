"""Lists the ledger's invoices and credit notes, and sums them for the tax report."""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.arithmetic import parse_percent
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import ledger
from cartnet.shop.books.results import (
    LedgerPage,
    PartialReport,
    TaxReport,
    TaxReportRow,
)
from cartnet.shop.books.tables import LedgerRow, SeriesRow
from cartnet.shop.documents import days
from cartnet.shop.documents.results import TEST_SERIES
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.orders.rules import INDEX_MAX
lazy from cartnet.shop.books.calls import ListDocumentsArgs, PeriodArgs, SumLedgerArgs

ROWS_SUMMED_AT_ONCE_MAX: Final = 200
"""The most ledger rows that one read sums, so that a long report delays nobody."""

MISSING_NUMBERS_MAX: Final = 100
"""The tax report lists at most this many missing invoice numbers."""

_DAY_MAX: Final = 99_999_999

_ASCENDING: Final = (
    "(day, position) > (?, ?) AND (day, position) < (?, ?)"
    " ORDER BY day, position LIMIT ?"
)
_DESCENDING: Final = _ASCENDING.replace(
    "BY day, position", "BY day DESC, position DESC"
)
_LATER_IN_DAY: Final = "day = ? AND position > ? ORDER BY position LIMIT ?"
_EARLIER_IN_DAY: Final = "day = ? AND position < ? ORDER BY position DESC LIMIT ?"


def _select(
    tables: Tables,
    period: PeriodArgs,
    cursor: str | None,
    count: int,
    *,
    oldest_first: bool,
) -> list[LedgerRow]:
    """Return a page of a period's ledger rows, after the row that ``cursor`` names."""
    low = (days.to_column(period.since) if period.since else 0, 0)
    high = (days.to_column(period.until) if period.until else _DAY_MAX, INDEX_MAX)
    if cursor is not None:
        day, _, position = cursor.partition("-")
        if oldest_first:
            low = max(low, (int(day), int(position)))
        else:
            high = min(high, (int(day), int(position)))
    rows: list[LedgerRow] = []
    if cursor is not None and low < high and not tables.is_shared:
        # To seek to a pair `(day, position)`, SQLite uses only the day, because the
        # position is the rowid. Every page would scan that day's earlier pages.
        if oldest_first:
            rows = tables.select(LedgerRow, _LATER_IN_DAY, *low, count)
            low = (low[0] + 1, 0)
        else:
            rows = tables.select(LedgerRow, _EARLIER_IN_DAY, *high, count)
            high = (high[0] - 1, INDEX_MAX)
    condition = _ASCENDING if oldest_first else _DESCENDING
    return rows + tables.select(LedgerRow, condition, *low, *high, count - len(rows))


def _cursor(row: LedgerRow) -> str:
    return f"{row.day}-{row.position}"


def list_documents(tables: Tables, args: ListDocumentsArgs) -> LedgerPage:
    """Return as many of the requested entries as fit in one response."""
    rows = _select(
        tables, args, args.before, args.limit + 1, oldest_first=args.oldest_first
    )
    page, bytes_left = [], ORDERS_PAGE_BYTES_MAX
    for entry in map(ledger.to_entry, rows[: args.limit]):
        bytes_left -= len(msgspec.json.encode(entry)) + 1
        if bytes_left < 0:
            break
        page.append(entry)
    has_more = len(page) < len(rows)
    return LedgerPage(tuple(page), _cursor(rows[len(page) - 1]) if has_more else None)


def sum_page(tables: Tables, args: SumLedgerArgs) -> PartialReport:
    """Sum the next page of a period's ledger rows, for the tax report."""
    rows = _select(tables, args, args.after, ROWS_SUMMED_AT_ONCE_MAX, oldest_first=True)
    is_last = len(rows) < ROWS_SUMMED_AT_ONCE_MAX
    real = [row for row in rows if not row.test]
    missing = islice(_missing_numbers(tables), MISSING_NUMBERS_MAX if is_last else 0)
    report = TaxReport(
        _sum([row for row in real if not row.lost], args.by_place),
        _sum([row for row in real if row.lost], args.by_place),
        tuple(missing),
        keeps_books(tables),
    )
    return PartialReport(report, None if is_last else _cursor(rows[-1]))


def _sum(rows: Iterable[LedgerRow], by_place: bool) -> tuple[TaxReportRow, ...]:
    sums = TaxSums()
    for row in rows:
        area = row.currency, row.decimals, row.country, row.region
        place = row.tax_place if by_place else None
        taxes = ledger.decode_taxes(row.taxes)
        sums.add([TaxReportRow(*area, t.rate, t.net, t.tax, place) for t in taxes])
    return sums.rows()


class TaxSums:
    """Running totals by currency, place and tax rate."""

    def __init__(self) -> None:
        self._amounts: dict[TaxReportRow, list[int]] = {}

    def add(self, rows: Iterable[TaxReportRow]) -> None:
        for row in rows:
            amounts = self._amounts.setdefault(replace(row, net=0, tax=0), [0, 0])
            amounts[0] += row.net
            amounts[1] += row.tax

    def rows(self) -> tuple[TaxReportRow, ...]:
        """Return the totals in order. In each place, the highest rate comes first."""
        amounts = self._amounts.items()
        totals = [replace(row, net=net, tax=tax) for row, (net, tax) in amounts]
        return tuple(sorted(totals, key=_sort_key))


def _sort_key(row: TaxReportRow) -> tuple[str, int, str, str, str, int]:
    place = row.country or "", row.region or "", row.tax_place or ""
    rate = 1 if row.rate is None else -parse_percent(row.rate)
    return row.currency or "", row.decimals, *place, rate


def _missing_numbers(tables: Tables) -> Iterator[str]:
    """Yield the document numbers that were issued, but that the ledger has lost."""
    with_gaps = (
        "entries <= last_count - first_count AND series <> ?"
        " ORDER BY started_at, series"
    )
    for row in tables.select(SeriesRow, with_gaps, TEST_SERIES):
        tables.cursor.execute("SELECT count FROM ledger WHERE series = ?", [row.series])
        present = {count for (count,) in tables.cursor.fetchall()}
        for count in range(row.first_count, row.last_count + 1):
            if count not in present:
                yield f"{row.series}{count}"
