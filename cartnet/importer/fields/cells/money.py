"""Parses numbers in any locale's notation, and converts prices to minor units."""

import re
import unicodedata
from decimal import ROUND_HALF_UP, Decimal
from functools import lru_cache
from typing import Final, Literal, NamedTuple

from cartnet.base.currencies import format_amount
from cartnet.base.limits import PRICE_MAX
from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.rows.text import quoted

PriceReading = Literal["whole", "cents", "thousands", "decimals"]
"""The meaning of ambiguous prices.

50 is 0.50 with ``cents``, and otherwise 50.00. 1.279 is 1279.00 with ``thousands``, and
1.28 with ``decimals``.
"""

_PLAIN: Final = re.compile(r"[0-9]{1,15}(?:([.,])[0-9]{2})?")
"""Matches a plain number such as 12 or 12.50. It is tried first, for speed."""

_SPACES: Final = re.compile(r"(?<=\d)[\s'’`´_٬](?=\d{3}(?!\d))")
_EQUALS_AS_POINT: Final = re.compile(r"(?<=\d)=(?=\d\d(?!\d))")
"""Matches the separator in 11=90, as Russian accountants write 11.90."""

_FIGURE: Final = re.compile(r"\d(?:[\d.,]*\d)?|[.,]\d+")
_NEGATIVE: Final = re.compile(r"[-−]|\([^)]*\Z")
"""Text before a figure that makes it negative, as in -$5 or ($5)."""

_GROUPS: Final = re.compile(r"\d{1,3}([.,])(?:\d{2,3}\1)*\d{3}|\d+")
"""Digits grouped by thousands, including the Indian style 1,00,000."""

_CURRENCY_WORDS: Final = frozenset(
    """
    kr fr sfr rs rp ft lei лв р din rm tl r nt hk a us c s euros f frs ksh tsh ush dh
    dhs da dt tk сом дин đ 円 元 원 บาท au nz ca mx rub рублей рубля тг тенге сум bs gs
    q rd kn zl kc dkr nkr skr reais pesos
    """.split()
)
"""The words for currencies that ``currency_in`` does not identify."""

_DIGITS_MAX: Final = 18
_FLOAT_ERROR_MAX: Final = Decimal("0.0001")
_SCIENTIFIC: Final = re.compile(r"\d+([.,]\d+)?E[+-]?\d{1,9}", re.IGNORECASE)
"""Scientific notation, which a spreadsheet uses when a column is too narrow."""


class OtherReading(NamedTuple):
    """A reading of a price column that was not used, but that the file allows.

    :ivar factor: the factor by which it changes the prices from ``lowest_price`` up.
    :ivar items_min: the number of the shop's items that it takes to prefer it.
    """

    option: PriceReading
    instead_of: PriceReading
    factor: float
    lowest_price: int = 0
    items_min: int = 2


class ParsedNumber(NamedTuple):
    """A number parsed from a cell.

    :ivar is_money: whether it has a separator, a fraction or a currency.
    :ivar is_unambiguous: whether it is certainly in major units. 859.0 is not, because
        some programs write integers that way.
    :ivar decimal: its decimal separator, or an empty string.
    :ivar thousands: its thousands separator, or an empty string.
    """

    value: Decimal
    is_money: bool = False
    is_unambiguous: bool = False
    decimal: str = ""
    thousands: str = ""


def parse_number(cell: str | Decimal, decimals: int = 2) -> ParsedNumber:
    """Parse a number. A single separator before exactly three digits marks thousands.

    :param decimals: the decimal places of the shop's currency. If that is 3, such a
        separator is a decimal point instead.
    :raises ValueError: if the cell is not a number. The message is for the user.
    """
    if isinstance(cell, Decimal):
        if not cell.is_finite() or abs(cell) >= 10**_DIGITS_MAX:
            raise ValueError(f"{quoted(cell)} is too large")
        has_fraction = cell != cell.to_integral_value()
        return ParsedNumber(cell, is_money=has_fraction, is_unambiguous=has_fraction)
    return _parse_text(cell, decimals)


# Cached, because the same stocks, weights and prices occur in many rows.
@lru_cache(maxsize=256)
def _parse_text(cell: str, decimals: int) -> ParsedNumber:
    if plain := _PLAIN.fullmatch(cell):
        if plain[1] is None:
            return ParsedNumber(Decimal(cell))
        value = Decimal(cell.replace(",", "."))
        return ParsedNumber(value, is_money=True, is_unambiguous=True, decimal=plain[1])
    text = _EQUALS_AS_POINT.sub(",", _to_ascii(cell))
    bare = _SPACES.sub("", text)
    if _SCIENTIFIC.fullmatch(bare):
        exact = Decimal(bare.replace(",", "."))
        _, digits, exponent = exact.as_tuple()
        is_whole = int(exponent) in range(-_DIGITS_MAX, 1 - decimals)
        if is_whole and len(digits) <= _DIGITS_MAX:
            return ParsedNumber(exact, is_money=True, is_unambiguous=True)
        raise ValueError(
            f"{quoted(cell)} was shortened by a spreadsheet: format the column "
            "as Number, and save the file again"
        )
    match = _FIGURE.search(bare)
    if match is None or not _is_currency(bare[: match.start()], bare[match.end() :]):
        raise ValueError(f"{quoted(cell)} is not a number")
    figure = match[0]
    if len(figure) > _DIGITS_MAX:
        raise ValueError(f"{quoted(cell)} is too large")
    grouped = bare != text
    number, decimal, thousands = _parse_figure(cell, figure, decimals, grouped=grouped)
    if _NEGATIVE.search(bare[: match.start()]) and number:
        number = -number
    has_currency = len(bare) != len(figure)
    is_money = grouped or has_currency or not figure.isdigit()
    is_unambiguous = has_currency or (
        decimal != "" and len(figure.rpartition(decimal)[2]) > 1
    )
    return ParsedNumber(number, is_money, is_unambiguous, decimal, thousands)


def _parse_figure(
    cell: str, figure: str, decimals: int, *, grouped: bool
) -> tuple[Decimal, str, str]:
    """Parse digits, and return the value and the decimal and thousands separators."""
    signs = [each for each in figure if each in ".,"]
    if not signs:
        return Decimal(figure), "", ""
    last = signs[-1]
    whole, _, fraction = figure.rpartition(last)
    is_fraction = len(set(signs)) == 2 or (
        len(signs) == 1
        and (
            len(fraction) != 3
            or decimals == 3
            or grouped
            or whole in ("", "0")
            or len(whole) > 3
        )
    )
    if not is_fraction:
        whole, fraction, last = figure, "", ""
    thousands = next((each for each in whole if each in ".,"), "")
    if whole and not _GROUPS.fullmatch(whole):
        raise ValueError(
            f"{quoted(cell)} has a misplaced thousands or decimal separator"
        )
    digits = whole.replace(thousands, "") if thousands else whole
    return Decimal(f"{digits or 0}.{fraction or 0}"), last, thousands


def _to_ascii(text: str) -> str:
    """Convert the digits and separators of other scripts to ASCII."""
    text = unicodedata.normalize("NFKC", text).strip()
    if text.isascii():
        return text
    return "".join(
        str(unicodedata.decimal(each)) if each.isdecimal() else each for each in text
    ).translate({0x66B: ".", 0x66C: "'"})


def _is_currency(before: str, after: str) -> bool:
    """Return whether the text around a number has nothing but a currency and a sign."""
    if any(each.isdigit() for each in before + after):
        return False
    # A sign may stand for zero cents: 49.-, 49:-, 49,= or 49/-.
    after = re.sub(r"^[.,:/]?\s*[-–—=]+", "", after)
    before = re.sub(r"^S/", "S", before)  # The Peruvian sol.
    words = re.findall(r"[^\W\d_]+", f"{before} {after}")
    signs = re.sub(r"[\w\s.]", "", f"{before}{after}")
    return all(
        word.casefold() in _CURRENCY_WORDS
        or (len(word) == 3 and word.isupper())
        or currency_in(word)
        for word in words
    ) and all(unicodedata.category(each) == "Sc" or each in "-−()+" for each in signs)


def without_float_error(value: Decimal) -> Decimal:
    """Round a value such as 4.9999999 to a whole number. Leave others unchanged."""
    whole = value.to_integral_value()
    return whole if whole and abs(value - whole) < _FLOAT_ERROR_MAX else value


def to_minor_units(
    cell: str | Decimal, value: Decimal, decimals: int, *, is_cents: bool
) -> tuple[int, bool]:
    """Return the price that a cell holds, and whether it had to be rounded.

    :param value: the number in the cell.
    :param is_cents: whether that number is in minor units already.
    :raises ValueError: if it is not a valid price. The message is for the user.
    """
    places = 0 if is_cents else decimals
    exact = without_float_error(value.scaleb(places))
    amount = exact.to_integral_value(ROUND_HALF_UP)
    # Round only numbers that seem to be the result of a formula. A spreadsheet stores
    # those with more decimals than it displays.
    if amount != exact and places < 2:
        raise ValueError(f"{quoted(cell)} is not a {_describe_price(places, is_cents)}")
    if amount < 0:
        raise ValueError(f"{quoted(cell)} is negative")
    if amount > PRICE_MAX:
        maximum = format_amount(PRICE_MAX, decimals)
        raise ValueError(f"{quoted(cell)} is more than {maximum}")
    return int(amount), amount != exact


def _describe_price(decimals: int, are_cents: bool) -> str:
    if are_cents:
        return "whole number of the currency's smallest unit"
    return f"valid price: this shop uses {decimals} decimal places"
