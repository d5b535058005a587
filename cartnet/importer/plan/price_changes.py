"""Compares a file's prices with the shop's, to find a column that was misread.

If two mugs cost 18.00 and 20.00, an ambiguous "19" and "21" are read as whole amounts,
with a warning. At least 90% of the compared prices must point to the other reading, and
a single price is usually not enough. In the same way, the shop's prices can confirm the
reading of a column whose unit would otherwise have to be asked.
"""

from collections import Counter
from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from cartnet.base.currencies import format_amount
from cartnet.importer.fields.cells.money import OtherReading
from cartnet.importer.fields.notices import Notice
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.findings import Findings
from cartnet.importer.products.parsed_file import ParsedFile

_NEARLY_ALL: Final = 0.9
_THOUSANDS: Final = OtherReading("thousands", "decimals", 1000, items_min=1)
_TENFOLD: Final = Note(
    "The price of {items} rises or falls tenfold or more", is_warning=True
)


class PriceChanges:
    """Counts tenfold changes, and those that another reading of the file avoids."""

    def __init__(self, parsed: ParsedFile, decimals: int) -> None:
        self._parsed = parsed
        self._decimals = decimals
        self._findings = Findings(parsed)
        self._affected: Counter[tuple[int, OtherReading]] = Counter()
        self._explained: Counter[tuple[int, OtherReading]] = Counter()
        self._compared = Counter[int]()
        self._similar = Counter[int]()

    def add(self, row: int, old: int, new: int | None) -> None:
        """Compare an item's price in the shop with the amounts in its row."""
        sheet = self._parsed.sheet_index(row)
        if guess := self._parsed.guessed_decimals.get(str(row)):
            self._affected[sheet, _THOUSANDS] += 1
            if not _is_tenfold(old, guess * _THOUSANDS.factor):
                self._explained[sheet, _THOUSANDS] += 1
        if not new:
            return
        self._compared[sheet] += 1
        self._similar[sheet] += _is_similar(old, new)
        is_tenfold = _is_tenfold(old, new)
        if is_tenfold:
            amounts = (format_amount(each, self._decimals) for each in (old, new))
            self._findings.add(_TENFOLD, row, " to ".join(amounts))
        for reading in self._parsed.other_readings[sheet]:
            if new >= reading.lowest_price:
                self._affected[sheet, reading] += 1
                if is_tenfold and _is_similar(old, new * reading.factor):
                    self._explained[sheet, reading] += 1

    def better_readings(self) -> dict[int, OtherReading]:
        """Return the readings that the shop's prices call for, by sheet index."""
        return {
            sheet: reading
            for (sheet, reading), count in self._explained.items()
            if count
            >= max(reading.items_min, _NEARLY_ALL * self._affected[sheet, reading])
        }

    def confirms_reading(self, sheet: int) -> bool:
        """Return whether the shop's prices show that a sheet's were read correctly."""
        return self._similar[sheet] >= max(1, _NEARLY_ALL * self._compared[sheet])

    def notices(self) -> Iterator[Notice]:
        options: dict[str, str] = {}
        for (_, reading), _ in self._explained.most_common(1):
            options["prices"] = reading.option
        for notice in self._findings.notices():
            yield replace(notice, options=options, confirm=True)


def _is_similar(old: float, new: float) -> bool:
    return old / 2 <= new <= old * 2


def _is_tenfold(old: float, new: float) -> bool:
    return max(old, new) >= 10 * min(old, new)
