"""Writes CSV files that open correctly in a spreadsheet program.

Excel, LibreOffice and Numbers detect UTF-8 by its byte order mark and guess the type of
each cell. Text that users entered is therefore escaped if it looks like a formula, a
number or a date. Every cell is quoted, because a program may split rows at other
characters besides the file's separator.
"""

import csv
import io
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.importer.rows.text import escape_cell as escape_text

CSV_TYPE: Final = "text/csv; charset=utf-8"

SEPARATORS: Final = (",", ";", "\t")
DECIMALS: Final = (".", ",")

FORMAT_PARAMETERS: Final = ("separator", "decimal")
"""The query parameters that :func:`pop_csv_format` reads."""

_ERROR_ROW: Final = b'"ERROR: This file is incomplete. Download it again."\r\n'
_BYTE_ORDER_MARK: Final = "\ufeff"


@dataclass(frozen=True)
class CsvFormat:
    """The CSV conventions of the user's spreadsheet program.

    :ivar separator: the cell separator: a comma, a semicolon or a tab.
    :ivar decimal: the decimal mark: a point or a comma.
    """

    separator: str
    decimal: str

    def encode(
        self, rows: Iterable[Sequence[str]], header: Sequence[str] | None = None
    ) -> bytes:
        """Encode rows as CSV. Pass ``header`` only with the first rows of a file."""
        text = io.StringIO()
        writer = csv.writer(
            text, delimiter=self.separator, lineterminator="\r\n", quoting=csv.QUOTE_ALL
        )
        if header is not None:
            text.write(_BYTE_ORDER_MARK)
            writer.writerow(header)
        for row in rows:  # `writerows` would hold the GIL until the last row.
            writer.writerow(row)
        return text.getvalue().encode()


class CsvFailureEnding:
    """Ends an aborted file with an error row, and a quotation mark that is left open.

    People see the row, and strict readers refuse the quotation mark.
    """

    def __init__(self) -> None:
        self._quotes = 0
        self._last = b"\n"

    def follow(self, data: bytes) -> None:
        """Take note of the next bytes that are sent, which may end inside a cell."""
        self._quotes += data.count(b'"')
        self._last = data[-1:]

    def encode(self) -> bytes:
        """Return the ending for the bytes that were sent so far."""
        if self._quotes % 2:
            rest_of_row = b'"\r\n'
        else:
            rest_of_row = {b"\n": b"", b"\r": b"\n"}.get(self._last, b"\r\n")
        return rest_of_row + _ERROR_ROW + b'"'


def pop_csv_format(query: dict[str, str]) -> CsvFormat:
    """Remove the format's parameters from a query, and return that format."""
    return CsvFormat(
        require_one_of("separator", query.pop("separator", ","), SEPARATORS),
        require_one_of("decimal", query.pop("decimal", "."), DECIMALS),
    )


def require_one_of(name: str, value: str, choices: tuple[str, ...]) -> str:
    """Return a query parameter's value, after checking that it is a valid choice."""
    if value not in choices:
        expected = " or ".join(quote_value(each) for each in choices)
        raise ApiError(
            "bad_request", f"{name} must be {expected}, not {quote_value(value)}"
        )
    return value


def parse_flag(query: Mapping[str, str], name: str) -> bool:
    """Return a query parameter that is ``true`` or, by default, ``false``."""
    return require_one_of(name, query.get(name, "false"), ("true", "false")) == "true"


def escape_cell(value: str | None) -> str:
    """Escape user input so that a spreadsheet treats it as text."""
    return escape_text((value or "").replace("\r\n", "\n"))
