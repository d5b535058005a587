"""Sorts the cells of a row by role, and finds the rows that are not products."""

import re
import unicodedata
from collections.abc import Iterable, Iterator, Mapping
from decimal import Decimal
from functools import lru_cache
from typing import Final, NamedTuple

import msgspec

from cartnet.importer.fields.columns.column_names import LIST_ROLES
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.platforms import RowKind
from cartnet.importer.rows.corrections import CorrectedText
from cartnet.importer.rows.csv_rows import MalformedRow
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Cell, Row
from cartnet.importer.rows.text import quoted, unescape_cell

_TOTALS: Final = frozenset(
    "total totals sum summe gesamt totaal totale suma somme итого".split()
)
_LIST_CELLS_MAX: Final = 5_000
"""The most cells that a product's continuation rows can add to one of its lists."""


class StoredNumber(str):
    """The text of a cell that a workbook stores as a number."""

    __slots__ = ()


class Note(NamedTuple):
    """A message for the import report about a decision that the import made.

    The report follows the text with a colon and a list of the affected items.

    :ivar is_warning: whether the decision may cost money or sell the wrong things.
    :ivar option: the name and value of an import option that changes the decision.
    """

    text: str
    is_warning: bool = False
    option: tuple[str, str] | None = None


class ProductRow(msgspec.Struct):
    """One row of a file.

    :ivar texts: the text of each cell, by column role.
    :ivar lists: the cells of each role that takes a list.
    :ivar product: the key of the product that the row belongs to, if it has one.
    :ivar share: its index among the variants that draw on their product's stock.
    :ivar skip_reason: why the row is not imported, or an empty string.
    :ivar error: why the row's cells cannot be matched to the header's columns, or an
        empty string.
    :ivar inherited_fields: the item fields that it takes from the row above in a price
        list, although it has an id of its own.
    :ivar variant: the index of its price column, if it was split from a row that has a
        price for each variant.
    :ivar ignored_hash: a hash of its ignored cells, if it is in a price list.
    :ivar ignored_words: the ignored cells that are not numbers, if the list has no ids.
    """

    row: int
    texts: dict[str, str]
    lists: dict[str, list[str]]
    kind: RowKind = "item"
    product: str = ""
    share: int | None = None
    skip_reason: str = ""
    error: str = ""
    notes: list[Note] = []
    inherited_fields: tuple[str, ...] = ()
    variant: int | None = None
    ignored_hash: int = 0
    ignored_words: str = ""

    def text(self, role: str) -> str:
        return self.texts.get(role, "")

    @property
    def own_id(self) -> str:
        """The id that the row's cells give, or an empty string."""
        return self.text("chosen id") or self.text("sku") or self.text("id")

    @property
    def name_suffix(self) -> str:
        """The text that the user has chosen to append to the name."""
        return " ".join(filter(None, self.lists.get("name_suffix", ())))

    @property
    def full_name(self) -> str:
        """The name with its suffix, or an empty string if the row has no name."""
        name = self.text("name")
        if name and self.lists and (suffix := self.name_suffix):
            return f"{name} {suffix}"
        return name

    def word(self, role: str) -> str:
        """Return a cell in lower case, with ``1.00`` as ``1``."""
        text = self.texts.get(role, "").casefold()
        whole, _, fraction = text.replace(",", ".").partition(".")
        return whole if fraction and not fraction.strip("0") else text

    def number(self, role: str) -> Cell:
        """Return a cell that should hold a number, or an empty string."""
        return as_number(self.texts.get(role, ""))

    def titled(self, role: str, header: Header) -> Iterator[tuple[str, str]]:
        """Yield the filled cells of a role that takes a list, each with its title."""
        positions = header.positions.get(role, ())
        cells = zip(positions, self.lists.get(role, ()), strict=False)
        return ((header.titles[at], cell) for at, cell in cells if cell)

    def numbered(self, role: str, header: Header) -> dict[str, str]:
        """Return a role's filled cells by their titles' numbers, as in "Option 2"."""
        cells = self.titled(role, header)
        return {_number_in(title): cell for title, cell in cells}

    def note(self, text: str, *, is_warning: bool = False) -> None:
        self.notes.append(Note(text, is_warning))


@lru_cache(maxsize=256)
def _number_in(title: str) -> str:
    return re.sub(r"\D", "", title)


def as_number(text: str) -> Cell:
    return Decimal(text) if isinstance(text, StoredNumber) else text.strip()


def parse_rows(header: Header, rows: Iterable[tuple[int, Row]]) -> Iterator[ProductRow]:
    """Yield each row that is not empty, even if it is skipped or invalid.

    :raises UnreadableFile: if the header shows that the file lists something other than
        products, such as discount codes.
    """
    if header.platform.refusal:
        raise UnreadableFile(header.platform.refusal)
    own_role = header.platform.continued_without
    is_continued = own_role in header.positions
    previous = None
    for number, cells in rows:
        if not any(map(str.strip, map(str, cells))):
            continue
        row = _parse_row(header, number, cells)
        if previous and is_continued and _is_continuation(row, own_role):
            for role, found in row.lists.items():
                if any(found) and len(previous.lists[role]) < _LIST_CELLS_MAX:
                    previous.lists[role] += found
            continue
        if previous:
            yield previous
        previous = row
    if previous:
        yield previous


def is_certainly_an_item(header: Header, row: Row) -> bool:
    """Return whether a row has a price and is not skipped, without parsing it fully."""
    texts = {
        role: str(row[found[0]]).strip()
        for role in ("id", "sku", "handle", "name", "price", "stock", "kind", "store")
        if (found := header.positions.get(role)) and found[0] < len(row)
    }
    kind = header.platform.kinds.get(texts.get("kind", "").lower(), "item")
    return (
        texts.get("price", texts.get("stock", ""))[-1:].isdigit()
        # A product's row may be replaced by its variants' rows. If so, only the
        # variants are items.
        and (kind == "variant" or (kind == "item" and not _may_be_replaced(header)))
        and not texts.get("store")
        and _filled_cells(texts) > 1
        and not _is_total(texts)
    )


def _may_be_replaced(header: Header) -> bool:
    return header.platform.structure == "position"


def _is_continuation(row: ProductRow, own_role: str) -> bool:
    """Return whether a row only holds further values for the lists of the row above."""
    roles = (own_role, "sku", "price", "stock")
    return not row.error and not any(map(row.text, roles))


def _parse_row(header: Header, number: int, cells: Row) -> ProductRow:
    exact, length = header.is_own_export, len(cells)
    texts: dict[str, str] = {}
    lists: dict[str, list[str]] = {}
    for role, positions in header.positions.items():
        if role in LIST_ROLES or (role == "option" and header.joins_options):
            lists[role] = [
                cell_text(cells[at], exact) if at < length else "" for at in positions
            ]
            continue
        for at in positions:
            if at < length:
                cell = cells[at]
                texts[role] = text = "" if cell == "" else cell_text(cell, exact)
                if text:
                    break
    if header.joins_options:
        texts["option"] = " / ".join(filter(None, lists["option"]))
    if exact and texts.get("tax") and str(cells[header.positions["tax"][0]])[0] == "'":
        texts["tax"] += "%"  # An exported 0.25 is no fraction that stands for 25 %.
    if header.digest_column is not None and header.digest_column < length:
        texts["digest"] = cell_text(cells[header.digest_column])
    row = ProductRow(number, texts, lists)
    if kind := texts.get("kind"):
        word = kind.partition(",")[0].strip().lower()
        row.kind = header.platform.kinds.get(word, "item")
    columns = header.cells
    if isinstance(cells, MalformedRow):
        row.error = cells.reason
    elif length > len(columns) and any(cells[len(columns) :]):
        row.error = (
            f"the row has {length} cells, but the header has {len(columns)}, so"
            f" {quoted(next(filter(None, cells[len(columns) :])))} has no column: put"
            " quotation marks around any cell that contains the separator"
        )
    elif _has_one_cell(row, header) and not header.is_bare_delivery:
        row.skip_reason = "only one cell is filled in"
    elif not kind and _is_total(texts):
        row.skip_reason = "it is a total"
    elif cells[0] == columns[0] and tuple(cells) == columns:
        row.skip_reason = "it repeats the header"
    if header.platform.categories.adds_further:
        positions = header.positions.get("category", ())
        lists["category"] = [cell_text(cells[at]) for at in positions if at < length]
    return row


def _has_one_cell(row: ProductRow, header: Header) -> bool:
    """Return whether a row has only one cell that counts, as a heading does."""
    texts = row.texts
    # A remark beside a heading may stand in an optional column.
    ignored = () if row.own_id else header.optional
    if ignored and "price" in texts:
        texts = {role: text for role, text in texts.items() if role not in ignored}
    return _filled_cells(texts) == 1 and not any(
        any(found)
        for role, found in row.lists.items()
        if role not in (*ignored, "option")
        and (role != "name_suffix" or texts.get("price"))
    )


def _filled_cells(texts: Mapping[str, str]) -> int:
    """Count a row's filled cells, without the currency or the brand beside a name.

    Even a heading row may have those two, so they do not show that a row is a product.
    """
    count = sum(map(bool, texts.values())) - bool(texts.get("currency"))
    return count - bool(count > 1 and texts.get("brand") and texts.get("name"))


def _is_total(texts: Mapping[str, str]) -> bool:
    """Return whether a row is a total of the other rows."""
    names = filter(None, map(texts.get, ("id", "sku", "handle", "name")))
    return "".join(names).casefold().rstrip(":") in _TOTALS


def cell_text(cell: Cell, exact: bool = False) -> str:
    """Return a cell's text, which is trimmed unless it is to be ``exact``."""
    if not isinstance(cell, str):
        return StoredNumber(format(cell, "f"))
    text = (unescape_cell(cell) if cell[:1] == "'" else cell).replace("\r\n", "\n")
    text = text if exact else unicodedata.normalize("NFC", text.strip())
    return CorrectedText(text) if type(cell) is CorrectedText else text
