"""The stop words and word endings of the shop's language."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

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

_SNOWBALL_CODES: Final = {"nb": "no", "nn": "no"}


class Language:
    """The stop words and inflection rules of one language.

    Words must be folded (in lower case and without accents). An instance is not
    thread-safe.
    """

    def __init__(self, tag: str) -> None:
        code = tag.partition("-")[0]
        self.stop_words = frozenset(_STOP_WORDS.get(code, "").split())
        self._endings = _ENDINGS.get(code, ())
        self._stem = _load_stemmer(_SNOWBALL_CODES.get(code, code))

    def root(self, word: str) -> str:
        """Return the beginning that a word shares with its stem."""
        stem = self._stem(word)
        while len(word) > _FORM_LETTERS_MIN and not stem.startswith(word):
            word = word[:-1]
        return word

    def other_forms(self, word: str) -> list[str]:
        """Return a word's possible inflections, such as its singular, closest first.

        The index has no stems, so this shortens the word letter by letter: "vasen" may
        be "vase" or "vas".
        """
        shortest = len(self.root(word))
        forms = [word[:length] for length in range(len(word) - 1, shortest - 1, -1)]
        forms += [
            word.removesuffix(old) + new
            for old, new in self._endings
            if word.endswith(old)
        ]
        forms.append(self._stem(word))
        return [
            form
            for form in dict.fromkeys(forms)
            if form != word and len(form) >= _FORM_LETTERS_MIN
        ]


def _load_stemmer(code: str) -> Callable[[str], str]:
    """Return a language's Snowball stemmer, or else a function that changes nothing."""
    from Stemmer import Stemmer  # Most processes never need it.

    try:
        stem: Callable[[str], str] = Stemmer(code).stemWord
    except KeyError:
        return lambda word: word
    return stem
