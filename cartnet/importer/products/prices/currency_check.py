"""Checks that a file's prices are in the shop's currency."""

import re
from collections.abc import Iterator
from typing import Final

from cartnet.importer.fields.cells.currencies import can_mean, currency_in
from cartnet.importer.fields.cells.price_remarks import split_remarks
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice, Remark
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.prices.amounts import DIGITS_AND_SEPARATORS
from cartnet.importer.rows.text import quoted

_DECLARED_CURRENCY: Final = re.compile(r"\bCurrency=([A-Z]{3})\b", re.IGNORECASE)
"""The way in which eBay names the currency, within the title of its first column."""


class CurrencyCheck:
    """Collects the currencies that a sheet's titles and cells name.

    The user accepts amounts in a foreign currency by choosing the price column.
    """

    def __init__(self, context: Context) -> None:
        self._header = header = context.header
        self._options = context.options
        self._currency = context.currency
        self._title = title = header.title_of("price")
        self._is_confirmed = "price" in context.options.columns
        self._first_row_of_currency: dict[str, int] = {}
        for code in filter(None, map(currency_in, header.variants)):
            self._first_row_of_currency[code] = header.row
        declared = _DECLARED_CURRENCY.search(header.titles[0])
        if label := currency_in(title) or (declared and declared[1].upper()):
            self._first_row_of_currency[label] = header.row

    def survey(self, row: ProductRow) -> None:
        if label := currency_of(row):
            self._first_row_of_currency.setdefault(label, row.row)

    def check_row(self, row: ProductRow) -> None:
        """Reject a row in a foreign currency, if other rows use the shop's currency."""
        labels, code = self._first_row_of_currency, self._currency.code
        if len(labels) > 1 and self._has_own_currency() and not self._is_confirmed:
            label = currency_of(row)
            if label and not can_mean(label, code):
                reason = f"{quoted(row.text('price'))} is in {label}"
                raise InvalidCell("price", f"{reason}, but the shop sells in {code}")

    def file_error(self) -> Remark | None:
        """Return an error if the file's prices are not in the shop's currency."""
        foreign, code = self._foreign_currency(), self._currency.code
        if foreign is None or self._is_confirmed:
            return None
        return Remark(
            self._first_row_of_currency[foreign],
            self._title,
            f"this is in {foreign}, but the shop sells in {code}; supply prices in"
            f" {code}, or import the amounts unconverted",
        )

    def notices(self) -> Iterator[Notice]:
        code, title = self._currency.code, quoted(self._title)
        labels = {
            *self._first_row_of_currency,
            *map(currency_in, self._header.price_titles),
        }
        if code is None and len(labels - {None}) > 1:
            text = "The file has several currencies, and the shop has not chosen one"
            yield Notice(f"{text}. {title} was used.", warning=True)
        if foreign := self._foreign_currency():
            text = f"Prices in {foreign} are not converted"
            if self._is_confirmed:
                yield Notice(f"{text}: {title} was read as {code}.", warning=True)
            else:
                text += f", but you can import the same amounts as prices in {code}."
                yield Notice(
                    text, {"columns": self._confirming_columns()}, warning=True
                )

    def _foreign_currency(self) -> str | None:
        """Return a currency other than the shop's, if it affects the whole file.

        Return None if the file has no foreign currency, or if the rows in that currency
        are rejected one by one instead.
        """
        code = self._currency.code
        has_row_errors = self._header.is_platform_export and not self._is_confirmed
        if code is None or (has_row_errors and self._has_own_currency()):
            return None
        labels = self._first_row_of_currency
        return next((label for label in labels if not can_mean(label, code)), None)

    def _has_own_currency(self) -> bool:
        code = self._currency.code
        return any(can_mean(label, code) for label in self._first_row_of_currency)

    def _confirming_columns(self) -> str:
        chosen = {**self._options.columns, "price": self._title}
        return ",".join(f"{name}={title}" for name, title in chosen.items())


def currency_of(row: ProductRow) -> str | None:
    """Return the currency that a row names for its price, if any."""
    for text in (row.text("currency"), row.text("price")):
        if text.strip(DIGITS_AND_SEPARATORS) and (
            label := currency_in(split_remarks(text).amount)
        ):
            return label
    return None
