"""Searches the sections of the manual.

A section needs only one term of a search. Each term adds its rarity (the inverse
document frequency of BM25) to the section's score, times a weight for the places where
the section has it. A heading or a search word counts most if all its terms occur in the
search: "gift card" says much about "sell gift cards", and little about "card fees".
"""

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import Final, NamedTuple

from cartnet.web.manual.contents import ManualPage
from cartnet.web.manual.markdown import MANUAL_PATH, Section
from cartnet.web.manual.spelling import Speller
from cartnet.web.manual.vocabulary import WORD, SearchWords, Vocabulary

_HITS_MAX: Final = 20
_EXCERPT_WORDS: Final = 32
_EXCERPT_WORDS_BEFORE: Final = 8

# The text gives a term a weight below 1. These weights are added if the term is in the
# page's title, beside its neighbour in the search, in a label (a heading or a search
# word), or in a label whose terms all occur in the search.
_IN_TITLE: Final = 0.25
_IN_PAIR: Final = 0.25
_IN_LABEL: Final = 0.6
_IN_WHOLE_LABEL: Final = 1.0

_OWN_FOLDER: Final = 1.5
_SPECIALIST_FOLDERS: Final = {"developer": 0.7, "reference": 0.6, "releases": 0.5}
"""Factors for the folders that readers of the other folders seldom need."""


class Hit(NamedTuple):
    """A section that a search has found.

    :ivar excerpt: pieces of the section's text. Every second one is a matching word.
    """

    page: ManualPage
    section: Section
    excerpt: list[str]


class _Entry(NamedTuple):
    """The terms of a section.

    :ivar text: the terms of its text in order, each between spaces.
    :ivar labels: the terms of its heading, and those of each of its search words.
    """

    page: ManualPage
    section: Section
    title: frozenset[str]
    text: str
    labels: list[frozenset[str]]


class ManualIndex:
    """An index of sections. Any thread may use it, but only one at a time."""

    def __init__(self, words: SearchWords) -> None:
        self._terms = Vocabulary(words).terms
        self._entries: list[_Entry] = []
        self._counts: dict[str, dict[int, int]] = defaultdict(dict)
        """For each term, the numbers of its entries, and its count in their texts."""
        self._speller = Speller()
        self._speller.learn(words.synonyms)
        self._search_words = words.pages
        self._total_length = 0

    def add_page(self, page: ManualPage) -> None:
        by_anchor = self._search_words.get(page.url.removeprefix(MANUAL_PATH), {})
        for section in page.rendered.sections:
            search_words = by_anchor.get(section.anchor, "")
            if section.texts or search_words:
                self._add(page, section, search_words)

    def _add(self, page: ManualPage, section: Section, search_words: str) -> None:
        text = self._terms(" ".join(section.texts))
        names = [section.heading, *search_words.split(",")]
        self._speller.learn(names + section.texts)
        labels = [frozenset(terms) for terms in map(self._terms, names) if terms]
        counts = Counter(text)
        for term in set(text).union(*labels):
            self._counts[term][len(self._entries)] = counts[term]
        title = frozenset(self._terms(page.title))
        self._entries.append(_Entry(page, section, title, _spaced(text), labels))
        self._total_length += len(self._entries[-1].text)

    def search(self, text: str, folder: str) -> list[Hit]:
        """Return the sections that best match some words, preferring one folder's."""
        corrected = WORD.sub(lambda word: self._correct(word[0]), text.lower())
        terms = [term for term in self._terms(corrected) if term in self._counts]
        rarities = {term: self._rarity(term) for term in terms}
        pairs = list(pairwise(terms))
        # An exact heading comes first, because stemming makes find_orders "Finding
        # orders". But an owner who types "logo" does not mean the API's setting.
        typed = text.strip()
        exact_heading = None if folder == "owner" and typed.isalpha() else typed
        factors = _SPECIALIST_FOLDERS | {folder: _OWN_FOLDER}

        def rank(number: int) -> tuple[bool, float, int]:
            entry = self._entries[number]
            score = self._score(number, rarities, pairs)
            score *= factors.get(entry.page.folder, 1)
            return entry.section.heading != exact_heading, -score, number

        found = {number for term in rarities for number in self._counts[term]}
        best = [self._entries[each] for each in sorted(found, key=rank)[:_HITS_MAX]]
        return [
            Hit(entry.page, entry.section, self._excerpt(entry.section, rarities))
            for entry in best
        ]

    def _correct(self, word: str) -> str:
        """Replace a word that seems mistyped with the manual's closest one."""
        is_known = all(term in self._counts for term in self._terms(word))
        return word if is_known else self._speller.correct(word)

    def _rarity(self, term: str) -> float:
        return math.log(1 + len(self._entries) / len(self._counts[term]))

    def _score(
        self, number: int, rarities: Mapping[str, float], pairs: list[tuple[str, str]]
    ) -> float:
        entry = self._entries[number]
        whole_labels = [label for label in entry.labels if label <= rarities.keys()]
        paired = {t for pair in pairs if _spaced(pair) in entry.text for t in pair}
        average_length = self._total_length / len(self._entries)
        # These are BM25's usual constants: repeats count less, and so do long texts.
        damping = 1.2 * (0.25 + 0.75 * len(entry.text) / average_length)
        score = 0.0
        for term, rarity in rarities.items():
            count = self._counts[term].get(number, 0)
            # A label of several terms says more than each of them does alone.
            whole = max((len(each) for each in whole_labels if term in each), default=0)
            score += rarity * (
                count / (count + damping)
                + _IN_TITLE * (term in entry.title)
                + _IN_PAIR * (term in paired)
                + _IN_LABEL * any(term in label for label in entry.labels)
                + _IN_WHOLE_LABEL * math.sqrt(whole)
            )
        return score

    def _excerpt(self, section: Section, rarities: Mapping[str, float]) -> list[str]:
        """Return the text around the rarest matching word, or else its beginning."""
        text = " ".join(section.texts)
        words = list(WORD.finditer(text))
        if not words:
            return []
        weights = [
            sum(rarities.get(term, 0) for term in self._terms(word[0]))
            for word in words
        ]
        first = max(0, weights.index(max(weights)) - _EXCERPT_WORDS_BEFORE)
        shown = range(len(words))[first : first + _EXCERPT_WORDS]
        is_cut = shown.stop < len(words)
        # Cut the text at the excerpt's two ends, and around each matching word.
        cuts = [words[first].start() if first else 0]
        for position in shown:
            if weights[position]:
                cuts += words[position].span()
        cuts.append(words[shown[-1]].end() if is_cut else len(text))
        pieces = [text[start:end] for start, end in pairwise(cuts)]
        pieces[0] = ("…" if first else "") + pieces[0]
        pieces[-1] += "…" if is_cut else ""
        return pieces


def _spaced(terms: Iterable[str]) -> str:
    return f" {' '.join(terms)} "
