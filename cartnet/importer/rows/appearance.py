"""Finds what Calamine ignores in .xls files, such as hidden rows and formats."""

from __future__ import annotations

import io
import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Final

THREE_DECIMALS: Final = re.compile(r"0\.000(?![0#%])")
"""Matches a number format that shows 1.25 as 1.250."""

NumberFormats = dict[tuple[int, int], str]
"""Maps a row's number and a column's position to a format such as ``0.00%``."""


def hidden_xls_rows(data: bytes) -> dict[str, frozenset[int]]:
    """Return the hidden rows of each sheet, as far as xlrd can read the file."""
    sheets = {}
    # xlrd raises all kinds of errors for odd files that Calamine can still read.
    with suppress(Exception), _open_xls(data) as book:
        for name in book.sheet_names():
            rows = book.sheet_by_name(name).rowinfo_map
            sheets[name] = frozenset(at + 1 for at in rows if rows[at].hidden)
            book.unload_sheet(name)
    return sheets


def xls_shows_three_decimals(data: bytes, sheet: str, column: int) -> bool:
    """Return whether a column has a number in a format such as 0.000."""
    with suppress(Exception), _open_xls(data) as book:
        styles = {
            row[column].xf_index
            for row in book.sheet_by_name(sheet).get_rows()
            if column < len(row) and isinstance(row[column].value, float)
        }
        formats = (book.format_map[book.xf_list[at].format_key] for at in styles)
        return any(THREE_DECIMALS.search(each.format_str) for each in formats)
    return False


def xls_number_formats(data: bytes, sheet: str, having: str = "") -> NumberFormats:
    with suppress(Exception), _open_xls(data) as book:
        codes = [book.format_map[each.format_key].format_str for each in book.xf_list]
        return {
            (number, at): codes[cell.xf_index]
            for number, row in enumerate(book.sheet_by_name(sheet).get_rows(), 1)
            for at, cell in enumerate(row)
            if isinstance(cell.value, float) and having in codes[cell.xf_index]
        }
    return {}


def xls_comments(data: bytes) -> list[str]:
    """Return the texts of a whole workbook's comments."""
    with suppress(Exception), _open_xls(data) as book:
        return [n.text for sheet in book.sheets() for n in sheet.cell_note_map.values()]
    return []


def struck_xls_rows(data: bytes, sheet: str, columns: Sequence[int]) -> frozenset[int]:
    """Return the numbers of the rows with struck-out text in any of ``columns``."""
    with suppress(Exception), _open_xls(data) as book:
        fonts = [book.font_list[each.font_index] for each in book.xf_list]
        if any(font.struck_out for font in fonts):
            return frozenset(
                number
                for number, row in enumerate(book.sheet_by_name(sheet).get_rows(), 1)
                for at in columns
                if at < len(row) and fonts[row[at].xf_index].struck_out
            )
    return frozenset()


def _open_xls(data: bytes) -> Any:
    import xlrd

    return xlrd.open_workbook(
        file_contents=data,
        logfile=io.StringIO(),
        formatting_info=True,
        on_demand=True,
        ragged_rows=True,
        ignore_workbook_corruption=True,
    )
