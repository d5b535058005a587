"""Serves the staff's exports of orders and documents, and audits them."""

from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass
from functools import partial

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.web.files.csv_format import (
    CSV_TYPE,
    FORMAT_PARAMETERS,
    CsvFailureEnding,
    CsvFormat,
    pop_csv_format,
)
from cartnet.web.files.download_audit import record_download
from cartnet.web.files.file_response import send_file
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin


@dataclass(frozen=True)
class CsvDownload:
    """Serves the records of a period as a CSV file.

    :ivar logger: receives the audit records.
    :ivar stem: the start of the file's name.
    :ivar generate: yields the file's chunks, given the query's dates and filters.
    :ivar filters: the query parameters to accept besides the dates and the format.
    :ivar dates: the query parameters of the period; empty if the file has none.
    """

    calls: CallDispatcher
    clock: IReactorTime
    logger: Logger
    stem: str
    generate: Callable[
        [ShopClient, Mapping[str, str], CsvFormat], AsyncGenerator[bytes]
    ]
    filters: tuple[str, ...] = ()
    dates: tuple[str, ...] = ("since", "until")

    async def send(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        reject_cross_origin(request)
        parameters = (*self.dates, *self.filters, *FORMAT_PARAMETERS)
        query = read_query(request, parameters)
        csv_format = pop_csv_format(query)
        name = f"{name_with_period(self.stem, query)}.csv"
        shop = ShopClient(self.calls, self.clock, request)
        chunks = self.generate(shop, query, csv_format)
        return await send_file(
            request,
            self.clock,
            name,
            CSV_TYPE,
            chunks,
            failure_ending=CsvFailureEnding(),
            on_start=partial(record_download, shop, request, name, self.logger),
        )


def name_with_period(stem: str, query: Mapping[str, str]) -> str:
    """Append the query's ``since`` and ``until`` dates, if given, to a file's name."""
    days = dict.fromkeys(query[day] for day in ("since", "until") if day in query)
    return "-".join([stem, *days])
