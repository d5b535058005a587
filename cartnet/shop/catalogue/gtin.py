"""The check digit of a GTIN, which is the number under a product's barcode."""

import re
from typing import Final

_DIGITS: Final = re.compile("[0-9]{8}|[0-9]{12,14}")


def is_valid(gtin: str) -> bool:
    """Return whether a text has the length of a GTIN, and the right check digit."""
    if not _DIGITS.fullmatch(gtin):
        return False
    digits = [int(each) for each in reversed(gtin)]
    return (sum(digits[::2]) + 3 * sum(digits[1::2])) % 10 == 0
