"""Lists a search word's readings: guesses at the word that the shopper meant.

The shorter a guess is, the more words it fits by chance. So short guesses must match a
whole word, or a word in an item's names.
"""

import re
import unicodedata
from collections.abc import Iterator
from itertools import groupby
from typing import Final, NamedTuple

from cartnet.base.folded_text import fold
from cartnet.shop.search.languages import Language
from cartnet.shop.search.patterns import Pattern, Position

CORRECTED_WORD_CHARACTERS_MAX: Final = 24
"""The longest search word that is checked for a typing error, or split in two."""

_SHORT: Final = 3
"""The length up to which a run of letters occurs by chance inside many words."""

_CORRECTED_FORMS: Final = 2
"""The most inflections of a word, such as its singular, that are checked for typos."""

# The costs of readings. A reading costs more the further it is from the typed word, and
# the cheapest one that matches an item is chosen.
_SAME, _RESPELLED, _INFLECTED = 0, 1, 2
_OTHER_ENDING, _TYPING_ERROR, _COMPOUND, _ROOT = 8, 10, 14, 16

_LINKS: Final = ("", "e", "n", "s", "en", "es")
"""The letters that may join a compound's parts, as in "Eiche-n-brett"."""

_DIGRAPHS: Final = str.maketrans({"ä": "ae", "ö": "oe", "ü": "ue"})
_DIGRAPH_E: Final = re.compile("(?:(?<=[ao])|(?<=u)(?<![aeq]u))e")


class Reading(NamedTuple):
    """One interpretation of a typed word. It matches an item if all its patterns do."""

    cost: int
    patterns: tuple[Pattern, ...]


def split_words(text: str) -> list[str]:
    """Split a text at everything but letters, their marks and digits."""
    runs = groupby(
        unicodedata.normalize("NFKC", text).replace("\u00ad", ""),
        lambda character: unicodedata.category(character)[0] in "LMN",
    )
    words = ("".join(run) for is_word, run in runs if is_word)
    return [word for word in words if fold(word).strip()]


class Word:
    """A typed word and its readings.

    :ivar typed: The word as :func:`split_words` returned it.
    """

    def __init__(self, typed: str, language: Language) -> None:
        self.typed = typed
        self.folded = fold(typed)
        self._language = language
        spellings = (
            self.folded,
            _DIGRAPH_E.sub("", self.folded),
            fold(typed.lower().translate(_DIGRAPHS)),
        )
        self._spellings = list(dict.fromkeys(spellings))
        self._has_digits = any(map(str.isdigit, self.folded))
        self._stemmed = (typed, *self._spellings)
        forms = (f for each in self._stemmed for f in language.other_forms(each))
        self._forms = [] if self._has_digits else list(dict.fromkeys(forms))

    def plain(self) -> list[Reading]:
        """Return the readings which assume that the word has no typing error.

        They are the word itself, other spellings of its umlauts, and its inflections.
        """
        is_initial = len(self.folded) < _SHORT and self.folded.isascii()
        position = Position.WHOLE if is_initial else Position.ANYWHERE
        readings = [_reading(_SAME, self.folded, position)]
        for spelling in self._spellings[1:]:
            position = Position.ANYWHERE if len(spelling) > _SHORT else Position.END
            if len(spelling) > 1:
                readings.append(_reading(_RESPELLED, spelling, position))
        for at, form in enumerate(self._forms):
            position = _unless_short(form, Position.END)
            readings.append(_reading(_INFLECTED + min(at, 2), form, position))
        return readings

    def in_names(self) -> list[Reading]:
        """Return the :meth:`plain` readings, matched only against items' names.

        They do not match letters in the middle of a longer word.
        """
        readings = []
        for cost, (pattern,) in self.plain():
            (letters,), position, _ = pattern
            if position is Position.ANYWHERE:
                position = _unless_short(letters, Position.START_OR_END)
            readings.append(Reading(cost, (Pattern((letters,), position, True),)))
        return readings

    def other_endings(self) -> list[Reading]:
        """Return readings with another word ending, so that "rojas" finds "rojo"."""
        readings = []
        roots = ((fold(each), self._language.root(each)) for each in self._stemmed)
        for word, root in [] if self._has_digits else dict.fromkeys(roots):
            if root == word:
                continue
            patterns = [Pattern((root, ""), _unless_short(root, Position.END))]
            if len(root) > _SHORT:
                patterns.append(Pattern((root, "", ""), Position.END))
            elif root == word[:-1]:  # "pots" may be "teapot".
                patterns.append(Pattern((root,), Position.END))
            readings += [Reading(_OTHER_ENDING, (each,)) for each in patterns]
            if len(root) > _SHORT + 1:
                readings.append(_reading(_ROOT, root, Position.ANYWHERE))
        return readings

    def corrections(self) -> list[Reading]:
        """Return the readings that correct one typing error, or split the word in two.

        The readings of the word as typed come before those of its other forms.
        """
        if len(self.folded) > CORRECTED_WORD_CHARACTERS_MAX:
            return []
        if self._has_digits:
            # Never correct a word with a digit, because another digit means another
            # product. It may still be split: "40cm" can be "40 cm".
            runs = re.findall(r"\d+|\D+", self.folded)
            patterns = tuple(map(_part_of_compound, runs))
            return [Reading(_COMPOUND, patterns)] if len(runs) == 2 else []
        spellings = dict.fromkeys((_DIGRAPH_E.sub("", self.folded), self.folded))
        readings: list[Reading] = []
        for word in spellings:
            readings += self._typing_errors(word, _TYPING_ERROR, Position.START_OR_END)
            readings += self._compounds(word, _COMPOUND)
        for word in spellings:
            forms = self._language.other_forms(word)[:_CORRECTED_FORMS]
            for form in (each for each in forms if len(each) > _SHORT):
                readings += self._typing_errors(form, _TYPING_ERROR + 2, Position.END)
                readings += self._compounds(form, _COMPOUND + 2)
        return readings

    def _typing_errors(
        self, word: str, cost: int, position: Position
    ) -> Iterator[Reading]:
        for surcharge, parts in _edits(word):
            letters = "".join(parts)
            if len(letters) >= _SHORT and letters not in self._language.stop_words:
                in_title = len(letters) <= _SHORT + 1
                pattern = Pattern(parts, _unless_short(letters, position), in_title)
                yield Reading(cost + surcharge, (pattern,))

    def _compounds(self, word: str, cost: int) -> Iterator[Reading]:
        links = (*_LINKS, *sorted(self._language.stop_words - {*_LINKS}))
        for at in range(_SHORT, len(word) - _SHORT + 1):
            for link in links:
                if word.startswith(link, at) and len(word) - at - len(link) >= _SHORT:
                    parts = word[:at], word[at + len(link) :]
                    if self._language.stop_words.isdisjoint(parts):
                        patterns = tuple(map(_part_of_compound, parts))
                        yield Reading(cost + bool(link), patterns)


def _edits(word: str) -> Iterator[tuple[int, tuple[str, ...]]]:
    """Yield each correction of one typing error, as its cost and ``Pattern.parts``."""
    for at in range(len(word) + 1):
        head, tail = word[:at], word[at:]
        yield 0, (head, tail)  # A letter is missing.
        if len(tail) > 1 and tail[0] != tail[1]:
            yield 0, (head + tail[1] + tail[0] + tail[2:],)  # Two are swapped.
        if tail:
            yield 1, (head, tail[1:])  # One is wrong.
            yield 1 + (not head.endswith(tail[0])), (head + tail[1:],)  # One is extra.


def _reading(cost: int, letters: str, position: Position) -> Reading:
    return Reading(cost, (Pattern((letters,), position),))


def _part_of_compound(letters: str) -> Pattern:
    return Pattern((letters,), _unless_short(letters, Position.ANYWHERE))


def _unless_short(letters: str, position: Position) -> Position:
    return position if len(letters) > _SHORT else Position.WHOLE
