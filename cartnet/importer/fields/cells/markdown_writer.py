"""Writes HTML as Markdown with markdownify, in the dialect of the shop's pages."""

import re
import unicodedata
from typing import Any, Final, TypeGuard

from bs4.element import NavigableString, PageElement, Tag
from markdownify import ATX, MarkdownConverter

from cartnet.base.limits import DESCRIPTION_MARKDOWN_CHARACTERS_MAX
from cartnet.importer.fields.cells.html_tree import HEADINGS, INLINE, read_tree
from cartnet.importer.fields.cells.markdown_escapes import (
    escape_inline,
    escape_line_start,
)
from cartnet.shop.pages.markdown import TABLE_CELLS_MAX

_ALWAYS_MARKUP: Final = frozenset({"a", "li", "table", *HEADINGS})

_UntypedConverter: Any = MarkdownConverter
"""The library's stub omits the methods that a subclass overrides."""


def write_markdown(html: str, *, keeps_lines: bool) -> tuple[str, bool]:
    """Return the Markdown, and whether it was shortened to fit a description.

    The Markdown is empty if it would have no formatting.
    """
    # If the result is too long, shorten the text and convert it again. Cutting the
    # Markdown itself could break its markup.
    limit = DESCRIPTION_MARKDOWN_CHARACTERS_MAX
    length = 2 * limit
    while True:
        tree, length, is_cut = read_tree(html, length, keeps_lines=keeps_lines)
        converter = _Converter(
            autolinks=False, bullets="-", heading_style=ATX, table_infer_header=True
        )
        text = _tidy(converter.convert_soup(tree))
        cells = _count_cells(text) if "|" in text and tree.table else 0
        fullness = max(len(text) / limit, cells / TABLE_CELLS_MAX)
        if fullness <= 1:
            return (text, is_cut) if converter.has_markup else ("", False)
        length = int(0.9 * length / fullness)


def _tidy(markdown: str) -> str:
    # An exclamation mark directly before a link would turn it into a picture.
    lines = markdown.replace("![", "\\![").split("\n")
    return re.sub(r"\n{3,}", "\n\n", "\n".join(map(str.rstrip, lines))).strip()


def _count_cells(markdown: str) -> int:
    """Count the cells that a text's tables could have, as the renderer does."""
    lines = markdown.split("\n")
    return len(lines) * max(line.count("|") for line in lines)


class _Converter(_UntypedConverter):  # type: ignore[misc] # the base is Any
    """Adapts markdownify to CommonMark. An instance converts one tree.

    :ivar has_markup: whether it has written any formatting that plain text lacks.
    """

    has_markup = False

    def escape(self, text: str, parent_tags: set[str]) -> str:
        return escape_inline(text)

    def process_text(self, el: NavigableString, parent_tags: set[str]) -> str:
        text: str = super().process_text(el, parent_tags)
        is_line_start = "_inline" not in parent_tags and _starts_line(el)
        return escape_line_start(text) if is_line_start else text

    def process_tag(self, node: Tag, parent_tags: set[str]) -> str:
        # Line breaks bypass the library, which is slow for each element. The shop's
        # renderer breaks a line at every line feed.
        if node.name == "br":
            return " " if "_inline" in parent_tags else "\n"
        text: str = super().process_tag(node, parent_tags)
        self.has_markup |= node.name in _ALWAYS_MARKUP and bool(text.strip())
        return text

    def convert_hN(  # noqa: N802 (markdownify's name)
        self, n: int, el: Tag, text: str, parent_tags: set[str]
    ) -> str:
        if "_inline" in parent_tags:
            return f" {text} "
        # Markdown drops a # at the end of a heading. If the text ends with one, add
        # another for Markdown to drop.
        text = re.sub(r"#\Z", "# #", text.strip())
        return text and super().convert_hN(n, el, text, parent_tags)

    def convert_td(self, el: Tag, text: str, parent_tags: set[str]) -> str:
        return str(super().convert_td(el, " ".join(text.split()), parent_tags))

    def convert_li(self, el: Tag, text: str, parent_tags: set[str]) -> str:
        # Untidy HTML has text directly in a list, which must not run into the item.
        gap = "\n\n" if _is_inline(el.previous_sibling) else ""
        return gap + (text.strip() and super().convert_li(el, text, parent_tags))

    def convert_ol(self, el: Tag, text: str, parent_tags: set[str]) -> str:
        # Markdown merges adjacent lists, unless one has "1." and the other has "1)".
        before = next((e for e in el.previous_siblings if e.text.strip()), None)
        if isinstance(before, Tag) and before.get("delimiter") == ".":
            text = re.sub(r"(?m)^([0-9]+)\.", r"\1)", text)
        else:
            el["delimiter"] = "."  # The next list reads this.
        # Only a list that starts with 1 can follow text without an empty line.
        if el["start"] != "1":
            return f"\n\n{text}\n"
        return str(super().convert_ol(el, text, parent_tags))

    def convert_em(self, el: Tag, text: str, parent_tags: set[str]) -> str:
        """Mark bold and italic text, with asterisks where CommonMark accepts them.

        Emphasis cannot end with punctuation if a letter follows, or begin with it after
        a letter. So ``<b>Size:</b>M`` becomes ``**Size**:M``.
        """
        start, end = len(text) - len(text.lstrip()), len(text.rstrip())
        before, after = el.previous_sibling, el.next_sibling
        if start == 0 and _is_inline(before) and before.text[-1:].strip():
            if isinstance(before, Tag) and before.name == "em":
                return text  # The asterisks of two emphases would be ambiguous.
            while start < end and not _is_in_word(text[start]):
                start += 1
        if end == len(text) and _is_inline(after) and after.text[:1].strip():
            while start < end and not _is_in_word(text[end - 1]):
                end -= 1
        if start >= end:
            return text
        self.has_markup = True
        marks = el["marks"]
        return f"{text[:start]}{marks}{text[start:end]}{marks}{text[end:]}"


def _is_inline(node: PageElement | None) -> TypeGuard[PageElement]:
    """Return whether a node is text, a link or an emphasis."""
    return node.name in INLINE if isinstance(node, Tag) else node is not None


def _starts_line(node: PageElement) -> bool:
    """Return whether no text comes before a node in its line."""
    while node.previous_sibling is None and _is_inline(node.parent):
        node = node.parent
    return not _is_inline(node.previous_sibling)


def _is_in_word(character: str) -> bool:
    return unicodedata.category(character)[0] in "LMN"
