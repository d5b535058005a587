"""The relevance classes of search results, and the SQL conditions on an item's text."""

from enum import IntEnum
from typing import Any, Final

from cartnet.base.folded_text import fold
from cartnet.shop.search.languages import Language
from cartnet.shop.search.patterns import BOUNDARY, split_at_boundaries, word_expression
from cartnet.shop.search.schema import Sql, Text
from cartnet.shop.search.text import search_words
lazy from cartnet.shop.search.calls import FindItemsArgs


class Rank(IntEnum):
    """A class of relevance. A product belongs to the first class that it fits.

    A *word* is a whole word as it was typed. A *form* is that or one of its
    inflections. A *part* may also lie inside a longer word.
    """

    EXACT_ID = 0
    EXACT_NAME = 1
    WORDS_IN_TITLE = 2
    FORMS_IN_TITLE = 3
    FORMS_ANYWHERE = 4
    PARTS_IN_TITLE = 5
    ANY_MATCH = 6


COARSE_RANKS: Final = (Rank.EXACT_ID, Rank.PARTS_IN_TITLE, Rank.ANY_MATCH)
"""The classes of a cheaper ranking, which is the only one up to release 0.7.0."""


class TextMatcher:
    """Builds the SQL that matches the words of one search with the item's text ``t``.

    :ivar values: The parameters of all the conditions built so far.
    """

    def __init__(self, sql: Sql, args: FindItemsArgs) -> None:
        self._sql = sql
        self.words = search_words(args.text or "")
        self.values: dict[str, str] = {}
        self._names: dict[str, str] = {}
        self._is_forgiving = args.forgiving
        self._inflections: dict[str, list[str]] = {}
        if self.words:
            language = Language(args.language or "en")
            typed = {fold(word): word for word in (args.text or "").split()}
            self._inflections = {
                word: language.inflections(typed.get(word, word)) for word in self.words
            }

    def condition(self, rank: Rank) -> str:
        """Return the condition that a text matches the search, and fits ``rank``."""
        required = self._required(Rank.ANY_MATCH)
        if rank is not Rank.ANY_MATCH:
            required = self._required(rank) + required
        return " AND ".join(
            f"({' OR '.join(map(self._contains, texts))})" for texts in required
        )

    def candidates(
        self, rank: Rank, category: str, *others: list[Text]
    ) -> tuple[str, dict[str, Any]]:
        """Return a query for the items that may fit ``rank``, and its parameters.

        :param others: Further lists of texts. An item must contain one from each.
        """
        in_category = [[Text("", "", category)]] if category else []
        return self._sql.candidates(*self._required(rank), *in_category, *others)

    def _required(self, rank: Rank) -> list[list[Text]]:
        """Return each word's alternatives, of which an item must contain one."""
        return [self._alternatives(word, rank) for word in self.words]

    def _alternatives(self, word: str, rank: Rank) -> list[Text]:
        # Mere punctuation, such as "&", is never a whole word.
        is_whole = bool(split_at_boundaries(word))
        forms = [word, *filter(split_at_boundaries, self._inflections[word])]
        in_title = [Text(form, "", "", is_whole) for form in forms]
        match rank:
            case Rank.WORDS_IN_TITLE:
                return in_title[:1]
            case Rank.FORMS_IN_TITLE:
                return in_title
            case Rank.FORMS_ANYWHERE:
                return [Text("", form, "", is_whole) for form in forms]
            case Rank.PARTS_IN_TITLE:
                return [Text(word, "", "")]
        others = in_title if self._is_forgiving else []
        return [Text("", word, ""), *(t for t in others if word not in t.title)]

    def _contains(self, text: Text) -> str:
        column, word = "t.title" if text.title else "t.words", text.title or text.words
        condition = f"instr({column}, {self._parameter(word)}) > 0"
        if text.is_whole:
            pattern = self._parameter(BOUNDARY + word_expression(word) + BOUNDARY)
            condition += " AND " + self._sql.matches(f"' ' || {column} || ' '", pattern)
        return condition

    def _parameter(self, value: str) -> str:
        name = self._names.setdefault(value, f"word{len(self._names)}")
        self.values[name] = value
        return f":{name}"
