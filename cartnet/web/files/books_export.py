"""Sends a period's journal of invoices and credit notes, and its tax report, as CSV.

Summing the column Net or Tax must give the same result in both files. Documents for
test payments are therefore left out. The amounts of documents that were lost when a
backup was restored go into separate columns.
"""

from __future__ import annotations

import re
from functools import partial
from typing import TYPE_CHECKING, Final

from cartnet.base.currencies import format_amount
from cartnet.base.errors import ApiError
from cartnet.shop.api.sender import send
from cartnet.shop.books.calls import GET_TAX_REPORT, LIST_DOCUMENTS
from cartnet.shop.books.results import LedgerPage, TaxReportRow
from cartnet.web.files.csv_format import (
    CSV_TYPE,
    FORMAT_PARAMETERS,
    escape_cell,
    pop_csv_format,
)
from cartnet.web.files.downloads import name_with_period, send_download
from cartnet.web.files.retry import call_with_retry
from cartnet.web.http.requests import read_query, reject_cross_origin

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Callable, Iterator, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.web.files.csv_format import CsvFormat
    from cartnet.web.files.retry import Transport
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

    _Chunks = Callable[
        [Transport, Mapping[str, str], CsvFormat], AsyncGenerator[bytes, None]
    ]

JOURNAL: Final = "/api/v1/documents.csv"
TAX_REPORT: Final = "/api/v1/tax-report.csv"

DOCUMENTS_PER_EXPORT_PAGE: Final = 100
"""The number of documents that an export of the journal holds in memory at once."""

TAX_REPORT_COLUMNS: Final = (
    *("Currency", "Country", "Region", "Rate", "Net", "Tax", "Gross"),
    *("Lost net", "Lost tax"),
)
JOURNAL_COLUMNS: Final = ("Date", "Number", "Kind", "Order", *TAX_REPORT_COLUMNS)
"""The journal's header row. Add new columns at the end, because other programs read
these files.
"""

_PLAIN_INTEGER: Final = re.compile(r"[1-9][0-9]{0,10}")
"""A number that spreadsheets show unchanged."""


class BooksExport:
    """Serves the bookkeeping journal and the tax report as CSV files.

    It holds at most one page of the journal in memory.
    """

    def __init__(
        self, calls: CallDispatcher, clock: IReactorTime, logger: Logger
    ) -> None:
        """:param logger: receives the reason when a download is aborted."""
        self._calls = calls
        self._clock = clock
        self._logger = logger

    async def send_journal(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return await self._send(request, "documents", self._journal)

    async def send_tax_report(
        self, request: HttpRequest, _: Mapping[str, str]
    ) -> bytes:
        return await self._send(request, "tax-report", self._tax_report)

    async def _send(self, request: HttpRequest, stem: str, generate: _Chunks) -> bytes:
        reject_cross_origin(request)
        period = read_query(request, ("since", "until", *FORMAT_PARAMETERS))
        csv_format = pop_csv_format(period)
        name = f"{name_with_period(stem, period)}.csv"
        shop = partial(
            call_with_retry, self._calls, self._clock, request, awaits_upgrade=False
        )
        chunks = generate(shop, period, csv_format)
        return await send_download(
            self._calls, request, name, CSV_TYPE, chunks, self._logger
        )

    async def _journal(
        self, shop: Transport, period: Mapping[str, str], csv_format: CsvFormat
    ) -> AsyncGenerator[bytes, None]:
        page = await read_ledger(shop, period, DOCUMENTS_PER_EXPORT_PAGE)
        yield csv_format.encode(_journal_rows(page, csv_format), JOURNAL_COLUMNS)
        while page.next is not None:
            page = await read_ledger(shop, period, DOCUMENTS_PER_EXPORT_PAGE, page.next)
            yield csv_format.encode(_journal_rows(page, csv_format))

    async def _tax_report(
        self, shop: Transport, period: Mapping[str, str], csv_format: CsvFormat
    ) -> AsyncGenerator[bytes, None]:
        report = await send(shop, GET_TAX_REPORT(**period), first=True)
        if report.awaits_older_orders:
            raise ApiError(
                "unavailable",
                "Older orders are still being added to the books. Try again later.",
            )
        rows = [_cells(row, csv_format, is_lost=False) for row in report.rows]
        rows += [_cells(row, csv_format, is_lost=True) for row in report.lost]
        yield csv_format.encode(rows, TAX_REPORT_COLUMNS)


async def read_ledger(
    shop: Transport, period: Mapping[str, str], limit: int, cursor: str | None = None
) -> LedgerPage:
    """Return a page of a period's invoices and credit notes, oldest first."""
    position = {} if cursor is None else {"before": cursor}
    call = LIST_DOCUMENTS(**period, limit=limit, oldest_first=True, **position)
    return await send(shop, call, first=cursor is None)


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
