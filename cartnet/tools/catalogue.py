"""``cartnet import-catalog`` and ``cartnet export-catalog``."""

from __future__ import annotations

from functools import partial
from os import urandom  # noqa: TID251 (commands use the real system)
from typing import TYPE_CHECKING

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
from cartnet.tools.catalogue_upload import Import, PriceUnit, items_of, price_unit_of
from cartnet.tools.operator_client import UPGRADING, Asking, Shop, ask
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
        self._reading: ParsedFile | None = None
        self._decimals = 0
        try:
            self._wishes = ImportOptions(
                parse_column_map(columns) if columns else {}, stock, prices
            )
            with path.open("rb") as file:
                self._data = file.read(IMPORT_FILE_BYTES_MAX + 1)
        except UnreadableFile as refused:
            raise ToolError(f"--{refused}") from None
        except OSError as error:
            raise ToolError(f"{path}: {error.strerror or error}") from None

    def read(self, unit: PriceUnit) -> None:
        """Parse the file for a shop with the given currency.

        :raises ToolError: if the file has errors.
        """
        try:
            self._reading = read_catalogue(
                self._data, self._wishes, unit.decimals, unit.currency
            )
        except UnreadableFile as refused:
            raise ToolError(f"{self._path}: {refused}") from None
        self._decimals = unit.decimals
        self._raise_errors(self._reading)

    def plan(
        self, known: Iterable[DescribedItem], unit: Callable[[], PriceUnit]
    ) -> ImportPlan:
        """Compare the file with the shop's current items, and return the changes.

        :param unit: fetches the shop's currency. Called only if the file is not yet
            parsed.
        :raises ToolError: if the file has errors.
        """
        if self._reading is None:
            self.read(unit())
        assert self._reading is not None, "it has been read"
        planned = plan_import(self._reading, known, self._stock, self._decimals)
        self._raise_errors(self._reading)
        return planned

    def _raise_errors(self, reading: ParsedFile) -> None:
        """Raise a ToolError that lists the file's errors, if it has any."""
        errors = reading.errors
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
        # Report errors in the file before connecting to the shop.
        file.read(PriceUnit(configuration.shop.decimals, configuration.shop.currency))
    run_id = urandom(8).hex()

    def job(asking: Asking) -> list[str]:
        run = Import(asking, file.plan, run_id, progress)
        outcome = run.run(replace=parsed.replace, check=parsed.dry_run)
        assert run.planned is not None, "it has been held against the catalogue"
        report = run.planned.report(
            str(parsed.file), outcome, imported=not parsed.dry_run
        )
        count = len(run.planned.items)
        items = "1 item" if count == 1 else f"{count} items"
        lines = [
            f"{parsed.file} can be imported: {items}"
            if parsed.dry_run
            else f"imported {items} from {parsed.file}; the inventory is at revision"
            f" {run.revision}"
        ]
        if outcome is None:
            lines.append(
                "one by one, and no more than names, prices and stocks: the inventory"
                f" is {UPGRADING}"
            )
        elif run.planned.is_first:
            lines.append("the demo's items go with the first catalogue")
        return [*lines, *format_report(report)]

    return ask(configuration, parsed.url, parsed.password_file, job)


def export_catalogue(parsed: Namespace, configuration: Configuration) -> bytes:
    """Return the catalogue as a CSV file that can be imported again.

    :param parsed: the parsed command line.
    :raises ToolError: if the catalogue cannot be fetched.
    """

    def job(asking: Asking, shop: Shop) -> bytes:
        items, _ = items_of(asking, shop)
        decimals = configuration.shop.decimals
        if parsed.url is not None or decimals is None:
            decimals = price_unit_of(asking, shop).decimals
        return export_csv(items, decimals, parsed.separator, parsed.decimal)

    def run(asking: Asking) -> bytes:
        return asking.run(partial(job, asking))

    try:
        return ask(configuration, parsed.url, parsed.password_file, run)
    except ApiError as refused:
        raise ToolError(refused.message) from None
    except OSError as error:
        raise ToolError(str(error)) from None
