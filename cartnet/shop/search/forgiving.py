"""Searches for other words if the typed ones find nothing.

The text is rewritten into words that an item for sale really has, and those are then
searched for as usual. This needs no dictionary in the index, so it adds no cost to
indexing. The rewriting does not depend on the sort order, the filters or the page, so a
shopper who changes those still sees results for the same words.

The first rewriting that finds an item wins. Punctuation, stop words, endings and
spelt-out umlauts are tried first. Next come one typo in a word without digits, and two
words written as one. Last, one word is dropped, but never a number or a negation.
"""

from collections import Counter
from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.base.folded_text import fold
from cartnet.shop.search import finder
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.hits import Hits
from cartnet.shop.search.languages import NEGATIONS, Language
from cartnet.shop.search.patterns import Pattern, Position
from cartnet.shop.search.readings import Reading, Word, split_words
from cartnet.shop.search.samples import Sample, has_match, take_sample
from cartnet.shop.search.schema import VISIBLE, Sql
from cartnet.shop.search.text import find_spelling, search_words

FORGIVEN_WORDS_MAX: Final = 8
"""The most words of a text that a forgiving search rewrites, apart from stop words."""

CORRECTED_WORDS_MAX: Final = 3
"""The most words that a forgiving search splits, or in which it corrects a letter."""

_CORRECTIONS_MAX: Final = 400
"""The most corrections that are tried for all words together. It bounds the query."""

_OUTSIDE_TITLE: Final = 5
"""The ranking penalty for a reading (an interpretation of a typed word) that matches an
item's text, but none of its names.
"""


class Rewrite(NamedTuple):
    """The words to search for instead of the typed ones, and an item with all of them.

    The words are folded: their case and accents are removed.
    """

    words: tuple[str, ...]
    item: str

    def spell(self, typed: str, item_text: str) -> str | None:
        """Return the rewritten words with their case and accents restored.

        An unchanged word is spelt as it was typed, and any other as in ``item_text``.

        :return: None if the item no longer has these words.
        """
        unchanged = {fold(word): word for word in split_words(typed)}
        spelled = []
        for word in self.words:
            if not (spelling := find_spelling(word, item_text)):
                return None
            spelled.append(unchanged.get(word, spelling))
        return " ".join(spelled)


def search(sql: Sql, args: FindItemsArgs) -> tuple[Hits, Rewrite | None]:
    """Search for the typed words or, if the search is forgiving, for better ones."""
    found = None
    if args.forgiving:
        # Rewriting sees only the items for sale, but staff may mean a hidden one.
        is_found = args.all and search_plainly(sql, args).total > 0
        found = rewrite(sql, args.text or "", args.language or "en", is_found=is_found)
    if found:
        args = replace(args, text=" ".join(found.words))
    return finder.find(sql, args), found


def search_plainly(sql: Sql, args: FindItemsArgs) -> Hits:
    """Search with the least work: for the exact words, and with the coarse ranking."""
    return finder.find(sql, replace(args, forgiving=False), coarse=True)


def rewrite(sql: Sql, text: str, tag: str, *, is_found: bool) -> Rewrite | None:
    """Return words that find better results than the search ``text``, or None.

    ``tag`` is the text's language, such as ``de``.

    :param is_found: Whether the text is already known to find something.
    """
    exact = search_words(text)
    if not exact or has_match(sql, _literally(exact, in_title=True)):
        return None
    language = Language(tag)
    typed = {fold(word): word for word in split_words(text)}
    kept = [word for folded, word in typed.items() if folded not in language.stop_words]
    if not 0 < len(kept) <= FORGIVEN_WORDS_MAX:
        return None
    words = [Word(each, language) for each in kept]
    if not is_found and not has_match(sql, _literally(exact, in_title=False)):
        return _correct(sql, words)
    by_id = f"SELECT 1 FROM search_items WHERE id = :id AND {VISIBLE}"
    return None if sql.rows(by_id, id=text.strip()) else _widen(sql, words)


def _literally(words: Sequence[str], *, in_title: bool) -> list[list[Reading]]:
    patterns = (Pattern((word,), Position.ANYWHERE, in_title) for word in words)
    return [[Reading(0, (pattern,))] for pattern in patterns]


def _widen(sql: Sql, words: Sequence[Word]) -> Rewrite | None:
    """Search for the words without their endings, to match products' names as well.

    Otherwise "cups" would find a teapot that "makes four cups", but not a cup.
    """
    readings = [
        [each for each in word.in_names() if each.patterns[0].parts[0] in word.folded]
        for word in words
    ]
    return _choose(sql, readings)


def _correct(sql: Sql, words: Sequence[Word]) -> Rewrite | None:
    """Rewrite words that find nothing, trying the smallest corrections first."""
    plain = [word.plain() for word in words]
    if found := _choose(sql, plain):
        return found
    unknown = [
        word
        for word, readings in zip(words, plain, strict=True)
        if len(words) == 1 or not has_match(sql, [readings])
    ]
    if len(unknown) > CORRECTED_WORDS_MAX:
        return None
    bolder = [
        [
            *readings,
            *word.other_endings(),
            *(
                word.corrections()[: _CORRECTIONS_MAX // len(unknown)]
                if word in unknown
                else ()
            ),
        ]
        for word, readings in zip(words, plain, strict=True)
    ]
    if bolder != plain and (found := _choose(sql, bolder)):
        return found
    if len(unknown) > 1:
        return None
    # Try leaving out one word, if the others match a product's name. For example,
    # "wooden stool" may become "stool".
    for omitted in unknown or sorted(words, key=lambda word: len(word.folded)):
        if omitted.folded in NEGATIONS or any(map(str.isdigit, omitted.folded)):
            # Never leave out a negation or a number, because the search would then be
            # for a different product.
            continue
        rest = [word for word in words if word is not omitted]
        if any(len(word.folded) > 2 for word in rest) and (
            found := _choose(sql, [word.in_names() for word in rest])
        ):
            return found
    return None


def _choose(sql: Sql, words: Sequence[Sequence[Reading]]) -> Rewrite | None:
    """Return the rewrite that is closest to the typed words and matches an item.

    Among equally close rewrites, the one that matches the most sampled items wins.
    """
    options = [
        (*_read(sample, words), sample.item) for sample in take_sample(sql, words)
    ]
    if not options:
        return None
    counts = Counter(found for _, found, _ in options)
    _, found, item = min(options, key=lambda each: (each[0], -counts[each[1]], each))
    return Rewrite(found, item)


def _read(
    sample: Sample, words: Sequence[Sequence[Reading]]
) -> tuple[int, tuple[str, ...]]:
    """Pick each word's cheapest reading that matches an item.

    A reading is an interpretation of a typed word, and costs more the less likely it
    is. Return the total cost of the picked readings, and the letters that they match.
    """
    best = [
        min(filter(None, (_match(sample, reading) for reading in readings)))
        for readings in words
    ]
    found = (letters for _, each in best for letters in each)
    return sum(cost for cost, _ in best), tuple(dict.fromkeys(found))


def _match(sample: Sample, reading: Reading) -> tuple[int, list[str]] | None:
    """Return a reading's cost and the letters that it matches in an item, or None."""
    cost, found = reading.cost, []
    for pattern in reading.patterns:
        letters = pattern.find(sample.title)
        if not letters and not pattern.in_title:
            letters = pattern.find(sample.words)
            cost += _OUTSIDE_TITLE
        if not letters:
            return None
        # A whole word is more likely than a part of one.
        cost += not Pattern((letters,), Position.WHOLE).find(sample.words)
        found.append(letters)
    return cost, found
