"""The letters by which spreadsheet programs name their columns."""

import re
from typing import Final

_REFERENCE: Final = re.compile(r"(?:column )?([A-Z]{1,3})")


def column_letters(position: int) -> str:
    """Return the letters of a column: A for position 0, and AA for 26."""
    rest, last = divmod(position, 26)
    return (column_letters(rest - 1) if rest else "") + chr(ord("A") + last)


def column_position(reference: str) -> int | None:
    """Return the position that a text such as ``C`` or ``column C`` names, if any."""
    match = _REFERENCE.fullmatch(reference)
    if match is None:
        return None
    number = 0
    for letter in match[1]:
        number = 26 * number + ord(letter) - ord("A") + 1
    return number - 1
