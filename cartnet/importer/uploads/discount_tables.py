"""Finds the tables of discount codes in a sheet, and the remarks around them."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from itertools import zip_longest
from typing import Final

from cartnet.importer.fields.cells.dates import names_month
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.rows.sheets import Sheet
from cartnet.importer.rows.shown_cells import is_error, shown_rows
from cartnet.importer.rows.text import clean_cell, quoted, shorten
from cartnet.importer.uploads.discount_columns import (
    NOTE_TITLE,
    by_column,
    column_of,
    find_platform,
)
from cartnet.importer.uploads.discount_terms import Cells

Remarks = defaultdict[str, dict[str, list[str]]]
"""The texts that are not terms, by kind. Each has the codes it belongs to, if known."""

HEADINGS: Final = "Headings and other text"

_VALUES: Final = ("percent", "amount", "value")
_WORDS: Final = ("code", "status", "type", "value type")
_DEFAULT_NAME: Final = re.compile(
    r"(Sheet|Tabelle|Feuil(le)?|Hoja|Foglio|Blad) ?\d+|(?i:codes|coupons|discounts)"
)
_VALUE: Final = re.compile(r"[^\W\d_]{0,3}\W*\d")
_LABEL: Final = re.compile(
    r"(?i:(sub)?total|sum|summe|gesamt|.*:)|Minimum|Limit|Expires|Mindestbestellwert"
)
"""Matches the first cell of a row such as ``Total,150``, which is not a code."""


class TableReader:
    """Reads the codes of one sheet, each by the nearest row of titles above it."""

    def __init__(self, sheet: Sheet, remarks: Remarks) -> None:
        self._sheet, self._remarks = sheet, remarks
        self._hidden = sheet.hidden_rows() or frozenset()
        self._merged = sheet.merged_cells()
        self._struck_rows = cache(sheet.struck_rows)
        self._header: list[str] = []
        self._titles: list[str] = []
        self._columns: list[str] = []
        self._platform = self._table = self._strange_row = ""

    def read(self) -> Iterator[Cells]:
        """Yield each code's cells. Their ``table`` tells the tables of a file apart."""
        for number, cells in shown_rows(self._sheet, self._select_covered):
            row = list(map(clean_cell, cells))
            texts = list(dict.fromkeys(filter(None, row)))
            if not texts or self._read_titles(number, row):
                continue
            if len(texts) == 1 and number in self._merged:  # A heading across columns.
                row = row[: row.index(texts[0]) + 1]
            if not self._titles:
                self._add_remark(HEADINGS, ", ".join(texts))
                continue
            found = self._to_cells(number, row)
            code = found["code"]
            found["label"] = code if _LABEL.fullmatch(code) else ""
            may_be_titles = len(texts) > 1 or column_of(texts[0])
            is_doubted = may_be_titles and self._doubt_titles(number, row)
            if is_doubted or len(texts) == 1 or " " in code or found["label"]:
                self._add_remark(HEADINGS, ", ".join(texts))
            yield found
        if not self._titles:
            self._add_name()

    def _select_covered(self, columns: range) -> list[int]:
        """Select the first column of a merged cell, and those that have terms."""
        known = (at for at, column in enumerate(self._columns) if column)
        return [columns.start, *(at for at in known if at in columns[1:])]

    def _read_titles(self, number: int, row: list[str]) -> bool:
        """Begin a new table if a row has its titles, and return whether it has."""
        # A code may be called COUPON, but then it has a value.
        if self._titles and row != self._header and not _has_only_words(row):
            return False
        titles = [shorten(title, 60) for title in row]
        if (platform := find_platform(titles)) == "shopify":
            titles = ["code" if each.lower() == "name" else each for each in titles]
        columns = list(map(column_of, titles))
        others = set(titles if self._titles else columns) - {""}
        if "code" not in columns or len(others) < 2:
            return False
        self._header, self._titles, self._columns = row, titles, columns
        self._platform, self._table = platform, f"{self._sheet.name}:{number}"
        self._strange_row = ""
        return True

    def _doubt_titles(self, number: int, row: list[str]) -> bool:
        """Stop trusting the titles if a row may have those of another table.

        ``Card,Worth`` cannot be told from a code with an unreadable discount. So below
        such a row, a discount needs its unit, and other columns become unknown. Below a
        longer row whose first word looks like the others, no code is read.
        """
        code = "".join(row[self._columns.index("code") :][:1])
        if re.fullmatch(r"\S*\d\S*", code) or not _has_only_words(row):
            return False
        doubted = [
            at
            for at, (column, text) in enumerate(zip(self._columns, row, strict=False))
            if text and yes_or_no(text) is None and column not in _WORDS
            if column or column_of(text)
        ]
        for at in doubted:
            unknown = f"{shorten(row[at], 60)} (row {number})"
            self._titles[at] = "discount" if self._columns[at] in _VALUES else unknown
        self._columns = list(map(column_of, self._titles))
        words = list(filter(None, row))
        if doubted and len(words) > 2 and code.isupper() == "".join(row).isupper():
            self._strange_row = str(number)
        return bool(doubted)

    def _to_cells(self, number: int, row: list[str]) -> Cells:
        # A CSV row may lack its last cells if they are empty, unless it is exported.
        titled = list(zip_longest(self._titles, row, fillvalue=""))
        titled = titled[: len(row)] if self._platform else titled
        cells = by_column(titled, self._platform)
        code = cells["code"] = cells["code"] or f"(row {number})"
        cells["table"], cells["strange row"] = self._table, self._strange_row
        main = (at for at, c in enumerate(self._columns) if c in ("code", *_VALUES))
        is_hidden = self._sheet.is_hidden or number in self._hidden
        if is_hidden or number in self._struck_rows(tuple(main)):
            cells["status"] = "hidden"
        self._add_name(code)
        for title, text in titled:
            if text and NOTE_TITLE.fullmatch(title):
                self._add_remark(f"Notes in the column {quoted(title)}", text, code)
        return cells

    def _add_name(self, *codes: str) -> None:
        if (name := self._sheet.name) and not _DEFAULT_NAME.fullmatch(name):
            self._add_remark("Sheet names", name, *codes)

    def _add_remark(self, kind: str, text: str, *codes: str) -> None:
        if not self._sheet.is_hidden:
            self._remarks[kind].setdefault(text, []).extend(codes)


def _has_only_words(row: list[str]) -> bool:
    """Return whether a row could be titles, because it has no amount, date or error."""
    return not any(
        is_error(text) or _VALUE.match(text) or names_month(text.replace(",", ""))
        for text in row
    )
