"""``/api/v1/catalogue``: imports and exports the catalogue as a spreadsheet.

The spreadsheet modules take several MiB, so they are imported on first use.
"""

import dataclasses
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import closing
from datetime import datetime
from io import BytesIO
from typing import IO, Any, Final, get_args
from zoneinfo import ZoneInfo

import msgspec
from twisted.internet.defer import DeferredLock
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import LoopingCall
from twisted.python.failure import Failure

from cartnet.base.currencies import Currency
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.base.limits import STOCK_MAX
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.calls import GET_SHOP_ID
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.catalogue.calls import LIST_ITEMS
from cartnet.web.files.csv_format import (
    CSV_TYPE,
    FORMAT_PARAMETERS,
    CsvFailureEnding,
    pop_csv_format,
    require_one_of,
)
from cartnet.web.files.file_response import send_file
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.errors import body_of
from cartnet.web.http.requests import (
    CallDispatcher,
    parse_query,
    read_query,
    reject_cross_origin,
)
from cartnet.web.http.responses import respond
lazy from cartnet.importer.fields.cells.money import PriceReading
lazy from cartnet.importer.fields.context import ImportOptions, SignedStock, WeightUnit
lazy from cartnet.importer.fields.options import with_layout
lazy from cartnet.importer.fields.preview import UnreadableWithPreview
lazy from cartnet.importer.importer import Importer, Progress, read_plan
lazy from cartnet.importer.plan.report import Report, format_remark
lazy from cartnet.importer.rows.code_pages import code_page_of
lazy from cartnet.importer.writer import CsvExport
lazy from cartnet.web.files.plan_runners import PlanHost, needs_child
lazy from cartnet.web.http.channel import HttpRequest

PARAMETERS: Final = (
    "name",
    "check",
    "columns",
    "stock",
    "prices",
    "weights",
    "skip_bad_rows",
    "replace",
    "progress",
    "sheet",
    "header_row",
    "encoding",
    "heading_categories",
    "heading_names",
    "keep_repeats",
    "merge_repeats",
    "omit_rows",
    "omit_hidden_rows",
    "omit_zero_prices",
    "correct",
    "preview",
    "all_cells",
    "ignore_tax",
    "update_options",
    "content_from_options",
    "signed_stock",
    "create_products",
    "add_again",
    "same_delivery",
)
_REPEATABLE: Final = frozenset(
    ("sheet", "header_row", "columns", "omit_rows", "correct")
)

PROGRESS_TYPE: Final = "application/x-ndjson"
"""The media type of a response that streams an import's progress as JSON lines."""

IMPORT_PROGRESS_SECONDS: Final = 1.0
"""The interval between the lines of progress in the response to an import."""

_AFTER_ALL_ITEMS: Final = "\U0010ffff"
"""A cursor that sorts after every item id, so a listing from it is an empty page."""


class CatalogueFileHandlers:
    """The HTTP handlers for catalogue import and export. Only staff may use them."""

    def __init__(self, calls: CallDispatcher, environment: Environment) -> None:
        self._calls = calls
        self._environment = environment
        self._one_child = DeferredLock()

    async def import_file(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Import the uploaded file atomically and respond with a report."""
        reject_cross_origin(request)
        query = parse_query(request, PARAMETERS, _REPEATABLE)
        check, replace, shows_progress = (
            _parse_flag(query, each) for each in ("check", "replace", "progress")
        )
        key = request.getHeader("Idempotency-Key")
        name, clock = query.get("name") or "the file", self._environment.clock
        with _take_body(request) as file:
            shop = ShopClient(self._calls, clock, request)
            await require_catalogue_permission(shop)
            await load_lazy_imports(__name__, self._environment)
            options = _parse_options(query)
            # An import continues if the client disconnects. A preview stops, because
            # nobody would see its result.
            status = _ImportStatus(request, clock, needs_client=check)
            work = self._import(
                shop, file, name, options, status.update, check, replace, key
            )
            if not shows_progress:
                return respond(request, msgspec.json.encode(await work))
            status.begin_response()
            try:
                return msgspec.json.encode({"report": await work}) + b"\n"
            except ApiError as error:
                return body_of(error, request.id) + b"\n"
            except Exception:
                return body_of(request.internal_error(Failure()), request.id) + b"\n"
            finally:
                status.end_response()

    async def import_own_file(self, shop: ShopClient, file: IO[bytes]) -> Report:
        """Import a server-made file. The caller must check the user's permission."""
        await load_lazy_imports(__name__, self._environment)
        # Otherwise the file would count as an export, whose removed items stay removed.
        options = ImportOptions(all_cells=True)
        return await self._import(shop, file, "the file", options, lambda _: None)

    async def _import(
        self,
        shop: ShopClient,
        file: IO[bytes],
        name: str,
        options: ImportOptions,
        on_progress: Callable[[Progress], None],
        check: bool = False,
        replace: bool = False,
        key: str | None = None,
    ) -> Report:
        environment = self._environment
        # One child process at a time bounds the memory that imports need.
        lock = self._one_child if needs_child(file) else DeferredLock()
        await lock.acquire()
        try:
            info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
            currency = Currency(info.currency, info.decimals)
            code_page = code_page_of(info.country, info.language)
            options = dataclasses.replace(
                options, timezone=info.timezone, code_page=code_page
            )
            zone = ZoneInfo(info.timezone)
            today = datetime.fromtimestamp(environment.wall(), zone).date()
            with closing(
                PlanHost(file, options, currency, today, environment.in_thread)
            ) as plan:
                await read_plan(plan, on_progress)
                run_id = environment.token_bytes(16).hex()
                importer = Importer(shop, plan, run_id, on_progress, key)
                report = (
                    await importer.run(name, replace=replace, dry_run=check)
                ).report
        except UnreadableWithPreview as error:
            details = {"preview": msgspec.to_builtins(error.preview)}
            raise ApiError("bad_request", f"{name}: {error}", details) from None
        except UnreadableFile as error:
            raise ApiError("bad_request", f"{name}: {error}") from None
        finally:
            lock.release()
        if report.errors and not check:
            raise ApiError(
                "bad_request",
                f"{name}: {format_remark(report.errors[0])}",
                {"report": msgspec.to_builtins(report)},
            )
        return report

    async def export_file(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Respond with the catalogue as CSV, which is read page by page."""
        reject_cross_origin(request)
        query = read_query(request, (*FORMAT_PARAMETERS, "for_editing"))
        for_editing = _parse_flag(query, "for_editing", default="true")
        chosen = pop_csv_format(query)
        shop = ShopClient(self._calls, self._environment.clock, request)
        await require_catalogue_permission(shop)
        info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
        await load_lazy_imports(__name__, self._environment)
        export = CsvExport(
            info.decimals,
            chosen.separator,
            chosen.decimal,
            for_editing=for_editing,
            shop_id=(await shop.send(GET_SHOP_ID())).id,
            timezone=info.timezone,
        )

        def format_page(response: bytes) -> tuple[bytes, str | None]:
            page = LIST_ITEMS.decode_response(response)
            return export.format(page), page.next

        async def next_part(call: BoundCall[object]) -> tuple[bytes, str | None]:
            response = await shop.send_raw(call)
            part: tuple[bytes, str | None]
            part = await self._environment.in_thread(format_page, response)
            return part

        async def parts() -> AsyncGenerator[bytes]:
            data, after = await next_part(LIST_ITEMS())
            while after is not None:
                if data:
                    yield data
                data, after = await next_part(LIST_ITEMS(after=after))
            yield data

        return await send_file(
            request,
            self._environment.clock,
            "catalogue.csv",
            CSV_TYPE,
            parts(),
            failure_ending=CsvFailureEnding(),
        )


class _ImportStatus:
    """Keeps an import's progress, and can send it to the client at regular intervals.

    :param needs_client: whether to stop the import if the client disconnects.
    """

    def __init__(
        self, request: HttpRequest, clock: IReactorTime, *, needs_client: bool
    ) -> None:
        self._request = request
        self._needs_client = needs_client
        self._progress = Progress("waiting")
        self._timer = LoopingCall(self._send)
        self._timer.clock = clock

    def update(self, progress: Progress) -> None:
        if self._needs_client and not self._request.is_connected:
            raise ApiError("bad_request", "the client has disconnected")
        self._progress = progress

    def begin_response(self) -> None:
        self._request.setHeader("Content-Type", PROGRESS_TYPE)
        self._request.setHeader("X-Accel-Buffering", "no")  # For nginx.
        self._timer.start(IMPORT_PROGRESS_SECONDS, now=False)

    def end_response(self) -> None:
        self._timer.stop()

    def _send(self) -> None:
        if self._request.is_connected:
            line = msgspec.json.encode({"progress": self._progress})
            self._request.write(line + b"\n")


def _take_body(request: HttpRequest) -> IO[bytes]:
    """Take over a request's body, which Twisted would close with the connection."""
    body: IO[bytes] | None = request.content
    request.content = BytesIO()
    assert body is not None, "the body has been received"
    return body


async def require_catalogue_permission(shop: ShopClient) -> None:
    """Check that the request's user may change the catalogue.

    The check requests an empty page of the staff's item list, which needs the same
    permission.

    :raises ApiError: ``unauthenticated``, ``forbidden``, or the error from an inventory
        group that does not respond.
    """
    await shop.send_raw(LIST_ITEMS(after=_AFTER_ALL_ITEMS), first=True)


def _parse_options(query: Mapping[str, Any]) -> ImportOptions:
    prices: Any = None
    if "prices" in query:
        prices = require_one_of("prices", query["prices"], get_args(PriceReading))
    weights: Any = None
    if "weights" in query:
        weights = require_one_of("weights", query["weights"], get_args(WeightUnit))
    signed: Any = query.get("signed_stock")
    if signed is not None:
        require_one_of("signed_stock", signed, get_args(SignedStock))
    options = ImportOptions(
        stock=_parse_count(query, "stock"),
        prices=prices,
        weights=weights,
        skip_bad_rows=_parse_flag(query, "skip_bad_rows"),
        heading_categories=_parse_flag(query, "heading_categories"),
        heading_names=_parse_flag(query, "heading_names"),
        keep_repeats=_parse_flag(query, "keep_repeats"),
        merge_repeats=_parse_flag(query, "merge_repeats"),
        omit_hidden_rows=_parse_flag(query, "omit_hidden_rows"),
        omit_zero_prices=(
            _parse_flag(query, "omit_zero_prices")
            if "omit_zero_prices" in query
            else None
        ),
        all_cells=_parse_flag(query, "all_cells"),
        ignore_tax=_parse_flag(query, "ignore_tax"),
        update_options=_parse_flag(query, "update_options"),
        content_from_options=_parse_flag(query, "content_from_options"),
        signed_stock=signed,
        create_products=_parse_flag(query, "create_products"),
        add_again=_parse_count(query, "add_again") or 0,
        same_delivery=query.get("same_delivery", ""),
        preview=_parse_flag(query, "preview"),
    )
    try:
        return with_layout(
            options,
            query.get("sheet", ()),
            query.get("header_row", ()),
            query.get("columns", ()),
            query.get("encoding"),
            query.get("omit_rows", ()),
            query.get("correct", ()),
        )
    except UnreadableFile as error:
        raise ApiError("bad_request", str(error)) from None


def _parse_count(query: Mapping[str, str], name: str) -> int | None:
    if (text := query.get(name)) is None:
        return None
    if not (text.isdecimal() and int(text[:12]) <= STOCK_MAX):
        expected = f"an integer from 0 to {STOCK_MAX}"
        raise ApiError(
            "bad_request", f"{name} must be {expected}, not {quote_value(text)}"
        )
    return int(text)


def _parse_flag(query: Mapping[str, str], name: str, default: str = "false") -> bool:
    return require_one_of(name, query.get(name, default), ("true", "false")) == "true"
