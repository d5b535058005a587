"""Reads a whole file into items, and collects its errors and notices."""

from __future__ import annotations

import re
import shlex
from bisect import insort
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final

from cartnet.base.currencies import format_amount
from cartnet.base.limits import CATALOGUE_ITEMS_MAX, QUOTED_CHARACTERS_MAX
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.spreadsheets.column_names import (
    FIELD_OF,
    Field,
    normalise_title,
)
from cartnet.shop.catalogue.spreadsheets.currencies import can_mean, currency_in
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.file_types import Sheet, read_sheets
from cartnet.shop.catalogue.spreadsheets.headers import Header, find_header
from cartnet.shop.catalogue.spreadsheets.money import (
    IntegerUnit,
    PriceColumn,
    parse_prices,
)
from cartnet.shop.catalogue.spreadsheets.products import (
    ProductParser,
    ProductRow,
    strip_float_suffixes,
)
from cartnet.shop.catalogue.spreadsheets.report import Column, Notice, Remark
from cartnet.shop.catalogue.spreadsheets.text import printable, quoted
from cartnet.shop.catalogue.spreadsheets.values import FieldParser, InvalidCell
from cartnet.shop.catalogue.spreadsheets.visibility import Visibility

IMPORT_ERRORS_SHOWN_MAX: Final = 20
"""The most invalid rows that an import lists. Further ones are only counted."""


_NET: Final = re.compile(r"\b(excl|netto|ht|net|bez dph)\b")
"""Words in a column title that indicate prices without tax."""


@dataclass(frozen=True)
class ImportOptions:
    """The user's options for reading a file.

    :ivar columns: the column title to use for each field. An empty title skips the
        field.
    :ivar stock: the default stock for new items that have none in the file.
    :ivar prices: whether integers are major or minor units.
    """

    columns: dict[Field, str] = field(default_factory=dict)
    stock: int | None = None
    prices: IntegerUnit | None = None


@dataclass
class Remarks:
    """Collects rows' errors or skip reasons: keeps the first few, and counts all."""

    first: list[Remark] = field(default_factory=list)
    count: int = 0

    def add(self, row: int, column: str | None, reason: str) -> None:
        self.count += 1
        insort(self.first, Remark(row, column, reason), key=lambda each: each.row)
        del self.first[IMPORT_ERRORS_SHOWN_MAX:]


@dataclass
class ParsedFile:
    """The result of reading a file.

    :ivar items: the items, by row number. They must not be used if there are errors.
    """

    sheet: Sheet
    header: Header
    items: dict[int, StagedItem] = field(default_factory=dict)
    left_out: Remarks = field(default_factory=Remarks)
    errors: Remarks = field(default_factory=Remarks)
    notices: list[Notice] = field(default_factory=list)

    def add_error(self, row: int, name: str, reason: str) -> None:
        """Record an error in the field ``name`` of a row."""
        item_field = "id" if name == "item" else name
        titles = self.header.titles.items()
        columns = (each for role, each in titles if FIELD_OF[role] == item_field)
        column = self.header.titles["price"] if name == "price" else next(columns, None)
        self.errors.add(row, column, reason)

    @property
    def columns(self) -> tuple[Column, ...]:
        """The columns that are used, in the form that the report lists them."""
        titles = self.header.titles
        return tuple(Column(FIELD_OF[role], titles[role]) for role in titles)


def read_file(
    data: bytes, options: ImportOptions, decimals: int, currency: str | None = None
) -> ParsedFile:
    """Read a whole file.

    :param decimals: the decimal places of the shop's currency.
    :param currency: the shop's ISO 4217 code, if it has one.
    :raises UnreadableFile: if the file is not a catalogue.
    """
    first = None
    for sheet in read_sheets(data):
        header, rows = find_header(sheet.rows, options.columns, currency)
        if header is not None:
            parsed = ParsedFile(sheet, header)
            _read_items(
                parsed, ProductParser(header).parse(rows), options, decimals, currency
            )
            return parsed
        first = first or next(iter(rows), None)
    number, cells = first or (1, [])
    shown = printable(",".join(map(str, cells))[:QUOTED_CHARACTERS_MAX])
    raise UnreadableFile(
        f"line {number}: expected a header row such as id,name,price,stock, "
        f"not {shown or 'an empty row'}; if the columns have other titles, map "
        "them with the columns option, as in name=Titel,price=VK"
    )


def _read_items(
    parsed: ParsedFile,
    products: Iterable[ProductRow],
    options: ImportOptions,
    decimals: int,
    currency: str | None,
) -> None:
    all_rows: list[ProductRow] = []
    items: dict[int, ProductRow] = {}
    for product in products:
        all_rows.append(product)
        if product.error:
            parsed.errors.add(product.row, None, product.error)
        elif product.skip_reason:
            parsed.left_out.add(product.row, None, product.skip_reason)
        else:
            items[product.row] = product
        if len(items) > CATALOGUE_ITEMS_MAX:
            raise UnreadableFile(
                f"the catalogue can hold at most {CATALOGUE_ITEMS_MAX} items"
            )
    if not items and not parsed.errors.count:
        raise UnreadableFile("there are no items below the header row")
    first_number = (
        None if parsed.header.is_own_export else strip_float_suffixes(items.values())
    )
    if first_number is not None:
        text = f'The id "{first_number.id}.0" was read as {first_number.id}'
        parsed.notices.append(
            Notice(f"{text}, and other ids were shortened in the same way.")
        )
    prices = _read_prices(parsed, items, options, decimals)
    _check_currency(parsed, items.values(), options, currency)
    visibility = Visibility(parsed.header, all_rows, list(items.values()))
    for error in visibility.errors:
        parsed.errors.add(error.row, error.column, error.reason)
    values = FieldParser(parsed.header)
    rows: dict[str, int] = {}
    for row, product in items.items():
        first = rows.setdefault(product.id, row)
        if first != row:
            parsed.add_error(
                row, "item", f"{product.id} is already used in row {first}"
            )
            continue
        try:
            fields = values.parse(product)
        except InvalidCell as invalid:
            parsed.add_error(row, invalid.field, str(invalid))
            continue
        parsed.items[row] = StagedItem(
            price=prices.get(row), hidden=visibility.hidden.get(row), **fields
        )
    for change, row in values.adjustments.items():
        parsed.notices.append(Notice(f"{change}, for example in row {row}."))
    parsed.notices += visibility.notices


def _check_currency(
    parsed: ParsedFile,
    items: Iterable[ProductRow],
    options: ImportOptions,
    currency: str | None,
) -> None:
    """Reject prices in another currency, unless the user has named their column."""
    header = parsed.header
    title = header.titles.get("price")
    if title is None:
        return
    first_rows: dict[str, int] = {}
    if label := currency_in(title):
        first_rows[label] = header.row
    for product in items:
        for text in (product.texts.get("currency", ""), str(product.price)):
            if product.price != "" and (label := currency_in(text)):
                first_rows.setdefault(label, product.row)
    if currency is None:
        labels = {*first_rows, *map(currency_in, header.price_titles)} - {None}
        if len(labels) > 1:
            text = "The file has several currencies, and [shop] currency is not set"
            parsed.notices.append(Notice(f"{text}. {quoted(title)} was used."))
        return
    foreign = next((each for each in first_rows if not can_mean(each, currency)), None)
    if foreign is None:
        return
    text = f"Prices in {foreign} are not converted: {quoted(title)}"
    if "price" in options.columns:
        parsed.notices.append(Notice(f"{text} was read as {currency}."))
        return
    chosen = {**options.columns, "price": title}
    columns = ",".join(f"{name}={each}" for name, each in chosen.items())
    parsed.add_error(
        first_rows[foreign],
        "price",
        f"this is in {foreign}, but the shop sells in {currency}; supply prices in"
        f" {currency}, or use the amounts unconverted with --columns"
        f" {shlex.quote(columns)}",
    )
    parsed.notices.append(
        Notice(f"{text} can only be read as {currency}.", {"columns": columns})
    )


def _read_prices(
    parsed: ParsedFile,
    items: dict[int, ProductRow],
    options: ImportOptions,
    decimals: int,
) -> Mapping[int, int]:
    """Parse all prices together, since one cell can show if the rest are in cents."""
    title = parsed.header.titles.get("price", "")
    cells = {row: each.price for row, each in items.items() if each.price != ""}
    is_plain_list = parsed.header.source is None and title.lower() == "price"
    unit = options.prices or (None if is_plain_list else "whole")
    prices = parse_prices(cells, decimals, unit)
    for row, reason in prices.errors.items():
        parsed.add_error(row, "price", reason)
    is_unit_known = (
        prices.are_unambiguous
        or options.prices
        or not parsed.header.platform.may_use_cents
    )
    if decimals and prices.amounts and not is_unit_known:
        parsed.notices.append(_price_unit_notice(items, prices, decimals))
    if _NET.search(normalise_title(title)):
        parsed.notices.append(
            Notice(
                f"{title}: these look like prices without tax, but this shop's "
                "prices include tax."
            )
        )
    if prices.rounded is not None:
        text = f"Some prices were rounded, for example {quoted(cells[prices.rounded])}"
        parsed.notices.append(Notice(f"{text} in row {prices.rounded}."))
    if prices.mixed is not None:
        text = f"{quoted(cells[prices.mixed])} in row {prices.mixed} was read as"
        amount = format_amount(prices.amounts[prices.mixed], decimals)
        parsed.notices.append(
            Notice(f"{text} {amount}. Please check that this is right.")
        )
    return prices.amounts


def _price_unit_notice(
    items: Mapping[int, ProductRow], prices: PriceColumn, decimals: int
) -> Notice:
    """Ask whether prices are in cents, with the first and highest as examples."""
    amounts = prices.amounts
    first, dearest = next(iter(amounts)), max(amounts, key=lambda row: amounts[row])
    shift = decimals if prices.are_cents else -decimals

    def cost(row: int, shift: int = 0) -> str:
        amount = Decimal(amounts[row]).scaleb(shift - decimals)
        return f"{amount:.{decimals}f}"

    text = f"{items[first].id} will cost {cost(first)}"
    other = cost(first, shift)
    if dearest != first:
        text += f", and {items[dearest].id}, the most expensive item, {cost(dearest)}"
        other += f" and {cost(dearest, shift)}"
    other_unit = "whole" if prices.are_cents else "cents"
    return Notice(f"{text}. Did you mean {other}?", {"prices": other_unit})
