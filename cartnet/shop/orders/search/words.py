"""Splits the text of an order search into words, and spells out their umlauts."""

import re
import unicodedata
from typing import Final

from cartnet.shop.orders.contacts import normalise, phone_ending

_WORDS_PER_SEARCH: Final = 5

_SEPARATOR: Final = re.compile(r"[\s,]+")

_SPELLINGS: Final = {
    "ä": "ae",
    "Ä": "ae",
    "ö": "oe",
    "Ö": "oe",
    "ü": "ue",
    "Ü": "ue",
    "ß": "ss",
}

UMLAUT_E: Final = re.compile("(?<=[aou])e")
"""Matches each "e" in a normalised text that may stand for an umlaut's dots."""


def split(text: str) -> list[str]:
    """Return the words that an order must have, the longest and so the rarest first.

    A phone number is one word, and so is all that follows a long text's fourth word.
    """
    if phone_ending(text):
        return [text]
    words = _SEPARATOR.split(text, maxsplit=_WORDS_PER_SEARCH - 1)
    return sorted(filter(None, words), key=len, reverse=True) or [text]


def spell_out(word: str) -> str:
    """Normalise a word, but write "ue" for "ü", and likewise for "ä" and "ö"."""
    letters = unicodedata.normalize("NFC", word)
    return normalise("".join(_SPELLINGS.get(each, each) for each in letters))


def letters_spelled_in(word: str) -> list[tuple[str, str]]:
    """Return the letters whose spellings a word contains, such as ``("ü", "ue")``."""
    return [pair for pair in _SPELLINGS.items() if pair[1] in word]
