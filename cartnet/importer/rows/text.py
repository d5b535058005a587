"""Text helpers: escaping for spreadsheets, shortening, and quoting in messages."""

import re
import unicodedata
from typing import Final

from cartnet.base.limits import QUOTED_CHARACTERS_MAX

_FORMULA_STARTS: Final = frozenset("=+-@\t\r\n\uff1d\uff0b\uff0d\uff20")
"""Characters that start a formula. Japanese Excel also accepts the full-width ones."""

_NUMBER: Final = re.compile(r"(?=.*\d)[\d\s.,:/()'%eE+-]+", re.DOTALL)
"""Text that may be read as a number or a date. 0791234567 would lose its zero."""

SCIENTIFIC_ID: Final = re.compile(r"[0-9][.,][0-9]+E\+[0-9]+", re.IGNORECASE)
"""A long id that a spreadsheet has turned into scientific notation."""

_INVISIBLE: Final = re.compile("[\x00-\x1f\x7f-\x9f\u200b\ufeff]")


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


def clean_cell(cell: object) -> str:
    """Return a cell as one line, without invisible characters and without escaping."""
    text = unicodedata.normalize("NFKC", str(cell))
    return unescape_cell(one_line(_INVISIBLE.sub(" ", text)))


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


def shorten(text: str, length: int) -> str:
    """Cut a long text short, and end it with an ellipsis."""
    return text if len(text) <= length else f"{text[: length - 1].rstrip()}\u2026"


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
