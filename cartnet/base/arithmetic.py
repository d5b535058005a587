"""Integer arithmetic for amounts and percentages."""

from collections.abc import Sequence
from functools import lru_cache
from typing import Final

_PERCENT_DECIMALS: Final = 4
_ONE_PER_CENT: Final = 10_000
_HUNDRED_PER_CENT: Final = 100 * _ONE_PER_CENT


def divide(dividend: int, divisor: int) -> int:
    """Divide two non-negative integers, and round halves up."""
    return (2 * dividend + divisor) // (2 * divisor)


def spread(amount: int, weights: Sequence[int]) -> list[int]:
    """Split an amount in proportion to weights, by the largest remainder method.

    The shares add up to the amount. Among equal remainders, earlier shares get the
    extra units. If all weights are 0, they count as equal.
    """
    if amount == 0:
        return [0] * len(weights)
    if not any(weights):
        weights = [1] * len(weights)
    whole = sum(weights)
    shares = [amount * weight // whole for weight in weights]
    by_remainder = sorted(
        range(len(weights)), key=lambda at: -(amount * weights[at] % whole)
    )
    for at in by_remainder[: amount - sum(shares)]:
        shares[at] += 1
    return shares


@lru_cache(maxsize=256)
def parse_percent(text: str) -> int:
    """Convert a validated percentage, such as ``8.875``, to millionths."""
    whole, _, decimals = text.replace(",", ".").partition(".")
    return int(whole) * _ONE_PER_CENT + int(decimals.ljust(_PERCENT_DECIMALS, "0"))


@lru_cache(maxsize=256)
def normalise_percent(text: str) -> str:
    """Return the shortest form of a percentage: ``8.1`` for ``8,10``."""
    whole, decimals = divmod(parse_percent(text), _ONE_PER_CENT)
    return f"{whole}.{decimals:0{_PERCENT_DECIMALS}}".rstrip("0").rstrip(".")


def percent_of(amount: int, percent: str) -> int:
    """Return a percentage of an amount, rounded to a minor unit."""
    return divide(amount * parse_percent(percent), _HUNDRED_PER_CENT)


def tax_included_in(gross: int, percent: str) -> int:
    """Return the tax that a gross amount contains, rounded to a minor unit."""
    rate = parse_percent(percent)
    return divide(gross * rate, _HUNDRED_PER_CENT + rate)
