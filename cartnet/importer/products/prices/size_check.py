"""Warns of prices that are suspiciously small beside the others in their list."""

from collections import Counter
from collections.abc import Iterator
from decimal import Decimal
from typing import Final

from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice
from cartnet.importer.fields.product_rows import ProductRow, StoredNumber
from cartnet.importer.rows.sheets import Sheet
from cartnet.importer.rows.text import quoted

_FEW_THOUSANDS: Final = 50
"""Prices below this limit may be thousands that a spreadsheet has misread.

For example, a spreadsheet may store 1.200 (twelve hundred) as 1.2.
"""

_PRICE_SPREAD_MAX: Final = 25
"""The limit for suspecting that a price such as 1.2 means 1200.

There is no warning if 1200 would be more than this many times the highest price.
"""


class SizeCheck:
    """Looks for thousands that a spreadsheet has misread, and for percentages."""

    def __init__(self, context: Context, sheet: Sheet) -> None:
        self._header = context.header
        self._currency = context.currency
        self._sheet = sheet
        self._sizes = Counter[str]()
        self._highest = Decimal(0)
        self._small_fraction: tuple[Decimal, str, int] | None = None
        self._stored_fraction: tuple[Decimal, int] | None = None
        self._possible_rate: tuple[str, int] | None = None

    def survey(self, row: ProductRow, value: Decimal) -> None:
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

    def notices(self) -> Iterator[Notice]:
        return filter(None, (self._lost_thousands(), self._percentages()))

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
