"""``cartnet import-catalog`` and ``cartnet export-catalog``."""

from __future__ import annotations

from os import urandom  # noqa: TID251 (commands use the real system)
from typing import TYPE_CHECKING

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.base.limits import IMPORT_FILE_BYTES_MAX
from cartnet.ops.errors import ToolError
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.headers import parse_column_map
from cartnet.shop.catalogue.spreadsheets.import_plan import ImportPlan, plan_import
from cartnet.shop.catalogue.spreadsheets.reader import ImportOptions, ParsedFile
from cartnet.shop.catalogue.spreadsheets.report import format_report
from cartnet.shop.catalogue.spreadsheets.text import printable
from cartnet.shop.catalogue.spreadsheets.writer import export_csv
from cartnet.tools.catalogue_upload import (
    UPGRADING_MESSAGE,
    CatalogueUpload,
    UploadResult,
    fetch_currency,
    fetch_items,
    probe_currency,
)
from cartnet.tools.operator_client import OperatorClient, run_as_operator
from cartnet.web.files.workbook_process import read_catalogue

if TYPE_CHECKING:
    from argparse import Namespace
    from collections.abc import Callable, Iterable
    from pathlib import Path

    from cartnet.config.configuration import Configuration
    from cartnet.shop.catalogue.results import DescribedItem
    from cartnet.shop.catalogue.spreadsheets.money import IntegerUnit


class CatalogueFile:
    """A catalogue file to import, with the options that control how it is read."""

    def __init__(
        self,
        path: Path,
        columns: str | None,
        stock: int | None,
        prices: IntegerUnit | None,
    ) -> None:
        """Load the file's bytes.

        :raises ToolError: if the file cannot be read or ``columns`` is invalid.
        """
        self._path = path
        self._stock = stock
        self._contents: ParsedFile | None = None
        self._currency: Currency | None = None
        try:
            self._options = ImportOptions(
                parse_column_map(columns) if columns else {}, stock, prices
            )
            with path.open("rb") as file:
                self._data = file.read(IMPORT_FILE_BYTES_MAX + 1)
        except UnreadableFile as error:
            raise ToolError(f"--{error}") from None
        except OSError as error:
            raise ToolError(f"{path}: {error.strerror or error}") from None

    def parse(self, currency: Currency) -> None:
        """Parse the file for a shop with the given currency, unless that is done.

        :raises ToolError: if the file has errors.
        """
        if currency == self._currency:
            return
        try:
            self._contents = read_catalogue(
                self._data, self._options, currency.decimals, currency.code
            )
        except UnreadableFile as error:
            raise ToolError(f"{self._path}: {error}") from None
        self._raise_errors(self._contents)
        self._currency = currency

    def plan(self, items: Iterable[DescribedItem]) -> ImportPlan:
        """Compare the parsed file with the shop's current items.

        :raises ToolError: if the comparison finds errors in the file.
        """
        assert self._contents is not None, "parse() must be called first"
        assert self._currency is not None
        plan = plan_import(self._contents, items, self._stock, self._currency.decimals)
        self._raise_errors(self._contents)
        return plan

    def _raise_errors(self, contents: ParsedFile) -> None:
        """Raise a ToolError that lists the file's errors, if it has any."""
        errors = contents.errors
        if not errors.count:
            return
        lines = [
            f"row {each.row}{f', {each.column}' if each.column else ''}: {each.reason}"
            for each in errors.first
        ]
        if errors.count > len(lines):
            lines.append(f"and {errors.count - len(lines)} more")
        lines.append("nothing was imported")
        raise ToolError("\n".join(f"{self._path}: {printable(each)}" for each in lines))


def import_catalogue(
    parsed: Namespace, configuration: Configuration, progress: Callable[[str], object]
) -> list[str]:
    """Import a catalogue file, and return the lines of the report.

    :param parsed: the parsed command line.
    :param progress: called with progress messages.
    :raises ToolError: if the import fails.
    """
    file = CatalogueFile(parsed.file, parsed.columns, parsed.stock, parsed.prices)
    if parsed.url is None and configuration.shop.decimals is not None:
        # Report errors in the file without waiting for the shop, unless they may come
        # from a currency that the saved settings have replaced.
        configured = Currency(configuration.shop.currency, configuration.shop.decimals)
        try:
            file.parse(configured)
        except ToolError:
            if probe_currency(configuration) in (None, configured):
                raise

    def upload(client: OperatorClient) -> UploadResult:
        def make_plan(items: list[DescribedItem]) -> ImportPlan:
            file.parse(fetch_currency(client))
            return file.plan(items)

        return CatalogueUpload(client, urandom(8).hex(), progress).run(
            make_plan, replace=parsed.replace, dry_run=parsed.dry_run
        )

    plan, imported, revision = run_as_operator(
        configuration, parsed.url, parsed.password_file, upload
    )
    items = "1 item" if len(plan.items) == 1 else f"{len(plan.items)} items"
    lines = [
        f"{parsed.file} can be imported: {items}"
        if parsed.dry_run
        else f"imported {items} from {parsed.file}; the inventory is at revision"
        f" {revision}"
    ]
    if imported is None:
        lines.append(
            f"{UPGRADING_MESSAGE}, so items are imported one by one, with only their"
            " names, prices and stocks"
        )
    elif plan.is_first:
        lines.append("the first catalogue replaces the demo items")
    report = plan.report(str(parsed.file), imported, imported=not parsed.dry_run)
    return [*lines, *format_report(report)]


def export_catalogue(parsed: Namespace, configuration: Configuration) -> bytes:
    """Return the catalogue as a CSV file that can be imported again.

    :param parsed: the parsed command line.
    :raises ToolError: if the catalogue cannot be fetched.
    """

    def download(client: OperatorClient) -> bytes:
        items, _ = fetch_items(client)
        decimals = fetch_currency(client).decimals
        return export_csv(items, decimals, parsed.separator, parsed.decimal)

    try:
        return run_as_operator(
            configuration, parsed.url, parsed.password_file, download
        )
    except (ApiError, OSError) as error:
        raise ToolError(str(error)) from None
