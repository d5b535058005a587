"""``GET /api/v1/orders.csv``: streams the orders of a date range page by page."""

from __future__ import annotations

import re
from datetime import date, datetime, time, timedelta
from typing import TYPE_CHECKING, Any, Final
from zoneinfo import ZoneInfo

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.requests import Request
from cartnet.shop.orders.results import Orders
from cartnet.web.files.csv_format import CSV_TYPE, FORMAT_PARAMETERS, pop_csv_format
from cartnet.web.files.downloads import name_with_period, send_download
from cartnet.web.files.order_rows import OrderCsvFormat
from cartnet.web.files.retry import call_with_retry
from cartnet.web.http.requests import (
    HttpCaller,
    read_query,
    reject_cross_origin,
    session_of,
)

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

ORDERS_PER_EXPORT_PAGE: Final = 250
"""The number of orders that an export holds in memory at once."""

_FLAGS: Final = ("refund", "any_refund", "owed_on_delivery")
FILTERS: Final = ("status", "delivery", "user", "text", *_FLAGS)
"""The query parameters that are passed on to ``find_orders`` as filters."""

_DATE_PARAMETERS: Final = ("since", "until")

_DATE: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")


class OrderExport:
    """Streams orders as CSV, holding at most one page of them in memory."""

    def __init__(
        self, calls: CallDispatcher, clock: IReactorTime, logger: Logger
    ) -> None:
        """:param logger: receives the reason when a download is aborted."""
        self._calls = calls
        self._clock = clock
        self._logger = logger

    async def send(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Write the file to the request and return an empty final chunk."""
        reject_cross_origin(request)
        query = read_query(request, (*_DATE_PARAMETERS, *FILTERS, *FORMAT_PARAMETERS))
        name = f"{name_with_period('orders', query)}.csv"
        chunks = self._chunks(request, query)
        return await send_download(
            self._calls, request, name, CSV_TYPE, chunks, self._logger
        )

    async def _chunks(
        self, request: HttpRequest, query: dict[str, str]
    ) -> AsyncGenerator[bytes, None]:
        chosen = pop_csv_format(query)
        shop = await self._call(request, "get_shop", {})
        csv_format = OrderCsvFormat(
            chosen.separator,
            chosen.decimal,
            ZoneInfo(shop["timezone"]),
            shop["decimals"],
            shop["currency"],
        )
        search = _search_arguments(query, csv_format.timezone)
        page = await self._read_page(request, search)
        yield csv_format.rows(page.orders, with_header=True)
        while page.next is not None:
            search["before"] = page.next
            page = await self._read_page_with_retry(request, search)
            yield csv_format.rows(page.orders)

    async def _read_page(
        self, request: HttpRequest, search: Mapping[str, Any]
    ) -> Orders:
        found = await self._call(request, "find_orders", search)
        return msgspec.convert(found, Orders)

    async def _read_page_with_retry(
        self, request: HttpRequest, search: Mapping[str, Any]
    ) -> Orders:
        """Read a page of orders, retrying while a group elects a leader."""
        found = await call_with_retry(
            self._calls, self._clock, request, "find_orders", search, first=False
        )
        return msgspec.json.decode(msgspec.json.encode(found), type=Orders)

    async def _call(
        self, request: HttpRequest, call: str, args: Mapping[str, Any]
    ) -> Any:
        call_request = Request(
            id=0,
            call=call,
            args=msgspec.Raw(msgspec.json.encode(args)),
            session=session_of(request),
        )
        response = await self._calls.call(call_request, HttpCaller(request))
        return msgspec.json.decode(msgspec.json.encode(response))


def _search_arguments(query: Mapping[str, str], timezone: ZoneInfo) -> dict[str, Any]:
    """Build the arguments of ``find_orders``, with an inclusive date range."""
    search: dict[str, Any] = {"limit": ORDERS_PER_EXPORT_PAGE}
    for name, value in query.items():
        search[name] = value
        if name in _FLAGS and value in ("true", "false"):
            search[name] = value == "true"
        elif name in _DATE_PARAMETERS:
            search[name] = _midnight(name, value, timezone, int(name == "until"))
    return search


def _midnight(name: str, value: str, timezone: ZoneInfo, days: int) -> int:
    """Return the Unix time at which the date ``value`` plus ``days`` days begins."""
    try:
        if not _DATE.fullmatch(value):
            raise ValueError
        day = date.fromisoformat(value) + timedelta(days)
        begins = datetime.combine(day, time(), timezone).timestamp()
    except (ValueError, OverflowError):
        raise ApiError(
            "bad_request",
            f"{name} must be a date such as 2026-12-31, not {quote_value(value)}",
        ) from None
    return max(0, int(begins))
