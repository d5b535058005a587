"""Reads Excel and LibreOffice workbooks as rows of cells."""

from __future__ import annotations

import datetime
import io
import re
import struct
import zipfile
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from decimal import Decimal
from functools import cached_property
from typing import IO, Any, Final, NamedTuple

import python_calamine

from cartnet.importer.rows.appearance import (
    NumberFormats,
    hidden_xls_rows,
    hidden_xlsx_rows,
    read_comments,
    struck_xls_rows,
    struck_xlsx_rows,
    uncalculated_xlsx_cells,
    xls_number_formats,
    xls_shows_three_decimals,
    xlsx_number_formats,
    xlsx_shows_three_decimals,
)
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_position
from cartnet.importer.rows.ods_layout import OdsLayout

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

_CELL_REFERENCE: Final = re.compile(
    rb'<c [^<>]*\br="([A-Z]{1,3})([0-9]{1,7})"[^<>]*(?<!/)>'
)
"""Matches the reference of a cell that has content, and not just formatting."""
_FLOAT_FORMAT: Final = ".15g"
"""Excel shows 15 significant digits, but stores 8.59 as 8.5899999999999999."""

NO_RESULT: Final = "#UNCALCULATED!"
"""The error that stands for a formula without a result, which would read as empty."""

_MIB: Final = 1024**2

_DAMAGED: Final = (
    *(zipfile.BadZipFile, zlib.error, EOFError, OSError, ValueError),
    *(RuntimeError, NotImplementedError, struct.error),
)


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
        if data.startswith(_ZIP):
            _check_size(data)
        with _explained_errors():
            self._workbook = python_calamine.load_workbook(io.BytesIO(data))
        self._data = data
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
        uncalculated = uncalculated_xlsx_cells(self._data, name) if with_errors else {}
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
            ranges = self._ods.merged_ranges(name)
        merged: MergedCells = defaultdict(list)
        for (top, left), (bottom, right) in ranges:
            merged[top + 1].append(MergedCell(range(left, right + 1), bottom + 1))
        return merged

    def hidden_rows(self, name: str) -> frozenset[int] | None:
        """Return the numbers of a sheet's hidden rows, or None if they are unknown."""
        if self._data.startswith(_OLE):
            return self._hidden_xls_rows.get(name)
        return hidden_xlsx_rows(self._data, name).union(self._ods.hidden_rows(name))

    def struck_rows(self, name: str, columns: Sequence[int]) -> frozenset[int]:
        """Return a sheet's rows with struck-out text in any of ``columns``."""
        if self._data.startswith(_OLE):
            return struck_xls_rows(self._data, name, columns)
        in_ods = self._ods.struck_rows(name, columns)
        return struck_xlsx_rows(self._data, name, columns).union(in_ods)

    def number_formats(self, name: str, having: str = "") -> NumberFormats:
        if self._data.startswith(_OLE):
            return xls_number_formats(self._data, name, having)
        in_xlsx = xlsx_number_formats(self._data, name, having)
        return in_xlsx or self._ods.number_formats(name, having)

    def shows_three_decimals(self, name: str, column: int) -> bool:
        """Return whether a column of an Excel sheet shows 1.25 as 1.250."""
        if self._data.startswith(_OLE):
            return xls_shows_three_decimals(self._data, name, column)
        return xlsx_shows_three_decimals(self._data, name, column)

    @cached_property
    def comments(self) -> list[str]:
        return read_comments(self._data)

    @cached_property
    def _ods(self) -> OdsLayout:
        return OdsLayout(self._data, IMPORT_WORKBOOK_ROWS_MAX)

    @cached_property
    def _hidden_xls_rows(self) -> dict[str, frozenset[int]]:
        return hidden_xls_rows(self._data)

    def _sheet(self, name: str) -> python_calamine.CalamineSheet:
        if self._loaded is None or self._loaded.name != name:
            self._loaded = None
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


def _check_size(data: bytes) -> None:
    """Reject a workbook that would need far more memory than its file size.

    A sheet needs memory for the whole rectangle that its cells span. One stray cell in
    the bottom right corner makes that 17 billion cells.

    This check gives the usual accidents a precise message. It does not find every such
    file, so callers also limit the memory of the process that reads.
    """
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as parts:
            if sum(part.file_size for part in parts.infolist()) > (
                IMPORT_UNZIPPED_BYTES_MAX
            ):
                raise UnreadableFile(
                    "the workbook is larger than "
                    f"{IMPORT_UNZIPPED_BYTES_MAX // _MIB} MiB when uncompressed"
                )
            for name in parts.namelist():
                if name.startswith("xl/worksheets/") and name.endswith(".xml"):
                    _check_span(parts.read(name))
    except _DAMAGED:
        raise UnreadableFile("the workbook is damaged: save it again") from None


def _check_span(sheet: bytes) -> None:
    rows, column = 0, b""
    for reference in _CELL_REFERENCE.finditer(sheet):
        rows = max(rows, int(reference[2]))
        if (len(reference[1]), reference[1]) > (len(column), column):
            column = reference[1]
    _check_cells(rows, 1 + (column_position(column.decode()) or 0))


def _check_cells(rows: int, columns: int) -> None:
    if rows * columns > IMPORT_WORKBOOK_CELLS_MAX:
        raise UnreadableFile(
            f"a sheet spans {rows} rows and {columns} columns: delete any "
            "stray cells far from the table, or save the table as CSV"
        )
