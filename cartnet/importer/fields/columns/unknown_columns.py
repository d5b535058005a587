"""Warns of ignored columns that may hold prices, or say which items are for sale."""

import re
from collections.abc import Container, Iterator
from typing import Final

from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.title_hints import (
    HARMLESS_TITLE,
    MONEY_TITLE,
    RETAIL_TITLE,
    SALE_TITLE,
    STOCK_TITLE,
    VISIBILITY_TITLE,
)
from cartnet.importer.fields.notices import Notice, abbreviate
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.text import quoted

_NOTHING: Final = re.compile(r"\W*0*([.,]0+)?\W*|no?|false", re.IGNORECASE)
_DATE: Final = re.compile(r"\d{1,4}[-./]\d{1,2}[-./]\d{1,4}")
_TAX_WORDS: Final = frozenset(("taxable", "reduced-rate", "zero-rate"))
"""Cells that reveal WooCommerce's tax columns, whatever their titles are."""


class UnknownColumns:
    """Warns of ignored columns that may affect prices or what is visible.

    It watches the rows for an example cell to quote from each such column.

    :param named: the fields whose columns the user has chosen.
    :ivar lost_date: the row and the title of an ignored date of a sale whose price is
        read. That price would otherwise apply at once, and for good.
    """

    def __init__(
        self, header: Header, named: Container[str], *, ignore_tax: bool
    ) -> None:
        self._header = header
        self._examples: dict[int, str] = {}
        self._watched: dict[int, str] = {}  # The field that each column may hold.
        # The columns that have held only yes and no, with an example of each answer.
        self._flags: dict[int, dict[bool | None, tuple[str, int]]] = {}
        self._fields: dict[int, str] = {}
        is_list = header.source is None
        may_lose_tax = (is_list or header.source == "WooCommerce") and not ignore_tax
        self._tax_candidates = header.unknown if may_lose_tax else {}
        self._tax_example = ""
        self.lost_date: tuple[int, str] | None = None
        price_title = normalise_title(header.title_of("price"))
        has_sales = header.has_sales or SALE_TITLE.search(price_title)
        self._sale_columns = [
            position
            for position, name in header.unknown.items()
            if has_sales and SALE_TITLE.search(name)
            if "price" not in named and "sale_price" not in named
        ]
        lacks_stock = is_list and not (
            header.positions.keys() & {"stock", "add_stock"} or "stock" in named
        )
        for position, name in header.unknown.items():
            title = header.titles[position]
            if self._is_in_other_currency(title):
                continue
            if is_list and "price" not in named and RETAIL_TITLE.search(name):
                self._watched[position] = "price"
            elif HARMLESS_TITLE.search(name):
                continue
            elif MONEY_TITLE.search(name):
                self._watched[position] = (
                    "sale_price" if SALE_TITLE.search(name) else "price"
                )
            elif VISIBILITY_TITLE.search(name):
                self._watched[position] = "visible"
            elif lacks_stock and STOCK_TITLE.search(name):
                self._watched[position] = "stock"
            elif is_list and "visible" not in named:
                self._flags[position] = {}

    def _is_in_other_currency(self, title: str) -> bool:
        used = currency_in(self._header.title_of("price"))
        return title in self._header.price_titles and currency_in(title) != used

    def survey(self, number: int, row: Row) -> None:
        subtitles = self._header.subtitles
        if not any(row) or (subtitles and tuple(row) == subtitles):
            return
        for position in () if self.lost_date else self._sale_columns:
            if _DATE.match(_text(row, position)):
                self.lost_date = number, self._header.titles[position]
                break
        for position, name in self._tax_candidates.items():
            # WooCommerce puts the tax class right after the tax status.
            is_class = position - 1 in self._header.positions.get("taxable", ())
            text = _text(row, position)
            if text in _TAX_WORDS or (text and (is_class or name == "tax status")):
                self._tax_example = self._example(position, text, number)
                self._tax_candidates = {}
                break
        for position, name in tuple(self._watched.items()):
            text = _text(row, position)
            if text and (name == "visible" or not _NOTHING.fullmatch(text)):
                self._fields[position] = self._watched.pop(position)
                self._examples[position] = self._example(position, text, number)
        for position, answers in tuple(self._flags.items()):
            text = _text(row, position)
            answer = yes_or_no(text) if text else None
            if answer is not None or not text:
                answers.setdefault(answer, (text, number))
            elif text != self._header.titles[position]:
                del self._flags[position]

    def _flag_examples(self) -> Iterator[tuple[int, str]]:
        """Yield each yes/no column that may exclude items, with an example cell.

        Such a column says no in some row, or marks only some rows, as with an x.
        """
        for position, answers in self._flags.items():
            yes, no = answers.get(True), answers.get(False)
            # A column that has only 0, or only 1 and empty cells, is more likely a
            # quantity than a yes/no column.
            if no and (yes or no[0].isalpha()):
                yield position, self._example(position, *no)
            elif yes and yes[0].isalpha() and None in answers:
                yield position, self._example(position, *yes)

    def _example(self, position: int, text: str, number: int) -> str:
        title = quoted(self._header.titles[position])
        return f"{title} ({quoted(text)} in row {number})"

    def notices(self, explained: Container[int]) -> Iterator[Notice]:
        """Yield the warnings about ignored columns.

        The positions in ``explained`` are skipped, because other warnings cover them.
        """
        name_column = self._header.positions.get("name", [0])[0]
        if name_column not in explained and (title := self._repeated_title()):
            yield Notice(
                f"Several columns are titled {quoted(title)}, and only one of them was"
                " read. If the sheet has tables side by side, import the file once for"
                " each table, and choose that table's columns.",
                warning=True,
            )
        if self._tax_example:
            yield Notice(
                f"The column {self._tax_example} was ignored, but may contain tax"
                " settings. If it is from WooCommerce, export all columns there.",
                warning=True,
            )
        found = self._examples | dict(self._flag_examples())
        found = {at: text for at, text in found.items() if at not in explained}
        if not found:
            return
        examples = (found[position] for position in sorted(found))
        text = (
            "These columns were ignored, although they may affect prices or what is"
            f" visible: {abbreviate(examples, len(found))}. To import such a"
            " column, choose the field that it contains."
        )
        name = self._fields.get(min(found), "visible")
        yield Notice(text, {"columns": f"{name}=TITLE"}, warning=True)

    def _repeated_title(self) -> str | None:
        """Return the name column's title, if an ignored column has the same title."""
        header = self._header
        title = header.title_of("name")
        is_repeated = header.source is None and title in header.left_out
        return title if is_repeated else None


def _text(row: Row, position: int) -> str:
    return str(row[position]).strip() if position < len(row) else ""
