"""Currencies, and how their amounts are written.

Prices are stored in the smallest unit, so a change to a currency's decimals multiplies
or divides every price. The tables here are therefore fixed, and do not come from a
library that an update could change.
"""

from typing import Final, NamedTuple

DECIMALS_MAX: Final = 4
"""The most decimal places that a shop's prices can have."""

_DECIMALS_BEFORE_V7: Final = {
    **dict.fromkeys(("CLP", "ISK", "JPY", "KRW", "PYG", "UGX", "VND", "VUV"), 0),
    **dict.fromkeys(("XAF", "XOF", "XPF"), 0),
    **dict.fromkeys(("BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"), 3),
}
ISO_DECIMALS: Final = {
    **_DECIMALS_BEFORE_V7,
    **dict.fromkeys(("BIF", "DJF", "GNF", "KMF", "RWF", "UYI"), 0),
    **dict.fromkeys(("CLF", "UYW"), 4),
}
"""The currencies to which ISO 4217 does not give two decimal places."""


def iso_decimals(code: str | None) -> int:
    """Return the number of decimal places that ISO 4217 gives a currency."""
    return ISO_DECIMALS.get(code or "", 2)


def decimals_before_v7(code: str | None) -> int:
    """Return a currency's number of decimal places in releases up to 0.5.0."""
    return _DECIMALS_BEFORE_V7.get(code or "", 2)


class Currency(NamedTuple):
    """A currency: its ISO 4217 code, if any, and its number of decimal places."""

    code: str | None
    decimals: int

    def format(self, amount: int) -> str:
        """Format an amount in minor units, as in ``CHF 73.88``."""
        number = format_amount(amount, self.decimals)
        return number if self.code is None else f"{self.code} {number}"


def format_amount(amount: int, decimals: int, point: str = ".") -> str:
    """Format an amount in minor units as a decimal number, such as ``73.88``."""
    digits = f"{'-' if amount < 0 else ''}{abs(amount):0{decimals + 1}}"
    return f"{digits[:-decimals]}{point}{digits[-decimals:]}" if decimals else digits
