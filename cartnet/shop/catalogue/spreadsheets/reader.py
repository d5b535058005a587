"""Reads a whole file into items, and collects its errors and notices."""

from __future__ import annotations

import re
import shlex
from bisect import insort
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final

from cartnet.base.limits import (
    CATALOGUE_ITEMS_MAX,
    IMPORT_ERRORS_SHOWN_MAX,
    SHOWN_CHARACTERS_MAX,
)
from cartnet.shop.catalogue.spreadsheets.column_names import FIELD_OF, Field, plain
from cartnet.shop.catalogue.spreadsheets.currencies import can_mean, currency_in
from cartnet.shop.catalogue.spreadsheets.errors import Unreadable
from cartnet.shop.catalogue.spreadsheets.file_types import Table, tables_of
from cartnet.shop.catalogue.spreadsheets.headers import Head, find_head
from cartnet.shop.catalogue.spreadsheets.money import Prices, Whole, prices_of
from cartnet.shop.catalogue.spreadsheets.products import (
    Product,
    Products,
    without_points,
)
from cartnet.shop.catalogue.spreadsheets.report import Column, Notice, Remark
from cartnet.shop.catalogue.spreadsheets.text import printable, quoted
from cartnet.shop.catalogue.spreadsheets.values import Values, Wrong
from cartnet.shop.catalogue.spreadsheets.visibility import Visibility
from cartnet.shop.machines.inventory_commands import StagedItem
from cartnet.shop.pricing.currencies import written

_NET: Final = re.compile(r"\b(excl|netto|ht|net|bez dph)\b")
"""Words in a column title that indicate prices without tax."""


@dataclass(frozen=True)
class Wishes:
    """The user's options for reading a file.

    :ivar columns: the column title to use for each field. An empty title skips the
        field.
    :ivar stock: the default stock for new items that have none in the file.
    :ivar prices: whether integers are major or minor units.
    """

    columns: dict[Field, str] = field(default_factory=dict)
    stock: int | None = None
    prices: Whole | None = None


@dataclass
class Remarks:
    """Keeps the first few remarks in row order, and counts all of them."""

    first: list[Remark] = field(default_factory=list)
    count: int = 0

    def add(self, row: int, column: str | None, reason: str) -> None:
        self.count += 1
        insort(self.first, Remark(row, column, reason), key=lambda each: each.row)
        del self.first[IMPORT_ERRORS_SHOWN_MAX:]


@dataclass
class Reading:
    """The result of reading a file.

    :ivar items: the items, by row number. They must not be used if there are errors.
    """

    table: Table
    head: Head
    items: dict[int, StagedItem] = field(default_factory=dict)
    left_out: Remarks = field(default_factory=Remarks)
    errors: Remarks = field(default_factory=Remarks)
    notices: list[Notice] = field(default_factory=list)

    def error(self, row: int, name: str, reason: str) -> None:
        """Record an error in the field ``name`` of a row."""
        wanted = "id" if name == "item" else name
        titles = self.head.titles.items()
        columns = (each for role, each in titles if FIELD_OF[role] == wanted)
        column = self.head.titles["price"] if name == "price" else next(columns, None)
        self.errors.add(row, column, reason)

    @property
    def columns(self) -> tuple[Column, ...]:
        """The columns that are used, in the form that the report lists them."""
        titles = self.head.titles
        return tuple(Column(FIELD_OF[role], titles[role]) for role in titles)


def read(
    data: bytes, wishes: Wishes, decimals: int, currency: str | None = None
) -> Reading:
    """Read a whole file.

    :param decimals: the decimal places of the shop's currency.
    :param currency: the shop's ISO 4217 code, if it has one.
    :raises UnreadableFile: if the file is not a catalogue.
    """
    first = None
    for table in tables_of(data):
        head, rows = find_head(table.rows, wishes.columns, currency)
        if head is not None:
            reading = Reading(table, head)
            _read_items(reading, Products(head).of(rows), wishes, decimals, currency)
            return reading
        first = first or next(iter(rows), None)
    number, cells = first or (1, [])
    shown = printable(",".join(map(str, cells))[:SHOWN_CHARACTERS_MAX])
    raise Unreadable(
        f"line {number}: expected the columns id,name,price,stock, or some of these, or"
        f" names that other shops give them, not {shown or 'nothing'};"
        " columns say which is which: name=Titel,price=VK"
    )


def _read_items(
    reading: Reading,
    products: Iterable[Product],
    wishes: Wishes,
    decimals: int,
    currency: str | None,
) -> None:
    all_rows: list[Product] = []
    sold: dict[int, Product] = {}
    for product in products:
        all_rows.append(product)
        if product.wrong:
            reading.errors.add(product.row, None, product.wrong)
        elif product.why_not:
            reading.left_out.add(product.row, None, product.why_not)
        else:
            sold[product.row] = product
        if len(sold) > CATALOGUE_ITEMS_MAX:
            raise Unreadable(f"an inventory holds at most {CATALOGUE_ITEMS_MAX} items")
    if not sold and not reading.errors.count:
        raise Unreadable("no items below the names of the columns")
    first_number = None if reading.head.is_own else without_points(sold.values())
    if first_number is not None:
        text = f'"{first_number.id}.0" was taken for {first_number.id}'
        reading.notices.append(Notice(f"{text}, and others likewise."))
    prices = _read_prices(reading, sold, wishes, decimals)
    _check_currency(reading, sold.values(), wishes, currency)
    visibility = Visibility(reading.head, all_rows, list(sold.values()))
    for error in visibility.errors:
        reading.errors.add(error.row, error.column, error.reason)
    values = Values(reading.head)
    rows: dict[str, int] = {}
    for row, product in sold.items():
        first = rows.setdefault(product.id, row)
        if first != row:
            reading.error(row, "item", f"{product.id} is in row {first}, too")
            continue
        try:
            said = values.of(product)
        except Wrong as wrong:
            reading.error(row, wrong.field, str(wrong))
            continue
        reading.items[row] = StagedItem(
            price=prices.get(row), hidden=visibility.hidden.get(row), **said
        )
    for change, row in values.changed.items():
        reading.notices.append(Notice(f"{change}, such as in row {row}."))
    reading.notices += visibility.notices


def _check_currency(
    reading: Reading, sold: Iterable[Product], wishes: Wishes, currency: str | None
) -> None:
    """Reject prices in another currency, unless the user has named their column."""
    head = reading.head
    title = head.titles.get("price")
    if title is None:
        return
    first_rows: dict[str, int] = {}
    if label := currency_in(title):
        first_rows[label] = head.row
    for product in sold:
        for text in (product.said.get("currency", ""), str(product.price)):
            if product.price != "" and (label := currency_in(text)):
                first_rows.setdefault(label, product.row)
    if currency is None:
        labels = {*first_rows, *map(currency_in, head.price_titles)} - {None}
        if len(labels) > 1:
            text = "The file has several currencies, and [shop] currency is not set"
            reading.notices.append(Notice(f"{text}. {quoted(title)} was used."))
        return
    foreign = next((each for each in first_rows if not can_mean(each, currency)), None)
    if foreign is None:
        return
    text = f"Prices in {foreign} are not converted: {quoted(title)}"
    if "price" in wishes.columns:
        reading.notices.append(Notice(f"{text} was read as {currency}."))
        return
    chosen = {**wishes.columns, "price": title}
    columns = ",".join(f"{name}={each}" for name, each in chosen.items())
    reading.error(
        first_rows[foreign],
        "price",
        f"this is in {foreign}, but the shop sells in {currency}; supply prices in"
        f" {currency}, or use the amounts unconverted with --columns"
        f" {shlex.quote(columns)}",
    )
    reading.notices.append(
        Notice(f"{text} can only be read as {currency}.", {"columns": columns})
    )


def _read_prices(
    reading: Reading, sold: dict[int, Product], wishes: Wishes, decimals: int
) -> Mapping[int, int]:
    """Parse all prices together, since one cell can decide the unit of the others."""
    title = reading.head.titles.get("price", "")
    cells = {row: each.price for row, each in sold.items() if each.price != ""}
    is_released = reading.head.source is None and title.lower() == "price"
    wanted = wishes.prices or (None if is_released else "whole")
    prices = prices_of(cells, decimals, wanted)
    for row, why in prices.errors.items():
        reading.error(row, "price", why)
    is_told = (
        prices.are_sure or wishes.prices or not reading.head.platform.may_use_cents
    )
    if decimals and prices.amounts and not is_told:
        reading.notices.append(_meant(sold, prices, decimals))
    if _NET.search(plain(title)):
        reading.notices.append(
            Notice(
                f"{title}: prices without tax, it seems; in this shop they include it."
            )
        )
    if prices.rounded is not None:
        text = f"Prices were rounded, such as {quoted(cells[prices.rounded])}"
        reading.notices.append(Notice(f"{text} in row {prices.rounded}."))
    if prices.mixed is not None:
        text = f"{quoted(cells[prices.mixed])} in row {prices.mixed} was taken for"
        amount = written(prices.amounts[prices.mixed], decimals)
        reading.notices.append(Notice(f"{text} {amount}: see whether that is right."))
    return prices.amounts


def _meant(sold: Mapping[int, Product], prices: Prices, decimals: int) -> Notice:
    """Ask the user to confirm the unit, showing the first and dearest prices."""
    amounts = prices.amounts
    first, dearest = next(iter(amounts)), max(amounts, key=lambda row: amounts[row])
    shift = decimals if prices.are_cents else -decimals

    def cost(row: int, shift: int = 0) -> str:
        amount = Decimal(amounts[row]).scaleb(shift - decimals)
        return f"{amount:.{decimals}f}"

    text = f"{sold[first].id} will cost {cost(first)}"
    other = cost(first, shift)
    if dearest != first:
        text += f", and {sold[dearest].id}, the dearest, {cost(dearest)}"
        other += f" and {cost(dearest, shift)}"
    meant = "whole" if prices.are_cents else "cents"
    return Notice(f"{text}. Should it be {other}?", {"prices": meant})
