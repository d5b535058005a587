"""Finds the tables of discount codes in a sheet, and the remarks around them.

A row without a discount may hold unknown titles if it follows an empty row or a
heading, has a word such as ``Card`` or ``Value``, or has two words that are capitalised
alike, such as ``Ticket`` and ``Size``. ``EUR`` under ``Amount`` in that row applies to
the numbers below it.

For the manual:

A merged cell applies to all its rows. A further row with the titles of the code and
another column begins a new table. If a row seems to hold titles that cartnet does not
know, the codes below it are skipped if their meaning could depend on those titles. The
preview quotes every row without a discount.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from itertools import compress, zip_longest
from typing import Final

from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.cells.dates import names_month
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.rows.sheets import Cell, Sheet
from cartnet.importer.rows.shown_cells import (
    as_shown_code,
    explain_error,
    shown_rows,
    with_unit,
)
from cartnet.importer.rows.text import clean_cell, quoted, shorten
from cartnet.importer.uploads.discount_columns import (
    NOTE_TITLE,
    by_column,
    column_of,
    find_platform,
    is_bookkeeping,
    is_database_title,
)
from cartnet.importer.uploads.discount_terms import Cells

Remarks = defaultdict[str, dict[str, list[str]]]
"""Maps each kind of remark to its texts, and each text to the codes it is about."""

HEADINGS: Final = "Headings and other text"
PLACEHOLDER: Final = re.compile(r"(?i)[-\u2013?]+|[nk][/.]? ?a\.?|none|unknown|tbd")

_VALUES: Final = ("percent", "amount", "value")
_WORDS: Final = ("status", "type", "value type")
_MERGEABLE: Final = (
    {"start", "end", "last day"},
    {"free shipping", "once per customer", "exclude sale items"},
)
"""The columns that can share a cell that is merged sideways."""

_NULLS: Final = frozenset({"NULL", "null", "\\N", "[]", "{}"})
"""The texts that databases write for a missing value or an empty list."""

_DEFAULT_NAME: Final = re.compile(
    r"(Sheet|Tabelle|Feuil(le)?|Hoja|Foglio|Blad) ?\d+|(?i:codes|coupons|discounts)"
)
_NUMBER: Final = re.compile(r"(\D{0,4})\d[\d\s.,']*(\S*)")
_TITLE_WORD: Final = re.compile(r"(?i)cards?|\w*karte|worth|value|balance|guthaben")
_TOTAL: Final = re.compile(r"(?i)(sub)?total|sum|summe|gesamt")
_LABEL: Final = re.compile(r".*:|Minimum|Limit|Expires|Mindestbestellwert")
"""Matches the first cell of a row such as ``Minimum,50``, which is not a code."""


class TableReader:
    """Reads the codes of one sheet, each by the nearest row of titles above it."""

    def __init__(self, sheet: Sheet, remarks: Remarks) -> None:
        self._sheet, self._remarks = sheet, remarks
        self._hidden = sheet.hidden_rows()
        self._struck_rows = cache(sheet.struck_rows)
        self._units: dict[int, str] = {}
        self._titles: list[str] = []
        self._columns: list[str] = []
        self._platform = self._table = ""
        self._unknown_titles_row = self._possible_titles_row = ""

    def read(self) -> Iterator[Cells]:
        """Yield each code's cells."""
        last_full_row = 0
        for shown in shown_rows(self._sheet, self._select_covered):
            number, own = shown.number, list(map(clean_cell, shown.own))
            own = ["" if text in _NULLS else text for text in own]
            terms = (at for at in range(len(own)) if not self._is_note(at))
            cells = shown.own if shown.is_continuation(terms) else shown.cells
            row = [self._to_text(at, cell) for at, cell in enumerate(cells)]
            texts = list(dict.fromkeys(filter(None, row)))
            if not texts:
                continue
            follows_gap = number > last_full_row + 1  # An empty row or a heading.
            last_full_row = number if len(texts) > 1 else last_full_row
            # A code may be called COUPON, but then it has a discount.
            may_be_titles = not self._has_discount(own)
            repeats = self._select(own, "code") == self._select(self._titles, "code")
            if (may_be_titles or repeats) and self._begin_table(number, row):
                continue
            if not self._titles:
                self._add_remark(HEADINGS, ", ".join(texts))
                continue
            found = self._to_cells(number, row)
            self._add_notes(row, found["code"])
            if may_be_titles and self._looks_like_titles(own, follows_gap):
                self._distrust_columns(number, own)
            elif may_be_titles and self._has_words_for_discount(own):
                self._possible_titles_row = str(number)
            is_text = len(texts) == 1 or " " in found["code"] or found["label"]
            if is_text or not (self._platform or self._has_discount(row)):
                self._add_remark(HEADINGS, ", ".join(texts))
            yield found
        if not self._titles:
            self._add_sheet_name()

    def _select_covered(self, merged: range) -> list[int]:
        """Select the first column of a merged cell, and the others of its kind."""
        columns = dict(enumerate(self._columns))
        first = columns.get(merged.start)
        alike = next((kind for kind in _MERGEABLE if first in kind), ())
        return [merged.start, *(at for at in merged[1:] if columns.get(at) in alike)]

    def _is_note(self, at: int) -> bool:
        return at < len(self._titles) and bool(NOTE_TITLE.fullmatch(self._titles[at]))

    def _to_text(self, at: int, cell: Cell) -> str:
        """Return a cell's text. A discount or a minimum gets its unit."""
        column = self._columns[at] if at < len(self._columns) else ""
        if column == "code":
            cell = as_shown_code(cell)
        elif column == "percent":
            cell = with_unit(cell, currency_in)
        elif column in (*_VALUES, "minimum"):  # 3 items must not become money.
            cell = with_unit(cell, lambda words: currency_in(words) or words)
        text = clean_cell(cell)
        if text in _NULLS and column not in _WORDS:  # An empty status means active.
            return ""
        has_no_unit = at in self._units and re.fullmatch(r"[\d\s.,']+", text)
        return f"{text} {self._units[at]}" if has_no_unit else text

    def _select(self, row: list[str], *columns: str) -> list[str]:
        pairs = zip(self._columns, row, strict=False)
        return [text for column, text in pairs if column in columns]

    def _has_discount(self, row: list[str]) -> bool:
        ships_free = any(map(yes_or_no, self._select(row, "free shipping")))
        return ships_free or any(map(_is_data, self._select(row, *_VALUES)))

    def _begin_table(self, number: int, row: list[str]) -> bool:
        """Begin a new table at a row of titles. Return False for any other row."""
        titles = [shorten(title, 60) for title in row]
        if (platform := find_platform(titles)) == "shopify":
            titles = ["code" if each.lower() == "name" else each for each in titles]
        columns = list(map(column_of, titles))
        if "code" not in columns or len(set(columns) - {""}) < 2:
            return False
        self._titles, self._columns, self._units = titles, columns, {}
        self._platform, self._table = platform, f"{self._sheet.name}:{number}"
        self._unknown_titles_row = self._possible_titles_row = ""
        return True

    def _looks_like_titles(self, row: list[str], follows_gap: bool) -> bool:
        """Return whether a row without a discount is the title row of another table.

        Its titles may be unknown, such as ``Card,Worth``. The alternative is a code
        whose discount is missing.
        """
        code = "".join(self._select(row, "code"))
        discounts = self._select(row, *_VALUES)
        if self._looks_like_data(row, code):
            return any(_is_title(text) for text in discounts)
        other_cells = set(row) - set(self._select(row, *_WORDS))
        if any(map(PLACEHOLDER.fullmatch, discounts)):
            other_cells.discard(code)  # In VOUCHER,tbd, it is a code and no title.
        return (
            follows_gap
            or any(_is_title(text) for text in other_cells)
            or any(_are_capitalised_alike(code, text) for text in discounts)
        )

    def _has_words_for_discount(self, row: list[str]) -> bool:
        """Return whether a row such as ``Ticket,size`` could be titles after all."""
        discounts = filter(None, self._select(row, *_VALUES))
        has_words = not all(map(PLACEHOLDER.fullmatch, discounts))
        code = "".join(self._select(row, "code"))
        return has_words and not self._looks_like_data(row, code)

    def _looks_like_data(self, row: list[str], code: str) -> bool:
        """Return whether a row's code has a digit, or one of its terms has a value."""
        if re.fullmatch(r"\S*\d\S*", code):
            return True
        terms = self._select(row, "minimum", "usage limit", "start", "end", "last day")
        terms += compress(row, map(is_bookkeeping, self._titles))
        return any(_is_data(text) for text in terms)

    def _distrust_columns(self, number: int, row: list[str]) -> None:
        """Stop trusting the columns to which a row may give a new meaning.

        A unit that fits its column, such as EUR under Amount, applies to the numbers
        below it. Below any other word, a discount needs its own unit, and another
        column becomes unknown. If the row has three or more cells that are capitalised
        alike, even the codes may have moved, so none is read until known titles follow.
        """
        code, has_new_title = "".join(self._select(row, "code")), False
        for at, (column, text) in enumerate(zip(self._columns, row, strict=False)):
            is_term = _is_data(text) or yes_or_no(text) is not None
            keeps_meaning = column in ("code", *_WORDS, column_of(text))
            if is_database_title(self._titles[at]):
                keeps_meaning = text == self._titles[at]
            if not text or is_term or keeps_meaning:
                continue
            self._units.pop(at, None)
            fitting = ("percent",) if "%" in text else ("amount", "minimum")
            if _is_unit(text) and column in fitting:
                self._units[at] = text.strip("()")
            else:
                unknown = f"{shorten(text, 60)} (row {number})"
                self._titles[at] = "discount" if column in _VALUES else unknown
                has_new_title = True
        self._columns = list(map(column_of, self._titles))
        is_alike = code.isupper() == "".join(row).isupper()
        if has_new_title and sum(map(bool, row)) > 2 and is_alike:
            self._unknown_titles_row = str(number)

    def _to_cells(self, number: int, row: list[str]) -> Cells:
        # A CSV row may lack its last cells if they are empty, unless it is exported.
        titled = list(zip_longest(self._titles, row, fillvalue=""))
        titled = titled[: len(row)] if self._platform == "shopify" else titled
        cells = by_column(titled, self._platform)
        if self._platform == "woocommerce":  # People also write such a list by hand.
            cells["platform"] = ""
        code = cells["code"] = cells["code"] or f"(row {number})"
        # Nobody adds up percentages, so TOTAL with 10% is a code.
        is_percentage = cells["percent"] or "%" in cells["value"]
        is_total = _TOTAL.fullmatch(code) and not (is_percentage and code.isupper())
        cells["label"] = code if is_total or _LABEL.fullmatch(code) else ""
        cells["table"] = self._table
        cells["unknown titles row"] = self._unknown_titles_row
        cells["possible titles row"] = self._possible_titles_row
        cells["workbook"] = "yes" if self._sheet.name else ""
        main = (at for at, c in enumerate(self._columns) if c in ("code", *_VALUES))
        is_hidden = self._sheet.is_hidden or number in self._hidden
        if is_hidden or number in self._struck_rows(tuple(main)):
            cells["status"] = "hidden"
        return cells

    def _add_notes(self, row: list[str], code: str) -> None:
        self._add_sheet_name(code)
        for title, text in zip(self._titles, row, strict=False):
            if text and NOTE_TITLE.fullmatch(title):
                self._add_remark(f"Notes in the column {quoted(title)}", text, code)

    def _add_sheet_name(self, *codes: str) -> None:
        if (name := self._sheet.name) and not _DEFAULT_NAME.fullmatch(name):
            self._add_remark("Sheet names", name, *codes)

    def _add_remark(self, kind: str, text: str, *codes: str) -> None:
        if not self._sheet.is_hidden:
            self._remarks[kind].setdefault(text, []).extend(codes)


def _is_data(text: str) -> bool:
    """Return whether a cell holds an amount, a date or a spreadsheet error.

    A title that only starts with a digit, such as ``1st use``, is none of these.
    """
    found = _NUMBER.match(text)
    if found and all(currency_in(t) or t.lower() == t.upper() for t in found.groups()):
        return True
    return bool(explain_error([text])) or names_month(text.replace(",", ""))


def _is_unit(text: str) -> bool:
    return text.strip("()").upper() in ("%", currency_in(text))


def _is_title(text: str) -> bool:
    """Return whether a text is a unit, or a title such as ``Gift card value 2027``."""
    words = [w for w in re.findall(r"[^\s()]+", text) if not re.search(r"\d", w)]
    if words and (_is_unit(words[-1]) or _TITLE_WORD.fullmatch(words[-1])):
        return True
    # Free shipping is also what people write as a code's discount.
    columns = set(map(column_of, [text, *words[-1:]])) - {"", "free shipping"}
    return bool(columns or NOTE_TITLE.fullmatch(text))


def _are_capitalised_alike(code: str, value: str) -> bool:
    """Return whether a row's code and discount cells have the same capitalisation.

    That suggests a row of titles, such as ``Card,Worth``. It is False if the discount
    cell has a known meaning: a placeholder, a column's name, yes or no.
    """
    if PLACEHOLDER.fullmatch(value) or column_of(value) or yes_or_no(value) is not None:
        return False
    styles = {(text[:1].isupper(), text.isupper()) for text in (code, value)}
    return bool(code and value) and len(styles) == 1
