"""Warns of a price list whose cells contradict the way its columns are read."""

import re
from collections import defaultdict
from collections.abc import Container, Iterator
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import chain, pairwise
from typing import Final, NamedTuple

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.cells.price_remarks import marks_minimum, split_remarks
from cartnet.importer.fields.columns.column_names import (
    classify_quantity,
    normalise_title,
)
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.title_hints import MONEY_TITLE, rules_out_price
from cartnet.importer.fields.columns.titles import has_word, title_role
from cartnet.importer.fields.notices import Notice, abbreviate
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.text import quoted

_CELLS_MAX: Final = 10_000
"""The number of cells at the top of a sheet that are examined."""

_CELL_CHARACTERS_MAX: Final = 100
_MOST: Final = 0.7
_MARKUP_MAX: Final = 4
"""The most that a selling price is expected to be, as a multiple of the cost."""

_VARIANT_SPREAD_MAX: Final = 10
"""The largest expected ratio between the prices of one product's variants."""

_PACK_TITLE: Final = re.compile(r"\b(pack|case|box|size|caja|bulto|karton|gebinde)\b")
"""Matches a column title about a pack, such as "Case price".

Such a column describes the same products as its neighbours, so it is not part of a
second table.
"""

_CODE: Final = re.compile(r"(?=.*\d\d)[A-Z\d./_-]+")


@dataclass
class _Column:
    """The cells of one column, keyed by row number."""

    texts: dict[int, str] = field(default_factory=dict)
    numbers: dict[int, Decimal] = field(default_factory=dict)

    @property
    def has_numbers(self) -> bool:
        return 2 * len(self.numbers) >= len(self.texts) > 0

    @property
    def has_names(self) -> bool:
        """True if many cells hold distinct words, as a column of names does."""
        words = set(filter(has_word, self.texts.values()))
        return not self.has_numbers and 2 * len(words) > len(self.texts)


class _Pair(NamedTuple):
    """The positions of one table's name column and price column."""

    name: int
    price: int


class ColumnContents:
    """Collects the first cells of each column, and compares the columns.

    :param named: the fields whose columns the user has chosen.
    """

    def __init__(self, header: Header, named: Container[str]) -> None:
        self._header = header
        self._named = named
        self._used = set(chain(*header.positions.values()))
        self._columns: dict[int, _Column] = defaultdict(_Column)
        is_list = header.source is None and not header.missing_fields
        self._cells_left = _CELLS_MAX if is_list else 0
        self._own = _Pair(*(header.positions.get(r, [0])[0] for r in _Pair._fields))

    def survey(self, number: int, row: Row) -> None:
        if self._cells_left <= 0 or tuple(row) == self._header.subtitles:
            return
        for at, cell in enumerate(row[: len(self._header.cells)]):
            text = str(cell)[:_CELL_CHARACTERS_MAX].strip()
            if not text or text == self._title(at):
                continue
            self._cells_left -= 1
            column = self._columns[at]
            column.texts[number] = text
            figure = split_remarks(text).amount if isinstance(cell, str) else cell
            try:
                column.numbers[number] = parse_number(figure).value
            except ValueError:
                continue

    def warnings(self) -> Iterator[tuple[Notice, set[int]]]:
        """Yield each warning, with the positions of the columns that it explains."""
        explained: set[int] = set()
        for notice, columns in self._misread_columns() if self._columns else ():
            explained |= columns
            yield notice, columns
        yield from self._untitled_numbers(explained)

    def _untitled_numbers(
        self, explained: set[int]
    ) -> Iterator[tuple[Notice, set[int]]]:
        """Warn of ignored columns that hold numbers but have no title.

        The report lists ignored columns by title, so it would not mention these.
        """
        examples = {}
        for at, column in sorted(self._columns.items()):
            if at in self._used or at in explained or self._title(at):
                continue
            rows = [row for row, number in column.numbers.items() if number]
            steps = [b - a for a, b in pairwise([Decimal(0), *column.numbers.values()])]
            is_counter = steps.count(Decimal(1)) > _MOST * len(steps)
            if rows and not is_counter:
                cell = quoted(column.texts[rows[0]])
                examples[at] = f"{column_letters(at)} ({cell} in row {rows[0]})"
        if examples:
            text = (
                "These columns have no title and were ignored, although they contain"
                f" numbers: {abbreviate(examples.values(), len(examples))}. If they are"
                " the prices of further products, import the file again, and choose"
                " the columns with those products' names and prices."
            )
            yield Notice(text, warning=True), set(examples)

    def _misread_columns(self) -> Iterator[tuple[Notice, set[int]]]:
        yield from self._doubtful_stock()
        yield from self._minimum_prices()
        if self._header.variants:
            return
        if len(tables := self._tables()) > 1:
            yield self._tables_warning(tables), set(self._columns)
            return
        if "price" not in self._named:
            yield from self._other_prices()
        elif not MONEY_TITLE.search(normalise_title(self._title(self._own.price))):
            yield from self._variant_prices()
        names = list(self._columns[self._own.name].texts.values())
        codes = list(filter(_CODE.fullmatch, names))
        if "name" not in self._named and len(codes) > max(1, _MOST * len(names)):
            text = (
                f"The names in {self._label(self._own.name)} look like article numbers,"
                f" such as {quoted(codes[0])}. If another column has the names,"
                " choose that column as the name, and this one as the SKU."
            )
            yield Notice(text, {"columns": "name=TITLE"}, warning=True), set()

    def _doubtful_stock(self) -> Iterator[tuple[Notice, set[int]]]:
        at = self._header.positions.get("stock", [-1])[0]
        if "stock" in self._named or at not in self._columns:
            return
        if classify_quantity(self._title(at)):
            row, cell = next(iter(self._columns[at].texts.items()))
            text = (
                f"The stock was read from {self._label(at)}, such as {quoted(cell)} in"
                f" row {row}. If that is the size of a pack or a minimum order, ignore"
                " the column, or add it to the name."
            )
            yield Notice(text, {"columns": "name_suffix=TITLE"}, warning=True), set()

    def _minimum_prices(self) -> Iterator[tuple[Notice, set[int]]]:
        """Warn of a word such as "from" in the ignored column before the prices."""
        at = self._own.price - 1
        if at in self._used or at not in self._columns:
            return
        for row, cell in self._columns[at].texts.items():
            if marks_minimum(cell) and yes_or_no(cell) is None:
                text = (
                    "Some prices seem to be minimums or estimates, because"
                    f" {self._label(at)} says {quoted(cell)} in row {row}. Customers"
                    " will pay exactly those amounts."
                )
                yield Notice(text, warning=True), {at}
                return

    def _title(self, at: int) -> str:
        titles = self._header.titles
        return (
            titles[at] if at < len(titles) and at not in self._header.untitled else ""
        )

    def _label(self, at: int) -> str:
        title = self._title(at)
        return f"column {column_letters(at)}" + (f" ({quoted(title)})" if title else "")

    def _tables(self) -> list[_Pair]:
        """Find each column of names that is followed by a column of prices."""
        own = self._own
        tables: list[_Pair] = []
        names: list[int] = []
        taken = self._used.difference(own)
        if len(self._prices_by_title()) > 1:
            # The names of a second table may be titled Description.
            taken.difference_update(self._header.positions.get("description", ()))
        for at in sorted(self._columns, reverse=own.price < own.name):
            column = self._columns[at]
            if at in taken:
                continue
            if at == own.name or (at != own.price and column.has_names):
                names.append(at)
            elif names and (at == own.price or column.has_numbers):
                pair = _Pair(max(names, key=self._name_rank), at)
                if at == own.price or self._is_table(pair):
                    tables.append(pair)
                    names = []
        # Ignored columns between the names and the prices are not always a table.
        has_own_names = any(
            each.name == own.name and self._has_price_title(each.price)
            for each in tables
        )
        has_own_prices = any(each.price == own.price for each in tables)
        if not (has_own_names and has_own_prices):
            return []
        return sorted(tables)

    def _prices_by_title(self) -> list[int]:
        """Return the columns of numbers that have the same title as the prices."""
        title = normalise_title(self._title(self._own.price))
        return [
            at
            for at, column in sorted(self._columns.items())
            if title and column.numbers and normalise_title(self._title(at)) == title
        ]

    def _name_rank(self, at: int) -> tuple[bool, bool, int]:
        length = sum(map(len, set(self._columns[at].texts.values())))
        return at == self._own.name, title_role(self._title(at)) == "name", length

    def _has_price_title(self, at: int) -> bool:
        title = self._title(at)
        is_same = title.casefold() == self._title(self._own.price).casefold()
        return is_same or title_role(title) == "price"

    def _is_table(self, pair: _Pair) -> bool:
        """Return whether two columns may be the names and prices of another table."""
        name, title = pair.name, self._title(pair.price)
        names, prices = self._columns[name].texts, self._columns[pair.price].numbers
        if len(prices.keys() & names.keys()) < _MOST * len(prices):
            return False
        if _PACK_TITLE.search(normalise_title(f"{self._title(name)} {title}")):
            return title == self._title(self._own.price)
        if self._has_price_title(pair.price):
            # An untitled column beside the imported names is no further table, because
            # the prices of those names have already been chosen.
            return bool(title) or name != self._own.name
        # A column with a known title, such as Stock, does not hold the prices of
        # another table.
        if name == self._own.name or title_role(title):
            return False
        return (
            not title
            or bool(MONEY_TITLE.search(normalise_title(title)))
            or title_role(self._title(name)) == "name"
            or (
                name > 0 and not self._title(name - 1) and name - 1 not in self._columns
            )
            or not names.keys() <= self._columns[self._own.name].texts.keys()
        )

    def _tables_warning(self, tables: list[_Pair]) -> Notice:
        name, price = map(column_letters, self._own)
        read = f"names in column {name} and the prices in column {price} were read"
        is_mixed = self._own not in tables
        read = (
            f"the {read}, which mixes two of them" if is_mixed else f"only the {read}"
        )
        ends = [*map(min, tables[1:]), max(self._columns) + 1]
        listed = "; ".join(map(self._describe, tables, ends, strict=False))
        return Notice(
            f"The sheet seems to have {len(tables)} tables side by side, and {read}."
            " Import it once for each table, without removing other products. Each"
            " time, choose that table's name and price columns, and ignore the other"
            f" tables' columns. The tables are in {listed}.",
            warning=True,
        )

    def _describe(self, table: _Pair, end: int) -> str:
        """Describe a table's position, and its price column if a title identifies one.

        :param end: the position at which the next table begins.
        """
        first, last = sorted(table)
        prices = [at for at in self._prices_by_title() if first <= at < end]
        last = max([last, *prices])
        while last + 1 < end and last + 1 in self._columns:
            last += 1
        text = (
            f"columns {column_letters(first)} to {column_letters(last)}, beginning with"
            f" {quoted(self._first_name(table))}"
        )
        if len(prices) != 1:
            return text
        name, price = map(column_letters, (table.name, *prices))
        return f"{text} (names in {name}, prices in {price})"

    def _first_name(self, pair: _Pair) -> str:
        names, prices = self._columns[pair.name].texts, self._columns[pair.price].texts
        return next((names[row] for row in names if row in prices), "")

    def _other_prices(self) -> Iterator[tuple[Notice, set[int]]]:
        """Warn of an ignored column of numbers that may hold the real selling prices.

        That is a column whose amounts are somewhat above the imported prices, or an
        untitled column to the right of them.
        """
        prices = self._columns[self._own.price].numbers
        for at, column in sorted(self._columns.items()):
            rows = [row for row in column.numbers if row in prices]
            if at in self._used or not rows:
                continue
            higher = [
                row
                for row in rows
                if prices[row] < column.numbers[row] <= _MARKUP_MAX * prices[row]
            ]
            if len(higher) > max(1, _MOST * len(rows)):
                row, reason = higher[0], "its amounts are above the prices"
            elif at > self._own.price and not self._title(at):
                row, reason = rows[0], "it has numbers"
            else:
                continue
            text = (
                f"The prices were read from {self._label(self._own.price)}, and"
                f" {self._label(at)} was ignored, although {reason}, such as"
                f" {quoted(column.texts[row])} in row {row}. If customers pay those"
                " amounts, choose that column as the price."
            )
            yield Notice(text, {"columns": "price=TITLE"}, warning=True), {at}
            return

    def _variant_prices(self) -> Iterator[tuple[Notice, set[int]]]:
        """Warn of ignored columns that are next to the prices and hold similar ones."""
        found: list[int] = []
        for step in (-1, 1):
            at = self._own.price + step
            while at in self._columns and at not in self._used:
                found += [at] if self._is_like_prices(at) else []
                at += step
        if found and self._title(self._own.price):
            labels = abbreviate(map(self._label, sorted(found)), len(found))
            text = (
                f"Only the prices in {self._label(self._own.price)} were read, and"
                f" similar amounts were ignored in {labels}. If they are the prices of"
                " other sizes or versions, choose each of those columns as the price"
                " of a variant."
            )
            yield Notice(text, {"columns": "price=TITLE+TITLE"}, warning=True), {*found}

    def _is_like_prices(self, at: int) -> bool:
        prices, numbers = (
            self._columns[self._own.price].numbers,
            self._columns[at].numbers,
        )
        rows = prices.keys() & numbers.keys()
        similar = sum(
            prices[row] / _VARIANT_SPREAD_MAX
            < numbers[row]
            < prices[row] * _VARIANT_SPREAD_MAX
            for row in rows
        )
        is_titled = bool(self._title(at)) and not rules_out_price(self._title(at))
        return is_titled and similar > _MOST * len(rows)
