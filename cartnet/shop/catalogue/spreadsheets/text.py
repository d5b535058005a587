"""Text helpers: escaping for spreadsheets, stripping HTML, and quoting in messages."""

from __future__ import annotations

import re
import unicodedata
from html import unescape
from typing import Final

from cartnet.base.limits import QUOTED_CHARACTERS_MAX

_FORMULA_STARTS: Final = frozenset("=+-@\t\r\n\uff1d\uff0b\uff0d\uff20")
"""Characters that start a formula. Japanese Excel also accepts the full-width ones."""

_NUMBER: Final = re.compile(r"(?=.*\d)[\d\s.,:/()'%eE+-]+", re.DOTALL)
"""Text that may be read as a number or a date. 0791234567 would lose its zero."""

_TAG: Final = re.compile(
    r"<(?:/?(?:p|br|div|span|ul|ol|li|b|i|u|strong|em|a|h[1-6]|table|t[rdh]|tbody|img"
    r"|font|style|script|section|hr|blockquote|pre|sup|sub|small|meta)\b[^<>]*|!--[^<>]*)>",
    re.IGNORECASE,
)
_INVISIBLE_ELEMENT: Final = re.compile(
    r"<(style|script)\b[^<>]*>[^<]*</\1\s*>", re.IGNORECASE
)
_NEW_LINE: Final = re.compile(
    r"<(?:br|/?(?:p|div|ul|ol|h[1-6]|table|tr|section|blockquote|pre|hr))\b", re.I
)
_LIST_ITEM: Final = re.compile(r"<li\b", re.IGNORECASE)


def escape_cell(text: str) -> str:
    """Escape a text so that a spreadsheet does not interpret it.

    A leading apostrophe does that in every spreadsheet, and leaves the text readable.
    """
    return f"'{text}" if _needs_escaping(text) else text


def unescape_cell(cell: str) -> str:
    """Remove the apostrophe that :func:`escape_cell` or a spreadsheet has added."""
    if cell.startswith("'") and _needs_escaping(cell[1:]):
        return cell[1:]
    return cell


def _needs_escaping(text: str) -> bool:
    """Return whether a spreadsheet would read a text as a formula, number or date.

    Leading apostrophes are ignored. A text such as ``'=1`` therefore gets a second
    apostrophe, and survives an export and import unchanged.
    """
    text = text.lstrip("'")
    if not text or (text[0].isalpha() and text[0] not in "eE"):
        return False
    visible = (
        each
        for each in text
        if not each.isspace() and unicodedata.category(each) != "Cf"
    )
    return bool(
        {text[:1], next(visible, "")} & _FORMULA_STARTS
        or _NUMBER.fullmatch(text) is not None
    )


def strip_html(text: str) -> str:
    """Convert an HTML description to the plain text that a browser would show."""
    if _TAG.search(text) is None:
        return unescape(text) if "&" in text else text
    text = _INVISIBLE_ELEMENT.sub(" ", text)

    def replace_tag(tag: re.Match[str]) -> str:
        if _LIST_ITEM.match(tag[0]):
            return "\n- "
        return "\n" if _NEW_LINE.match(tag[0]) else ""

    # Line breaks in HTML source are just spaces.
    lines = _TAG.sub(replace_tag, one_line(text)).splitlines()
    joined = "\n".join(" ".join(unescape(line).split()) for line in lines)
    return re.sub(r"\n{3,}", "\n\n", joined).strip()


def one_line(text: str) -> str:
    """Collapse all whitespace, including line breaks, to single spaces."""
    return " ".join(text.split())


def printable(text: str) -> str:
    """Escape the characters that could control a terminal."""
    return "".join(
        each if each.isprintable() else f"\\u{ord(each):04x}" for each in text
    )


def quoted(value: object) -> str:
    """Quote a cell's value for a message, on one line and truncated if it is long."""
    text = str(value)
    shown = printable(text[:QUOTED_CHARACTERS_MAX])
    return f'"{shown}..."' if len(text) > QUOTED_CHARACTERS_MAX else f'"{shown}"'
