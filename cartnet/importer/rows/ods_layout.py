"""Finds what Calamine ignores in an .ods file, such as hidden rows and merged cells."""

import re
from functools import cached_property
from typing import Final

from cartnet.base.limits import IMPORT_COLUMNS_MAX
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheet_layout import SheetLayout
from cartnet.importer.rows.workbook_parts import (
    DAMAGED,
    WorkbookParts,
    local_name,
    local_names,
)

ODS_CONTENT: Final = "content.xml"

_NAMED_STYLES: Final = "styles.xml"
_CELLS: Final = ("table-cell", "covered-table-cell")
_COMMENTS: Final = ("annotation", "text-box", "custom-shape")
_SPACES: Final = ("p", "s", "tab", "line-break")
_METADATA: Final = ("creator", "creator-initials", "date", "date-string")
_STRIKES: Final = ("text-line-through-style", "text-line-through-type")
_DEFAULT_STYLE: Final = "table:default-cell-style-name"

_EXPONENT_OR_QUOTE: Final = re.compile(r'(?<=\d)E[-+]\d|"')


class OdsLayout:
    """The layout of the sheets in an .ods file. It parses them all at the first use."""

    def __init__(self, parts: WorkbookParts, rows_max: int) -> None:
        self._parts = parts
        self._rows_max = rows_max

    def sheet(self, name: str) -> SheetLayout:
        if name not in self._content.sheets:
            raise UnreadableFile(DAMAGED)
        return self._content.sheets[name]

    def comments(self) -> list[str]:
        """Return the texts of the whole workbook's comments and text boxes."""
        return self._content.comments

    @cached_property
    def _content(self) -> _ContentReader:
        reader = _ContentReader(self._rows_max)
        for path in (_NAMED_STYLES, ODS_CONTENT):
            if path in self._parts.paths:
                self._parts.parse(path, reader.start, reader.add_text, reader.end)
        return reader


class _ContentReader:
    """Builds the sheets' layouts from a parser's events.

    One element can stand for a range of equal rows or columns. The attributes of
    tables keep their prefixes, which saves time: Calamine accepts no others.
    """

    def __init__(self, rows_max: int) -> None:
        self.sheets: dict[str | None, SheetLayout] = {}
        self.comments: list[str] = []
        self._rows_max = rows_max
        self._style = ""
        self._struck_styles: set[str] = set()
        self._sheet = SheetLayout()
        self._column_styles: list[str] = []
        self._rows, self._columns = range(1, 1), range(0)
        self._cell: dict[str, str] = {}
        self._is_struck = False
        # The pieces of the cell's text, and then those of each comment that is open.
        self._texts: list[list[str]] = [[]]
        self._is_metadata = False

    def start(self, name: str, attributes: dict[str, str]) -> None:
        name = local_name(name)
        if name in _SPACES:
            self._texts[-1].append(" ")
        elif name in _COMMENTS:
            self._texts.append([])
        elif len(self._texts) > 1:  # A comment also names its author and its date.
            self._is_metadata = name in _METADATA
        elif name in _CELLS:
            self._start_cell(attributes)
        elif name == "span":
            span = local_names(attributes)
            self._is_struck |= span.get("style-name") in self._struck_styles
        elif name == "table-row":
            self._start_row(attributes)
        elif name == "table-column":
            first = len(self._column_styles)
            columns = _repeated(attributes, "columns", first, IMPORT_COLUMNS_MAX)
            self._column_styles += [attributes.get(_DEFAULT_STYLE, "")] * len(columns)
        elif name == "table":
            self._sheet = self.sheets[attributes.get("table:name")] = SheetLayout()
            self._rows, self._column_styles = range(1, 1), []
        elif name == "style":
            style = local_names(attributes)
            self._style = style.get("name", "")
            self._mark_style(style.get("parent-style-name") in self._struck_styles)
        elif name == "text-properties" and self._style:
            properties = local_names(attributes)
            if lines := [properties[each] for each in _STRIKES if each in properties]:
                self._mark_style("none" not in lines)

    def add_text(self, text: str) -> None:
        if not self._is_metadata:
            self._texts[-1].append(text)

    def end(self, name: str) -> None:
        name, self._is_metadata = local_name(name), False
        if name in _COMMENTS:
            if text := "".join(self._texts.pop()).strip():
                self.comments.append(text)
        elif name in _CELLS and len(self._texts) == 1:
            self._end_cell()
        elif name == "style":
            self._style = ""

    def _mark_style(self, is_struck: bool) -> None:
        if is_struck:
            self._struck_styles.add(self._style)
        else:
            self._struck_styles.discard(self._style)

    def _start_row(self, row: dict[str, str]) -> None:
        self._rows = _repeated(row, "rows", self._rows.stop, self._rows_max + 1)
        self._columns = range(0)
        if row.get("table:visibility") in ("collapse", "filter"):
            self._sheet.hidden_rows.extend(self._rows)

    def _start_cell(self, cell: dict[str, str]) -> None:
        left = self._columns.stop
        self._columns = _repeated(cell, "columns", left, IMPORT_COLUMNS_MAX)
        self._cell, self._is_struck = cell, False
        self._texts[0].clear()
        height = int(cell.get("table:number-rows-spanned", 1))
        width = int(cell.get("table:number-columns-spanned", 1))
        if height * width > 1:
            top = self._rows.start - 1
            last = top + height - 1, left + width - 1
            self._sheet.merged.append(((top, left), last))

    def _end_cell(self) -> None:
        text = "".join(self._texts[0]).strip()
        if "office:value" in self._cell:
            code = _number_format(self._cell, text)
            for at in self._columns:
                column = self._sheet.columns[at]
                column.formatted_rows.extend(self._rows)
                column.formats += [code] * len(self._rows)
        if text and self._struck_styles:
            for at in self._columns:
                if self._is_struck or self._style_in(at) in self._struck_styles:
                    self._sheet.columns[at].struck_rows.extend(self._rows)

    def _style_in(self, column: int) -> str:
        """Return the name of the current cell's style, in one of its columns."""
        defaults = self._column_styles
        default = defaults[column] if column < len(defaults) else ""
        return self._cell.get("table:style-name", default)


def _repeated(element: dict[str, str], kind: str, start: int, stop_max: int) -> range:
    """Return the rows or columns over which an element is repeated, up to a limit."""
    count = int(element.get(f"table:number-{kind}-repeated", 1))
    return range(start, min(start + count, stop_max))


def _number_format(cell: dict[str, str], text: str) -> str:
    """Return a number's Excel format: ``0%``, or its quoted visible text."""
    if cell.get("office:value-type") == "percentage":
        return "0%"
    return f'"{_EXPONENT_OR_QUOTE.sub("", text) or cell.get("office:currency", "")}"'
