"""``/api/v1/catalogue``: imports and exports the catalogue as a spreadsheet."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar, get_args

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import STOCK_MAX
from cartnet.shop.api.responses import ShopInfo
from cartnet.shop.catalogue.results import (
    DescribedItem,
    DescribedItems,
    Imported,
)
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.headers import parse_column_map
from cartnet.shop.catalogue.spreadsheets.import_plan import ImportPlan, plan_import
from cartnet.shop.catalogue.spreadsheets.money import IntegerUnit
from cartnet.shop.catalogue.spreadsheets.reader import ImportOptions
from cartnet.shop.catalogue.spreadsheets.writer import DECIMALS, SEPARATORS, export_csv
from cartnet.web.files.retry import call_with_retry
from cartnet.web.files.workbook_process import read_catalogue
from cartnet.web.http.requests import read_query, reject_cross_origin
from cartnet.web.http.responses import respond

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.web.server import Request as HttpRequest

    from cartnet.base.environment import Environment
    from cartnet.web.http.requests import CallDispatcher

T = TypeVar("T")

PARAMETERS: Final = ("name", "check", "columns", "stock", "prices", "replace")

_AFTER_ALL_ITEMS: Final = "\U0010ffff"
"""A cursor that sorts after every item id, so a listing from it is an empty page."""


class CatalogueFileHandlers:
    """The HTTP handlers for catalogue import and export. Only staff may use them."""

    def __init__(self, calls: CallDispatcher, environment: Environment) -> None:
        self._calls = calls
        self._environment = environment

    async def import_file(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Import the uploaded file atomically and respond with a report."""
        reject_cross_origin(request)
        query = read_query(request, PARAMETERS)
        options = _parse_options(query)
        name = query.get("name") or "the file"
        check, replace = (_parse_flag(query, each) for each in ("check", "replace"))
        existing_items = await self._list_items(request)
        shop = await self._get_shop(request)
        assert request.content is not None, "the body has been received"
        try:
            import_plan: ImportPlan = await self._environment.in_thread(
                _plan_import,
                request.content.read(),
                options,
                existing_items,
                shop.decimals,
                shop.currency,
            )
        except UnreadableFile as error:
            raise ApiError("bad_request", f"{name}: {error}") from None
        if import_plan.parsed.errors.count:
            report = import_plan.report(name)
            if check:
                return respond(request, msgspec.json.encode(report))
            first_error = import_plan.parsed.errors.first[0]
            column = f", {first_error.column}" if first_error.column else ""
            raise ApiError(
                "bad_request",
                f"{name}: row {first_error.row}{column}: {first_error.reason}",
                {"report": msgspec.to_builtins(report)},
            )
        outcome = await self._stage_and_import(
            request, import_plan, check=check, replace=replace
        )
        report = import_plan.report(name, outcome, imported=not check)
        return respond(request, msgspec.json.encode(report))

    async def _stage_and_import(
        self,
        request: HttpRequest,
        import_plan: ImportPlan,
        *,
        check: bool,
        replace: bool,
    ) -> Imported:
        try:
            batch, parts = await self._stage(request, import_plan, check=check)
        except ApiError as error:
            if not (
                error.details.get("upgrading")
                and import_plan.sets_shipping_or_tax_fields
            ):
                raise
            import_plan.drop_shipping_and_tax_fields()
            batch, parts = await self._stage(request, import_plan, check=check)
        # The shop's first import always removes the demo items.
        replace = replace or import_plan.is_first
        args = {"batch": batch, "parts": parts, "replace": replace, "check": check}
        outcome = await self._call(request, "import_items", args, Imported)
        return import_plan.correct_counts(outcome) if check else outcome

    async def _stage(
        self, request: HttpRequest, import_plan: ImportPlan, *, check: bool
    ) -> tuple[str, int]:
        """Upload the items as a new batch; return its name and its number of parts."""
        batch = self._environment.token_bytes(16).hex()
        awaits_upgrade = not import_plan.sets_shipping_or_tax_fields
        parts = 0
        for parts, items in enumerate(import_plan.batches(check=check), 1):
            await call_with_retry(
                self._calls,
                self._environment.clock,
                request,
                "stage_items",
                {"batch": batch, "part": parts - 1, "items": items},
                first=False,
                awaits_upgrade=awaits_upgrade,
            )
        return batch, parts

    async def export_file(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Respond with the catalogue as CSV, built completely before it is sent."""
        reject_cross_origin(request)
        query = read_query(request, ("separator", "decimal"))
        separator = _one_of("separator", query.get("separator", ","), SEPARATORS)
        decimal = _one_of("decimal", query.get("decimal", "."), DECIMALS)
        items = await self._list_items(request)
        shop = await self._get_shop(request)
        data: bytes = await self._environment.in_thread(
            export_csv, items, shop.decimals, separator, decimal
        )
        headers = {
            "Content-Type": "text/csv; charset=utf-8",
            "Content-Disposition": 'attachment; filename="catalogue.csv"',
        }
        return respond(request, data, headers=headers)

    async def _get_shop(self, request: HttpRequest) -> ShopInfo:
        return await self._call(request, "get_shop", {}, ShopInfo)

    async def _list_items(self, request: HttpRequest) -> list[DescribedItem]:
        """Return all items. The call requires a staff session."""
        items: list[DescribedItem] = []
        after: str | None = None
        while True:
            args = {} if after is None else {"after": after}
            page = await self._call(
                request, "list_items", args, DescribedItems, first=after is None
            )
            items += page.items
            after = page.next
            if after is None:
                return items

    async def _call(
        self,
        request: HttpRequest,
        call: str,
        args: Mapping[str, Any],
        response_type: type[T],
        *,
        first: bool = False,
    ) -> T:
        response = await call_with_retry(
            self._calls, self._environment.clock, request, call, args, first=first
        )
        return msgspec.json.decode(msgspec.json.encode(response), type=response_type)


async def require_catalogue_permission(
    calls: CallDispatcher, clock: IReactorTime, request: HttpRequest
) -> None:
    """Check that the request's user may change the catalogue.

    The check requests an empty page of the staff's item list, which needs the same
    permission.

    :raises ApiError: ``unauthenticated``, ``forbidden``, or the error from an inventory
        group that does not respond.
    """
    await call_with_retry(
        calls, clock, request, "list_items", {"after": _AFTER_ALL_ITEMS}, first=True
    )


def _plan_import(
    data: bytes,
    options: ImportOptions,
    existing_items: list[DescribedItem],
    decimals: int,
    currency: str | None,
) -> ImportPlan:
    reading = read_catalogue(data, options, decimals, currency)
    return plan_import(reading, existing_items, options.stock, decimals)


def _parse_options(query: Mapping[str, str]) -> ImportOptions:
    stock = query.get("stock")
    prices: Any = None
    if "prices" in query:
        prices = _one_of("prices", query["prices"], get_args(IntegerUnit))
    if stock is not None and not (stock.isdecimal() and int(stock[:12]) <= STOCK_MAX):
        raise ApiError(
            "bad_request",
            f"stock must be an integer from 0 to {STOCK_MAX}, not {quote_value(stock)}",
        )
    try:
        columns = parse_column_map(query["columns"]) if query.get("columns") else {}
    except UnreadableFile as error:
        raise ApiError("bad_request", str(error)) from None
    return ImportOptions(columns, None if stock is None else int(stock), prices)


def _parse_flag(query: Mapping[str, str], name: str) -> bool:
    return _one_of(name, query.get(name, "false"), ("true", "false")) == "true"


def _one_of(name: str, value: str, choices: tuple[str, ...]) -> str:
    if value not in choices:
        expected = " or ".join(quote_value(each) for each in choices)
        raise ApiError(
            "bad_request", f"{name} must be {expected}, not {quote_value(value)}"
        )
    return value
