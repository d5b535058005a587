"""Finds the net content that a variant's options state, such as ``250 g``.

The product form has the same rule, in ``net_content_offer.js``.
"""

from __future__ import annotations

import re
import unicodedata
from decimal import Decimal
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Sequence

_UNITS: Final = {
    name: unit
    for unit, names in {
        "g": "g gr gram grams gramm",
        "kg": "kg kilo",
        "ml": "ml",
        "cl": "cl",
        "l": "l ltr liter liters litre litres",
    }.items()
    for name in names.split()
}
_AMOUNT: Final = re.compile(
    r"(?:([1-9][0-9]{0,2}) ?[xX×] ?)?(0|[1-9][0-9]{0,4})(?:[.,]([0-9]{1,3}))?"
    r" ?([A-Za-z]+)\.?"
)
_MULTIPACK: Final = re.compile(
    r"[0-9] ?(?:[x×]|er\b|st|pc)|[x×] ?[0-9]|pack(?!ung|ag)|set\b|\b(?:case|box|duo)\b"
    r"|bundle|kiste|kasten|karton",
    re.IGNORECASE | re.ASCII,
)


def find_net_content(title: str, values: Sequence[str]) -> str | None:
    """Return the net content in the values of an item's options, or None if in doubt.

    Another value with a number, or a title such as "Cola, 6-pack", may multiply it.
    """
    values = [unicodedata.normalize("NFKC", each).strip() for each in values]
    numbered = [each for each in values if re.search("[0-9]", each)]
    others = [title, *(each for each in values if each not in numbered)]
    if len(numbered) != 1 or any(map(_MULTIPACK.search, others)):
        return None
    return _parse_amount(numbered[0])


def _parse_amount(text: str) -> str | None:
    match = _AMOUNT.fullmatch(text)
    if match is None or (unit := _UNITS.get(match[4].lower())) is None:
        return None
    count, whole, fraction, name = match.groups("")
    # 5G is a network, and 2L and 32L are sizes of clothes.
    if name in ("G", "L") and not (count or fraction or whole == "1"):
        return None
    if len(fraction) == 3 and whole != "0":
        if unit not in ("g", "ml"):
            return None  # 1.500 kg may be a bag or a pallet.
        whole, fraction = whole + fraction, ""
    amount = Decimal(f"{whole}.{fraction}") * int(count or 1)
    if unit == "cl":
        amount, unit = amount * 10, "ml"
    return f"{amount.normalize():f} {unit}" if 0 < amount < 1_000_000 else None
