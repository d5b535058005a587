"""Asks whether a list's quantities are a delivery, or the stock.

A delivery note that is taken for a count replaces the shop's stock, names and prices.
So a file that could be either is refused until an option says which it is. Only the
rows of items that the shop has raise a question.
"""

from typing import Final, NamedTuple

from cartnet.importer.fields.columns.column_names import Quantity, classify_quantity
from cartnet.importer.fields.notices import Notice, Remark
from cartnet.importer.fields.tables import Table
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.rows.text import quoted

_PLUS_SIGN: Final = (
    "a stock such as +12 may mean 12 more units, or 12 in all: choose whether to add"
    " such numbers (signed_stock=add) or to set them (signed_stock=set)"
)


class _Column(NamedTuple):
    """A column that may hold a delivery.

    :ivar is_stock: whether it would be read as the stock. Otherwise it is ignored.
    """

    kind: Quantity
    title: str
    is_stock: bool

    @property
    def question(self) -> str:
        other = (
            f"it replaces the stock (columns stock={self.title})"
            if self.is_stock
            else "it is ignored (columns add_stock=)"
        )
        return (
            f"the column {quoted(self.title)} may be a delivery: choose whether it is"
            f" added to the stock (columns add_stock={self.title}), or {other} and the"
            " file's names and prices replace yours"
        )

    @property
    def offer(self) -> Notice:
        text = f"The column {quoted(self.title)} may be a delivery."
        return Notice(text, {"columns": f"add_stock={self.title}"}, warning=True)


def _find_columns(table: Table) -> list[_Column]:
    """Return a sheet's columns that may hold a delivery, with the likeliest first."""
    header, options = table.header, table.options
    if header.source or "add_stock" in header.positions:
        return []
    columns = []
    stock = header.title_of("stock")
    is_chosen = "stock" in options.columns or options.signed_stock is not None
    if not is_chosen and (kind := classify_quantity(stock)):
        columns.append(_Column(kind, stock, is_stock=True))
    for title in () if "add_stock" in options.columns else header.left_out:
        kind = classify_quantity(title)
        # A row with the prices of several variants cannot add to their stock.
        if kind is Quantity.DELIVERED or (kind and not header.variants):
            columns.append(_Column(kind, title, is_stock=False))
    return sorted(columns, key=lambda column: column.kind)


class StockQuestions:
    """Finds the first row of an existing item that has a doubtful quantity."""

    def __init__(self, parsed: ParsedFile) -> None:
        self._parsed = parsed
        self._columns = list(map(_find_columns, parsed.tables))
        self._plus_row: int | None = None
        self._column_row: int | None = None

    def add_existing(self, row: int) -> None:
        """Record that the shop has a row's item."""
        if self._parsed.plus_signs.get(str(row)):
            self._plus_row = min(row, self._plus_row or row)
        if self._columns[self._parsed.sheet_index(row)]:
            self._column_row = min(row, self._column_row or row)

    def first(self) -> tuple[Remark, list[Notice]] | None:
        """Return an error and its answers, if there is an open question."""
        parsed = self._parsed
        if (row := self._plus_row) is not None:
            text = 'A stock such as "+12" may mean 12 more units.'
            offer = Notice(text, {"signed_stock": "add"}, warning=True)
            return parsed.remark(row, "stock", _PLUS_SIGN), [offer]
        if (row := self._column_row) is not None:
            columns = self._columns[parsed.sheet_index(row)]
            error = parsed.remark(row, None, columns[0].question)
            return error, [column.offer for column in columns]
        return None
