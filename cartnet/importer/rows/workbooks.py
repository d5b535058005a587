"""Reads Excel and LibreOffice workbooks as rows of cells."""

import datetime
import io
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from decimal import Decimal
from typing import IO, Any, Final, NamedTuple

import python_calamine

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.ods_layout import ODS_CONTENT, OdsLayout
from cartnet.importer.rows.workbook_parts import WorkbookParts
from cartnet.importer.rows.xls_layout import XlsLayout
from cartnet.importer.rows.xlsx_layout import XlsxLayout, find_workbook

IMPORT_WORKBOOK_BYTES_MAX: Final = 16 * 1024 * 1024
"""The largest workbook. Unlike a CSV file, a workbook is read into memory."""

IMPORT_WORKBOOK_ROWS_MAX: Final = 100_000
"""The most rows in a sheet of a workbook."""

IMPORT_UNZIPPED_BYTES_MAX: Final = 128 * 1024 * 1024
"""The largest uncompressed size of a workbook."""

IMPORT_WORKBOOK_CELLS_MAX: Final = 5_000_000
"""The most cells, including empty ones, that a workbook's sheets may span."""

IMPORT_SHEETS_MAX: Final = 200
"""The most sheets in a workbook."""


class MergedCell(NamedTuple):
    """The positions of a merged cell's columns, and the number of its last row."""

    columns: range
    last_row: int


MergedCells = dict[int, list[MergedCell]]
"""Maps a row's number to the merged cells that begin in that row."""

_ZIP: Final = b"PK\x03\x04"
_OLE: Final = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"
_OLD_EXCEL: Final = re.compile(
    rb"\x09[\0\x02\x04][\x04-\x14]\0..\x10\0|\x09\x04\x06\0..\0\x01", re.DOTALL
)
"""Matches the first record of an Excel 2 to 4 sheet, or of an Excel 4 workbook."""

_FLOAT_FORMAT: Final = ".15g"
"""Excel shows 15 significant digits, but stores 8.59 as 8.5899999999999999."""

NO_RESULT: Final = "#UNCALCULATED!"
"""The error that stands for a formula without a result, which would read as empty."""

_MIB: Final = 1024**2


def is_workbook(file: IO[bytes]) -> bool:
    """Return whether a file starts like a ZIP or OLE container, or Excel 2 to 4."""
    file.seek(0)
    return file.read(len(_OLE)).startswith((_ZIP, _OLE)) or is_old_excel(file)


def is_old_excel(file: IO[bytes]) -> bool:
    """Return whether a file starts like those of Excel 2 to 4."""
    file.seek(0)
    return _OLD_EXCEL.match(file.read(8)) is not None


def read_workbook_bytes(file: IO[bytes]) -> bytes:
    """Return a whole workbook, or raise :class:`UnreadableFile` if it is too large."""
    file.seek(0)
    data = file.read(IMPORT_WORKBOOK_BYTES_MAX + 1)
    if len(data) > IMPORT_WORKBOOK_BYTES_MAX:
        raise UnreadableFile(
            f"the workbook is larger than {IMPORT_WORKBOOK_BYTES_MAX // _MIB} MiB: "
            "save the table as CSV"
        )
    return data


def check_sheet_count(count: int) -> None:
    """Raise :class:`UnreadableFile` if a workbook has too many sheets."""
    if count > IMPORT_SHEETS_MAX:
        raise UnreadableFile(
            f"a workbook can have at most {IMPORT_SHEETS_MAX} sheets: delete those"
            " that you do not need"
        )


class Workbook:
    """An open workbook, which keeps only the sheet that was used last in memory.

    All methods raise :class:`UnreadableFile` if it is damaged or too large.
    """

    def __init__(self, file: IO[bytes]) -> None:
        data = read_workbook_bytes(file)
        self.layout = _open_layout(data)
        with _explained_errors():
            self._workbook = python_calamine.load_workbook(io.BytesIO(data))
        self._loaded: python_calamine.CalamineSheet | None = None

    def sheets(self) -> Iterator[tuple[str, bool]]:
        """Yield the name of each sheet that has content, and whether it is hidden."""
        sheets = self._workbook.sheets_metadata
        check_sheet_count(len(sheets))
        for each in sheets:
            is_table = each.typ == python_calamine.SheetTypeEnum.WorkSheet
            if is_table and self._sheet(each.name).end is not None:
                yield (
                    each.name,
                    each.visible != python_calamine.SheetVisibleEnum.Visible,
                )

    def rows(self, name: str, with_errors: bool) -> Iterator[tuple[int, list[Any]]]:
        """Yield a sheet's rows from column A, with their numbers counting from 1."""
        sheet = self._sheet(name)
        margin = [""] * (sheet.start[1] if sheet.start else 0)
        rows: Iterator[Sequence[object]] = sheet.iter_rows(
            preserve_errors=with_errors, empty_as_none=False
        )
        uncalculated = defaultdict[int, list[int]](list)
        if with_errors:
            for number, column in self.layout.sheet(name).uncalculated:
                uncalculated[number].append(column)
        for number, row in enumerate(rows, 1):
            if number > IMPORT_WORKBOOK_ROWS_MAX:
                raise UnreadableFile(
                    f"a workbook can have at most {IMPORT_WORKBOOK_ROWS_MAX} rows:"
                    " save the table as CSV"
                )
            cells = [*margin, *map(to_cell, row)]
            if columns := uncalculated.get(number):
                cells = [
                    NO_RESULT if at in columns else c for at, c in enumerate(cells)
                ]
            yield number, cells

    def merged_cells(self, name: str) -> MergedCells:
        """Return a sheet's merged cells."""
        ranges: Iterable[Sequence[tuple[int, int]]]
        try:
            ranges = self._sheet(name).merged_cell_ranges
        except python_calamine.MergedCellsNotSupported:
            ranges = self.layout.sheet(name).merged
        merged: MergedCells = defaultdict(list)
        for (top, left), (bottom, right) in ranges:
            merged[top + 1].append(MergedCell(range(left, right + 1), bottom + 1))
        return merged

    def _sheet(self, name: str) -> python_calamine.CalamineSheet:
        if self._loaded is None or self._loaded.name != name:
            self._loaded = None
            if isinstance(self.layout, XlsxLayout):
                _check_cells(*self.layout.sheet(name).span)
            with _explained_errors():
                sheet = self._load_sheet(name)
            if sheet.end is not None:
                _check_cells(sheet.end[0] + 1, sheet.end[1] + 1)
            self._loaded = sheet
        return self._loaded

    def _load_sheet(self, name: str) -> python_calamine.CalamineSheet:
        try:
            return self._workbook.get_sheet_by_name(name, load_merged_cells=True)
        except python_calamine.MergedCellsNotSupported:
            return self._workbook.get_sheet_by_name(name, load_merged_cells=False)


@contextmanager
def _explained_errors() -> Iterator[None]:
    try:
        yield
    except python_calamine.PasswordError:
        raise UnreadableFile(
            "the workbook is password-protected: save it without a password"
        ) from None
    except python_calamine.CalamineError as error:
        raise UnreadableFile(
            "the file is not a readable Excel or LibreOffice workbook "
            f"({error}); it may be damaged or span too many cells: save the "
            "table as CSV"
        ) from None


def to_cell(value: object) -> str | Decimal:
    """Convert a number to a Decimal, and any other value to text."""
    match value:
        case bool():
            return str(value).lower()
        case int():
            return Decimal(value)
        case float():
            return Decimal(format(value, _FLOAT_FORMAT))
        case datetime.datetime() | datetime.date() | datetime.time():
            return value.isoformat()
        case python_calamine.CellError():
            return value.value
        case _:
            return str(value)


def _open_layout(data: bytes) -> XlsxLayout | OdsLayout | XlsLayout:
    """Return a workbook's layout, and check its uncompressed size."""
    if not data.startswith(_ZIP):
        return XlsLayout(data)
    parts = WorkbookParts(data)
    if parts.unzipped_size > IMPORT_UNZIPPED_BYTES_MAX:
        raise UnreadableFile(
            "the workbook is larger than "
            f"{IMPORT_UNZIPPED_BYTES_MAX // _MIB} MiB when uncompressed"
        )
    if workbook := find_workbook(parts):
        return XlsxLayout(parts, workbook)
    if ODS_CONTENT in parts.paths:
        return OdsLayout(parts, IMPORT_WORKBOOK_ROWS_MAX)
    return XlsLayout(data)


def _check_cells(rows: int, columns: int) -> None:
    """Reject a sheet that would need far more memory than its file size.

    A sheet needs memory for the whole rectangle that its cells span. One stray cell in
    the bottom right corner makes that 17 billion cells.

    This check gives the usual accidents a precise message. It does not find every such
    file, so callers also limit the memory of the process that reads.
    """
    if rows * columns > IMPORT_WORKBOOK_CELLS_MAX:
        raise UnreadableFile(
            f"a sheet spans {rows} rows and {columns} columns: delete any "
            "stray cells far from the table, or save the table as CSV"
        )
