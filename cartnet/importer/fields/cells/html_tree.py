"""Reads untidy HTML as a small tree that Markdown can express.

markdownify can parse HTML itself, but its result is often wrong. It shows
``10<sup>3</sup>`` as 103, puts values in the wrong columns beside a ``rowspan``, makes
one item of ``<li>a<li>b``, and drops the sizes in ``Sizes <M> <L>``. Alone, it gave the
right page for 1 of 2 descriptions in published exports, and for 1 of 15 patterns that a
model wrote to imitate HTML editors. It kept the text and structure of 68 of 200 random
documents. With this tree, it gets all of them right.
"""

import re
from contextlib import suppress
from typing import Final, override
from urllib.parse import quote

from bs4 import BeautifulSoup
from bs4.element import NavigableString, Tag

from cartnet.importer.fields.cells.html_text import BLOCKS, VisibleHtml
from cartnet.importer.fields.cells.markdown_escapes import collapse_spaces

HEADINGS: Final = ("h1", "h2", "h3", "h4", "h5", "h6")
INLINE: Final = ("a", "em")
"""The inline elements. An ``em`` has its asterisks in the attribute ``marks``."""

_DEPTH_MAX: Final = 14
"""The most levels of elements. markdownify recurses, and the renderer stops at 20."""

_ELEMENTS_MAX: Final = 5_000
"""The most elements. markdownify numbers a list's items in quadratic time."""

_TABLE_COLUMNS_MAX: Final = 30
_LINK_CHARACTERS_MAX: Final = 1_000
_LINK: Final = re.compile(r"https?://|mailto:|tel:|/", re.IGNORECASE)
"""Matches the link addresses that are kept: those that are safe and not relative."""

_NORMAL_WEIGHT: Final = re.compile(r"font-weight:\s*(normal|400)")
_MARKS: Final = {"b": "**", "strong": "**", "i": "*", "em": "*"}
_PARENTS: Final = {"li": ("ul", "ol"), "tr": ("table",), "td": ("tr",)}
_STRUCTURES: Final = ("ul", "ol", "table", *HEADINGS)
_NUMBERS: Final = ("start", "colspan", "rowspan")


def read_tree(
    html: str, length: int, *, keeps_lines: bool
) -> tuple[BeautifulSoup, int, bool]:
    """Read the first ``length`` characters of text, with their formatting.

    :return: the tree, the number of its characters, and whether text was cut off. The
        tree then ends with an ellipsis.
    """
    builder, is_cut = _TreeBuilder(html, length, keeps_lines), True
    with suppress(_Full):
        builder.read()
        is_cut = False
    tree = builder.tree
    if is_cut and (texts := [s for s in tree.find_all(string=True) if s.strip()]):
        last = [texts[-1], *texts[-1].find_parents(INLINE)][-1]
        last.insert_after("\u2026")
    for table in tree.find_all("table"):
        _fit_table(tree, table)
    return tree, length - builder.room, is_cut


class _Full(Exception):
    """The tree has reached its limit of characters or of elements."""


class _TreeBuilder(VisibleHtml):
    """Closes unclosed tags, and puts emphasis and links directly around text.

    Paragraphs and similar blocks become two line breaks.

    :ivar room: the number of characters that may still be added.
    """

    def __init__(self, html: str, room: int, keeps_lines: bool) -> None:
        super().__init__(html)
        self.tree = BeautifulSoup("", "html.parser")
        self.room = room
        self._keeps_lines = keeps_lines
        self._open: list[Tag] = [self.tree]
        self._marks: list[str] = []
        self._link = ""
        self._elements = 0
        self._follows_br = False
        self._follows_space = True

    @override
    def on_start(self, tag: str, attributes: dict[str, str | None]) -> None:
        tag = "td" if tag == "th" else tag
        if tag == "br":
            self._break_line()
            self._follows_br = True
        elif tag == "a":
            self._link = _address(attributes.get("href") or "")
        elif tag in _MARKS:
            if not _NORMAL_WEIGHT.search(attributes.get("style") or ""):
                self._marks = [*self._marks[-20:], _MARKS[tag]]
        elif tag in _PARENTS and (depth := self._depth_of(*_PARENTS[tag])):
            self._close(depth + 1)
            self._begin(tag, attributes)
        elif tag == "li" or (tag == "td" and self._depth_of("table")):
            self.on_start(_PARENTS[tag][0], {})  # Add the missing parent.
            self._begin(tag, attributes)
        elif tag in _STRUCTURES:
            if self._depth_of(*HEADINGS):
                self.on_end("h1")  # Like a browser, this ends a heading of any level.
            # Editors put a nested list after its item, instead of inside it.
            if (last := _last_child(self._open[-1])) and last.name == "li":
                self._open.append(last)
            self._begin(tag, attributes)
        elif tag in BLOCKS or tag == "td":
            self._break_paragraph()

    @override
    def on_end(self, tag: str) -> None:
        tag = "td" if tag == "th" else tag
        if tag == "a":
            self._link = ""
        elif _MARKS.get(tag) in self._marks:
            self._marks.remove(_MARKS[tag])
        elif tag in _PARENTS and (depth := self._depth_of(tag)):
            self._close(depth)
        elif tag in BLOCKS or tag in _PARENTS:
            if depth := self._depth_of(*(HEADINGS if tag in HEADINGS else [tag])):
                self._close(depth)
            self._break_paragraph()

    @override
    def on_text(self, text: str) -> None:
        if text.isspace() and self._open[-1].name in ("ul", "ol", "table", "tr"):
            return
        if self._follows_br:
            text = text.removeprefix("\n")
        self._follows_br = False
        for number, line in enumerate(
            text.split("\n") if self._keeps_lines else [text]
        ):
            if number:
                self._break_line()
            line = collapse_spaces(line)
            line = line.lstrip() if self._follows_space else line
            if len(line) > self.room:
                # Cut between words, because a number that lost digits would be wrong.
                words, _, rest = line[: self.room].rpartition(" ")
                self._write(words if words or rest.isascii() else rest)
                self.room = 0
                raise _Full
            self.room -= len(line)
            self._write(line)

    def _depth_of(self, *names: str) -> int:
        """Return the depth of the innermost open element with such a name, or 0."""
        return max((n for n, e in enumerate(self._open) if e.name in names), default=0)

    def _begin(self, tag: str, attributes: dict[str, str | None]) -> None:
        """Open an element. One that is nested too deeply becomes a paragraph."""
        if len(self._open) < _DEPTH_MAX or self._open[-1].name in _PARENTS.get(tag, ()):
            numbers = {name: _number(attributes.get(name)) for name in _NUMBERS}
            self._open.append(self._add(self._open[-1], tag, **numbers))
            self._follows_space = True
        else:
            self._break_paragraph()

    def _close(self, depth: int) -> None:
        del self._open[depth:]
        self._follows_space = True

    def _break_paragraph(self) -> None:
        self._break_line()
        self._break_line()

    def _break_line(self) -> None:
        """Add a line break, unless there is an empty line already."""
        parent = self._open[-1]
        if [getattr(each, "name", None) for each in parent.contents[-2:]] != ["br"] * 2:
            self._add(parent, "br")
        self._follows_space = True

    def _write(self, text: str) -> None:
        """Add text, in the elements of its link and its emphasis."""
        if not text:
            return
        parent = self._open[-1]
        unused = {"**"} if self._depth_of(*HEADINGS) else set()
        marks = "".join(set(self._marks) - unused)
        for name, key, value in ("a", "href", self._link), ("em", "marks", marks):
            if (last := _last_child(parent)) and last.get(key) == value:
                parent = last
            elif value and text.strip():  # markdownify drops elements with only spaces.
                parent = self._add(parent, name, **{key: value})
        if parent.contents and isinstance(parent.contents[-1], NavigableString):
            text = f"{parent.contents[-1].extract()}{text}"
        parent.append(text)
        self._follows_space = text.endswith(" ")

    def _add(self, parent: Tag, name: str, **attributes: str) -> Tag:
        self._elements += 1
        if self._elements > _ELEMENTS_MAX:
            raise _Full
        parent.append(element := self.tree.new_tag(name, attrs=attributes))
        return element


def _last_child(parent: Tag) -> Tag | None:
    """Return an element's last child, unless that is text."""
    last = parent.contents[-1] if parent.contents else None
    return last if isinstance(last, Tag) else None


def _address(href: str) -> str:
    """Return a link's address as Markdown needs it, or "" if the link is not kept."""
    href = href.strip()
    if len(href) > _LINK_CHARACTERS_MAX or not _LINK.match(href):
        return ""
    return quote(href, safe="%/:=?#@!$+,;~&").replace("&", "\\&")


def _number(text: str | None) -> str:
    return text if text and re.fullmatch("[1-9][0-9]{0,3}", text) else "1"


def _fit_table(tree: BeautifulSoup, table: Tag) -> None:
    """Make a table rectangular, or turn a table for page layout into paragraphs."""
    old_rows = table.find_all("tr", recursive=False)
    old_cells = [row.find_all("td", recursive=False) for row in old_rows]
    is_layout = table.find(["li", "table"]) is not None
    rows: list[dict[int, Tag]] = []
    free_from: dict[int, int] = {}  # By column, the first row that no rowspan covers.
    for number, row_cells in enumerate(old_cells):
        cells, column = dict[int, Tag](), 0
        for cell in row_cells:
            while free_from.get(column, 0) > number:
                column += 1
            end = column + int(str(cell.attrs.pop("colspan")))
            is_layout |= end > _TABLE_COLUMNS_MAX
            spanned = range(column, min(end, _TABLE_COLUMNS_MAX))
            free_from |= dict.fromkeys(spanned, number + int(str(cell["rowspan"])))
            if cell.text.strip():
                cells[column] = cell
            column = end
        if cells:
            rows.append(cells)
    columns = sorted({column for cells in rows for column in cells})
    for element in table, *old_rows, *(cell for row in old_cells for cell in row):
        element.name = "div"
    if not is_layout and len(columns) > 1:
        table.insert_after(grid := tree.new_tag("table"))  # The caption stays before.
        for cells in rows:
            grid.append(row := tree.new_tag("tr"))
            for column in columns:
                row.append(cell := cells.get(column) or tree.new_tag("td"))
                cell.name = "td"
