"""``/api/v1/catalogue``: imports and exports the catalogue as a spreadsheet."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar, get_args

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.limits import STOCK_MAX
from cartnet.base.quoting import shown
from cartnet.shop.api.responses import ShopInfo
from cartnet.shop.catalogue.spreadsheets.errors import Unreadable
from cartnet.shop.catalogue.spreadsheets.headers import columns_of
from cartnet.shop.catalogue.spreadsheets.import_plan import Plan, plan
from cartnet.shop.catalogue.spreadsheets.money import Whole
from cartnet.shop.catalogue.spreadsheets.reader import Wishes
from cartnet.shop.catalogue.spreadsheets.writer import DECIMALS, SEPARATORS, rows_of
from cartnet.shop.machines.results import (
    DescribedItem,
    DescribedItems,
    Imported,
    Staged,
)
from cartnet.web.files.retry import insist
from cartnet.web.files.workbook_process import read_catalogue
from cartnet.web.http.requests import read_query, refuse_foreign
from cartnet.web.http.responses import respond

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.web.server import Request as HttpRequest

    from cartnet.base.environment import Seams
    from cartnet.web.http.requests import Calls

T = TypeVar("T")

PARAMETERS: Final = ("name", "check", "columns", "stock", "prices", "replace")

_LAST: Final = "\U0010ffff"
"""Sorts after every item id, so listing the items after it returns an empty page."""


class CatalogueFile:
    """The HTTP handlers for catalogue import and export. Only staff may use them."""

    def __init__(self, calls: Calls, seams: Seams) -> None:
        self._calls = calls
        self._seams = seams

    async def take(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Import the uploaded file atomically and respond with a report."""
        refuse_foreign(request)
        query = read_query(request, PARAMETERS)
        wishes = _wishes(query)
        name = query.get("name") or "the file"
        check, replace = (_flag(query, each) for each in ("check", "replace"))
        known = await self._items(request)
        shop = await self._shop(request)
        assert request.content is not None, "it has arrived"
        try:
            wanted: Plan = await self._seams.in_thread(
                _plan_import,
                request.content.read(),
                wishes,
                known,
                shop.decimals,
                shop.currency,
            )
        except Unreadable as refused:
            raise Refused("bad_request", f"{name}: {refused}") from None
        if wanted.reading.errors.count:
            report = wanted.report(name)
            if check:
                return respond(request, msgspec.json.encode(report))
            wrong = wanted.reading.errors.first[0]
            column = f", {wrong.column}" if wrong.column else ""
            raise Refused(
                "bad_request",
                f"{name}: row {wrong.row}{column}: {wrong.reason}",
                {"report": msgspec.to_builtins(report)},
            )
        outcome = await self._send(request, wanted, check=check, replace=replace)
        report = wanted.report(name, outcome, imported=not check)
        return respond(request, msgspec.json.encode(report))

    async def _send(
        self, request: HttpRequest, wanted: Plan, *, check: bool, replace: bool
    ) -> Imported:
        batch = self._seams.token_bytes(16).hex()
        parts = 0
        for parts, items in enumerate(wanted.parts(), 1):
            args = {"batch": batch, "part": parts - 1, "items": items}
            await self._ask(request, "stage_items", args, Staged)
        # The shop's first import always removes the demo items.
        replace = replace or wanted.is_first
        args = {"batch": batch, "parts": parts, "replace": replace, "check": check}
        return await self._ask(request, "import_items", args, Imported)

    async def give(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Respond with the catalogue as CSV, built completely before it is sent."""
        refuse_foreign(request)
        query = read_query(request, ("separator", "decimal"))
        separator = _one_of("separator", query.get("separator", ","), SEPARATORS)
        decimal = _one_of("decimal", query.get("decimal", "."), DECIMALS)
        items = await self._items(request)
        shop = await self._shop(request)
        data: bytes = await self._seams.in_thread(
            rows_of, items, shop.decimals, separator, decimal
        )
        headers = {
            "Content-Type": "text/csv; charset=utf-8",
            "Content-Disposition": 'attachment; filename="catalogue.csv"',
        }
        return respond(request, data, headers=headers)

    async def _shop(self, request: HttpRequest) -> ShopInfo:
        return await self._ask(request, "get_shop", {}, ShopInfo)

    async def _items(self, request: HttpRequest) -> list[DescribedItem]:
        """Return all items. The call requires a staff session."""
        items: list[DescribedItem] = []
        after: str | None = None
        while True:
            args = {} if after is None else {"after": after}
            page = await self._ask(
                request, "list_items", args, DescribedItems, first=after is None
            )
            items += page.items
            after = page.next
            if after is None:
                return items

    async def _ask(
        self,
        request: HttpRequest,
        call: str,
        args: Mapping[str, Any],
        form: type[T],
        *,
        first: bool = False,
    ) -> T:
        answer = await insist(
            self._calls, self._seams.clock, request, call, args, first=first
        )
        return msgspec.json.decode(msgspec.json.encode(answer), type=form)


async def confirm_staff(
    calls: Calls, clock: IReactorTime, request: HttpRequest
) -> None:
    """Check that the request's user may change the catalogue.

    Listing all items requires the same permission, so this requests an empty page.

    :raises Refused: ``unauthenticated``, ``forbidden``, or the error of an inventory
        that does not respond.
    """
    await insist(calls, clock, request, "list_items", {"after": _LAST}, first=True)


def _plan_import(
    data: bytes,
    wishes: Wishes,
    known: list[DescribedItem],
    decimals: int,
    currency: str | None,
) -> Plan:
    reading = read_catalogue(data, wishes, decimals, currency)
    return plan(reading, known, wishes.stock, decimals)


def _wishes(query: Mapping[str, str]) -> Wishes:
    stock = query.get("stock")
    prices: Any = None
    if "prices" in query:
        prices = _one_of("prices", query["prices"], get_args(Whole))
    if stock is not None and not (stock.isdecimal() and int(stock[:12]) <= STOCK_MAX):
        raise Refused(
            "bad_request",
            f"stock must be an integer from 0 to {STOCK_MAX}, not {shown(stock)}",
        )
    try:
        columns = columns_of(query["columns"]) if query.get("columns") else {}
    except Unreadable as refused:
        raise Refused("bad_request", str(refused)) from None
    return Wishes(columns, None if stock is None else int(stock), prices)


def _flag(query: Mapping[str, str], name: str) -> bool:
    return _one_of(name, query.get(name, "false"), ("true", "false")) == "true"


def _one_of(name: str, value: str, choices: tuple[str, ...]) -> str:
    if value not in choices:
        right = " or ".join(shown(each) for each in choices)
        raise Refused("bad_request", f"{name} must be {right}, not {shown(value)}")
    return value
