"""``cartnet import-catalog`` and ``cartnet export-catalog``."""

import shutil
import sys
import tempfile
from argparse import Namespace
from collections.abc import Awaitable, Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from datetime import datetime
from os import urandom  # noqa: TID251 (commands use the real system)
from pathlib import Path
from typing import IO, Any, Final, override
from zoneinfo import ZoneInfo

import msgspec
lazy from twisted.internet.threads import deferToThread

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.base.limits import IMPORT_FILE_BYTES_MAX
from cartnet.config.configuration import Configuration
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.fields.options import with_layout
from cartnet.importer.importer import (
    STOCK_IN_DOUBT,
    Importer,
    ImportResult,
    Progress,
    list_items_after,
    read_plan,
)
from cartnet.importer.plan.comparison import SIMILAR_ID, Summary
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.plan.report import (
    Report,
    format_notice,
    format_remark,
    format_report,
)
from cartnet.importer.rows.code_pages import code_page_of
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.writer import CsvExport
from cartnet.ops.errors import ToolError
from cartnet.shop.api.calls import GET_SHOP_ID
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Imported
from cartnet.tools.line_client import LineTransport
from cartnet.tools.operator_client import (
    OperatorClient,
    call_directly,
    run_as_operator,
    run_blocking,
)
from cartnet.tools.progress import show, warn
from cartnet.web.files.plan_runners import PlanHost

_WORKBOOK_SUFFIXES: Final = (".xlsx", ".xlsm", ".xlsb", ".xls", ".ods", ".numbers")

_OPTIONS_THAT_MEND_ERRORS: Final = frozenset(
    {"skip_bad_rows", "keep_repeats", "encoding"}
    | {"add_again", "same_delivery", "signed_stock", "create_products"}
)


class _Locale(msgspec.Struct, frozen=True):
    """The fields of the ``get_shop`` response that affect how a file is read."""

    currency: str | None = None
    decimals: int = 2
    timezone: str = "UTC"
    country: str | None = None
    language: str | None = None


class _ItemResponse(msgspec.Struct):
    revision: int


class CatalogueFile:
    """A catalogue file to import. Its prices are read in the shop's currency."""

    def __init__(
        self,
        path: Path,
        options: ImportOptions,
        in_thread: Callable[..., Awaitable[Any]],
    ) -> None:
        """Open the file.

        :param in_thread: runs a blocking function.
        :raises ToolError: if that fails.
        """
        self._path = path
        self._options = options
        self._in_thread = in_thread
        self._plan: PlanHost | None = None
        self._locale: _Locale | None = None
        try:
            self._file = _open_seekable(path)
        except OSError as error:
            raise ToolError(f"{path}: {error.strerror or error}") from None

    async def read(
        self, locale: _Locale, progress: Callable[[Progress], object]
    ) -> PlanHost:
        """Read the file for a shop's currency and region, and cache the result.

        :raises ToolError: if the file has errors.
        """
        if self._plan is not None:
            if locale == self._locale:
                return self._plan
            self._plan.close()
        self._locale = None
        code_page = code_page_of(locale.country, locale.language)
        options = replace(self._options, timezone=locale.timezone, code_page=code_page)
        currency = Currency(locale.currency, locale.decimals)
        today = datetime.now(ZoneInfo(locale.timezone)).date()
        plan = PlanHost(self._file, options, currency, today, self._in_thread)
        self._plan = plan
        try:
            await read_plan(plan, progress)
            report = await plan.run(ImportPlan.report, str(self._path))
            # Report errors now only if the file has both a name and a price column.
            # Otherwise the missing column may be their real cause, and that depends on
            # which items the shop already has.
            if {"name", "price"} <= {each.field for each in report.columns}:
                _raise_errors(report)
        except UnreadableFile as error:
            raise ToolError(f"{self._path}: {error}") from None
        self._locale = locale
        return plan

    def close(self) -> None:
        if self._plan is not None:
            self._plan.close()
        self._file.close()


class CatalogueUpload(Importer):
    """One run of ``cartnet import-catalog``."""

    async def import_file(
        self, name: str, *, replace: bool, dry_run: bool
    ) -> ImportResult:
        """Import the catalogue file, which has already been read into the import plan.

        :raises ToolError: if the import fails.
        """
        # Every error message ends with this, so that the operator knows what changed.
        state = "nothing was imported"
        try:
            return await self.run(name, replace=replace, dry_run=dry_run)
        except UnreadableFile as error:
            raise ToolError(f"{name}: {error}; {state}") from None
        except ApiError as error:
            if self.is_adding_stock:
                raise ToolError(error.message) from None
            raise ToolError(f"{error.message.rstrip('.')}; {state}") from None
        except OSError as error:
            if self.is_adding_stock:
                raise ToolError(f"{error}. {STOCK_IN_DOUBT}.") from None
            if self.is_committing:
                state = "the import may or may not have happened: run it again"
            raise ToolError(f"{error}; {state}") from None

    @override
    async def _run_job(self, summary: Summary) -> Imported:
        counts, revision = await super()._run_job(summary), 0
        # An import job does not report the catalogue's revision. Get it from get_items,
        # which reports it whichever id is looked up.
        with suppress(ApiError, OSError):
            lookup = GET_ITEMS(ids=("A",)).decoded_as(_ItemResponse)
            revision = (await self._send(lookup)).revision
        return msgspec.structs.replace(counts, revision=revision)


def _open_seekable(path: Path) -> IO[bytes]:
    """Open a file. The data from a pipe is copied, because it is read several times."""
    file = path.open("rb")
    if file.seekable():
        return file
    copy = tempfile.TemporaryFile()  # noqa: SIM115 (the caller closes it)
    with file:
        while copy.tell() <= IMPORT_FILE_BYTES_MAX and (data := file.read(1024**2)):
            copy.write(data)
    return copy


def _raise_errors(report: Report) -> None:
    """Raise a ToolError that lists the file's errors, if it has any."""
    if not report.errors_count:
        return
    lines = [format_remark(each) for each in report.errors]
    if report.errors_count > len(lines):
        lines.append(f"and {report.errors_count - len(lines)} more")
    for notice in report.notices:
        columns = notice.options.get("columns")
        if (
            notice.options.keys() & _OPTIONS_THAT_MEND_ERRORS
            or ("prices" in notice.options and not notice.warning)
            or notice.options.get("omit_zero_prices") == "false"
            or notice.text.startswith(SIMILAR_ID.text)
            or (columns and not (notice.warning and columns.endswith("TITLE")))
        ):
            lines += format_notice(notice)
    lines.append("nothing was imported")
    raise ToolError("\n".join(f"{report.name}: {each}" for each in lines))


def describe_progress(progress: Progress) -> str:
    percent = 100 * progress.done // max(progress.total, 1)
    match progress.step:
        case "reading":
            return f"reading the file: {percent} %"
        case "waiting":
            return f"waiting for an earlier import to finish: {percent} %"
        case step:
            return f"{step}: {progress.done} of {progress.total} items"


def import_catalogue(parsed: Namespace, configuration: Configuration) -> list[str]:
    """Import a catalogue file, and return the lines of the report.

    :param parsed: the parsed command line.
    :raises ToolError: if the import fails.
    """
    options = _parse_options(parsed)
    has_waited = False

    def show_progress(progress: Progress) -> None:
        nonlocal has_waited
        if progress.step == "waiting" and not (has_waited or sys.stderr.isatty()):
            has_waited = True
            print("cartnet: waiting for an earlier import to finish", file=sys.stderr)
        show(describe_progress(progress))

    async def upload(client: OperatorClient) -> list[str]:
        def progress(progress: Progress) -> None:
            client.check_interrupt()
            show_progress(progress)

        try:
            locale = await client.send(GET_SHOP().decoded_as(_Locale))
        except (ApiError, OSError) as error:
            raise ToolError(f"{error}; nothing was imported") from None
        plan = await file.read(locale, progress)
        return await _import(
            parsed, CatalogueUpload(client, plan, urandom(8).hex(), progress)
        )

    in_thread: Callable[..., Awaitable[Any]] = call_directly
    if parsed.url is not None:
        in_thread = deferToThread  # The reactor must stay free to notice Ctrl-C.
    with closing(CatalogueFile(parsed.file, options, in_thread)) as file:
        if parsed.url is None and (locale := _probe_locale(configuration)):
            # Report errors in the file without waiting for the shop, or logging in.
            run_blocking(file.read(locale, show_progress))
        return run_as_operator(configuration, parsed.url, parsed.password_file, upload)


def _probe_locale(configuration: Configuration) -> _Locale | None:
    """Ask each balancer once for the shop's locale, or else read it from cartnet.ini.

    The shop's saved settings override that file. If the locale turns out to be wrong,
    the catalogue must be read again.
    """
    call = GET_SHOP().decoded_as(_Locale)
    timeout = configuration.timing.request_timeout
    for member in configuration.topology.balancers.members:
        transport = LineTransport([member.address], timeout, configuration)
        with suppress(OSError):
            (result,) = run_blocking(transport.send_all([call]))
            run_blocking(transport.close())
            if not isinstance(result, ApiError):
                return call.decode_response(result)
    shop = configuration.shop
    if shop.decimals is None:
        return None
    return _Locale(shop.currency, shop.decimals, shop.timezone)


def _parse_options(parsed: Namespace) -> ImportOptions:
    options = ImportOptions(
        stock=parsed.stock,
        prices=parsed.prices,
        weights=parsed.weights,
        skip_bad_rows=parsed.skip_bad_rows,
        keep_repeats=parsed.keep_repeats,
        merge_repeats=parsed.merge_repeats,
        omit_hidden_rows=parsed.omit_hidden_rows,
        omit_zero_prices=parsed.omit_zero_prices,
        heading_categories=parsed.heading_categories,
        heading_names=parsed.heading_names,
        all_cells=parsed.all_cells,
        ignore_tax=parsed.ignore_tax,
        update_options=parsed.update_options,
        signed_stock=parsed.signed_stock,
        create_products=parsed.create_products,
        add_again=parsed.add_again,
        same_delivery=parsed.same_delivery,
        content_from_options=parsed.content_from_options,
    )
    # With several sheets, each has its own --columns. Otherwise the last --columns
    # counts, as with any repeated option.
    columns = parsed.columns if len(parsed.sheet) > 1 else parsed.columns[-1:]
    try:
        return with_layout(
            options,
            parsed.sheet,
            parsed.header_row,
            columns,
            parsed.encoding,
            parsed.omit_rows,
            parsed.correct,
        )
    except UnreadableFile as error:
        name, _, reason = str(error).partition(":")
        raise ToolError(f"--{name.replace('_', '-')}:{reason}") from None


async def _import(parsed: Namespace, upload: CatalogueUpload) -> list[str]:
    report, count, is_first, revision = await upload.import_file(
        str(parsed.file), replace=parsed.replace, dry_run=parsed.dry_run
    )
    _raise_errors(report)
    items = "1 item" if count == 1 else f"{count} items"
    at_revision = f"; the inventory is at revision {revision}" if revision else ""
    lines = [
        f"{parsed.file} can be imported: {items}"
        if parsed.dry_run
        else f"imported {items} from {parsed.file}{at_revision}"
    ]
    if is_first:
        lines.append("the first catalogue replaces the demo items")
    return [*lines, *format_report(report)]


def export_catalogue(parsed: Namespace, configuration: Configuration) -> None:
    """Write the catalogue as a CSV file that can be imported again.

    :param parsed: the parsed command line.
    :raises ToolError: if the catalogue cannot be fetched or written.
    """

    async def download(client: OperatorClient) -> None:
        locale = await client.send(GET_SHOP().decoded_as(_Locale))
        export = CsvExport(
            locale.decimals,
            parsed.separator,
            parsed.decimal,
            for_editing=parsed.for_editing,
            shop_id=(await client.send(GET_SHOP_ID())).id,
            timezone=locale.timezone,
        )
        after, count = None, 0
        while True:
            client.check_interrupt()
            page = await client.send(list_items_after(after))
            output.write(export.format(page))
            output.flush()
            after, count = page.next, count + len(page.items)
            if after is None:
                return
            if parsed.file is not None:
                show(f"exporting: {count} items")

    try:
        with _output(parsed.file) as output:
            run_as_operator(configuration, parsed.url, parsed.password_file, download)
    except BrokenPipeError:
        raise
    except OSError as error:
        is_about_file = parsed.file is not None and error.strerror
        raise ToolError(
            f"{parsed.file}: {error.strerror}" if is_about_file else str(error)
        ) from None
    except ApiError as error:
        raise ToolError(str(error)) from None
    if parsed.file is not None and parsed.file.suffix.lower() in _WORKBOOK_SUFFIXES:
        warn(
            f"{parsed.file} is a CSV file, not a workbook. Rename it to"
            f" {parsed.file.with_suffix('.csv')}, so that spreadsheet programs open it."
        )


@contextmanager
def _output(path: Path | None) -> Iterator[IO[bytes]]:
    """Open an export's destination. A regular file is only replaced on success."""
    if path is None:
        yield sys.stdout.buffer
    elif path.exists() and not path.is_file():
        with path.open("wb") as device:
            yield device
    else:
        target = path.resolve()
        partial = target.with_name(f".{urandom(4).hex()}.partial")
        try:
            with partial.open("xb") as file:
                if target.exists():
                    shutil.copymode(target, partial)
                yield file
            partial.replace(target)
        finally:
            partial.unlink(missing_ok=True)
