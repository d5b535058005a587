"""``GET /api/v1/orders.csv``: streams the orders of a date range page by page."""

import re
from collections.abc import AsyncGenerator, Mapping
from datetime import date, datetime, time, timedelta
from typing import Any, Final
from zoneinfo import ZoneInfo

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.orders.results import Orders
from cartnet.web.files.csv_format import CsvFormat
from cartnet.web.files.order_rows import OrderCsvFormat, payment_moved_to
from cartnet.web.files.shop_client import ShopClient

ORDERS_PER_EXPORT_PAGE: Final = 250
"""The number of orders that an export holds in memory at once."""

_INVOICE_FLAGS: Final = ("owed_on_invoice", "overdue")
_FLAGS: Final = ("refund", "any_refund", "owed_on_delivery", "on_hold", *_INVOICE_FLAGS)
FILTERS: Final = ("status", "delivery", "user", "text", *_FLAGS)
"""The query parameters that are passed on to ``find_orders`` as filters."""

_DATE_PARAMETERS: Final = ("since", "until")

_DATE: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")


async def generate_orders(
    shop: ShopClient, query: Mapping[str, str], chosen: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield orders as CSV, holding at most one page of them in memory."""
    await shop.require_right("orders")
    info = await shop.send_once(GET_SHOP().decoded_as(ShopLocale), first=True)
    search = search_arguments(query, ZoneInfo(info.timezone))
    page = await shop.send_once(FIND_ORDERS(**search), first=True)
    csv_format = OrderCsvFormat(
        chosen.separator,
        chosen.decimal,
        ZoneInfo(info.timezone),
        info.decimals,
        info.currency,
        await _has_moved_payment(shop, search, page),
        has_sources=info.statistics == "all",
        has_due_dates=any(search.get(flag) for flag in _INVOICE_FLAGS),
    )
    yield csv_format.rows(page.orders, with_header=True)
    while page.next is not None:
        page = await shop.send(FIND_ORDERS(**search, before=page.next))
        yield csv_format.rows(page.orders)


async def _has_moved_payment(
    shop: ShopClient, search: Mapping[str, Any], page: Orders
) -> bool:
    """Look for a moved payment in the first page, and the cancelled orders after it."""
    cancelled = {"status": "cancelled", **search}
    while not any(map(payment_moved_to, page.orders)):
        if page.next is None or cancelled["status"] != "cancelled":
            return False
        page = await shop.send(FIND_ORDERS(**cancelled, before=page.next))
    return True


def search_arguments(query: Mapping[str, str], timezone: ZoneInfo) -> dict[str, Any]:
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
    except ValueError, OverflowError:
        raise ApiError(
            "bad_request",
            f"{name} must be a date such as 2026-12-31, not {quote_value(value)}",
        ) from None
    return max(0, int(begins))
