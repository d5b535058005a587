"""``GET /api/v1/orders.csv``: streams the orders of a date range page by page."""

from __future__ import annotations

import re
from datetime import date, datetime, time, timedelta
from typing import TYPE_CHECKING, Any, Final
from zoneinfo import ZoneInfo

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.requests import Request
from cartnet.shop.orders.results import Orders
from cartnet.web.files.order_rows import OrderCsvFormat
from cartnet.web.files.retry import call_with_retry
from cartnet.web.http.requests import (
    HttpCaller,
    read_query,
    reject_cross_origin,
    session_of,
)

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

ORDERS_PER_EXPORT_PAGE: Final = 250
"""The number of orders that an export holds in memory at once."""

_FLAGS: Final = ("refund", "any_refund")
FILTERS: Final = ("status", "delivery", "user", "text", *_FLAGS)
"""The query parameters that are passed on to ``find_orders`` as filters."""

_DATE_PARAMETERS: Final = ("since", "until")
SEPARATORS: Final = (",", ";", "\t")
DECIMALS: Final = (".", ",")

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
        """Write the file to the request and return an empty final chunk.

        :raises ApiError: only before anything was sent. A later error aborts the
            connection, so that the client cannot mistake a partial file for a complete
            one.
        """
        reject_cross_origin(request)
        query = read_query(
            request, (*_DATE_PARAMETERS, *FILTERS, "separator", "decimal")
        )
        separator = _one_of("separator", query.pop("separator", ","), SEPARATORS)
        decimal = _one_of("decimal", query.pop("decimal", "."), DECIMALS)
        shop = await self._call(request, "get_shop", {})
        csv_format = OrderCsvFormat(
            separator,
            decimal,
            ZoneInfo(shop["timezone"]),
            shop["decimals"],
            shop["currency"],
        )
        days = dict.fromkeys(query[day] for day in _DATE_PARAMETERS if day in query)
        name = "-".join(["orders", *days])
        search = _search_arguments(query, csv_format.timezone)
        page = await self._read_page(request, search)
        request.setResponseCode(200)
        request.setHeader("Content-Type", "text/csv; charset=utf-8")
        request.setHeader("Content-Disposition", f'attachment; filename="{name}.csv"')
        stream = ResponseStream(request)
        try:
            await stream.write(csv_format.rows(page.orders, with_header=True))
            while page.next is not None and not stream.closed:
                search["before"] = page.next
                page = await self._read_page_with_retry(request, search)
                await stream.write(csv_format.rows(page.orders))
        except Exception:
            self._logger.failure(
                "request {id}: the order export failed and was aborted", id=request.id
            )
            request.channel.forceAbortClient()
        finally:
            stream.close()
        return b""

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


@implementer(IPushProducer)
class ResponseStream:
    """Writes a long response with backpressure from the client.

    :ivar closed: the request has finished or the client has disconnected.
    """

    def __init__(self, request: HttpRequest) -> None:
        self.closed = False
        self._request = request
        self._finished = False
        self._writable: Deferred[None] | None = None
        request.notifyFinish().addBoth(self._on_finished)
        request.registerProducer(self, True)

    async def write(self, data: bytes) -> None:
        """Write ``data``, then wait until the transport can accept more."""
        if not self.closed:
            self._request.write(data)
        if self._writable is not None:
            await self._writable

    def close(self) -> None:
        """Unregister from the request. The caller must still finish it."""
        if not self._finished:
            self._request.unregisterProducer()

    def _on_finished(self, _: Failure | None) -> None:
        self._finished = True
        self.stopProducing()

    def pauseProducing(self) -> None:  # noqa: N802 (Twisted's name)
        if self._writable is None and not self.closed:
            self._writable = Deferred()

    def resumeProducing(self) -> None:  # noqa: N802 (Twisted's name)
        writable, self._writable = self._writable, None
        if writable is not None:
            writable.callback(None)

    def stopProducing(self) -> None:  # noqa: N802 (Twisted's name)
        # On a disconnect this comes first, while the request still has its producer.
        self.closed = True
        self.resumeProducing()


def _one_of(name: str, value: str, choices: tuple[str, ...]) -> str:
    if value not in choices:
        expected = " or ".join(quote_value(each) for each in choices)
        raise ApiError(
            "bad_request", f"{name} must be {expected}, not {quote_value(value)}"
        )
    return value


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
