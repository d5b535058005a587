"""Converts HTML to Markdown, with its lists, links, emphasis, headings and tables.

The dialect is that of :mod:`cartnet.shop.pages.markdown`.
"""

from __future__ import annotations

import re
from collections import defaultdict
from functools import lru_cache
from itertools import groupby
from typing import TYPE_CHECKING, Final, NamedTuple

from cartnet.base.limits import DESCRIPTION_MARKDOWN_CHARACTERS_MAX
from cartnet.importer.fields.cells.html_blocks import (
    Block,
    ListItem,
    Run,
    read_blocks,
)
from cartnet.importer.fields.cells.html_text import html_in
from cartnet.importer.fields.cells.markdown_lines import format_lines
from cartnet.shop.pages.markdown import TABLE_CELLS_MAX

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

_FORMATTING: Final = re.compile(r"<(?:[abi]|strong|em|li|h[1-6]|table)\b", re.I)
_ELLIPSIS: Final = "\u2026"


class Markdown(NamedTuple):
    """A converted description. Its text is empty if the HTML has no formatting."""

    text: str = ""
    is_shortened: bool = False


# Cached, because the variants of a product all repeat the same description.
@lru_cache(maxsize=8)
def to_markdown(description: str, *, keeps_lines: bool = False) -> Markdown:
    """Convert a description, which may also be plain text.

    :param keeps_lines: whether a line feed breaks the line, as it does in WordPress.
    """
    html = html_in(description)
    if html is None or not _FORMATTING.search(html):
        return Markdown()
    blocks = read_blocks(html, keeps_lines=keeps_lines)
    # If the result is too long, shorten the text and convert it again. Cutting the
    # Markdown itself could break its markup.
    total = sum(len(run.text) for block in blocks for run in block.runs)
    length = min(total, 2 * DESCRIPTION_MARKDOWN_CHARACTERS_MAX)
    while True:
        writer = _Writer()
        writer.write(_first_characters(blocks, length) if length < total else blocks)
        text = "\n".join(writer.lines)
        if len(text) <= DESCRIPTION_MARKDOWN_CHARACTERS_MAX and (
            not writer.has_table or _count_cells(writer.lines) <= TABLE_CELLS_MAX
        ):
            return Markdown(text, length < total) if writer.has_markup else Markdown()
        fitting = length * DESCRIPTION_MARKDOWN_CHARACTERS_MAX // len(text)
        length = min(fitting, length) * 9 // 10


def _count_cells(lines: list[str]) -> int:
    """Count the cells that a text's tables could have, as the renderer does."""
    return len(lines) * max(line.count("|") for line in lines)


def _first_characters(blocks: list[Block], length: int) -> Iterator[Block]:
    """Yield the blocks that hold the first ``length`` characters of text.

    If text is cut off, the last block ends with an ellipsis.
    """
    for block in blocks:
        for index, run in enumerate(block.runs):
            if len(run.text) > length:
                # Cut between words, because a number that lost digits would be wrong.
                words, _, rest = run.text[:length].rpartition(" ")
                text = words if words or rest.isascii() else rest
                last = run._replace(text=text), Run(_ELLIPSIS)
                yield block._replace(runs=[*block.runs[:index], *last])
                return
            length -= len(run.text)
        yield block


class _Writer:
    """Converts blocks of HTML text to lines of Markdown.

    :ivar has_markup: whether the lines have any formatting that plain text lacks.
    """

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.has_markup = self.has_table = False
        self._open: list[tuple[ListItem, str]] = []
        self._follows_table = False

    def write(self, blocks: Iterable[Block]) -> None:
        for table, group in groupby(blocks, lambda block: block.table):
            members = list(group)
            columns = sorted({block.position[1] for block in members})
            if table is not None and not table.is_layout and len(columns) > 1:
                self._add(self._table(members, columns), members[0].items)
                self.has_markup = self.has_table = self._follows_table = True
                continue
            for block in members:
                self._add(self._block(block), block.items)

    def _block(self, block: Block) -> list[str]:
        if block.heading:
            runs = (run._replace(is_bold=False) for run in block.runs)
            text = self._one_line(runs)
            self.has_markup |= bool(text)
            # Markdown drops a # at the end of a heading. If the text ends with one, add
            # another for Markdown to drop.
            end = " #" if text.endswith("#") else ""
            return [f"{'#' * block.heading} {text}{end}"] if text else []
        text = "\n".join(self._format(block.runs)).strip()
        return re.sub(r"\n{3,}", "\n\n", text).split("\n") if text else []

    def _table(self, blocks: list[Block], columns: list[int]) -> list[str]:
        """Return a table's lines. Markdown needs a header, so the first row is one."""
        rows: dict[int, dict[int, list[Run]]] = defaultdict(lambda: defaultdict(list))
        for block in blocks:
            row, column = block.position
            rows[row][column] += (*block.runs, Run(" "))
        cells = [[self._one_line(row[at]) for at in columns] for row in rows.values()]
        cells.insert(1, ["---"] * len(columns))
        return [f"| {' | '.join(row)} |" for row in cells]

    def _one_line(self, runs: Iterable[Run]) -> str:
        joined = (run._replace(text=run.text.replace("\n", " ")) for run in runs)
        return "".join(self._format(joined))

    def _format(self, runs: Iterable[Run]) -> Iterator[str]:
        for line, is_formatted in format_lines(runs):
            self.has_markup |= is_formatted
            yield line

    def _add(self, lines: list[str], items: tuple[ListItem, ...]) -> None:
        """Add the lines of a block, indented under its list items."""
        if not lines:
            return
        before = self._open
        self._open = [
            pair for pair, item in zip(before, items, strict=False) if pair[0] is item
        ]
        depth = len(self._open)
        indent = " " * sum(len(marker) for _, marker in self._open)
        for item in items[depth:]:
            level = len(self._open)
            sibling = before[level] if level == depth < len(before) else None
            self._open.append((item, _marker(item, sibling)))
        markers = "".join(marker for _, marker in self._open[depth:])
        # Only a list that starts with 1 can follow a paragraph without an empty line.
        is_tight = bool(before and markers) and (
            depth < len(before) or all(item.number == 1 for item in items[depth:])
        )
        if self.lines and (self._follows_table or not is_tight):
            self.lines.append("")
        self.lines.append(f"{indent}{markers}{lines[0]}")
        indent += " " * len(markers)
        self.lines += (line and f"{indent}{line}" for line in lines[1:])
        self.has_markup |= bool(items)
        self._follows_table = False


def _marker(item: ListItem, sibling: tuple[ListItem, str] | None) -> str:
    """Return the text that begins a list item.

    :param sibling: the item before it on its level, with that item's marker.
    """
    if not item.list.is_ordered:
        return "- "
    sign = "."
    if sibling is not None and sibling[0].list.is_ordered:
        sign = sibling[1][-2]
        # Switching between "." and ")" makes Markdown start a new list with its own
        # numbers.
        if sibling[0].list is not item.list:
            sign = ")" if sign == "." else "."
    return f"{item.number}{sign} "
