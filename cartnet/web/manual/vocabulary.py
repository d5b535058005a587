"""Reduces English text to the terms that the manual's search compares.

Pages and searches are reduced alike, so "colours" finds "color", and "photo" finds
"pictures". ``docs/search_words.toml`` has the word lists.
"""

import re
from functools import lru_cache
from pathlib import Path
from typing import Final

import msgspec
from Stemmer import Stemmer

WORD: Final = re.compile(r"[^\W_]+(?:['\N{RIGHT SINGLE QUOTATION MARK}][a-z]+)?")

_CONTRACTION: Final = re.compile(r"(\w+n\Wt|\W\w+)$")
"""Matches all of "doesn't", and the ending of "customer's"."""

_CACHED_STEMS: Final = 10_000

_BRITISH_ENDINGS: Final = (
    (re.compile(r"(?<=...)([iy])s(?=e|ing|ation)"), r"\1z"),
    (re.compile(r"(?<=...)our"), "or"),
    (re.compile(r"ogue"), "og"),
    (re.compile(r"tre(?=s?$)"), "ter"),
)
"""Patterns and their American spellings. It does no harm that they also change words
such as "advertise", because pages and searches change alike.
"""


class SearchWords(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The contents of ``search_words.toml``, which explains each list."""

    stop_words: str
    unstemmed: str
    synonyms: list[str]
    pages: dict[str, dict[str, str]]

    @classmethod
    def load(cls, docs: Path) -> SearchWords:
        return msgspec.toml.decode((docs / "search_words.toml").read_bytes(), type=cls)


class Vocabulary:
    """Splits text into terms. An instance is not thread-safe."""

    def __init__(self, words: SearchWords) -> None:
        self._stemmer = Stemmer("english")
        self._unstemmed = frozenset(words.unstemmed.split())
        self._stem = lru_cache(_CACHED_STEMS)(self._compute_stem)
        self._stop_words = {"", *words.stop_words.split()}
        self._synonyms: dict[tuple[str, ...], str] = {}
        for line in words.synonyms:
            first, *others = (
                tuple(map(self._stem, _split(synonym))) for synonym in line.split(",")
            )
            self._synonyms |= dict.fromkeys(others, first[0])

    def terms(self, text: str) -> list[str]:
        """Return the stems of a text's words in order, without the stop words.

        A synonym, which may have two words, is replaced by the first one in its line.
        """
        words = _split(text)
        stems = tuple(map(self._stem, words))
        terms = []
        position = 0
        while position < len(words):
            pair = stems[position : position + 2]
            if len(pair) == 2 and pair in self._synonyms:
                terms.append(self._synonyms[pair])
                position += 1
            elif words[position] not in self._stop_words:
                terms.append(self._synonyms.get(pair[:1], pair[0]))
            position += 1
        return terms

    def _compute_stem(self, word: str) -> str:
        if (singular := word.removesuffix("s")) in self._unstemmed:
            return singular
        for ending, american in _BRITISH_ENDINGS:
            word = ending.sub(american, word)
        return str(self._stemmer.stemWord(word))


def _split(text: str) -> list[str]:
    words = WORD.findall(text.lower())
    return [word if word.isalnum() else _CONTRACTION.sub("", word) for word in words]
