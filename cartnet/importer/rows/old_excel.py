"""Reads the files of Excel 2 to 4, which old ERP programs still write.

They are bare BIFF streams, which Calamine cannot read, and often name no code page.
xlrd allows them 16,384 rows and 256 columns, which is within the limits for a sheet.
"""

import codecs
import io
from collections.abc import Iterator
from contextlib import suppress
from decimal import Decimal
from typing import Any, Final

lazy import xlrd
lazy from xlrd import biffh, xldate
lazy from xlrd.biffh import encoding_from_codepage

from cartnet.importer.rows.encodings import (
    choose_encoding,
    display_name,
)
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import quoted
from cartnet.importer.rows.workbooks import (
    check_sheet_count,
    to_cell,
)

_RAW: Final = "latin-1"
"""The codec that xlrd is given. It keeps every byte, so text can be decoded later."""


class OldWorkbook:
    """An open Excel 2 to 4 file.

    It raises :class:`UnreadableFile` if it is damaged or does not fit its encoding.

    :param chosen: the codec that the user has chosen, which overrides the file's own.
    :param code_page: the codec to use if the file has none either.
    """

    def __init__(self, data: bytes, chosen: str | None, code_page: str) -> None:
        self._book = book = _open(data)
        check_sheet_count(book.nsheets)
        self.encoding, self.encoding_doubt = choose_encoding(
            io.BytesIO(_all_text(book)), chosen or _declared_encoding(book), code_page
        )
        self._sheets = {self._decode(each.name): each for each in book.sheets()}

    def sheet_names(self) -> list[str]:
        """Return the names of the sheets that have content."""
        return [name for name, sheet in self._sheets.items() if sheet.nrows]

    def rows(
        self, name: str, with_errors: bool
    ) -> Iterator[tuple[int, list[str | Decimal]]]:
        """Yield a sheet's rows from column A, with their numbers counting from 1."""
        sheet = self._sheets[name]
        for number, row in enumerate(sheet.get_rows(), 1):
            cells = [to_cell(self._value(cell, with_errors)) for cell in row]
            yield number, [*cells, *[""] * (sheet.ncols - len(row))]

    def _value(self, cell: Any, with_errors: bool) -> object:
        # Do not test ctype here: xlrd marks a number as text if its format is missing.
        if isinstance(cell.value, str):
            return self._decode(cell.value)
        if cell.ctype == biffh.XL_CELL_ERROR:
            error = biffh.error_text_from_code.get(cell.value, "#N/A")
            return error if with_errors else ""
        if cell.ctype == biffh.XL_CELL_BOOLEAN:
            return bool(cell.value)
        if cell.ctype == biffh.XL_CELL_DATE:
            with suppress(OverflowError, ValueError):
                moment = xldate.xldate_as_datetime(cell.value, self._book.datemode)
                if 0 <= cell.value < 1:
                    return moment.time()
                return moment if cell.value % 1 else moment.date()
        return cell.value

    def _decode(self, text: str) -> str:
        raw = _bytes(text)
        try:
            return raw.decode(self.encoding)
        except UnicodeDecodeError:
            raise UnreadableFile(
                f"the file was read as {display_name(self.encoding)}, but"
                f" {quoted(raw.decode('ascii', 'replace'))} is not valid in that"
                " encoding: choose another, or save the file as .xlsx"
            ) from None


def _open(data: bytes) -> Any:
    try:
        return xlrd.open_workbook(
            file_contents=data,
            logfile=io.StringIO(),
            encoding_override=_RAW,
            ragged_rows=True,
        )
    except MemoryError:
        raise
    except Exception:  # xlrd raises all kinds of errors for a damaged file.
        raise UnreadableFile(
            "the file is in an old Excel format, and is damaged, password-protected or"
            " longer than 16384 rows: export it again, or save it as .xlsx or CSV"
        ) from None


def _declared_encoding(book: Any) -> str | None:
    """Return the codec for the file's code page, if it names a usable one."""
    name = encoding_from_codepage.get(book.codepage, f"cp{book.codepage}")
    try:
        codec = codecs.lookup(name).name
    except LookupError:
        return None
    # These files cannot hold UTF-16, and ASCII says nothing about accented letters.
    return None if codec in ("ascii", "utf-16-le") else codec


def _all_text(book: Any) -> bytes:
    """Return the undecoded sheet names and text cells, one on each line."""
    texts = book.sheet_names()
    for sheet in book.sheets():
        for at in range(sheet.nrows):
            texts += (v for v in sheet.row_values(at) if v and isinstance(v, str))
    return _bytes("\n".join(texts))


def _bytes(text: str) -> bytes:
    return text.encode(_RAW).replace(b"\0", b"")
