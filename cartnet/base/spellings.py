"""Finds texts that probably spell the same option or value, such as Grey and Gray.

The result is only a suggestion for the owner. Nothing is merged because of it.
"""

import re
from collections.abc import Callable, Iterable
from fractions import Fraction
from typing import Final

from cartnet.base.folded_text import fold_option

MERGED_SPELLINGS_MAX: Final = 10
"""The most spellings that can be merged into one filter, or into one of its values."""

SIZE_NAMES: Final = (
    "sizes?|grossen?|groesse|tailles?|tall[ae]s?|taglia|tamanho|maat|rozmiar|storlek"
    "|размер"
)
"""A pattern for the folded words for "size"."""

COLOUR_NAMES: Final = (
    r"colou?rs?|farben?|couleurs?|color[ei]s?|kleur|kolor|farg|цвет|\Acor"
)
"""A pattern for the folded words for "colour"."""

MONTH_WORDS: Final = "months?|mths?|mos?|monate?n?|mon|mois|mes|meses"
"""A pattern for the folded words for months in children's sizes."""

YEAR_WORDS: Final = "years?|yrs?|y|jahre?n?|j|ans?|anos?"
"""A pattern for the folded words for years in children's sizes."""

_EXTRA_WORDS: Final = re.compile(
    r"\A(?:(?:please|select|choose|pick|your|an?|primary|main) )+"
)
"""Matches the words before an option's name that do not change its meaning."""

_VULGAR_FRACTION: Final = re.compile("[\u00bc-\u00be\u2150-\u215e]")
_RANGE: Final = r"([0-9]+) ?(?:[-/]|to|bis|a) ?(?=[0-9]+ ?"
_REWRITES: Final = tuple(
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (r"(?<=[a-z])'(?=[a-z])|(?<=[a-z])\.|:$", ""),
        (r"&", " and "),
        (rf"(?<=[0-9])-(?=(?:{MONTH_WORDS}|{YEAR_WORDS})\b)", " "),
        (rf"{_RANGE}(?:{MONTH_WORDS}|m|{YEAR_WORDS})\b)", r"\1-"),
        (rf"(?<=[0-9]) ?(?:{MONTH_WORDS})\b", "m"),
        (rf"(?<=[0-9]) ?(?:{YEAR_WORDS})\b", "y"),
        (r'(?<=[0-9]) ?(?:inch(?:es)?\b|")', "in"),
        (r"colour", "color"),
        (r"grey", "gray"),
        (r"(?<=[a-z][tb])re(?=s?\b)", "er"),
        (r"(?<=[aou])e", ""),  # German, as in "Groesse" and "gruen"
        (r"\b([2-9])x$", r"\1xl"),
        (r"\bextra[- ]?(?=extra|small|large)", "x"),
        (r"(?<![a-z])(x*)[- ]?(?:(s)mall|(m)edium|(l)arge)\b", r"\1\2\3\4"),
        (r"\b(x*[sml]) ?[- ] ?(?=[0-9]?x*[sml]\b)", r"\1/"),
        (r"(?<=[a-z]{2}[a-rt-z])s\b", ""),
    )
)
"""Patterns with their replacements, which turn other spellings into one, in order."""

_TOKEN: Final = re.compile(
    r"\b(?P<times>[2-9])-?x-?(?P<size>[sl])\b"
    r"|(?P<whole>[0-9]+)[- ](?P<fraction>[1-7]/[2348])(?![0-9])"
    # Three digits after a point or a comma may be thousands.
    r"|(?P<decimal>(?:[1-9][0-9]*|0)(?:[.,][0-9]{1,2})?)(?![.,]?[0-9])"
    r"|(?P<digits>[0-9][0-9.,]*)"
    # A hyphen matters only as a minus sign, or in a range.
    r"|(?<![a-z])-(?= ?[0-9])|[^-_\s]"
)

_BARE_RANGE: Final = re.compile("<[0-9]+>-<[0-9]+>")
"""Matches the key of a range without a unit."""


def find_spellings(texts: Iterable[str]) -> list[list[str]]:
    """Return the groups of texts that are probably spellings of one thing.

    Each group has two or more texts, in the order of ``texts``, and no more than can be
    merged. Of the texts that :func:`~cartnet.base.folded_text.fold_option` makes equal,
    only the first counts.

    :param texts: The values of one option.
    """
    keys = spelling_keys(texts)
    return _group(keys, keys.__getitem__)


def spelling_keys(values: Iterable[str]) -> dict[str, str]:
    """Map each value of one option to a key that its other spellings probably share.

    A range such as "0-3" gets the key of "0-3M" if that occurs, and "0-3Y" does not.
    """
    keys = {value: _spelling_key(value) for value in values}
    known = set(keys.values())
    for value, key in keys.items():
        if f"{key}m" in known and f"{key}y" not in known and _BARE_RANGE.fullmatch(key):
            keys[value] = f"{key}m"
    return keys


def find_name_spellings(names: Iterable[str]) -> list[list[str]]:
    """Return the groups of options' names that probably mean the same.

    Beyond :func:`find_spellings`, this joins Size, Taille and "Select your size". The
    groups have each name's :func:`filter_name`, unless that has a colon: no filter can
    have such a name.
    """
    usable = (name for name in map(filter_name, names) if ":" not in name)
    return _group(usable, _name_key)


def filter_name(name: str) -> str:
    """Return the name by which filters know an option: "Size" for "Size:"."""
    return name.rstrip(": \N{NO-BREAK SPACE}\N{NARROW NO-BREAK SPACE}\uff1a")


def fold_fractions(text: str) -> str:
    """Fold an option so that "38½" becomes "38 1/2", and not a fraction of 381."""
    spaced = text if text.isascii() else _VULGAR_FRACTION.sub(r" \g<0>", text)
    return fold_option(spaced).replace("\N{FRACTION SLASH}", "/")


def _group(texts: Iterable[str], key_of: Callable[[str], str]) -> list[list[str]]:
    groups: dict[str, dict[str, str]] = {}
    for text in texts:
        if key := key_of(text):
            groups.setdefault(key, {}).setdefault(fold_option(text), text)
    found = (list(group.values()) for group in groups.values() if len(group) > 1)
    return [group[:MERGED_SPELLINGS_MAX] for group in found]


def _name_key(name: str) -> str:
    name = _EXTRA_WORDS.sub("", fold_option(name))
    if re.fullmatch(SIZE_NAMES, name):
        name = "size"
    elif re.fullmatch(COLOUR_NAMES, name):
        name = "colour"
    return _spelling_key(name)


def _spelling_key(text: str) -> str:
    """Return a form of a text that its other spellings probably share."""
    text = fold_fractions(text)
    for pattern, replacement in _REWRITES:
        text = pattern.sub(replacement, text)
    return "".join(map(_token_key, _TOKEN.finditer(text)))


def _token_key(token: re.Match[str]) -> str:
    """Return a token's part of a key. Numbers are bracketed to keep them apart."""
    if token["times"]:
        return "x" * int(token["times"]) + token["size"]
    if token["whole"]:
        return f"<{int(token['whole']) + Fraction(token['fraction'])}>"
    if token["decimal"]:
        return f"<{Fraction(token['decimal'].replace(',', '.'))}>"
    if token["digits"]:
        return f"<{token[0].replace(',', '.')}>"
    return token[0]
