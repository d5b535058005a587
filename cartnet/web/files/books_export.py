"""Sends a period's journal of invoices and credit notes, and its tax report, as CSV.

Summing the column Net or Tax must give the same result in both files. Documents for
tests are therefore left out. The amounts of documents that were lost when a
backup was restored go into separate columns.
"""

import re
from collections.abc import AsyncGenerator, Iterator, Mapping
from typing import Final

from cartnet.base.currencies import format_amount
from cartnet.base.errors import ApiError
from cartnet.shop.books.calls import GET_TAX_REPORT, LIST_DOCUMENTS
from cartnet.shop.books.results import LedgerPage, TaxReportRow
from cartnet.web.files.csv_format import CsvFormat, escape_cell, parse_flag
from cartnet.web.files.shop_client import ShopClient

JOURNAL: Final = "/api/v1/documents.csv"
TAX_REPORT: Final = "/api/v1/tax-report.csv"

DOCUMENTS_PER_EXPORT_PAGE: Final = 100
"""The number of documents that an export of the journal holds in memory at once."""

TAX_REPORT_COLUMNS: Final = (
    *("Currency", "Country", "Region", "Rate", "Net", "Tax", "Gross"),
    *("Lost net", "Lost tax"),
)
PLACE_COLUMN: Final = "Place"
JOURNAL_COLUMNS: Final = ("Date", "Number", "Kind", "Order", *TAX_REPORT_COLUMNS)
"""The journal's header row. Add new columns at the end, because other programs read
these files.

For the manual:

The journal (``documents.csv``) has one row for each tax rate of each invoice or credit
note. The tax report (``tax-report.csv``) has their sums. Both leave out the documents
of test orders and test payments.

:column Date, Number: The document's date and number. A number that a spreadsheet would
    turn into a date, such as ``2024-2``, starts with an apostrophe.
:column Kind: ``invoice`` or ``credit_note``.
:column Order: The order's number.
:column Currency, Country, Region, Rate: The currency, the place and the tax rate, as a
    percentage, to which the row's amounts belong.
:column Net, Tax, Gross: The amount without tax, the tax, and their sum.
:column Lost net, Lost tax: The amounts of documents that were lost when a backup was
    restored. They are not included in ``Net`` and ``Tax``.
:column Place: The place's name in the table of tax by postcode. Only a tax report that
    is split by place (``by_place=true``) has this column.
"""

_PLAIN_INTEGER: Final = re.compile(r"[1-9][0-9]{0,10}")
"""A number that spreadsheets show unchanged."""


async def generate_journal(
    shop: ShopClient, period: Mapping[str, str], csv_format: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield the bookkeeping journal, holding at most one page of it in memory."""
    page = await read_ledger(shop, period, DOCUMENTS_PER_EXPORT_PAGE)
    yield csv_format.encode(_journal_rows(page, csv_format), JOURNAL_COLUMNS)
    while page.next is not None:
        page = await read_ledger(shop, period, DOCUMENTS_PER_EXPORT_PAGE, page.next)
        yield csv_format.encode(_journal_rows(page, csv_format))


async def generate_tax_report(
    shop: ShopClient, query: Mapping[str, str], csv_format: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield the tax report. With ``by_place``, its last column names the place."""
    by_place = parse_flag(query, "by_place")
    call = GET_TAX_REPORT(query.get("since"), query.get("until"), by_place)
    report = await shop.send(call, first=True)
    if report.awaits_older_orders:
        raise ApiError(
            "unavailable",
            "Older orders are still being added to the books. Try again later.",
        )
    rows = [_cells(row, csv_format, is_lost=False) for row in report.rows]
    rows += [_cells(row, csv_format, is_lost=True) for row in report.lost]
    titles = list(TAX_REPORT_COLUMNS)
    if by_place:
        titles.append(PLACE_COLUMN)
        for cells, row in zip(rows, report.rows + report.lost, strict=True):
            cells.append(escape_cell(row.tax_place))
    yield csv_format.encode(rows, titles)


async def read_ledger(
    shop: ShopClient, period: Mapping[str, str], limit: int, cursor: str | None = None
) -> LedgerPage:
    """Return a page of a period's invoices and credit notes, oldest first."""
    position = {} if cursor is None else {"before": cursor}
    call = LIST_DOCUMENTS(**period, limit=limit, oldest_first=True, **position)
    return await shop.send(call, first=cursor is None)


def _journal_rows(page: LedgerPage, csv_format: CsvFormat) -> Iterator[list[str]]:
    """Yield one CSV row for each tax rate of each invoice or credit note."""
    for entry in page.documents:
        if entry.test:
            continue
        number = entry.number or ""
        head = [
            entry.date or "",
            number if _PLAIN_INTEGER.fullmatch(number) else escape_cell(number),
            entry.kind,
            str(entry.order_number or escape_cell(entry.order)),
        ]
        place = entry.currency, entry.decimals, entry.country, entry.region
        for each in entry.taxes:
            row = TaxReportRow(*place, each.rate, each.net, each.tax)
            yield [*head, *_cells(row, csv_format, is_lost=entry.lost)]


def _cells(row: TaxReportRow, csv_format: CsvFormat, *, is_lost: bool) -> list[str]:
    """Return the cells from ``Currency`` to ``Lost tax``."""
    net, tax, gross, zero = [
        format_amount(amount, row.decimals, csv_format.decimal)
        for amount in (row.net, row.tax, row.net + row.tax, 0)
    ]
    return [
        row.currency or "",
        row.country or "",
        escape_cell(row.region),
        (row.rate or "").replace(".", csv_format.decimal),
        *((zero, zero, zero, net, tax) if is_lost else (net, tax, gross, "", "")),
    ]
