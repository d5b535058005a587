"""Detects a file's format, and reads it as rows of cells."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Final

from cartnet.base.limits import IMPORT_FILE_BYTES_MAX, IMPORT_HEADER_ROWS_MAX
from cartnet.shop.catalogue.spreadsheets.column_names import is_known_title
from cartnet.shop.catalogue.spreadsheets.encodings import decode_text
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.workbooks import is_workbook, read_workbook

IMPORT_ROWS_MAX: Final = 100_000
"""The most rows in a catalogue file."""

IMPORT_COLUMNS_MAX: Final = 1_000
"""The most columns in a catalogue file."""

IMPORT_CELL_CHARACTERS_MAX: Final = 100_000
"""The most characters in one cell of a catalogue file."""


Cell = str | Decimal
"""A cell's value: a Decimal if the file stores it as a number, and otherwise text."""

Row = Sequence[Cell]

SEPARATORS: Final = {",": "commas", ";": "semicolons", "\t": "tabs", "|": "bars"}


@dataclass(frozen=True)
class Sheet:
    """One table: a CSV file, or a sheet of a workbook.

    :ivar format: a description of the format, for the report.
    :ivar encoding: the name of the text encoding, or None for a workbook.
    :ivar rows: each row with its number, counting from 1.
    """

    format: str
    encoding: str | None
    rows: Iterator[tuple[int, Row]]


def read_sheets(data: bytes) -> Iterator[Sheet]:
    """Yield each sheet of a workbook, or the single table of a CSV file.

    :raises UnreadableFile: if the file cannot be read. Iterating over the rows may
        raise it too.
    """
    if len(data) > IMPORT_FILE_BYTES_MAX:
        raise UnreadableFile(
            "the file is too large: expected at most "
            f"{IMPORT_FILE_BYTES_MAX // 1024**2} MiB"
        )
    if not data.strip(b"\0 \r\n\t"):
        raise UnreadableFile("the file is empty")
    if is_workbook(data):
        for name, rows in read_workbook(data):
            yield Sheet(f"workbook, sheet {name}", None, _check_limits(rows))
        return
    text, encoding = decode_text(data)
    if text.lstrip()[:1] == "<":
        raise UnreadableFile(
            "the file is a web page, not a table: save it as CSV or as a workbook"
        )
    first, _, rest = text.partition("\n")
    skipped = 0
    if first.strip().lower().startswith("sep=") and len(first.strip()) <= 5:
        # A first line such as "sep=;" sets the separator, as it does in Excel.
        separator, text, skipped = first.strip("\r\n ")[4:] or "\t", rest, 1
    else:
        separator = _detect_separator(text)
    kind = SEPARATORS.get(separator, repr(separator))
    rows = enumerate(_read_csv(text, separator), 1 + skipped)
    yield Sheet(f"CSV with {kind}", encoding, _check_limits(rows))


def _detect_separator(text: str) -> str:
    """Pick the CSV separator that gives the most known titles, or else most cells."""
    best, best_score = ",", (0, 0)
    head = io.StringIO(text[:IMPORT_CELL_CHARACTERS_MAX], newline="")
    lines = [line for _, line in zip(range(IMPORT_HEADER_ROWS_MAX), head, strict=False)]
    for separator in SEPARATORS:
        for cells in csv.reader(lines, delimiter=separator, skipinitialspace=True):
            score = (sum(map(is_known_title, cells)), len(cells))
            if score > best_score:
                best, best_score = separator, score
    return best


def _read_csv(text: str, separator: str) -> Iterator[list[str]]:
    lines = io.StringIO(text, newline="")
    reader = csv.reader(lines, delimiter=separator, skipinitialspace=True, strict=True)
    number = 0
    while True:
        number += 1
        try:
            cells = next(reader, None)
        except csv.Error as error:
            raise UnreadableFile(f"row {number}: {_explain_csv_error(error)}") from None
        if cells is None:
            return
        yield cells


def _explain_csv_error(error: csv.Error) -> str:
    message = str(error)
    if "unexpected end" in message or "field larger" in message:
        return "a quotation mark opens a cell but is never closed"
    if "expected after" in message:
        return 'a quotation mark inside a quoted cell must be doubled, as in "5"" pipe"'
    return message


def _check_limits(rows: Iterator[tuple[int, Row]]) -> Iterator[tuple[int, Row]]:
    for number, row in rows:
        if number > IMPORT_ROWS_MAX:
            raise UnreadableFile(f"expected at most {IMPORT_ROWS_MAX} rows")
        if len(row) > IMPORT_COLUMNS_MAX:
            raise UnreadableFile(
                f"row {number}: expected at most {IMPORT_COLUMNS_MAX} columns"
            )
        for cell in row:
            if isinstance(cell, str) and len(cell) > IMPORT_CELL_CHARACTERS_MAX:
                raise UnreadableFile(
                    f"row {number}: expected at most {IMPORT_CELL_CHARACTERS_MAX}"
                    " characters in a cell"
                )
        yield number, row
