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

from cartnet.base.errors import Refused
from cartnet.base.limits import ORDERS_PER_SHEET_PAGE
from cartnet.base.quoting import shown
from cartnet.replication.rpc.requests import Request
from cartnet.shop.machines.results import Orders
from cartnet.web.files.order_rows import Form
from cartnet.web.files.retry import insist
from cartnet.web.http.requests import Visitor, read_query, refuse_foreign, session_of

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import Calls

FILTERS: Final = ("status", "delivery", "user", "text", "refund")
"""The query parameters that are passed on to ``find_orders`` as filters."""

_DAYS: Final = ("since", "until")
SEPARATORS: Final = (",", ";", "\t")
DECIMALS: Final = (".", ",")

_DATE: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")


class OrderSheet:
    """Streams orders as CSV, holding at most one page of them in memory."""

    def __init__(self, calls: Calls, clock: IReactorTime, logger: Logger) -> None:
        """:param logger: receives the reason when a download is aborted."""
        self._calls = calls
        self._clock = clock
        self._logger = logger

    async def send(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Write the file to the request and return an empty final chunk.

        :raises Refused: only before anything was sent. A later error aborts the
            connection, so that the client cannot mistake a partial file for a complete
            one.
        """
        refuse_foreign(request)
        query = read_query(request, (*_DAYS, *FILTERS, "separator", "decimal"))
        separator = _one_of("separator", query.pop("separator", ","), SEPARATORS)
        decimal = _one_of("decimal", query.pop("decimal", "."), DECIMALS)
        shop = await self._ask(request, "get_shop", {})
        form = Form(
            separator,
            decimal,
            ZoneInfo(shop["timezone"]),
            shop["decimals"],
            shop["currency"],
        )
        days = dict.fromkeys(query[day] for day in _DAYS if day in query)
        name = "-".join(["orders", *days])
        wanted = _wanted(query, form.timezone)
        page = await self._read(request, wanted)
        request.setResponseCode(200)
        request.setHeader("Content-Type", "text/csv; charset=utf-8")
        request.setHeader("Content-Disposition", f'attachment; filename="{name}.csv"')
        outlet = _Outlet(request)
        try:
            await outlet.write(form.rows(page.orders, headed=True))
            while page.next is not None and not outlet.closed:
                wanted["before"] = page.next
                page = await self._read_patiently(request, wanted)
                await outlet.write(form.rows(page.orders))
        except Exception:
            self._logger.failure("request {id}: its file is cut off", id=request.id)
            request.channel.forceAbortClient()
        finally:
            outlet.close()
        return b""

    async def _read(self, request: HttpRequest, wanted: Mapping[str, Any]) -> Orders:
        found = await self._ask(request, "find_orders", wanted)
        return msgspec.convert(found, Orders)

    async def _read_patiently(
        self, request: HttpRequest, wanted: Mapping[str, Any]
    ) -> Orders:
        """Read a page of orders, retrying while a group elects a leader."""
        found = await insist(
            self._calls, self._clock, request, "find_orders", wanted, first=False
        )
        return msgspec.json.decode(msgspec.json.encode(found), type=Orders)

    async def _ask(
        self, request: HttpRequest, call: str, args: Mapping[str, Any]
    ) -> Any:
        asked = Request(
            id=0,
            call=call,
            args=msgspec.Raw(msgspec.json.encode(args)),
            session=session_of(request),
        )
        answer = await self._calls.call(asked, Visitor(request))
        return msgspec.json.decode(msgspec.json.encode(answer))


@implementer(IPushProducer)
class _Outlet:
    """Writes a long response with backpressure from the client.

    :ivar closed: the request has finished or the client has disconnected.
    """

    def __init__(self, request: HttpRequest) -> None:
        self.closed = False
        self._request = request
        self._room: Deferred[None] | None = None
        request.notifyFinish().addBoth(self._finished)
        request.registerProducer(self, True)

    async def write(self, data: bytes) -> None:
        """Write ``data``, then wait until the transport can accept more."""
        if not self.closed:
            self._request.write(data)
        if self._room is not None:
            await self._room

    def close(self) -> None:
        """Unregister from the request. The caller must still finish it."""
        if not self.closed:
            self._request.unregisterProducer()

    def _finished(self, _: Failure | None) -> None:
        self.closed = True
        self.resumeProducing()

    def pauseProducing(self) -> None:  # noqa: N802 (Twisted's name)
        if self._room is None and not self.closed:
            self._room = Deferred()

    def resumeProducing(self) -> None:  # noqa: N802 (Twisted's name)
        room, self._room = self._room, None
        if room is not None:
            room.callback(None)

    def stopProducing(self) -> None:  # noqa: N802 (Twisted's name)
        self._finished(None)


def _one_of(name: str, value: str, choices: tuple[str, ...]) -> str:
    if value not in choices:
        right = " or ".join(shown(each) for each in choices)
        raise Refused("bad_request", f"{name} must be {right}, not {shown(value)}")
    return value


def _wanted(query: Mapping[str, str], timezone: ZoneInfo) -> dict[str, Any]:
    """Build the arguments of ``find_orders``. Both ends of the date range are
    inclusive.
    """
    wanted: dict[str, Any] = {"limit": ORDERS_PER_SHEET_PAGE}
    for name, value in query.items():
        wanted[name] = value
        if name == "refund" and value in ("true", "false"):
            wanted[name] = value == "true"
        elif name in _DAYS:
            wanted[name] = _midnight(name, value, timezone, int(name == "until"))
    return wanted


def _midnight(name: str, value: str, timezone: ZoneInfo, days: int) -> int:
    """Return the Unix time of midnight, ``days`` after the date ``value``."""
    try:
        if not _DATE.fullmatch(value):
            raise ValueError
        day = date.fromisoformat(value) + timedelta(days)
        begins = datetime.combine(day, time(), timezone).timestamp()
    except (ValueError, OverflowError):
        raise Refused(
            "bad_request",
            f"{name} must be a date such as 2026-12-31, not {shown(value)}",
        ) from None
    return max(0, int(begins))
