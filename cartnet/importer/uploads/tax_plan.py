"""Checks the rows of a tax rate file together, and splits them into calls."""

from collections import defaultdict
from collections.abc import Iterator
from decimal import Decimal
from io import BytesIO
from itertools import batched
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.importer.fields.notices import abbreviate
from cartnet.importer.rows.encodings import EncodingSample
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Sheet, read_sheets
from cartnet.importer.rows.shown_cells import shown_rows
from cartnet.importer.rows.text import quoted
from cartnet.importer.uploads.discount_notices import quote
from cartnet.importer.uploads.parts import split_into_parts
from cartnet.importer.uploads.tax_notices import list_notices
from cartnet.importer.uploads.tax_rows import (
    RateRow,
    TaxRowError,
    column_of,
    read_rates,
)
from cartnet.shop.settings.entries import OTHER_COUNTRIES
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table.calls import PostcodeRateArgs
from cartnet.shop.tax_table.lookup import matching_patterns
from cartnet.shop.tax_table.rules import (
    TAX_PLACE_CLASSES_MAX,
    TAX_TABLE_ROWS_MAX,
    TAX_TABLE_STEP_ROWS_MAX,
)

type _Postcodes = dict[PostcodeRateArgs, list[str]]

TAX_ERRORS_SHOWN_MAX: Final = 100
"""The most bad rows that the report on a file of tax rates lists."""

_EXAMPLES: Final = 5
_RATE_COLUMNS: Final = 10  # As in WooCommerce's files.

_STATE_PERCENT_MIN: Final = Decimal("2.9")
"""The lowest sales tax of a US state that has one, which is Colorado's."""


class TaxTableReport(msgspec.Struct, frozen=True):
    """The report on an uploaded file of tax rates.

    :ivar rows: The number of rates: one for each postcode or prefix, and tax class.
    :ivar imported: Whether they have replaced the shop's tax table.
    :ivar errors: The first bad rows. A report that has any is returned as the details
        of a ``bad_request``.
    :ivar examples: The file's first few rates, each with its first postcode.
    :ivar encoding: The encoding to check, or null for Unicode or a modern workbook.
    """

    rows: int
    imported: bool
    notices: tuple[str, ...]
    errors: tuple[TaxRowError, ...]
    examples: tuple[PostcodeRateArgs, ...] = ()
    encoding: EncodingSample | None = None


class TaxPlan(NamedTuple):
    """The report on a file, and the rates for each call of ``stage_tax_rates``."""

    report: TaxTableReport
    error_count: int
    parts: list[tuple[PostcodeRateArgs, ...]]


class _RateTable:
    """Collects a file's rates, and finds the rows that contradict each other.

    :ivar errors: The reasons why rows are bad, by sheet name and row number.
    :ivar headings: The texts above the titles, in the sheets that have rates.
    """

    def __init__(self) -> None:
        self.errors: dict[tuple[str, int], str] = {}
        self.postcodes: _Postcodes = defaultdict(list)
        self.headings: list[str] = []
        self._count = 0
        self.rows: list[tuple[str, RateRow]] = []
        # By country, tax class and postcode, and then by region.
        self._index: dict[tuple[str, str, str], dict[str | None, RateRow]] = {}

    def add_sheet(self, sheet: Sheet) -> list[int]:
        """Add a sheet's rates, and return the numbers of their rows."""
        numbers = []
        headings: list[str] = []
        for row in read_rates(shown_rows(sheet), headings):
            self._add(sheet.name or "", row)
            numbers.append(row.row)
        if numbers:
            self.headings += headings
        return numbers

    def _add(self, sheet: str, row: RateRow | TaxRowError) -> None:
        self._count += 1 if isinstance(row, TaxRowError) else len(row.postcodes)
        if self._count > TAX_TABLE_ROWS_MAX:
            raise UnreadableFile(
                f"it exceeds {TAX_TABLE_ROWS_MAX} postcodes at row {row.row}: replace"
                " long ranges with prefixes, such as 432*"
            )
        if isinstance(row, TaxRowError):
            self.errors[sheet, row.row] = row.reason
            return
        self.rows.append((sheet, row))
        rate = row.rate
        if rate.country == OTHER_COUNTRIES:
            return
        for postcode in dict.fromkeys(row.postcodes):
            key = rate.country, rate.tax_class, postcode
            first = self._index.setdefault(key, {}).setdefault(rate.region, row)
            if first is row:
                self.postcodes[rate].append(postcode)
            elif replace(first.rate, name=rate.name) != rate:
                self.errors[sheet, row.row] = (
                    f"Row {first.row} taxes the same place ({postcode}) differently."
                    " Keep only one of them."
                )

    def check_priorities(self) -> None:
        """Refuse the rows whose rates WooCommerce would add to those of other rows."""
        if len({row.priority for _, row in self.rows}) < 2:
            return
        for sheet, row in self.rows:
            stacked = (r for r in self._overlapping(row) if r.priority != row.priority)
            if other := next(stacked, None):
                self.errors[sheet, row.row] = (
                    f"Row {other.row} also covers this place, with another priority."
                    " Rates are not added up, so give each place its combined rate,"
                    " and all rows the same priority."
                )

    def check_local_parts(self) -> None:
        """Refuse the rows in which Magento keeps only the local part of a US rate.

        Magento adds up the rates of different tax rules, and its file lacks the rules.
        But a state's row may also be a high rate for the unlisted postcodes, so refuse
        only a rate that is far lower, and too low to include any state's tax.
        """
        for sheet, row in self.rows:
            rate = Decimal(row.rate.rate)
            is_local = row.rate.country == "US" and row.postcodes != ["*"]
            if row.is_magento and is_local and 0 < rate < _STATE_PERCENT_MIN:
                wider = (r for r in self._overlapping(row) if r.postcodes == ["*"])
                if state := next(
                    (r for r in wider if 2 * rate < Decimal(r.rate.rate)), None
                ):
                    self.errors[sheet, row.row] = (
                        f"Magento probably adds this rate to that of row {state.row}."
                        " This shop does not, so give each place its combined rate."
                    )

    def _overlapping(self, row: RateRow) -> Iterator[RateRow]:
        """Yield the rows of the same class that cover any of a row's postcodes."""
        rate = row.rate
        for postcode in row.postcodes:
            for pattern in matching_patterns(postcode):
                rows = self._index.get((rate.country, rate.tax_class, pattern), {})
                regions = [rate.region, None] if rate.region else list(rows)
                yield from (rows[region] for region in regions if region in rows)


def plan_upload(
    data: bytes, settings: Settings, encoding: str | None = None
) -> TaxPlan | UnreadableFile:
    """Read a file's visible sheets. Errors are returned, as a child process needs."""
    table, sheets = _RateTable(), []
    notices: list[str] = []
    found = read_sheets(BytesIO(data), encoding, is_title=lambda t: bool(column_of(t)))
    try:
        for sheet in found:
            rows = [] if sheet.is_hidden else table.add_sheet(sheet)
            if sheet.name and rows:
                sheets.append(quoted(sheet.name))
                notices += _warn_of_hidden_rates(sheet, rows)
    except UnreadableFile as error:
        return error
    if not table.postcodes and not table.errors:
        if table.rows:
            return UnreadableFile(
                "it names no country: enter a code such as US in each row"
            )
        return UnreadableFile(
            "it has no tax rates under the titles of WooCommerce (Country code, State"
            " code, Postcode / ZIP, Rate %) or Avalara (State, ZipCode,"
            " EstimatedCombinedRate)"
        )
    if len({rate.tax_class for rate in table.postcodes}) > TAX_PLACE_CLASSES_MAX:
        return UnreadableFile(f"it has more than {TAX_PLACE_CLASSES_MAX} tax classes")
    if len(sheets) > 1:
        notices.append(f"The rates of all these sheets apply: {', '.join(sheets)}.")
    if table.headings and not table.errors:
        notices.append(
            "Headings have no effect, so check that they do not restrict the rates:"
            f" {abbreviate(map(quote, table.headings), len(table.headings))}."
        )
    table.check_priorities()
    table.check_local_parts()
    errors = [
        TaxRowError(row, f"Sheet {name}: {reason}" if name else reason)
        for (name, row), reason in sorted(table.errors.items())[:TAX_ERRORS_SHOWN_MAX]
    ]
    notices += list_notices([row for _, row in table.rows], settings)
    count = sum(map(len, table.postcodes.values()))
    first = list(table.postcodes.items())[:_EXAMPLES]
    examples = tuple(replace(rate, postcodes=(codes[0],)) for rate, codes in first)
    report = TaxTableReport(count, False, tuple(notices), tuple(errors), examples)
    parts = [] if errors else list(_split(table.postcodes))
    return TaxPlan(report, len(table.errors), parts)


def _warn_of_hidden_rates(sheet: Sheet, rows: list[int]) -> Iterator[str]:
    unseen = sheet.struck_rows(range(_RATE_COLUMNS)).union(sheet.hidden_rows())
    if found := sorted(unseen.intersection(rows)):
        yield (
            f"The sheet {quoted(sheet.name)} has hidden or struck-out rates, first in"
            f" row {found[0]}. They apply too, so delete those that are out of date."
        )


def _split(postcodes: _Postcodes) -> Iterator[tuple[PostcodeRateArgs, ...]]:
    step = TAX_TABLE_STEP_ROWS_MAX
    rates = (
        replace(rate, postcodes=some)
        for rate, codes in postcodes.items()
        for some in batched(codes, step, strict=False)
    )
    return split_into_parts(rates, step, lambda rate: len(rate.postcodes))
