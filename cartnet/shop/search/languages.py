"""The stop words and word endings of the shop's language."""

import unicodedata
from collections.abc import Callable
from typing import Final

from Stemmer import Stemmer

from cartnet.base.folded_text import fold

_FORM_LETTERS_MIN: Final = 3

_STOP_WORDS: Final = {
    "de": "am an auf aus das dem den der des die ein eine einem einen einer eines fuer"
    " fur im in mit oder und vom von zu zum zur",
    "en": "a an and for from in of on or s some the to with",
    "es": "a al con de del e el en la las los o para por un una unas unos y",
    "fr": "a au aux avec d dans de des du en et l la le les ou pour sur un une",
}
"""Each language's articles, prepositions and conjunctions, folded (in lower case and
without accents). Words such as "without" are not among them, because they change what
is meant.
"""

NEGATIONS: Final = frozenset(
    (
        "kein",
        "keine",
        "keinen",
        "nicht",
        "no",
        "non",
        "not",
        "ohne",
        "pas",
        "sans",
        "sin",
        "without",
        "free",
        "frei",
    )
)
"""The folded negations of all supported languages, such as "without".

Dropping one from a search would reverse its meaning.
"""

_ENDINGS: Final = {
    "de": (("s", ""), ("een", "us"), ("een", "um")),
    "en": (
        *(("ies", "y"), ("ves", "f"), ("ves", "fe"), ("f", "ves"), ("fe", "ves")),
        ("i", "us"),
    ),
    "es": (("s", ""), ("ces", "z"), ("z", "ces")),
    "fr": (("s", ""), ("x", ""), ("al", "aux"), ("ail", "aux"), ("aux", "ail")),
}
"""Changes from plural to singular, or back, that Snowball's stems do not cover."""

_COMMON_ENDINGS: Final = (
    *("", "s", "es", "ies", "x", "n", "en", "er", "ar", "or", "ler", "lar", "t", "k"),
    *"aeioy",
    *"аиыья",
)
"""Endings of singulars and plurals in many languages. The stemmer decides which of them
fit a word.
"""

_SNOWBALL_CODES: Final = {"nb": "no", "nn": "no"}


class Language:
    """The stop words and inflection rules of one language.

    Stemmers need a word's accents, so the methods take words as they were typed. Their
    results are folded (in lower case and without accents). An instance is not
    thread-safe.
    """

    def __init__(self, tag: str) -> None:
        code = tag.partition("-")[0]
        self.stop_words = frozenset(_STOP_WORDS.get(code, "").split())
        self._endings = _ENDINGS.get(code, ())
        self._stem = _load_stemmer(_SNOWBALL_CODES.get(code, code))

    def root(self, word: str) -> str:
        """Return the beginning that a word shares with its stem."""
        stem, word = fold(self._stem(_lower(word))), fold(word)
        while len(word) > _FORM_LETTERS_MIN and not stem.startswith(word):
            word = word[:-1]
        return word

    def other_forms(self, word: str) -> list[str]:
        """Return a word's possible inflections, such as its singular, closest first.

        The index has no stems, so this shortens the word letter by letter: "vasen" may
        be "vase" or "vas".
        """
        folded, shortest = fold(word), len(self.root(word))
        forms = [folded[:length] for length in range(len(folded) - 1, shortest - 1, -1)]
        forms += [*self._irregular_forms(folded), self._stem(_lower(word))]
        return _fold_others(forms, folded)

    def inflections(self, word: str) -> list[str]:
        """Return other words with the same stem, such as the singular or the plural.

        Unlike :meth:`other_forms`, they are whole words: "batteries" gives "battery",
        but not "batter".
        """
        word = _lower(word)
        if len(word) < _FORM_LETTERS_MIN or any(map(str.isdigit, word)):
            return []
        stem = self._stem(word)
        starts = (word, word[:-1], word[:-2], stem)
        guesses = (start + ending for start in starts for ending in _COMMON_ENDINGS)
        forms = [each for each in guesses if self._stem(each) == stem]
        return _fold_others(forms + self._irregular_forms(word), fold(word))

    def _irregular_forms(self, word: str) -> list[str]:
        return [
            word.removesuffix(old) + new
            for old, new in self._endings
            if word.endswith(old)
        ]


def _lower(word: str) -> str:
    return unicodedata.normalize("NFKC", word).lower()


def _fold_others(forms: list[str], folded: str) -> list[str]:
    """Fold the forms of a word, and drop duplicates, short ones and the word itself."""
    return [
        form
        for form in dict.fromkeys(map(fold, forms))
        if form != folded and len(form) >= _FORM_LETTERS_MIN
    ]


def _load_stemmer(code: str) -> Callable[[str], str]:
    """Return a language's Snowball stemmer, or else a function that changes nothing."""
    try:
        stem: Callable[[str], str] = Stemmer(code).stemWord
    except KeyError:
        return lambda word: word
    return stem
