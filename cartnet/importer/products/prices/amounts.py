"""Reads amounts of money, and infers their notation and unit from the whole column."""

import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Final

from cartnet.base.currencies import format_amount
from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.cells.dates import names_month
from cartnet.importer.fields.cells.money import (
    OtherReading,
    ParsedNumber,
    parse_number,
    to_minor_units,
)
from cartnet.importer.fields.cells.price_remarks import (
    is_on_request,
    split_remarks,
    without_unknown_text,
)
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice, Sample, abbreviate
from cartnet.importer.fields.product_rows import ProductRow, as_number
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.corrections import CorrectedText
from cartnet.importer.rows.sheets import Cell
from cartnet.importer.rows.text import quoted

DIGITS_AND_SEPARATORS: Final = "0123456789.,"

_UNIT_CODE: Final = re.compile(r"\d ?[A-Z]{3}\Z")
_LONG_FRACTION: Final = re.compile(r"[.,]\d{3,}[^\d.,]*\Z")
_DASHED: Final = re.compile(r"\A(\d[\d ]{0,14})-(\d\d)(?=\D*\Z)")
"""Matches 11-90, which is either a range or the Russian way to write 11.90."""


class AmountReader:
    """Converts cells to minor units, once all rows have been surveyed.

    :ivar are_cents: whether the prices are read in minor units.
    :ivar needs_unit: whether the prices may as well be cents as whole amounts, so that
        they cannot be imported until the shop's prices or the user decide.
    :ivar guessed_decimal: the latest row in which an amount such as 1.299 was read as
        1.30 although no option says so, and that amount.
    """

    def __init__(self, context: Context) -> None:
        self._context = context
        self._header = header = context.header
        self._options = options = context.options
        self._currency = context.currency
        self._title = header.title_of("price")
        self._reading = reading = options.prices or options.inferred_prices
        # Programs write this title above cents, and people above whole amounts.
        self.needs_unit = (
            reading is None
            and header.source is None
            and self._title == "price"
            and self._currency.decimals > 0
        )
        self.are_cents = reading == "cents" or self.needs_unit
        self.guessed_decimal: tuple[ProductRow, int] | None = None
        self._has_fractions = self._has_guessed_thousands = False
        self._money_roles: set[str] = set()
        self._long_fraction_points: set[str] = set()
        self._are_unambiguous = False
        self._is_dash_a_point = False
        self._with_unknown_text = Sample[str]()
        self._rounded: Notice | None = None
        self._doubtful: Notice | None = None

    # --- Surveying ---

    def survey_sale(self, row: ProductRow) -> None:
        """Note which sale columns have decimals, and so are not in cents.

        That never changes the unit of the regular prices.
        """
        for role in ("compare_at_price", "sale_price"):
            number = self._survey_cell(row, role)
            if number and number.is_money and self._options.prices is None:
                self._money_roles.add(role)

    def survey_price(self, row: ProductRow) -> Decimal | None:
        """Note what a price says about the column's notation, and return its number."""
        if dashed := _DASHED.match(row.text("price")):
            # A range never descends, so a cell such as 150-00 or 75-50 shows that this
            # file uses the dash as a decimal point.
            self._is_dash_a_point |= int(dashed[2]) <= int(dashed[1].replace(" ", ""))
        if (number := self._survey_cell(row, "price")) is None:
            return None
        if number.is_money and self._reading is None:
            self.are_cents = False
        has_fraction = number.value != number.value.to_integral_value()
        self._has_fractions |= has_fraction
        # A price that the user has typed does not prove the unit of the others.
        if not isinstance(row.text("price"), CorrectedText):
            self._are_unambiguous |= number.is_unambiguous or has_fraction
            self.needs_unit &= not number.is_money
        return number.value

    def _survey_cell(self, row: ProductRow, role: str) -> ParsedNumber | None:
        cell = self._figure(row, role)
        try:
            number = None if cell == "" else parse_number(cell, self._currency.decimals)
        except ValueError:
            # The invalid cell is reported later, when its row is converted.
            return None
        # The user may type another decimal separator than the file has.
        if number and number.decimal and not isinstance(row.text(role), CorrectedText):
            self._context.decimal_points.add(number.decimal)
            if _LONG_FRACTION.search(str(cell)):
                self._long_fraction_points.add(number.decimal)
        return number

    def _figure(self, row: ProductRow, role: str) -> Cell:
        """Return a price cell without the words around its amount."""
        cell = row.number(role)
        if isinstance(cell, str) and cell.strip(DIGITS_AND_SEPARATORS):
            cell = self._without_remarks(cell)
            return without_unknown_text(cell) if self._header.source is None else cell
        return cell

    def _without_remarks(self, cell: str) -> str:
        amount = split_remarks(cell).amount
        return _DASHED.sub(r"\1,\2", amount) if self._is_dash_a_point else amount

    # --- Reading ---

    def read(self, row: ProductRow, role: str) -> int | None:
        """Return the amount in a row's cell, or None if it has none.

        :raises InvalidCell: if the cell is invalid.
        """
        cell = row.number(role)
        may_be_words = role != "price" and role not in self._header.optional
        if cell == "" or (may_be_words and is_on_request(row.text(role))):
            return None
        figure = self._figure(row, role)
        decimals = self._currency.decimals
        is_money = role in self._money_roles
        if isinstance(cell, str) and names_month(cell):
            raise InvalidCell(
                role,
                f"{quoted(cell)} is a date, not a price: format the column as Number"
                " in your spreadsheet, and enter the price again",
            )
        try:
            number = parse_number(figure, decimals)
            is_doubtful = bool(number.thousands) and self._is_doubtful(number)
            separator = number.thousands
            if separator and self._is_decimal_point(separator):
                number = parse_number(figure, decimals=3)
            self._has_guessed_thousands |= bool(number.thousands)
            amount, is_rounded = to_minor_units(
                cell, number.value, decimals, is_cents=self.are_cents and not is_money
            )
        except ValueError as error:
            reason = str(error).replace(quoted(figure), quoted(cell))
            if self._header.source is None and reason.endswith("is not a number"):
                reason += "; write only the amount in this cell, or skip the row"
            raise InvalidCell(role, reason) from None
        if separator and not number.thousands and self._reading is None:
            self.guessed_decimal = row, amount
        self._warn_of_ignored_text(row, cell, figure)
        if is_rounded and self._rounded is None:
            text = f"Some prices were rounded, for example {quoted(cell)}"
            self._rounded = Notice(f"{text} in row {row.row}.")
        if is_doubtful and self._doubtful is None:
            self._doubtful = Notice(
                f"{quoted(cell)} in row {row.row} was read as "
                f"{format_amount(amount, decimals)}. Please check that this is right.",
                {"prices": "decimals" if number.thousands else "thousands"},
                warning=True,
            )
        return amount

    def read_change(self, role: str, text: str, price: int) -> Decimal:
        """Return a signed amount, which may be given as a percentage of ``price``."""
        if not text:
            return Decimal(0)
        decimals = self._currency.decimals
        try:
            if text.endswith("%"):
                exact = price * parse_number(text[:-1], decimals=3).value / 100
            else:
                value = self._context.parse_number(as_number(text), decimals).value
                exact = value if self.are_cents else value.scaleb(decimals)
        except ValueError as error:
            raise InvalidCell(role, str(error)) from None
        return exact

    def _warn_of_ignored_text(self, row: ProductRow, cell: Cell, figure: Cell) -> None:
        if figure != cell:
            if figure != self._without_remarks(str(cell)):
                example = f"{quoted(cell)} in row {row.row}"
                self._with_unknown_text.add(row.row, example)
            for warning in split_remarks(str(cell)).warnings:
                row.note(warning, is_warning=True)
            if self._is_dash_a_point and _DASHED.match(str(cell)):
                text = 'Prices such as "11-90" were read as 11.90, and not as ranges'
                row.note(text, is_warning=True)
        if _UNIT_CODE.search(str(figure)) and not currency_in(str(figure)):
            text = (
                "The three letters after these prices were ignored. Check that each"
                " price is for one item, because the letters may be a unit"
            )
            row.note(text, is_warning=True)

    def _is_decimal_point(self, separator: str) -> bool:
        """Return whether a separator before three digits is a decimal point."""
        if self._reading in ("thousands", "decimals"):
            return self._reading == "decimals"
        can_round = self._currency.decimals >= 2 and not self.are_cents
        return separator in self._long_fraction_points or (
            {separator} == self._context.decimal_points
            and (can_round or self._header.is_platform_export)
        )

    def _is_doubtful(self, number: ParsedNumber) -> bool:
        """Return whether a number's thousands separator could be a decimal point."""
        points = self._context.decimal_points
        if self._reading in ("thousands", "decimals") or (
            self._header.source and {number.thousands} == points
        ):
            return False
        return number.thousands in points or (
            self._header.is_platform_export and not points
        )

    # --- Reporting ---

    def is_unit_known(self) -> bool:
        """Return whether it is clear if the prices are in cents or in whole units."""
        return bool(
            self._are_unambiguous
            or self._reading
            or not self._header.platform.may_use_cents
            or (self._header.is_workbook and self._title != "price")
        )

    def other_readings(self) -> Iterator[OtherReading]:
        """Yield the readings that neither an option nor the file itself rules out."""
        header, unit = self._header, 10**self._currency.decimals
        if self._reading or unit == 1:
            return
        if self._has_guessed_thousands and len(self._context.decimal_points) != 1:
            yield OtherReading("decimals", "thousands", 1 / 1000, 1000 * unit)
        # This title is common above both units, so a single known price decides.
        items_min = 1 if self._title.lower() == "price" else 2
        is_whole = self._are_unambiguous or self._has_fractions
        if self.are_cents:
            yield OtherReading("whole", "cents", unit, items_min=items_min)
        elif header.platform.may_use_cents and not is_whole:
            yield OtherReading("cents", "whole", 1 / unit, items_min=items_min)

    def notices(self) -> Iterator[Notice]:
        if (cells := self._with_unknown_text).count:
            yield Notice(
                "Only the number was read from these prices. Check that the text beside"
                " it does not change what customers pay:"
                f" {abbreviate(cells.first, cells.count)}",
                warning=True,
            )
        yield from filter(None, (self._rounded, self._doubtful))
