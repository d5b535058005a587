"""Detects a file's format, and reads it as rows of cells."""

import io
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from decimal import Decimal
from functools import partial
from itertools import chain
from operator import length_hint
from typing import IO, Final, NamedTuple

from cartnet.base.limits import (
    IMPORT_COLUMNS_MAX,
    IMPORT_FILE_BYTES_MAX,
    IMPORT_ROW_CHARACTERS_MAX,
)
from cartnet.importer.rows.code_pages import WESTERN
from cartnet.importer.rows.csv_rows import SEPARATORS, detect_separator, read_csv
from cartnet.importer.rows.encodings import (
    EncodingDoubt,
    choose_encoding,
    decode,
    display_name,
    read_chunks,
)
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.old_excel import OldWorkbook
from cartnet.importer.rows.sheet_layout import NumberFormats, SheetLayout
from cartnet.importer.rows.workbooks import (
    MergedCells,
    Workbook,
    is_old_excel,
    is_workbook,
    read_workbook_bytes,
)
from cartnet.importer.rows.xls_layout import XlsLayout

IMPORT_ROWS_MAX: Final = 5_000_000
"""The most rows in a CSV file, including those that are not items."""

Cell = str | Decimal
"""A cell's value: a Decimal if the file stores it as a number, and otherwise text."""

Row = Sequence[Cell]

FILE_TOO_LARGE: Final = (
    f"the file is too large: expected at most {IMPORT_FILE_BYTES_MAX // 1024**2} MiB"
)

_QUOTED: Final = re.compile(r'"[^"]*"')
_THREE_DECIMALS: Final = re.compile(r"0\.000(?![0#%])")


@dataclass(frozen=True)
class Sheet:
    """One table: a CSV file, an XML document, or a sheet of a workbook.

    :ivar format: a description of the file's format, for the report.
    :ivar encoding: the name of the text encoding, or None for a workbook that is
        newer than Excel 4.
    :ivar name: the name of a workbook's sheet, and otherwise None.
    :ivar layout: returns a workbook's hidden rows and styles.
    :ivar comments: returns the comments and text boxes of the whole workbook.
    :ivar fraction_read: tells how far the rows have been read.
    """

    format: str
    encoding: str | None
    _read: Callable[[], Iterator[tuple[int, Row]]]
    name: str | None = None
    is_xml: bool = False
    is_hidden: bool = False
    encoding_doubt: EncodingDoubt | None = None
    merged_cells: Callable[[], MergedCells] = dict
    layout: Callable[[], SheetLayout] = SheetLayout
    comments: Callable[[], list[str]] = list
    fraction_read: Callable[[], float] = float
    read_with_errors: Callable[[], Iterator[tuple[int, Row]]] | None = None

    def rows(self, *, with_errors: bool = False) -> Iterator[tuple[int, Row]]:
        """Yield each row with its number, counting from 1.

        :param with_errors: whether a workbook's error is a text such as ``#N/A``, as in
            a CSV file. Otherwise its cell is empty.
        :raises UnreadableFile: if a row cannot be read.
        """
        read = self.read_with_errors if with_errors else None
        return _check_limits((read or self._read)())

    def hidden_rows(self) -> frozenset[int]:
        return frozenset(self.layout().hidden_rows)

    def struck_rows(self, columns: Sequence[int]) -> frozenset[int]:
        """Return the rows with struck-out text in any of ``columns``."""
        styled = self.layout().columns
        return frozenset(row for at in columns for row in styled[at].struck_rows)

    def number_formats(self, having: str) -> NumberFormats:
        """Return the number formats that contain the text ``having``."""
        return {
            (row, at): code
            for at, column in self.layout().columns.items()
            for row, code in zip(column.formatted_rows, column.formats, strict=True)
            if having in code
        }

    def shows_three_decimals(self, column: int) -> bool:
        """Return whether a column of an Excel sheet shows 1.25 as 1.250."""
        codes = set(self.layout().columns[column].formats)
        return any(_THREE_DECIMALS.search(_QUOTED.sub("", code)) for code in codes)


class TextFile(NamedTuple):
    """A text file whose encoding has been detected, or chosen by the user.

    :ivar head: the beginning of its text.
    """

    file: IO[bytes]
    head: str
    encoding: str
    encoding_doubt: EncodingDoubt | None


def _reject_xml(_: TextFile) -> Sheet:
    raise UnreadableFile(
        "the file is a web page or an XML document, not a table: save it as CSV or as a"
        " workbook"
    )


def read_sheets(
    file: IO[bytes],
    encoding: str | None = None,
    *,
    code_page: str = WESTERN,
    is_title: Callable[[str], bool] = lambda _: False,
    is_omitted: Callable[[int], bool] = lambda _: False,
    read_xml: Callable[[TextFile], Sheet] = _reject_xml,
) -> Iterator[Sheet]:
    """Yield each sheet of a workbook, or the single table of a text file.

    :param encoding: the codec for text or Excel 2 to 4, if the user has chosen one.
    :param code_page: that codec otherwise, unless the file is Unicode or declares one.
    :param is_title: tells whether a text is a column title that the caller expects.
        That helps to detect the separator of a CSV file.
    :param is_omitted: tells by its number whether the user leaves out a CSV row.
    :param read_xml: makes a table of a file that looks like XML or HTML.
    :raises UnreadableFile: if the file cannot be read.
    """
    size = file.seek(0, io.SEEK_END)
    if size > IMPORT_FILE_BYTES_MAX:
        raise UnreadableFile(FILE_TOO_LARGE)
    if not any(chunk.strip(b"\0 \r\n\t") for chunk in read_chunks(file)):
        raise UnreadableFile("the file is empty")
    if not is_workbook(file):
        text = _open_text(file, encoding, code_page)
        is_xml = text.head.lstrip().startswith("<")
        sheet = read_xml(text) if is_xml else _csv_sheet(text, is_title, is_omitted)
        yield replace(sheet, fraction_read=lambda: file.tell() / size)
        return
    if is_old_excel(file):
        yield from _old_excel_sheets(read_workbook_bytes(file), encoding, code_page)
        return
    workbook = Workbook(file)
    for name, is_hidden in workbook.sheets():
        yield Sheet(
            "workbook",
            None,
            partial(workbook.rows, name, with_errors=False),
            name,
            read_with_errors=partial(workbook.rows, name, with_errors=True),
            is_hidden=is_hidden,
            comments=workbook.layout.comments,
            merged_cells=partial(workbook.merged_cells, name),
            layout=partial(workbook.layout.sheet, name),
        )


def find_encoding_doubt(
    file: IO[bytes], chosen: str | None, code_page: str = WESTERN
) -> EncodingDoubt | None:
    """Return the doubt that a file's sheets have, even if it is no usable table."""
    if not is_workbook(file):
        return choose_encoding(file, chosen, code_page)[1]
    if is_old_excel(file):
        with suppress(UnreadableFile):
            data = read_workbook_bytes(file)
            return OldWorkbook(data, chosen, code_page).encoding_doubt
    return None


def _old_excel_sheets(
    data: bytes, chosen: str | None, code_page: str
) -> Iterator[Sheet]:
    workbook = OldWorkbook(data, chosen, code_page)
    layout = XlsLayout(data, workbook.encoding)
    for name in workbook.sheet_names():
        yield Sheet(
            "workbook",
            display_name(workbook.encoding),
            partial(workbook.rows, name, with_errors=False),
            name,
            read_with_errors=partial(workbook.rows, name, with_errors=True),
            encoding_doubt=workbook.encoding_doubt,
            layout=partial(layout.sheet, name),
        )


def _open_text(file: IO[bytes], chosen: str | None, code_page: str) -> TextFile:
    encoding, doubt = choose_encoding(file, chosen, code_page)
    head = ""
    # A wrong encoding is reported later, when the rows are read.
    with suppress(UnreadableFile):
        head = next(decode(file, encoding))
    return TextFile(file, head, encoding, doubt)


def _csv_sheet(
    text: TextFile, is_title: Callable[[str], bool], is_omitted: Callable[[int], bool]
) -> Sheet:
    first = text.head.partition("\n")[0]
    # A first line such as "sep=;" sets the separator, as it does in Excel.
    is_declared = first.strip().lower().startswith("sep=") and len(first.strip()) <= 5
    if is_declared:
        separator = first.strip("\r\n ")[4:] or "\t"
    else:
        separator = detect_separator(text.head, is_title)

    def read_rows() -> Iterator[tuple[int, Row]]:
        chunks = decode(text.file, text.encoding)
        if is_declared:
            chunks = chain([next(chunks).partition("\n")[2]], chunks)
        rows = read_csv(chunks, separator, lambda row: is_omitted(row + is_declared))
        return enumerate(rows, 1 + is_declared)

    kind = f"CSV with {SEPARATORS.get(separator, repr(separator))}"
    encoding = display_name(text.encoding)
    return Sheet(kind, encoding, read_rows, encoding_doubt=text.encoding_doubt)


def count_lines(file: IO[bytes]) -> int:
    """Count the lines of a text file, which is much faster than parsing it."""
    return 1 + sum(
        chunk.count(b"\n") or chunk.count(b"\r") for chunk in read_chunks(file)
    )


def _check_limits(rows: Iterator[tuple[int, Row]]) -> Iterator[tuple[int, Row]]:
    for number, row in rows:
        if number > IMPORT_ROWS_MAX:
            raise UnreadableFile(f"expected at most {IMPORT_ROWS_MAX} rows")
        if len(row) > IMPORT_COLUMNS_MAX:
            raise UnreadableFile(
                f"row {number}: expected at most {IMPORT_COLUMNS_MAX} columns"
            )
        if sum(map(length_hint, row)) > IMPORT_ROW_CHARACTERS_MAX:
            raise UnreadableFile(
                f"row {number}: expected at most {IMPORT_ROW_CHARACTERS_MAX}"
                " characters in a row"
            )
        yield number, row
