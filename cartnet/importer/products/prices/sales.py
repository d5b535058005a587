"""Applies a row's sale price, discount and surcharges to its price.

A sale with an end or a future start becomes the item's own scheduled sale. Any other
sale becomes its price, with the regular price as the compare-at price.
"""

from decimal import ROUND_HALF_UP, Decimal
from typing import Final, NamedTuple

from cartnet.base.currencies import format_amount
from cartnet.base.limits import PRICE_MAX
from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.prices.amounts import AmountReader
from cartnet.importer.products.prices.currency_check import currency_of
from cartnet.importer.products.prices.sale_dates import Period, read_period
from cartnet.importer.rows.text import quoted
from cartnet.shop.catalogue.details import ScheduledSale

_SALE_ROLES: Final = ("compare_at_price", "sale_price", "discount", "discount percent")
_PERIOD_ROLES: Final = ("sale start", "sale end", "on sale")


class Prices(NamedTuple):
    """An item's price, compare-at price and sale. None leaves a field unchanged.

    :ivar dated_terms: if the file gives the sale a start, its amounts and dates as one
        text. Unlike the other fields, it does not depend on the day of the import.
    """

    price: int | None
    former: int | None
    sale: ScheduledSale | None = None
    dated_terms: str = ""


class Sales:
    """Computes an item's :class:`Prices` from a row's other amounts."""

    def __init__(self, context: Context, amounts: AmountReader) -> None:
        self._context = context
        self._amounts = amounts
        self._has_sales = any(role in context.header.positions for role in _SALE_ROLES)

    def survey(self, row: ProductRow) -> None:
        if self._has_sales:
            self._amounts.survey_sale(row)

    def apply_to_export(
        self, row: ProductRow, price: int, former: int | None
    ) -> Prices:
        """Apply an export's surcharges and its sale."""
        surcharges = [row.text("surcharge"), *row.lists.get("surcharges", ())]
        extra = sum(
            _round(self._amounts.read_change("surcharge", c, price))
            for c in surcharges
            if c
        )
        sale = self._sale_price(row, price, extra) if self._has_sales else None
        price += extra
        terms = ""
        if sale is not None and row.text("sale start"):
            terms = repr((price, former, sale, *map(row.text, _PERIOD_ROLES)))
        price, former, scheduled = self._during_sale(row, price, former, sale)
        if not 0 <= price <= PRICE_MAX:
            amount = format_amount(abs(price), self._context.currency.decimals)
            sign = "-" if price < 0 else ""
            reason = f"with its surcharge and discount, the price is {sign}{amount}"
            raise InvalidCell("price", reason)
        # In an export, an empty cell means that the item is no longer on sale.
        former = (former or 0) if self._has_sales else None
        return Prices(price, former, scheduled, terms)

    def apply_to_list(
        self, row: ProductRow, price: int | None, former: int | None
    ) -> Prices:
        """Apply a price list's sale price. An empty cell ends the sale."""
        sale = self._amounts.read(row, "sale_price") or None
        if price is not None:
            return Prices(*self._during_sale(row, price, former or 0, sale))
        if sale is not None:
            reason = "a sale price needs the regular price in the same row"
            raise InvalidCell("sale_price", reason)
        return Prices(price, former)

    def _during_sale(
        self, row: ProductRow, price: int, former: int | None, sale: int | None
    ) -> tuple[int, int | None, ScheduledSale | None]:
        """Return the fields of :class:`Prices`, given the price during a sale."""
        scheduled = None
        if (
            sale is not None
            and sale != price
            and (period := read_period(row, self._context)) is not None
        ):
            if sale > price:
                text = (
                    "The sale price of these products was ignored, because it is above"
                    " their regular price"
                )
                row.note(text, is_warning=True)
            elif period == Period():
                price, former = sale, price
            elif sale > 0:
                scheduled = ScheduledSale(sale, *period)
            else:
                text = (
                    "The sale of these products was ignored, because they would be free"
                )
                row.note(text, is_warning=True)
        if former is not None and former > price:
            text = (
                "These products stay on sale until you change their price, because the"
                " file gives their sale no end"
            )
            row.note(text, is_warning=True)
        return price, former, scheduled

    def _sale_price(self, row: ProductRow, price: int, extra: int) -> int | None:
        """Return the price during a row's sale. Most platforms write 0 for no sale."""
        if "members" in row.lists and row.word("kind") == "bundle":
            share = row.text("sale_price")  # Magento means a percentage here.
            share = share and f"{share}%"
            return _round(self._amounts.read_change("sale_price", share, price)) or None
        if sale := self._amounts.read(row, "sale_price"):
            text, regular = row.text("sale_price"), currency_of(row)
            if regular and currency_in(text) not in (None, regular):
                raise InvalidCell("sale_price", f"{quoted(text)} is not in {regular}")
            return sale + extra
        is_percent = row.word("discount mode") == "percent"
        for role, unit in (("discount percent", "%"), ("discount", "%" * is_percent)):
            text = row.text(role)
            cell = f"{text.removesuffix('%')}%" if text and unit else text
            if discount := self._amounts.read_change(role, cell, price + extra):
                return _round(price + extra - discount)
        return None


def _round(amount: Decimal) -> int:
    return int(amount.to_integral_value(ROUND_HALF_UP))
