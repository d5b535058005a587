"""Finds what Calamine ignores in an .xlsx file, such as hidden rows and formats."""

import posixpath
import re
from functools import cache, cached_property
from string import digits
from typing import Final, NamedTuple

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_position
from cartnet.importer.rows.sheet_layout import SheetLayout
from cartnet.importer.rows.workbook_parts import DAMAGED, WorkbookParts, local_name

_PACKAGE_LINKS: Final = "_rels/.rels"
_COMMENT_PART: Final = re.compile(r"(.*/)?(comments|drawings/).*\.xml")
_BUILT_IN_FORMATS: Final = {"9": "0%", "10": "0.00%"}
_TRUE: Final = ("1", "true")


class _Style(NamedTuple):
    number_format: str | None = None
    is_struck: bool = False


_PLAIN: Final = _Style()


def find_workbook(parts: WorkbookParts) -> str | None:
    """Return the path of an .xlsx file's main part, or None for another format."""
    path = "xl/workbook.xml"
    if _PACKAGE_LINKS in parts.paths:
        for link in parts.read_tree(_PACKAGE_LINKS):
            if link.get("Type", "").endswith("/officeDocument"):
                path = _resolve("", link.get("Target", ""))
    return path if path in parts.paths and not path.endswith(".bin") else None


class XlsxLayout:
    """The layout of the sheets in an .xlsx file. It parses each sheet only once.

    :param workbook: the path of the main part.
    """

    def __init__(self, parts: WorkbookParts, workbook: str) -> None:
        self._parts = parts
        self._workbook = workbook
        self._folder = posixpath.dirname(workbook)
        self._sheets: dict[str, SheetLayout] = {}

    def sheet(self, name: str) -> SheetLayout:
        if name not in self._sheets:
            if name not in self._paths:
                raise UnreadableFile(DAMAGED)
            reader = _SheetReader(self._styles, self._struck_strings)
            self._parts.parse(self._paths[name], reader.start, reader.add_text)
            self._sheets[name] = reader.finish()
        return self._sheets[name]

    def comments(self) -> list[str]:
        """Return the texts of the whole workbook's comments and text boxes."""
        return [
            " ".join(element.itertext()).strip()
            for path in filter(_COMMENT_PART.fullmatch, self._parts.paths)
            for element in self._parts.read_tree(path).iter()
            if element.tag in ("comment", "txBody")
        ]

    @cached_property
    def _paths(self) -> dict[str | None, str]:
        """The path of each sheet's part, by the sheet's name."""
        links = f"_rels/{posixpath.basename(self._workbook)}.rels"
        targets = {
            each.get("Id"): _resolve(self._folder, each.get("Target", ""))
            for each in self._parts.read_tree(_resolve(self._folder, links))
        }
        return {
            sheet.get("name"): targets.get(sheet.get("id"), "")
            for sheet in self._parts.read_tree(self._workbook).iter("sheet")
        }

    @cached_property
    def _struck_strings(self) -> set[str]:
        """The indexes of the shared strings of which any part is struck out."""
        path = _resolve(self._folder, "sharedstrings.xml")
        struck: set[str] = set()
        index = -1

        def start(name: str, attributes: dict[str, str]) -> None:
            nonlocal index
            if (tag := local_name(name)) == "si":
                index += 1
            elif tag == "strike" and attributes.get("val", "1") in _TRUE:
                struck.add(str(index))

        if path in self._parts.paths:
            self._parts.parse(path, start)
        return struck

    @cached_property
    def _styles(self) -> dict[str, _Style]:
        """The styles of cells, by the index with which a cell refers to them."""
        path = _resolve(self._folder, "styles.xml")
        if path not in self._parts.paths:
            return {}
        styles = self._parts.read_tree(path)
        formats = _BUILT_IN_FORMATS | {
            each.get("numFmtId", ""): each.get("formatCode", "")
            for each in styles.iterfind("numFmts/numFmt")
        }
        struck_fonts = {
            str(at)
            for at, font in enumerate(styles.iterfind("fonts/font"))
            if any(each.get("val", "1") in _TRUE for each in font.iter("strike"))
        }
        return {
            str(at): _Style(
                formats.get(each.get("numFmtId", "0")),
                each.get("fontId") in struck_fonts,
            )
            for at, each in enumerate(styles.iterfind("cellXfs/xf"))
        }


class _SheetReader:
    """Builds a sheet's layout from a parser's events.

    It needs no end tags, which saves much time: an element is a cell's content if it
    directly follows the cell's start tag.
    """

    def __init__(self, styles: dict[str, _Style], struck_strings: set[str]) -> None:
        self._styles = styles
        self._struck_strings = struck_strings
        self._layout = SheetLayout()
        self._last_row, self._last_column = 0, -1
        self._tag = ""
        self._row, self._is_hidden = 0, False
        self._column, self._style, self._type = -1, _PLAIN, "n"
        self._lacks_result = self._is_run = False

    def start(self, name: str, attributes: dict[str, str]) -> None:
        previous = self._tag
        self._tag = tag = local_name(name)
        if tag == "c":
            self._start_cell(attributes)
        elif tag == "row":
            self._column = -1
            self._is_hidden = attributes.get("hidden") in _TRUE
            self._enter_row(int(attributes.get("r", self._row + 1)))
        elif previous == "c" and tag in ("v", "is", "f"):
            self._start_content(is_formula=tag == "f")
        elif tag in ("rPr", "font"):  # Only a conditional format has a font.
            self._is_run = tag == "rPr"
        elif tag == "strike" and self._is_run and attributes.get("val", "1") in _TRUE:
            self._strike_cell()

    def add_text(self, text: str) -> None:
        is_index = self._tag == "v" and self._type == "s"
        if is_index and text.strip() in self._struck_strings:
            self._strike_cell()
        if self._lacks_result and self._tag in ("v", "t") and text.strip():
            self._layout.uncalculated.pop()
            self._lacks_result = False

    def finish(self) -> SheetLayout:
        self._layout.span = self._last_row, self._last_column + 1
        return self._layout

    def _enter_row(self, number: int) -> None:
        self._row = number
        if self._is_hidden:
            self._layout.hidden_rows.append(number)

    def _start_cell(self, attributes: dict[str, str]) -> None:
        if reference := attributes.get("r"):
            letters = reference.rstrip(digits)
            self._column = _parse_column(letters)
            if (row := int(reference[len(letters) :])) != self._row:
                self._enter_row(row)
        else:
            self._column += 1
        self._style = self._styles.get(attributes.get("s", ""), _PLAIN)
        self._type = attributes.get("t", "n")
        self._lacks_result = False
        if self._style.is_struck:
            self._strike_cell()

    def _strike_cell(self) -> None:
        self._layout.columns[self._column].struck_rows.append(self._row)

    def _start_content(self, *, is_formula: bool) -> None:
        self._last_row = max(self._last_row, self._row)
        self._last_column = max(self._last_column, self._column)
        if self._style.number_format and self._type == "n":
            column = self._layout.columns[self._column]
            column.add_format(self._row, self._style.number_format)
        if is_formula and self._type != "str":  # An empty result has the type str.
            self._layout.uncalculated.append((self._row, self._column))
            self._lacks_result = True


@cache
def _parse_column(letters: str) -> int:
    if (position := column_position(letters.upper())) is None:
        raise UnreadableFile(DAMAGED)
    return position


def _resolve(folder: str, target: str) -> str:
    """Return the path of the part to which a link in ``folder`` leads."""
    base = "" if target.startswith("xl/") else folder  # Some programs omit the first /.
    return posixpath.normpath(posixpath.join("/", base, target)).lstrip("/").lower()
