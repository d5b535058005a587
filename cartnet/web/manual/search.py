"""Searches the sections of the manual, with a full-text index that SQLite keeps."""

from __future__ import annotations

import re
import sqlite3
import weakref
from itertools import pairwise
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.web.manual.contents import ManualPage
    from cartnet.web.manual.markdown import Section

_HITS_MAX: Final = 20
_MARK: Final = "\x01"

_COMMON_WORD: Final = re.compile(
    "an?|and|are|can|do|does|for|how|i|if|in|is|it|my|of|on|s|the|to|what|when|where"
)
"""Matches the words of a question that say nothing about its subject."""

_BRITISH_SPELLINGS: Final = {
    "catalog": "catalogue",
    "color": "colour",
    "colors": "colours",
}

# An exact heading comes first, because stemming makes find_orders "Finding orders".
# bm25 is negative, and lowest for the best match. Its arguments weigh the columns.
_QUERY: Final = """
    SELECT rowid, snippet(sections, 2, :mark, :mark, '…', 32)
    FROM sections WHERE sections MATCH :words
    ORDER BY heading = :text DESC, bm25(sections, 2, 6, 1) * CASE
        WHEN folder = :folder THEN 1.5
        WHEN folder IN ('reference', 'releases') THEN 0.5
        ELSE 1
    END
    LIMIT :limit
"""


class Hit(NamedTuple):
    """A section that a search has found.

    :ivar excerpt: pieces of the section's text. Every second one is a matching word.
    """

    page: ManualPage
    section: Section
    excerpt: list[str]


class ManualIndex:
    """The index of all sections. Any thread may use it, but only one at a time."""

    def __init__(self, pages: Iterable[ManualPage]) -> None:
        self._sections = [
            (page, section) for page in pages for section in page.rendered.sections
        ]
        rows = (
            (page.title, section.heading, " ".join(section.texts), page.folder)
            for page, section in self._sections
        )
        self._database = sqlite3.connect(":memory:", check_same_thread=False)
        weakref.finalize(self, self._database.close)
        with self._database as database:
            database.execute(
                "CREATE VIRTUAL TABLE sections USING"
                " fts5(title, heading, text, folder UNINDEXED, tokenize = porter)"
            )
            database.executemany("INSERT INTO sections VALUES (?, ?, ?, ?)", rows)

    def search(self, text: str, folder: str) -> list[Hit]:
        """Return the sections that best match some words, preferring one folder's."""
        typed = re.findall(r"\w+(?:[.-]\w+)*", text.lower())
        words = [word for word in typed if not _COMMON_WORD.fullmatch(word)]
        if not words:
            return []
        british = [_BRITISH_SPELLINGS.get(word, word) for word in words]
        # The pairs favour a section in which the words stand together.
        phrases = dict.fromkeys([*words, *british, *map(" ".join, pairwise(british))])
        parameters = {
            "words": " OR ".join(f'"{phrase}"' for phrase in phrases),
            "text": text.strip(),
            "folder": folder,
            "mark": _MARK,
            "limit": _HITS_MAX,
        }
        hits = []
        for number, excerpt in self._database.execute(_QUERY, parameters):
            page, section = self._sections[number - 1]
            hits.append(Hit(page, section, excerpt.split(_MARK)))
        return hits
