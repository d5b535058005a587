"""Reads HTML as a flat list of blocks, with the formatting that a description keeps.

There is no tree, so even badly or deeply nested HTML takes linear time.
"""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass, field
from typing import Final, NamedTuple, override

from cartnet.importer.fields.cells.html_text import BLOCKS, VisibleHtml

_LIST_LEVELS_MAX: Final = 5
"""The most levels of nested lists. Lists that are nested deeper are flattened."""

_TABLE_COLUMNS_MAX: Final = 30
"""The most columns of a table. The cells of a wider table become paragraphs."""

_EMPHASES: Final = {"b": "bold", "strong": "bold", "i": "italic", "em": "italic"}
_HEADINGS: Final = {f"h{level}": level for level in range(1, 7)}
_SPACES: Final = re.compile(r"[^\S\n]+")
_NORMAL_WEIGHT: Final = re.compile(r"font-weight:\s*(normal|400)")
"""Matches the style that cancels bold text.

Google Docs wraps all copied text in a ``b`` element with this style.
"""


class Run(NamedTuple):
    """A piece of text with one format. A line feed in it is a line break."""

    text: str
    is_bold: bool = False
    is_italic: bool = False
    link: str = ""


@dataclass(eq=False)
class HtmlList:
    """An HTML list that is being read, and the number of its next item."""

    is_ordered: bool
    number: int = 1


@dataclass(eq=False)
class ListItem:
    """An item of an HTML list. Items are compared by identity, not by value."""

    list: HtmlList
    number: int


@dataclass(eq=False)
class Table:
    """A table, and the position of the cell that is being read.

    :ivar is_layout: whether the table is used for page layout rather than data.
        Markdown cannot express such a table.
    :ivar free_from: for each column, the first row that no cell above reaches into.
    """

    row: int = 0
    column: int = -1
    next_column: int = 0
    is_layout: bool = False
    free_from: dict[int, int] = field(default_factory=dict)

    def begin_row(self) -> None:
        self.row, self.column, self.next_column = self.row + 1, -1, 0

    def begin_cell(self, columns: int, rows: int) -> None:
        self.column = self.next_column
        while self.free_from.get(self.column, 0) > self.row:
            self.column += 1
        self.next_column = self.column + columns
        if self.next_column > _TABLE_COLUMNS_MAX:
            self.is_layout = True
            return
        spanned = range(self.column, self.next_column)
        self.free_from |= dict.fromkeys(spanned, self.row + rows)


class Block(NamedTuple):
    """A paragraph or a heading.

    :ivar heading: its level, or 0 for a paragraph.
    :ivar items: the list items that contain it, from the outermost one.
    :ivar table: the innermost table that contains the block. ``position`` says which
        cell the block is in.
    """

    runs: list[Run]
    heading: int
    items: tuple[ListItem, ...]
    table: Table | None
    position: tuple[int, int]


class _BlockCollector(VisibleHtml):
    def __init__(self, html: str, keeps_lines: bool) -> None:
        super().__init__(html)
        self.blocks: list[Block] = []
        self._keeps_lines = keeps_lines
        self._is_in_block = self._follows_break = False
        self._emphases = Counter[str]()
        self._link = ""
        self._heading = 0
        self._lists: list[HtmlList] = []
        self._items: list[ListItem] = []
        self._tables: list[Table] = []

    @override
    def on_start(self, tag: str, attributes: dict[str, str | None]) -> None:
        if tag in BLOCKS or tag in ("li", "td", "th"):
            self._is_in_block = False
        if tag == "br":
            self._add("\n")
            self._follows_break = True
        elif tag == "a":
            self._link = (attributes.get("href") or "").strip()
        elif tag in _EMPHASES:
            if not _NORMAL_WEIGHT.search(attributes.get("style") or ""):
                self._emphases[_EMPHASES[tag]] += 1
        elif tag in _HEADINGS:
            self._heading = _HEADINGS[tag]
        elif tag in ("ul", "ol"):
            self._lists.append(HtmlList(tag == "ol", _number(attributes, "start")))
        elif tag == "li":
            self._begin_item()
        elif tag == "table":
            self._mark_layout()
            self._tables.append(Table())
        elif tag == "tr" and self._tables:
            self._tables[-1].begin_row()
        elif tag in ("td", "th") and self._tables:
            spans = _number(attributes, "colspan"), _number(attributes, "rowspan")
            self._tables[-1].begin_cell(*spans)

    def _begin_item(self) -> None:
        self._mark_layout()
        if not self._lists:
            self._lists.append(HtmlList(is_ordered=False))
        del self._items[min(len(self._lists), _LIST_LEVELS_MAX) - 1 :]
        current = self._lists[-1]
        self._items.append(ListItem(current, current.number))
        current.number += 1

    def _mark_layout(self) -> None:
        if self._tables:
            self._tables[-1].is_layout = True

    @override
    def on_end(self, tag: str) -> None:
        if tag in BLOCKS or tag in ("li", "td", "th"):
            self._is_in_block = False
        if tag == "a":
            self._link = ""
        elif tag in _EMPHASES and self._emphases[_EMPHASES[tag]]:
            self._emphases[_EMPHASES[tag]] -= 1
        elif tag in _HEADINGS:
            self._heading = 0
        elif tag in ("ul", "ol") and self._lists:
            self._lists.pop()
            del self._items[len(self._lists) :]
        elif tag == "table" and self._tables:
            self._tables.pop()

    @override
    def on_text(self, text: str) -> None:
        if not self._keeps_lines:
            text = text.replace("\n", " ")
        elif self._follows_break:
            text = text.removeprefix("\n")
        self._follows_break = False
        self._add(_SPACES.sub(" ", text))

    def _add(self, text: str) -> None:
        if not self._is_in_block:
            if not text.strip():
                return
            table = self._tables[-1] if self._tables else None
            if table is not None and table.column < 0:
                # Text before a table's first cell is its caption, which is not part of
                # the table.
                table = None
            position = (table.row, table.column) if table else (0, 0)
            items = tuple(self._items)
            self.blocks.append(Block([], self._heading, items, table, position))
            self._is_in_block = True
        is_bold, is_italic = self._emphases["bold"] > 0, self._emphases["italic"] > 0
        self.blocks[-1].runs.append(Run(text, is_bold, is_italic, self._link))


def _number(attributes: dict[str, str | None], name: str) -> int:
    """Return an attribute's value if it is a number from 1 to 9999, and otherwise 1."""
    text = attributes.get(name) or ""
    return int(text) if re.fullmatch("[1-9][0-9]{0,3}", text) else 1


def read_blocks(html: str, *, keeps_lines: bool) -> list[Block]:
    """Return the blocks that have text.

    :param keeps_lines: whether a line feed breaks the line, as it does in WordPress.
    """
    collector = _BlockCollector(html, keeps_lines)
    collector.read()
    return collector.blocks
