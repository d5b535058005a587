"""Reads the prices of one sheet, and collects the warnings about them.

For the manual:

``859`` can mean 8.59 or 859.00. If a file could be read either way, and most of its
prices are 500 or more, the report shows two of them for you to check. In a currency
with two decimals, these rules apply:

- If any value in the column has a separator, as in ``8,59``, then ``180`` is 180.00.
- If the column has only whole numbers, and the shop has some of the file's items, their
  present prices decide between cents and whole amounts.
- Otherwise ``180`` is 180.00, except under the title ``price`` in lower case. Such a
  list is refused until you choose the unit, as with ``--prices whole`` or
  ``--prices cents``.
- ``1.279`` is 1279.00, because exactly three digits follow a single separator. If other
  prices use that separator as their decimal point, it is 1.28.
- ``compare_at_price`` and ``sale_price`` are read in the same unit as ``price``, unless
  one of their own values has a separator.
- ``12,50 €/St.``, ``12=50`` and ``12:50`` are 12.50.
- A price with a remark, such as ``7.90/kg`` or ``9.90 + VAT``, is imported with a
  warning. It is not imported if the remark changes the number's meaning, as in ``5k``,
  ``5%`` or the date ``Dez 99``. A row whose price is ``on request`` is left out.

A sale with an end or a future start begins and ends by itself, until you change the
item's price. Its last day is included, and times without an offset are in the shop's
time zone. A sale without such dates becomes the price, beside a compare-at price.

The import never converts currencies. It finds the file's currency in the price column's
title, in its cells or in a ``Currency`` column, and prefers prices in the shop's
currency. Rows in another currency are errors. To use their amounts unconverted, choose
the price column yourself, as in ``--columns 'price=Price USD'``.
"""

from collections.abc import Iterator
from decimal import Decimal
from typing import Final, NamedTuple

from cartnet.base.currencies import format_amount
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.fields.tables import Table
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.prices.amounts import AmountReader
from cartnet.importer.products.prices.currency_check import CurrencyCheck
from cartnet.importer.products.prices.sale_dates import parse_sale
from cartnet.importer.products.prices.sales import Prices, Sales
from cartnet.importer.products.prices.size_check import SizeCheck
from cartnet.importer.products.prices.title_check import check_title
from cartnet.shop.catalogue.details import ScheduledSale

_HIGH_PRICE: Final = 500
"""Prices in cents are mostly above this number, and whole amounts mostly below it."""


class UnitQuestion(NamedTuple):
    """An example from a column whose numbers may be cents or whole amounts.

    :ivar label: the SKU or name of the example's item.
    :ivar whole: its price if the numbers are whole amounts, such as ``18.00``.
    :ivar cents: its price if they are cents, such as ``0.18``.
    """

    label: str
    whole: str
    cents: str


class PriceReader:
    """Converts prices to minor units.

    All rows must be passed to :meth:`survey` before any is converted, because a single
    price with decimals shows that the whole column is in major units, and not in cents.
    """

    def __init__(self, context: Context, table: Table) -> None:
        self._context = context
        self._header = context.header
        self._table = table
        self.amounts = AmountReader(context)
        self._sales = Sales(context, self.amounts)
        self.currencies = CurrencyCheck(context)
        self._sizes = SizeCheck(context, table.sheet)
        self._first: tuple[str, int] | None = None
        self._dearest = ("", -1)
        self._count = self._high_count = 0
        self.unit_question: UnitQuestion | None = None

    def survey(self, row: ProductRow) -> None:
        """Note what a row's prices say about the whole column."""
        self._sales.survey(row)
        if row.text("price"):
            self.currencies.survey(row)
            value = self.amounts.survey_price(row)
            if value is not None and self._header.source is None:
                self._sizes.survey(row, value)

    def convert(self, item: ItemRow) -> Prices:
        """Return an item's prices.

        :raises InvalidCell: if one of them is invalid.
        """
        row = item.row
        price = self.amounts.read(row, "price")
        former = self.amounts.read(row, "compare_at_price")
        sale, terms = None, ""
        if price is not None and self._header.is_platform_export:
            self.currencies.check_row(row)
            price, former, sale, terms = self._sales.apply_to_export(row, price, former)
        elif self._header.is_own_export and "compare_at_price" in row.texts:
            former = former or 0
        if not self._header.is_platform_export and "sale_price" in row.texts:
            price, former, sale, _ = self._sales.apply_to_list(row, price, former)
        if cell := row.text("scheduled_sale").strip():
            sale = parse_sale(cell, self._context)
        elif self._header.is_own_export and "scheduled_sale" in row.texts:
            sale = ScheduledSale()
        is_named = self._header.source is None and not row.own_id
        label = item.name if is_named else item.id
        if self.amounts.needs_unit and (amount := price or former):
            self.unit_question = self.unit_question or self._ask_unit(label, amount)
        if price:
            self._first = self._first or (label, price)
            self._count += 1
            self._high_count += (
                price >= _HIGH_PRICE * 10**self._context.currency.decimals
            )
            if price > self._dearest[1]:
                self._dearest = label, price
        return Prices(price, former, sale, terms)

    def _ask_unit(self, label: str, amount: int) -> UnitQuestion:
        decimals = self._context.currency.decimals
        number = amount if self.amounts.are_cents else amount // 10**decimals
        whole = format_amount(number * 10**decimals, decimals)
        return UnitQuestion(label, whole, format_amount(number, decimals))

    def notices(self) -> Iterator[Notice]:
        """Yield the notices about the whole column."""
        has_cents = self._context.currency.decimals > 0
        is_settled = self.amounts.needs_unit or self.amounts.is_unit_known()
        # An export gets here only if its platform is known to have written cents.
        may_be_cents = self._header.is_snapshot or 2 * self._high_count > self._count
        if has_cents and self._first and may_be_cents and not is_settled:
            yield self._unit_notice(self._first, self._dearest)
        yield from check_title(self._context, (row for _, row in self._table.preamble))
        yield from self.amounts.notices()
        yield from self._sizes.notices()
        yield from self.currencies.notices()

    def _unit_notice(self, first: tuple[str, int], dearest: tuple[str, int]) -> Notice:
        """Return a warning that asks whether whole amounts were meant as cents.

        It gives the first price and the highest price as examples.
        """
        decimals = self._context.currency.decimals
        shift = -decimals

        def cost(amount: int, shift: int = 0) -> str:
            return f"{Decimal(amount).scaleb(shift - decimals):.{decimals}f}"

        text = f"{first[0]} will cost {cost(first[1])}"
        other = cost(first[1], shift)
        if dearest != first:
            text += f", and {dearest[0]}, the most expensive item, {cost(dearest[1])}"
            other += f" and {cost(dearest[1], shift)}"
        options = {"prices": "cents"}
        return Notice(f"{text}. Did you mean {other}?", options, warning=True)
