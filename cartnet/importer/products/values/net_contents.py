"""Finds the net content that a variant's options state, such as ``250 g``.

The product form has the same rule, in ``net_content_offer.js``.
"""

import re
import unicodedata
from collections.abc import Sequence
from typing import Final

from cartnet.importer.products.values.packaging import parse_content
from cartnet.shop.api.field_types import NetContent, is_valid

_AMOUNT: Final = re.compile(
    r"([1-9][0-9]{0,2} ?[x×] ?)?(0|[1-9][0-9]{0,4})(?:[.,]([0-9]{1,3}))?"
    r" ?(g|gr|grams?|gramm|kg|kilo|ml|cl|l|ltr|liters?|litres?)\.?",
    re.IGNORECASE | re.ASCII,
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
    if not (match := _AMOUNT.fullmatch(numbered[0])):
        return None
    count, whole, fraction, unit = match.groups("")
    # 5G is a network, and 2L and 32L are sizes of clothes.
    if unit in ("G", "L") and not (count or fraction or whole == "1"):
        return None
    if len(fraction) == 3 and whole != "0" and unit[0].lower() not in "gm":
        return None  # 1.500 kg may be a bag or a pallet.
    content = parse_content(numbered[0])
    return content if content and is_valid(content, NetContent) else None
