"""Finds the web addresses in plain text.

Jinja's ``urlize`` does not fit: it also links e-mail addresses and bare domains, and
takes closing quotes and exclamation marks for part of an address.
"""

import re
import unicodedata
from collections.abc import Iterator
from typing import Final

_ADDRESS: Final = re.compile(
    r"""
    (?: (?<![a-z0-9]) https?:// | (?<![a-z0-9@./-]) (?P<www> www\. ) )
    (?> [a-z0-9é-]+ (?: \. [a-z0-9é-]+ )+ (?: :[0-9]+ )? ) (?!@)
    (?: [/?\#] [\wé.~:/?\#@!$&'()\[\]*+,;=%-]* )?
    """,
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)
"""Matches an address in a text whose characters have been through :func:`_simplify`."""

_CLOSING_BRACKETS: Final = {"(": ")", "[": "]"}
_TRAILING_PUNCTUATION: Final = ".,:;!?'*(["


def split_at_addresses(text: str) -> Iterator[tuple[str, str | None]]:
    """Split a text into parts, each with the URL that it links to, or with None."""
    simplified, end = "".join(map(_simplify, text)), 0
    while match := _ADDRESS.search(simplified, end):
        start = match.start()
        address = _trim(text[start : match.end()])
        yield text[end:start], None
        yield address, f"https://{address}" if match["www"] else address
        end = start + len(address)
    yield text[end:], None


def _simplify(character: str) -> str:
    """Replace a non-ASCII character with "é" if words can have it, or with a space."""
    if character.isascii():
        return character
    return "é" if unicodedata.category(character)[0] in "LMN" else " "


def _trim(address: str) -> str:
    """Cut off the brackets and punctuation of the sentence around an address."""
    expected = []
    for position, character in enumerate(address):
        if character in _CLOSING_BRACKETS:
            expected.append(_CLOSING_BRACKETS[character])
        elif character in ")]" and (not expected or expected.pop() != character):
            address = address[:position]
            break
    return address.rstrip(_TRAILING_PUNCTUATION)
