"""Finds what Calamine ignores in an .xls file, such as hidden rows and formats."""

import io
from contextlib import suppress
from functools import cached_property
from typing import Any

lazy import xlrd

from cartnet.importer.rows.sheet_layout import SheetLayout


class XlsLayout:
    """The layout of the sheets in an .xls file. It reads them all at the first use.

    A sheet's layout is unknown if xlrd cannot read it, as in any .xlsb file.

    :param encoding: the codec of an Excel 2 to 4 file.
    """

    def __init__(self, data: bytes, encoding: str | None = None) -> None:
        self._data = data
        self._encoding = encoding

    def sheet(self, name: str) -> SheetLayout:
        sheets, _ = self._content
        return sheets.get(name, SheetLayout(is_known=False))

    def comments(self) -> list[str]:
        """Return the texts of the whole workbook's comments."""
        _, comments = self._content
        return comments

    @cached_property
    def _content(self) -> tuple[dict[str, SheetLayout], list[str]]:
        sheets = {}
        comments: list[str] = []
        # xlrd raises all kinds of errors for odd files that Calamine can still read.
        with suppress(Exception), self._open() as book:
            for name in book.sheet_names():
                sheet = book.sheet_by_name(name)
                sheets[name] = _read_layout(book, sheet)
                comments += (note.text for note in sheet.cell_note_map.values())
                book.unload_sheet(name)
        return sheets, comments

    def _open(self) -> Any:
        return xlrd.open_workbook(
            file_contents=self._data,
            logfile=io.StringIO(),
            encoding_override=self._encoding,
            formatting_info=True,
            on_demand=True,
            ragged_rows=True,
            ignore_workbook_corruption=True,
        )


def _read_layout(book: Any, sheet: Any) -> SheetLayout:
    codes = {key: each.format_str for key, each in book.format_map.items()}
    formats = {xf.xf_index: codes.get(xf.format_key) for xf in book.xf_list}
    struck_fonts = {font.font_index for font in book.font_list if font.struck_out}
    struck = {xf.xf_index for xf in book.xf_list if xf.font_index in struck_fonts}
    layout = SheetLayout()
    layout.hidden_rows.extend(y + 1 for y, r in sheet.rowinfo_map.items() if r.hidden)
    for number, row in enumerate(sheet.get_rows(), 1):
        for at, cell in enumerate(row):
            if cell.xf_index in struck:
                layout.columns[at].struck_rows.append(number)
            if isinstance(cell.value, float) and (code := formats.get(cell.xf_index)):
                layout.columns[at].add_format(number, code)
    for (y, at), runs in sheet.rich_text_runlist_map.items():
        if any(font in struck_fonts for _, font in runs):
            layout.columns[at].struck_rows.append(y + 1)
    return layout
