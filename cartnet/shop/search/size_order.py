"""Sorts the values of an option for display, with sizes from small to large.

This adds children's ages, fractions and sizes such as "2X" to
:func:`~cartnet.shop.search.text.option_key`. That key cannot learn them: it is stored
in an index that two releases can share, and it sees one value at a time, although only
its neighbours tell whether "6M" is an age.
"""

import re
from collections.abc import Collection, Iterable
from math import gcd
from typing import Final

from cartnet.base.spellings import MONTH_WORDS, YEAR_WORDS, fold_fractions
from cartnet.shop.search.text import is_size as is_plain_size
from cartnet.shop.search.text import option_key

_NUMBER: Final = r"[0-9]{1,2}(?:[.,][0-9]+)?"
_AGE: Final = re.compile(
    r"\b(?:(?P<preemie>pre+mie|prem|prematur[eoa]|frue?hchen|tiny baby)"
    r"|(?P<newborn>new[- ]?born|nb|neugeboren\w*|naissance|nouveau[- ]ne|recien nacido)"
    rf"|(?:(?P<up_to>up to|bis|hasta) |(?P<low>{_NUMBER}) ?(?:[-/]|to|bis|a) ?)?"
    rf"(?P<high>{_NUMBER})\+? ?"
    rf"(?:(?P<years>{YEAR_WORDS}|(?<![0-9]{{2}})t)|{MONTH_WORDS}|(?P<m>m)))\b\.?"
)
_EXTRA: Final = re.compile(r"\b(?:([2-9]) )?e?xtra[- ](?=small|large)")
_COUNTED_X: Final = re.compile(
    r"(?<![\w.])(?<![0-9][-/,])([0-9])"
    r"(?:(?: ?x-?|x )(?:(s)(?:mall)?|l(?:arge|g)?)\b|x\b(?! ?[0-9])| x$)"
)
"""Matches "2 XL", "2 X-Large" and "2X", but not "2 x large", "2x 500 ml" or "2x4"."""

_OTHER_NUMBER: Final = re.compile(r"\b[0-9]+ [sml]$|[0-9][.,]?[0-9]x\b")
_YEARS: Final = re.compile("1?[0-9]")
_SHORT_LENGTH: Final = re.compile(r"[0-9] ?[cm]m\b")
_FRACTION: Final = re.compile(
    r"(?<![0-9.,/])(?:([0-9]{1,4})[- ]+)?([0-9]{1,3})/([0-9]{1,3})(?![0-9/])"
)
_DENOMINATORS: Final = (2, 3, 4, 8, 16, 32, 64)
_BEFORE_UNIT: Final = re.compile(r"(?<=[0-9])(?=(?:in|inch|inches|ft)\b)")


class SizeOrder:
    """The order of the values of one option.

    Ages come first, then amounts, clothing sizes and other words.
    """

    def __init__(self, values: Iterable[str]) -> None:
        texts = [fold_fractions(value) for value in values]
        ages = [age for text in texts for age in _AGE.finditer(text)]
        # Without other ages, "6 m" is a length, and so is "1-2 m" beside "50 cm".
        has_lengths = any(map(_SHORT_LENGTH.search, texts))
        self._has_ages = any(
            not age["m"] or (age["low"] and not has_lengths) for age in ages
        )
        # In "8, 10, 12Y", all numbers are years.
        self._has_bare_years = any(age["years"] for age in ages) and all(
            _YEARS.fullmatch(text) or _AGE.fullmatch(text) for text in texts
        )
        pairs = (
            pair for text in texts for pair in _FRACTION.finditer(_AGE.sub("", text))
        )
        # Beside "5/6", "7/8" is a double size.
        self._has_double_sizes = not all(map(_is_fraction, pairs))
        # Beside "4 S", "2 XS" is a size 2. Beside "1.5x", "2x" is a factor.
        self._numbers_count_xs = not any(map(_OTHER_NUMBER.search, texts))

    def key(self, value: str) -> str:
        """Return the sort key of a value."""
        text, keys, start = self._with_decimals(value), [], 0
        if self._numbers_count_xs:
            text = _with_plain_xs(text)
        if self._has_bare_years and _YEARS.fullmatch(text):
            text += "y"
        for age in _AGE.finditer(text) if self._has_ages else ():
            keys += [option_key(text[start : age.start()]), _age_key(age)]
            start = age.end()
        return " ".join(filter(None, [*keys, option_key(text[start:])]))

    def _with_decimals(self, value: str) -> str:
        def to_decimal(pair: re.Match[str]) -> str:
            is_double = self._has_double_sizes or _AGE.match(pair.string, pair.start())
            if not _is_fraction(pair) or (is_double and not pair[1]):
                return pair[0]
            return f"{int(pair[1] or 0) + int(pair[2]) / int(pair[3]):.4f}"

        text = _EXTRA.sub(r"\1x", fold_fractions(value))
        return _BEFORE_UNIT.sub(" ", _FRACTION.sub(to_decimal, text))


def is_size(value: str) -> bool:
    """Return whether a value consists only of ages, amounts and clothing sizes."""
    return is_plain_size(_AGE.sub(" ", _with_plain_xs(fold_fractions(value))))


def main_sizes(values: Collection[str]) -> list[str]:
    """Return the sizes among an option's values, or none unless they are the majority.

    An option of sizes may have a value such as "Custom".
    """
    sizes = list(filter(is_size, values))
    return sizes if 2 * len(sizes) > len(values) else []


def _with_plain_xs(text: str) -> str:
    """Rewrite a folded size such as "2 xl" or "2x" as "2xl"."""
    return _COUNTED_X.sub(lambda size: f"{size[1]}x{size[2] or 'l'}", text)


def _is_fraction(pair: re.Match[str]) -> bool:
    above, below = int(pair[2]), int(pair[3])
    return below in _DENOMINATORS and above < below and gcd(above, below) == 1


def _age_key(age: re.Match[str]) -> str:
    """Return an age's sort key: 0 if premature, 1 if newborn, or else 2 and its months.

    The key starts with a digit, and so sorts before those of other values.
    """
    if not age["high"]:
        return "0" if age["preemie"] else "1"
    low = "0" if age["up_to"] else age["low"] or age["high"]
    unit = 12 if age["years"] else 1
    months = (float(each.replace(",", ".")) * unit for each in (low, age["high"]))
    return "2" + "".join(f"{each:07.2f}" for each in months)
