"""Decodes configuration files and detects common typing mistakes."""

import codecs
import re
import unicodedata
from typing import Final

_UNPRINTABLE_CATEGORIES: Final = frozenset({"Cc", "Cs", "Zl", "Zp"})
"""Control characters, surrogates, and line and paragraph separators."""

_DIRECTION_OVERRIDES: Final = "\N{LEFT-TO-RIGHT OVERRIDE}\N{RIGHT-TO-LEFT OVERRIDE}"

_COMMENT: Final = re.compile(r"[ \t]([#;])(?![0-9])")
"""Matches an inline comment, but not a # before a digit, as in "Suite #4"."""

_QUOTED: Final = re.compile(r"""(?s)"[^"]*"|'[^']*'""")


def decode(content: bytes) -> str:
    """Decode a file as UTF-16 if it has that byte order mark, otherwise as UTF-8.

    :raises ValueError: with the number of the first line that cannot be decoded.
    """
    wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    encoding = "utf-16" if wide else "utf-8"
    try:
        return content.decode(encoding).removeprefix("\N{BYTE ORDER MARK}")
    except UnicodeDecodeError as error:
        before = with_line_feeds(content[: error.start].decode(encoding))
        number = before.count("\n") + 1
        raise ValueError(
            f"line {number}: expected UTF-8 text; save the file as UTF-8"
        ) from None


def with_line_feeds(text: str) -> str:
    """Convert the line ends of a file in which most lines end with a lone CR.

    Other files are left alone, so that a stray CR cannot turn the rest of a comment
    into a setting.
    """
    lone_returns = len(re.findall(r"\r(?![\r\n])", text))
    return re.sub(r"\r\n?", "\n", text) if lone_returns > text.count("\n") else text


def first_unprintable(text: str) -> str | None:
    """Return the first character that does not belong in a line of text, as U+XXXX.

    Unlike :meth:`str.isprintable`, this accepts no-break spaces, the joiners and
    direction marks that many scripts need, and emoji that are newer than Python.
    """
    for character in text:
        category = unicodedata.category(character)
        if category in _UNPRINTABLE_CATEGORIES or character in _DIRECTION_OVERRIDES:
            return f"U+{ord(character):04X}"
    return None


def likely_mistake(value: str) -> str | None:
    """Describe an inline comment or quotes that have become part of ``value``.

    The description never quotes the value, which may be a secret.
    """
    if comment := _COMMENT.search(value):
        return (
            f"the {comment[1]} and the text after it are part of the value; put a"
            " comment on a line of its own"
        )
    if _QUOTED.fullmatch(value):
        return "the quotation marks are part of the value; write it without them"
    return None
