"""What people have typed, as it stands in spreadsheets and on web pages."""

from __future__ import annotations

import re
import unicodedata
from html import unescape
from typing import Final

from cartnet.base.limits import SHOWN_CHARACTERS_MAX

_SIGNS: Final = frozenset("=+-@\t\r\n\uff1d\uff0b\uff0d\uff20")
"""What a formula may begin with; a Japanese Excel takes the wide ones, too."""

_NUMBER: Final = re.compile(r"(?=.*\d)[\d\s.,:/()'%eE+-]+", re.DOTALL)
"""What may be read as a number or a date: 0791234567 would lose its zero."""

_TAG: Final = re.compile(
    r"<(?:/?(?:p|br|div|span|ul|ol|li|b|i|u|strong|em|a|h[1-6]|table|t[rdh]|tbody|img"
    r"|font|style|script|section|hr|blockquote|pre|sup|sub|small|meta)\b[^<>]*|!--[^<>]*)>",
    re.IGNORECASE,
)
_UNSEEN: Final = re.compile(r"<(style|script)\b[^<>]*>[^<]*</\1\s*>", re.IGNORECASE)
_NEW_LINE: Final = re.compile(
    r"<(?:br|/?(?:p|div|ul|ol|h[1-6]|table|tr|section|blockquote|pre|hr))\b", re.I
)
_POINT: Final = re.compile(r"<li\b", re.IGNORECASE)


def kept(text: str) -> str:
    """Return a text so that a spreadsheet takes it for one.

    An apostrophe in front does that everywhere, and leaves it readable.
    """
    return f"'{text}" if _is_taken_otherwise(text) else text


def typed(cell: str) -> str:
    """Return what :func:`kept`, or a spreadsheet, has put an apostrophe before."""
    if cell.startswith("'") and _is_taken_otherwise(cell[1:]):
        return cell[1:]
    return cell


def _is_taken_otherwise(text: str) -> bool:
    """Whether a spreadsheet takes it for a formula, a number or a date; or an
    apostrophe that belongs to it would go with the one in front."""
    text = text.lstrip("'")
    visible = (
        each
        for each in text
        if not each.isspace() and unicodedata.category(each) != "Cf"
    )
    return bool(
        {text[:1], next(visible, "")} & _SIGNS or _NUMBER.fullmatch(text) is not None
    )


def without_tags(text: str) -> str:
    """Return what a web page shows of a description."""
    if _TAG.search(text) is None:
        return unescape(text) if "&" in text else text
    text = _UNSEEN.sub(" ", text)

    def shown(tag: re.Match[str]) -> str:
        if _POINT.match(tag[0]):
            return "\n- "
        return "\n" if _NEW_LINE.match(tag[0]) else ""

    # Its own line breaks are none on a page.
    lines = _TAG.sub(shown, re.sub(r"\s+", " ", text)).splitlines()
    tidy = "\n".join(" ".join(unescape(line).split()) for line in lines)
    return re.sub(r"\n{3,}", "\n\n", tidy).strip()


def one_line(text: str) -> str:
    """Return a name or a label on one line, with single blanks."""
    return " ".join(text.split())


def printable(text: str) -> str:
    """Return a text as it is written, but for what would steer a terminal."""
    return "".join(
        each if each.isprintable() else f"\\u{ord(each):04x}" for each in text
    )


def quoted(value: object) -> str:
    """Show what stands in a cell, on one line, cut if it is long."""
    text = str(value)
    shown = printable(text[:SHOWN_CHARACTERS_MAX])
    return f'"{shown}..."' if len(text) > SHOWN_CHARACTERS_MAX else f'"{shown}"'
