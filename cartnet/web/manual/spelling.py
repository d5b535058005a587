"""Corrects the mistyped words of a search, with the manual as the dictionary."""

from collections import Counter
from collections.abc import Iterable, Iterator
from difflib import get_close_matches
from string import ascii_lowercase
from typing import Final

from cartnet.web.manual.vocabulary import WORD

_SHORTEST_WORD: Final = 4
"""The fewest letters of a corrected word, and of each part of a split one."""

_LONG_WORD: Final = 6
"""A word with fewer letters is often just one letter from another, as "cake" is."""

_VERY_LONG_WORD: Final = 8
"""A word with fewer letters keeps its first one, so "candle" is not "handle"."""

_SIMILARITY: Final = 0.85
"""The least similarity, from 0 to 1, of a badly misspelt word to its correction."""


class Speller:
    """Finds the word of the manual that a reader most likely meant."""

    def __init__(self) -> None:
        self._counts: Counter[str] = Counter()

    def learn(self, texts: Iterable[str]) -> None:
        self._counts.update(WORD.findall(" ".join(texts).lower()))

    def correct(self, word: str) -> str:
        """Return the correction of an unknown word in lower case, or else the word.

        The most frequent word that is one error away wins, so "shpping" becomes
        "shipping" and not "shopping". A word may also be two that lack their space.
        """
        if len(word) < _SHORTEST_WORD or not word.isalpha():
            return word
        if near := [each for each in _undo_one_error(word) if each in self._counts]:
            return max(near, key=self._counts.__getitem__)
        if len(word) < _LONG_WORD:
            return word
        for cut in range(_SHORTEST_WORD, len(word) - _SHORTEST_WORD + 1):
            if word[:cut] in self._counts and word[cut:] in self._counts:
                return f"{word[:cut]} {word[cut:]}"
        candidates = [known for known in self._counts if known[0] == word[0]]
        closest = get_close_matches(word, candidates, n=1, cutoff=_SIMILARITY)
        return closest[0] if closest else word


def _undo_one_error(word: str) -> Iterator[str]:
    """Yield the spellings that differ by a swapped, missing, extra or wrong letter.

    A short word is tried only for the errors that seldom make another word.
    """
    for position, typed in enumerate(word):
        before, after = word[:position], word[position + 1 :]
        yield before + after[:1] + typed + after[1:]
        yield from (before + typed + letter + after for letter in ascii_lowercase)
        if after.startswith(typed):
            yield before + after
        if len(word) >= (_LONG_WORD if before else _VERY_LONG_WORD):
            yield before + after
            yield from (before + letter + after for letter in ascii_lowercase)
    if len(word) >= _LONG_WORD:
        yield from (letter + word for letter in ascii_lowercase)
