"""``GET /api/v1/orders.csv``: streams the orders of a date range page by page."""

from __future__ import annotations

import re
from datetime import date, datetime, time, timedelta
from functools import partial
from typing import TYPE_CHECKING, Any, Final
from zoneinfo import ZoneInfo

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.api.sender import send
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.web.files.csv_format import CSV_TYPE, FORMAT_PARAMETERS, pop_csv_format
from cartnet.web.files.downloads import name_with_period, send_download
from cartnet.web.files.order_rows import OrderCsvFormat
from cartnet.web.files.retry import call_once, call_with_retry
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


class _ShopFormats(ShopLocale, frozen=True):
    timezone: str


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
        once = partial(call_once, self._calls, HttpCaller(request), session_of(request))
        retrying = partial(call_with_retry, self._calls, self._clock, request)
        shop = await send(once, GET_SHOP().decoded_as(_ShopFormats))
        csv_format = OrderCsvFormat(
            chosen.separator,
            chosen.decimal,
            ZoneInfo(shop.timezone),
            shop.decimals,
            shop.currency,
        )
        search = _search_arguments(query, csv_format.timezone)
        page = await send(once, FIND_ORDERS(**search))
        yield csv_format.rows(page.orders, with_header=True)
        while page.next is not None:
            call = FIND_ORDERS(**search, before=page.next)
            page = await send(retrying, call, first=False)
            yield csv_format.rows(page.orders)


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
