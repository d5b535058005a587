"""Folds text, so that comparisons ignore case and accents."""

import re
import unicodedata
from typing import Final

FOLDED_OPTION_CHARACTERS: Final = 200
"""The length at which a folded option's name or value is cut, to fit in an index."""

_IGNORED: Final = re.compile(
    # Invisible characters, then the accents and vowel marks that people leave out.
    "[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff"
    "\u0300-\u036f\u0591-\u05c7\u064b-\u065f]"
)
_APOSTROPHES: Final = re.compile("[\u2018-\u201b\u00b4]")
_QUOTES: Final = re.compile("[\u201c-\u201f]")
_DASHES: Final = re.compile("[\u058a\u2010-\u2015\u2e3a\u2e3b\u301c\u3030\u30a0]")
_SPELLINGS: Final = {
    "æ": "ae",
    "œ": "oe",
    "ø": "o",
    "ł": "l",
    "đ": "d",
    "ð": "d",
    "þ": "th",
    "\N{LATIN SMALL LETTER DOTLESS I}": "i",
}
"""The ASCII spellings of letters that Unicode normalisation does not decompose."""

_SPELLED: Final = re.compile(f"[{''.join(_SPELLINGS)}]")


def fold(text: str) -> str:
    """Remove case and accents, so that "Café" becomes "cafe" and "ß" becomes "ss"."""
    text = text.replace("`", "'")
    if text.isascii():
        return text.lower()
    text = unicodedata.normalize("NFKD", _APOSTROPHES.sub("'", text))
    text = _DASHES.sub("-", _IGNORED.sub("", text).casefold())
    return _SPELLED.sub(lambda letter: _SPELLINGS[letter[0]], _QUOTES.sub('"', text))


def fold_option(text: str) -> str:
    """Return the form in which the names and values of options are compared."""
    return " ".join(fold(text).split())[:FOLDED_OPTION_CHARACTERS]
