"""The words of a search, and sort keys.

Sort keys are strings that sort correctly by their bytes, so that SQLite and PostgreSQL
sort alike, whatever their locale.
"""

import re
import unicodedata
from typing import Final

from cartnet.base.categories import CATEGORY_SEPARATOR
from cartnet.base.folded_text import fold

SEARCH_WORDS_MAX: Final = 16
"""The most words of a search text that count. Further words are ignored."""

_KEY_CHARACTERS: Final = 100
"""The length at which sort keys are cut, so that they fit in a database's index."""

_NUMBER: Final = re.compile(r"0*([0-9]{1,40})")

_SIZE_WORDS: Final = {
    "s": "s|sm|small|klein|petite?|pequen[oa]",
    "m": "m|md|med|medium|mittel|moyen|moyenne|median[oa]",
    "l": "l|lg|large|gross|grande?",
}
_SIZE_KEYS: Final = {
    "s": ("03", "02", "01", "00", "-3", "-2", "-1"),
    "m": ("05",),
    "l": ("07", "09", "10", "12", *map(str, range(14, 23))),
}
"""The sort keys of each size, by its number of Xs. They sort correctly among the keys
that earlier releases wrote, while a pass replaces those.
"""

_EXTRA: Final = "extra|sehr|tres|muy|x"
_UNITS: Final = {
    "g": 1,
    "kg": 1000,
    "ml": 1,
    "cl": 10,
    "dl": 100,
    "l": 1000,
    "mm": 1,
    "cm": 10,
    "m": 1000,
    "oz": 1,
    "lb": 16,
    "lbs": 16,
    "gb": 1,
    "tb": 1000,
}
_OPTION_PART: Final = re.compile(
    # A size. The x in "2 x large" and in "2x large" is a multiplication sign.
    r"(?:(?P<times>[0-9]{1,2})-?x-?"
    rf"|(?!(?<=[0-9] )x )(?P<extras>(?:(?:{_EXTRA})[- ]?){{0,12}}))"
    rf"(?:{'|'.join(f'(?P<{size}>{words})' for size, words in _SIZE_WORDS.items())})"
    r"(?![\w'])[-.]?"
    rf"|(?P<amount>[0-9]+(?:[.,][0-9]+)?)(?:\s*(?P<unit>{'|'.join(_UNITS)}))?(?![^\W_])"
    r"|(?P<word>-?[^-\s,;:/|()]+)-?"
)
_SPACED_SIZE: Final = re.compile(r"(?:\A|(?<=[/,] ))([2-6]) (?=x-?l)", re.IGNORECASE)
"""Matches the start of "2 XL". In "8 XL", the number is usually a size itself."""


def search_words(text: str) -> tuple[str, ...]:
    """Return the distinct folded words of a search text."""
    return tuple(dict.fromkeys(fold(text).split()))[:SEARCH_WORDS_MAX]


def find_spelling(word: str, text: str) -> str | None:
    """Find a folded word in ``text``, and return its original spelling, or None."""
    if word not in fold(text):
        return None
    text = unicodedata.normalize("NFC", text)
    folded = [fold(character) for character in text]
    origins = [at for at, letters in enumerate(folded) for _ in letters]
    start = "".join(folded).find(word)
    if start < 0:
        return word
    spelling = text[origins[start] : origins[start + len(word) - 1] + 1]
    return spelling if fold(spelling) == word else word


def name_key(name: str) -> str:
    """Return the sort key of a name, in which "Size 9" comes before "size 10"."""
    return _NUMBER.sub(_number_key, fold(name).strip())[:_KEY_CHARACTERS]


def _number_key(number: re.Match[str]) -> str:
    return f"{len(number[1]):02}{number[1]}"


def option_key(option: str) -> str:
    """Return the sort key of a variant's option, such as "Blue, XL, 1.5 kg".

    Amounts sort numerically, clothing sizes from small to large, and other words
    alphabetically.
    """
    parts = _OPTION_PART.finditer(fold(option))
    return " ".join(map(_option_part_key, parts))[:_KEY_CHARACTERS]


def variant_key(label: str) -> str:
    """Return a variant's :func:`option_key`, with "2 XL" read as "2XL"."""
    return option_key(_SPACED_SIZE.sub(r"\1", label))


def _option_part_key(part: re.Match[str]) -> str:
    if part["word"]:
        return f"w{name_key(part['word'])}"
    if part["amount"]:
        amount = float(part["amount"].replace(",", ".")) * _UNITS.get(part["unit"], 1)
        return f"a{amount:016.4f}"
    keys = next(keys for size, keys in _SIZE_KEYS.items() if part[size])
    extras = int(part["times"] or len(re.findall(_EXTRA, part["extras"])))
    return f"s{keys[min(extras, len(keys) - 1)]}"


def is_size(option: str) -> bool:
    """Return whether an option consists only of amounts and clothing sizes."""
    return not any(part["word"] for part in _OPTION_PART.finditer(fold(option)))


def category_key(path: str) -> str:
    """Return the sort key of a category, which puts it directly after its parent."""
    keys = map(name_key, path.split(CATEGORY_SEPARATOR))
    return "\x01".join(keys)[:_KEY_CHARACTERS]
