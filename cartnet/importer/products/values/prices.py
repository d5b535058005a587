"""Reads a file's prices, and infers their unit and currency from the whole column."""

from __future__ import annotations

import re
from collections import Counter
from decimal import ROUND_HALF_UP, Decimal
from typing import TYPE_CHECKING, Final

from cartnet.base.currencies import format_amount
from cartnet.base.limits import PRICE_MAX
from cartnet.importer.fields.cells.currencies import can_mean, currency_in
from cartnet.importer.fields.cells.dates import names_month
from cartnet.importer.fields.cells.money import (
    OtherReading,
    parse_number,
    to_minor_units,
)
from cartnet.importer.fields.cells.price_remarks import (
    is_on_request,
    is_per_measure,
    split_remarks,
    without_unknown_text,
)
from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.notices import Notice, Remark, Sample, abbreviate
from cartnet.importer.fields.product_rows import StoredNumber, as_number
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.values.sales import is_sale_running
from cartnet.importer.rows.corrections import CorrectedText
from cartnet.importer.rows.text import quoted

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.importer.fields.cells.money import ParsedNumber
    from cartnet.importer.fields.context import Context
    from cartnet.importer.fields.product_rows import ProductRow
    from cartnet.importer.products.completion import ItemRow
    from cartnet.importer.rows.sheets import Cell, Row, Sheet

_WITHOUT_TAX: Final = re.compile(
    r"\b(ex|ex[ck]l|excluding|plus|without|zzgl|ohne|hors|sin|s|mas|no incluyen?|senza"
    r"|sem|bez|без) (\d+ )?(vat|tax|taxes?|mwst|ust|tva|iva|btw|dph|ндс|пдв)\b"
)
_NET: Final = re.compile(
    rf"\b(excl|excluded|netto|neto|ht|net)\b|{_WITHOUT_TAX.pattern}"
)
"""Words in a column title that indicate prices without tax."""

_COST_OR_PACK: Final = re.compile(
    r"\b(costo?|coste|custo|compra|purchase|ek|achat|wholesale|mayorista|mayor"
    r"|case|box|pack|dozen|caja|bulto|docena|karton|kg|kilo|100"
    r"|zakupu|hurt\w*|опт\w*|закуп\w*|(за|za) (?!(1 )?(шт|ед|szt|ks|kus))\w+)\b"
)
"""Words in a column title that indicate a cost, or a price per pack or by weight."""

_PLUS_TAX: Final = re.compile(r"\+ ?(?=vat|tax|mwst|ust|tva|iva|btw)", re.IGNORECASE)
_UNIT_CODE: Final = re.compile(r"\d ?[A-Z]{3}\Z")
_FEW_THOUSANDS: Final = 50
"""Prices below this limit may be thousands that a spreadsheet has misread.

For example, a spreadsheet may store 1.200 (twelve hundred) as 1.2.
"""

_PRICE_SPREAD_MAX: Final = 25
"""The limit for suspecting that a price such as 1.2 means 1200.

There is no warning if 1200 would be more than this many times the highest price.
"""

_DECLARED_CURRENCY: Final = re.compile(r"\bCurrency=([A-Z]{3})\b", re.IGNORECASE)
"""The way in which eBay names the currency, within the title of its first column."""

_LONG_FRACTION: Final = re.compile(r"[.,]\d{3,}[^\d.,]*\Z")
_DASHED: Final = re.compile(r"\A(\d[\d ]{0,14})-(\d\d)(?=\D*\Z)")
"""Matches 11-90, which is either a range or the Russian way to write 11.90."""

_DIGITS_AND_SEPARATORS: Final = "0123456789.,"
_SALE_ROLES: Final = ("compare_at_price", "sale_price", "discount", "discount percent")


class PriceReader:
    """Converts prices to minor units.

    All rows must be passed to :meth:`survey` before any is converted, because a single
    price with decimals shows that the whole column is in major units, and not in cents.
    """

    def __init__(self, context: Context, sheet: Sheet) -> None:
        self._sheet = sheet
        self._context = context
        self._header = header = context.header
        self._options = options = context.options
        self._currency = context.currency
        self._title = title = header.title_of("price")
        # The title "price" suggests a file that a program wrote, with prices in cents.
        # Workbooks are usually written by people, so there the title must be in lower
        # case.
        spelling = title if header.is_workbook else title.lower()
        is_plain_list = header.source is None and spelling == "price"
        self._reading = reading = options.prices or options.inferred_prices
        self._are_cents = reading == "cents" or (reading is None and is_plain_list)
        self._has_fractions = self._has_guessed_thousands = False
        self._money_roles: set[str] = set()
        self._long_fraction_points: set[str] = set()
        self._are_unambiguous = False
        self._has_sales = any(role in header.positions for role in _SALE_ROLES)
        self._first_row_of_currency: dict[str, int] = {}
        for code in filter(None, map(currency_in, header.variants)):
            self._first_row_of_currency[code] = header.row
        declared = _DECLARED_CURRENCY.search(header.titles[0])
        if label := currency_in(title) or (declared and declared[1].upper()):
            self._first_row_of_currency[label] = header.row
        self._first: tuple[str, int] | None = None
        self._dearest = ("", -1)
        self._rounded: Notice | None = None
        self._doubtful: Notice | None = None
        self._tax_remark = ""
        self._sizes = Counter[str]()
        self._highest = Decimal(0)
        self._small_fraction: tuple[Decimal, str, int] | None = None
        self._with_unknown_text = Sample[str]()
        self._stored_fraction: tuple[Decimal, int] | None = None
        self._possible_rate: tuple[str, int] | None = None
        self._is_dash_a_point = False

    def survey_preamble(self, cells: Row) -> None:
        """Note whether a row above the header says that prices are without tax."""
        for text in map(str, cells):
            if _is_without_tax(text, _WITHOUT_TAX):
                self._tax_remark = self._tax_remark or text

    def survey(self, row: ProductRow) -> None:
        """Note what a row's prices say about the notation of the whole column."""
        if self._has_sales:
            # A decimal amount in a sale column never changes the unit of the regular
            # prices.
            for role in ("compare_at_price", "sale_price"):
                number = self._survey_cell(row, role)
                if number and number.is_money and self._options.prices is None:
                    self._money_roles.add(role)
        if not row.text("price"):
            return
        if label := _currency_of(row):
            self._first_row_of_currency.setdefault(label, row.row)
        if dashed := _DASHED.match(row.text("price")):
            # A range never descends, so a cell such as 150-00 or 75-50 shows that this
            # file uses the dash as a decimal point.
            self._is_dash_a_point |= int(dashed[2]) <= int(dashed[1].replace(" ", ""))
        if (number := self._survey_cell(row, "price")) is not None:
            if number.is_money and self._reading is None:
                self._are_cents = False
            self._has_fractions |= number.value != number.value.to_integral_value()
            # A price that the user has typed does not prove the unit of the others.
            if not isinstance(row.text("price"), CorrectedText):
                self._are_unambiguous |= number.is_unambiguous
            if self._header.source is None:
                self._survey_size(row, number.value)

    def _figure(self, row: ProductRow, role: str) -> Cell:
        """Return a price cell without the words around its amount."""
        cell = row.number(role)
        if isinstance(cell, str) and cell.strip(_DIGITS_AND_SEPARATORS):
            cell = self._without_remarks(cell)
            return without_unknown_text(cell) if self._header.source is None else cell
        return cell

    def _without_remarks(self, cell: str) -> str:
        amount = split_remarks(cell).amount
        return _DASHED.sub(r"\1,\2", amount) if self._is_dash_a_point else amount

    def _survey_size(self, row: ProductRow, value: Decimal) -> None:
        is_whole = value == value.to_integral_value()
        text = row.text("price")
        is_stored = isinstance(text, StoredNumber)
        if is_stored and not is_whole:
            if value < 1:
                self._possible_rate = self._possible_rate or (text, row.row)
            elif value < 1000:
                self._stored_fraction = self._stored_fraction or (value, row.row)
        self._highest = max(self._highest, value)
        if value >= _FEW_THOUSANDS:
            self._sizes["large" if is_whole else "large with cents"] += 1
        elif value:
            self._sizes["small"] += 1
            # A spreadsheet stores 1.200 as 1.2, whereas people write 1.20.
            is_short = is_stored or text[-2:-1] in (".", ",")
            if is_short and value > 1 and not is_whole:
                found = value, text, row.row
                self._small_fraction = min(self._small_fraction or found, found)

    def _lost_thousands(self) -> Notice | None:
        """Warn if a spreadsheet may have turned a price of 1.200 (1200) into 1.2.

        The signs are that the workbook shows three decimals, or that the other prices
        are large whole numbers.
        """
        if (
            self._stored_fraction
            and self._currency.decimals != 3
            and self._sheet.shows_three_decimals(self._header.positions["price"][0])
        ):
            value, row = self._stored_fraction
            return Notice(
                f"The workbook shows prices with three decimals, such as {value:.3f} in"
                f" row {row}, which was read as {value:.2f}. If that means"
                f" {value * 1000:.0f}, a spreadsheet has taken the thousands separator"
                " for a decimal point: correct the prices in the file.",
                warning=True,
            )
        sizes = self._sizes
        if (
            self._small_fraction is None
            or sizes["large with cents"]
            or sizes["large"] < max(2, sizes["small"] / 10)
        ):
            return None
        value, text, row = self._small_fraction
        if value * 1000 > self._highest * _PRICE_SPREAD_MAX:
            return None
        return Notice(
            f"{quoted(text)} in row {row} is far below the prices without decimals in"
            " this list. If it means thousands (as in 1.200 for 1200), a spreadsheet"
            " has taken the thousands separator for a decimal point: correct such"
            " prices in the file.",
            warning=True,
        )

    def _percentages(self) -> Notice | None:
        """Warn that a price such as 0.05 among large ones may be a percentage."""
        sizes = self._sizes
        if (
            self._possible_rate is None
            or sizes["large with cents"]
            or sizes["large"] <= sizes["small"]
        ):
            return None
        text, row = self._possible_rate
        return Notice(
            f"{quoted(text)} in row {row} is far below the other prices. If it is a"
            " percentage, such as a surcharge, leave out such rows.",
            warning=True,
        )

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

    def convert(self, item: ItemRow) -> tuple[int | None, int | None]:
        """Return an item's price and its compare-at price; None leaves one unchanged.

        :raises InvalidCell: if one of them is invalid.
        """
        row = item.row
        price = self._amount(row, "price")
        former = self._amount(row, "compare_at_price")
        if price is not None and self._header.is_platform_export:
            price, former = self._apply_platform_rules(row, price, former)
        elif self._header.is_own_export and "compare_at_price" in row.texts:
            former = former or 0
        if not self._header.is_platform_export and "sale_price" in row.texts:
            price, former = self._apply_sale_price(row, price, former)
        if price is not None:
            is_named = self._header.source is None and not row.own_id
            label = item.name if is_named else item.id
            self._first = self._first or (label, price)
            if price > self._dearest[1]:
                self._dearest = label, price
        return price, former

    def _apply_platform_rules(
        self, row: ProductRow, price: int, former: int | None
    ) -> tuple[int, int | None]:
        """Apply an export's surcharges and its sale."""
        self._reject_odd_currency(row)
        surcharges = [row.text("surcharge"), *row.lists.get("surcharges", ())]
        extra = sum(
            _round(self._change(row, "surcharge", c, price)) for c in surcharges if c
        )
        sale = self._sale_price(row, price, extra) if self._has_sales else None
        price += extra
        price, former = self._during_sale(row, price, former, sale)
        if not 0 <= price <= PRICE_MAX:
            amount = format_amount(abs(price), self._currency.decimals)
            sign = "-" if price < 0 else ""
            reason = f"with its surcharge and discount, the price is {sign}{amount}"
            raise InvalidCell("price", reason)
        # In an export, an empty cell means that the item is no longer on sale.
        return price, (former or 0) if self._has_sales else None

    def _apply_sale_price(
        self, row: ProductRow, price: int | None, former: int | None
    ) -> tuple[int | None, int | None]:
        """Apply a price list's sale price. An empty cell ends the sale."""
        sale = self._amount(row, "sale_price") or None
        if price is not None:
            return self._during_sale(row, price, former or 0, sale)
        if sale is not None:
            reason = "a sale price needs the regular price in the same row"
            raise InvalidCell("sale_price", reason)
        return price, former

    def _during_sale(
        self, row: ProductRow, price: int, former: int | None, sale: int | None
    ) -> tuple[int, int | None]:
        """Return the price and the compare-at price, given the price during a sale."""
        if (
            sale is not None
            and sale != price
            and is_sale_running(row, self._context.today)
        ):
            if sale < price:
                price, former = sale, price
            else:
                text = (
                    "The sale price of these products was ignored, because it is above"
                    " their regular price"
                )
                row.note(text, is_warning=True)
        if former is not None and former > price:
            text = (
                "These products stay on sale until you change their price, because an"
                " imported sale does not end by itself"
            )
            row.note(text, is_warning=True)
        return price, former

    def _sale_price(self, row: ProductRow, price: int, extra: int) -> int | None:
        """Return the price during a row's sale. Most platforms write 0 for no sale."""
        if "members" in row.lists and row.word("kind") == "bundle":
            share = row.text("sale_price")  # Magento means a percentage here.
            return (
                _round(self._change(row, "sale_price", share and f"{share}%", price))
                or None
            )
        if sale := self._amount(row, "sale_price"):
            text, regular = row.text("sale_price"), _currency_of(row)
            if regular and currency_in(text) not in (None, regular):
                raise InvalidCell("sale_price", f"{quoted(text)} is not in {regular}")
            return sale + extra
        is_percent = row.word("discount mode") == "percent"
        for role, unit in (("discount percent", "%"), ("discount", "%" * is_percent)):
            text = row.text(role)
            cell = f"{text.removesuffix('%')}%" if text and unit else text
            if discount := self._change(row, role, cell, price + extra):
                return _round(price + extra - discount)
        return None

    def _change(self, row: ProductRow, role: str, text: str, price: int) -> Decimal:
        """Return a signed amount, which may be given as a percentage of ``price``."""
        if not text:
            return Decimal(0)
        decimals = self._currency.decimals
        try:
            if text.endswith("%"):
                exact = price * parse_number(text[:-1], decimals=3).value / 100
            else:
                value = self._context.parse_number(as_number(text), decimals).value
                exact = value if self._are_cents else value.scaleb(decimals)
        except ValueError as error:
            raise InvalidCell(role, str(error)) from None
        return exact

    def _reject_odd_currency(self, row: ProductRow) -> None:
        """Reject a row in a foreign currency, if other rows use the shop's currency."""
        labels, code = self._first_row_of_currency, self._currency.code
        if len(labels) > 1 and self._has_own_currency() and not self._is_confirmed():
            label = _currency_of(row)
            if label and not can_mean(label, code):
                reason = f"{quoted(row.text('price'))} is in {label}"
                raise InvalidCell("price", f"{reason}, but the shop sells in {code}")

    def _has_own_currency(self) -> bool:
        code = self._currency.code
        return any(can_mean(label, code) for label in self._first_row_of_currency)

    def _is_confirmed(self) -> bool:
        """Return whether the user has chosen the price column explicitly.

        That accepts its amounts even if they are in a foreign currency.
        """
        return "price" in self._options.columns

    def _amount(self, row: ProductRow, role: str) -> int | None:
        cell = row.number(role)
        if cell == "" or (role != "price" and is_on_request(row.text(role))):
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
            if number.thousands and self._is_decimal_point(number.thousands):
                number = parse_number(figure, decimals=3)
            self._has_guessed_thousands |= bool(number.thousands)
            amount, is_rounded = to_minor_units(
                cell, number.value, decimals, is_cents=self._are_cents and not is_money
            )
        except ValueError as error:
            reason = str(error).replace(quoted(figure), quoted(cell))
            # For a column titled "price", keep the short message that programs have
            # always received. Add advice only for other hand-made lists.
            is_by_hand = self._header.source is None and self._title != "price"
            if is_by_hand and reason.endswith("is not a number"):
                reason += "; write only the amount in this cell, or skip the row"
            raise InvalidCell(role, reason) from None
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

    def _is_decimal_point(self, separator: str) -> bool:
        """Return whether a separator before three digits is a decimal point."""
        if self._reading in ("thousands", "decimals"):
            return self._reading == "decimals"
        can_round = self._currency.decimals >= 2 and not self._are_cents
        return separator in self._long_fraction_points or (
            {separator} == self._context.decimal_points
            and (can_round or self._header.is_platform_export)
        )

    def other_readings(self) -> Iterator[OtherReading]:
        """Yield the readings that neither an option nor the file itself rules out."""
        header, unit = self._header, 10**self._currency.decimals
        if self._reading or unit == 1:
            return
        if self._has_guessed_thousands and len(self._context.decimal_points) != 1:
            yield OtherReading("decimals", "thousands", 1 / 1000, 1000 * unit)
        # Release 0.7.0 read an export without its stock as a list with prices in cents.
        was_list = header.is_own_export and "stock" not in header.titles
        may_use_cents = header.platform.may_use_cents or (
            was_list and header.digest_column is None
        )
        if self._are_cents:
            yield OtherReading("whole", "cents", unit)
        elif may_use_cents and not (self._are_unambiguous or self._has_fractions):
            # Release 0.6.0 read a workbook's column "Price" as cents.
            was_cents = header.is_workbook and self._title.lower() == "price"
            yield OtherReading(
                "cents", "whole", 1 / unit, items_min=1 if was_cents else 2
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

    def notices(self) -> Iterator[Notice]:
        """Yield the notices about the whole column."""
        is_unit_known = (
            self._are_unambiguous
            or self._reading
            or not self._header.platform.may_use_cents
            or (self._header.is_workbook and not self._may_be_for_cartnet())
        )
        if self._currency.decimals and self._first is not None and not is_unit_known:
            yield self._unit_notice(self._first, self._dearest)
        titles = self._header.variants or (self._title,)
        if net := [each for each in titles if _is_without_tax(each, _NET)]:
            text = "these look like prices without tax, and no tax was added to them."
            yield Notice(f"{net[0]}: {text}", warning=True)
        elif self._tax_remark:
            text = (
                f"The list says {quoted(self._tax_remark)}, and no tax was added to"
                " its prices."
            )
            yield Notice(text, warning=True)
        is_cost_or_pack = _COST_OR_PACK.search(normalise_title(self._title))
        if self._header.source is None and (
            is_per_measure(self._title)
            or (is_cost_or_pack and not self._is_confirmed())
        ):
            text = "check that this is what customers pay for one item."
            yield Notice(f"{self._title}: {text}", warning=True)
        if (cells := self._with_unknown_text).count:
            yield Notice(
                "Only the number was read from these prices. Check that the text beside"
                " it does not change what customers pay:"
                f" {abbreviate(cells.first, cells.count)}",
                warning=True,
            )
        yield from filter(None, (self._rounded, self._doubtful))
        yield from filter(None, (self._lost_thousands(), self._percentages()))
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
            if self._is_confirmed():
                yield Notice(f"{text}: {title} was read as {code}.", warning=True)
            else:
                text += f", but you can import the same amounts as prices in {code}."
                yield Notice(
                    text, {"columns": self._confirming_columns()}, warning=True
                )

    def _may_be_for_cartnet(self) -> bool:
        """Return whether the titles suggest cartnet's format, with prices in cents."""
        titles = {self._title.lower(), self._header.title_of("id").lower()}
        return self._title == "price" or titles == {"id", "price"}

    def currency_error(self) -> Remark | None:
        """Return an error if the file's prices are not in the shop's currency.

        The user can accept such prices by choosing the price column explicitly.
        """
        foreign, code = self._foreign_currency(), self._currency.code
        if foreign is None or self._is_confirmed():
            return None
        return Remark(
            self._first_row_of_currency[foreign],
            self._title,
            f"this is in {foreign}, but the shop sells in {code}; supply prices in"
            f" {code}, or import the amounts unconverted",
        )

    def _foreign_currency(self) -> str | None:
        """Return a currency other than the shop's, if it affects the whole file.

        Return None if the file has no foreign currency, or if the rows in that currency
        are rejected one by one instead.
        """
        code = self._currency.code
        has_row_errors = self._header.is_platform_export and not self._is_confirmed()
        if code is None or (has_row_errors and self._has_own_currency()):
            return None
        labels = self._first_row_of_currency
        return next((label for label in labels if not can_mean(label, code)), None)

    def _confirming_columns(self) -> str:
        chosen = {**self._options.columns, "price": self._title}
        return ",".join(f"{name}={title}" for name, title in chosen.items())

    def _unit_notice(self, first: tuple[str, int], dearest: tuple[str, int]) -> Notice:
        """Return a warning that asks whether the prices are in cents or in whole units.

        It gives the first price and the highest price as examples.
        """
        decimals = self._currency.decimals
        shift = decimals if self._are_cents else -decimals

        def cost(amount: int, shift: int = 0) -> str:
            return f"{Decimal(amount).scaleb(shift - decimals):.{decimals}f}"

        text = f"{first[0]} will cost {cost(first[1])}"
        other = cost(first[1], shift)
        if dearest != first:
            text += f", and {dearest[0]}, the most expensive item, {cost(dearest[1])}"
            other += f" and {cost(dearest[1], shift)}"
        other_unit = "whole" if self._are_cents else "cents"
        options = {"prices": other_unit}
        return Notice(f"{text}. Did you mean {other}?", options, warning=True)


def _is_without_tax(text: str, pattern: re.Pattern[str]) -> bool:
    return bool(_PLUS_TAX.search(text) or pattern.search(normalise_title(text)))


def _round(amount: Decimal) -> int:
    return int(amount.to_integral_value(ROUND_HALF_UP))


def _currency_of(row: ProductRow) -> str | None:
    for text in (row.text("currency"), row.text("price")):
        if text.strip(_DIGITS_AND_SEPARATORS) and (
            label := currency_in(split_remarks(text).amount)
        ):
            return label
    return None
