"""Finds a sample of the items for sale that match every word of a search.

A word matches if the item's text contains any *reading* of that word: an interpretation
of it, such as a corrected spelling.

A sample depends only on the catalogue, so it is the same on every replica and engine.
In the SQL, ``i`` is an item and ``t`` is that item's text.
"""

from collections.abc import Sequence
from typing import Any, Final, NamedTuple

from cartnet.shop.search.patterns import Pattern
from cartnet.shop.search.readings import Reading
from cartnet.shop.search.schema import VISIBLE, Sql, Text

_SAMPLE_ITEMS_MAX: Final = 30

_TESTED_FIRST: Final = 400
"""The number of items that are tested before the whole index is searched.

They are taken in the order of their hashes.
"""

_ENOUGH: Final = 3
"""A search counts as common if this many of the first ``_TESTED_FIRST`` items match.

Such a search has too many matches to read them all.
"""

_BRANCHES: Final = 20


class Sample(NamedTuple):
    """An item's id and its texts, with case and accents removed."""

    item: str
    title: str
    words: str


def has_match(sql: Sql, words: Sequence[Sequence[Reading]]) -> bool:
    """Return whether any item for sale matches some interpretation of every word."""
    query = _Query(sql, words)
    return bool(query.rows(f"SELECT 1 {query.matching_items} LIMIT 1"))


def take_sample(sql: Sql, words: Sequence[Sequence[Reading]]) -> list[Sample]:
    """Return a few items for sale that match some interpretation of every word."""
    query = _Query(sql, words)

    def first_of(items: str) -> list[Sample]:
        # The "+ 0" keeps the planner from scanning all items in the order of their
        # hashes.
        rows = query.rows(
            "SELECT s.id, t.title, t.words FROM"
            f" (SELECT i.id, i.number {items} ORDER BY i.id_hash + 0, i.id"
            f" LIMIT {_SAMPLE_ITEMS_MAX}) AS s"
            " CROSS JOIN search_texts t WHERE t.number = s.number"
        )
        return [Sample(*row) for row in rows]

    sample = first_of(
        f"FROM (SELECT id, id_hash, number FROM search_items WHERE {VISIBLE}"
        f" ORDER BY id_hash, id LIMIT {_TESTED_FIRST}) AS i WHERE {query.is_match}"
    )
    return sample if len(sample) >= _ENOUGH else first_of(query.matching_items)


class _Query:
    """The clauses and parameters that select the items which match given readings.

    :ivar is_match: The condition that the item ``i`` matches.
    :ivar matching_items: ``FROM`` and ``WHERE`` clauses for all such items for sale.
    """

    def __init__(self, sql: Sql, words: Sequence[Sequence[Reading]]) -> None:
        self._sql = sql
        self._names: dict[str, str] = {}
        condition = " AND ".join(map(self._has_any, words))
        # As a subquery, the costly condition is tested only for the chosen items.
        self.is_match = (
            f"(SELECT CASE WHEN {condition} THEN 1 END FROM search_texts t"
            " WHERE t.number = i.number) = 1"
        )
        candidates, self._values = sql.candidates(
            *[list(dict.fromkeys(map(_hint, readings))) for readings in words]
        )
        self._values |= {name: value for value, name in self._names.items()}
        self.matching_items = (
            f"FROM ({candidates}) AS c CROSS JOIN search_items i"
            f" WHERE i.number = c.number AND i.{VISIBLE} AND {self.is_match}"
        )

    def rows(self, statement: str) -> list[Any]:
        return self._sql.rows(statement, **self._values)

    def _parameter(self, value: str) -> str:
        return ":" + self._names.setdefault(value, f"text{len(self._names)}")

    def _has_any(self, readings: Sequence[Reading]) -> str:
        """Return an SQL condition that an item's text matches any of ``readings``.

        Most readings of a word begin or end alike, so one test can rule out many.
        """
        groups: dict[str, list[str]] = {}
        for _, patterns in readings:
            first, last = patterns[0].parts[0], patterns[-1].parts[-1]
            shared = first[:3] if len(first) >= len(last) else last[-3:]
            condition = " AND ".join(map(self._has_pattern, patterns))
            groups.setdefault(shared, []).append(condition)
        return _either(
            [
                f"{self._contains('t.words', shared)} AND {_either(conditions)}"
                for shared, conditions in groups.items()
            ]
        )

    def _contains(self, column: str, letters: str) -> str:
        return f"instr({column}, {self._parameter(letters)}) > 0"

    def _has_pattern(self, pattern: Pattern) -> str:
        column = "t.title" if pattern.in_title else "t.words"
        # Regular expressions are slow, so first rule out most texts with a substring
        # test for each part of the pattern.
        parts = sorted(filter(None, pattern.parts), key=len, reverse=True)
        conditions = [self._contains(column, each) for each in parts]
        if matches := [
            self._sql.matches(f"' ' || {column} || ' '", self._parameter(expression))
            for expression in pattern.expressions()
        ]:
            conditions.append(_either(matches))
        return " AND ".join(conditions)


def _either(conditions: Sequence[str]) -> str:
    """Join conditions with OR in a balanced tree, as SQLite limits expression depth."""
    if len(conditions) > _BRANCHES:
        starts = range(0, len(conditions), _BRANCHES)
        return _either([_either(conditions[at : at + _BRANCHES]) for at in starts])
    return f"({' OR '.join(conditions)})"


def _hint(reading: Reading) -> Text:
    return Text(
        " ".join(each.hint for each in reading.patterns if each.in_title),
        " ".join(each.hint for each in reading.patterns if not each.in_title),
        "",
    )
