"""Reads the chosen sheets of a file into one table of items."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import date
from typing import IO, Final
lazy from sqlite3 import Connection

from cartnet.base.currencies import Currency
from cartnet.base.limits import CATALOGUE_ITEMS_MAX
from cartnet.importer.fields.cells.money import OtherReading
from cartnet.importer.fields.columns.matrices import explain_matrix
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.fields.notices import CHOOSE_OPTIONS, Notice, abbreviate
from cartnet.importer.fields.product_rows import Note, is_certainly_an_item
from cartnet.importer.fields.tables import (
    Table,
    check_tables,
    choose_tables,
    find_tables,
)
from cartnet.importer.products.errors import TOO_MANY_ITEMS
from cartnet.importer.products.item_table import ItemTable
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.products.scratch import DiskMap
from cartnet.importer.products.table_reader import TableReader
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import count_lines
from cartnet.importer.rows.text import quoted

_RENAMED: Final = Note(
    "These products were given ids of their own, because they share a SKU or a similar"
    " name"
)
_NUMBERED: Final = Note(
    "The ids of these products were numbered in the order of their rows, because"
    " nothing else tells them apart. Remove any duplicates, or give them SKUs",
    is_warning=True,
)
_SAME_NAME: Final = Note(
    "Several products have the same name, and are imported separately."
    f" {CHOOSE_OPTIONS} Otherwise, add such a column to the name",
    is_warning=True,
    option=("columns", "name_suffix=TITLE"),
)
_SAME_NAME_WITHOUT_SKU: Final = _SAME_NAME._replace(
    text=f"{_SAME_NAME.text}. Without SKUs of their own, their ids may change with the"
    " next list that you import"
)
_SEPARATED: Final = Note(
    "These rows are not all variants of one product, because their brands differ or a"
    f" size or colour occurs twice. {CHOOSE_OPTIONS} Unless you tell them apart, in"
    " this way or by putting their headings before their names, they are imported as"
    " separate products",
    is_warning=True,
)
_MEANINGS: Final = {
    "whole": "Prices without decimals were read as whole amounts, not as cents",
    "cents": "Prices without decimals were read as cents, not as whole amounts",
    "decimals": "In prices such as 1.279, the last three digits were read as decimals",
    "thousands": "Prices such as 1.279 were read as 1279.00, not as 1.28",
}


class FileReader:
    """Reads one file in short steps, so that the caller can show progress or stop.

    :param today: the date that decides which sales are running.
    :param scratch: an empty database for the items and the working data.
    :ivar tables: all sheets that have any content.
    :ivar chosen: those of them that are imported.
    :ivar skipped: the names of the sheets that contradict an earlier one.
    :ivar skipped_ids: the name of the sheet for each id that only such a sheet lists.
    :ivar parsed: the result, which is complete when :meth:`steps` has ended.
    :raises UnreadableFile: if the file is not a table.
    """

    parsed: ParsedFile

    def __init__(
        self,
        file: IO[bytes],
        options: ImportOptions,
        currency: Currency,
        today: date,
        scratch: Connection,
    ) -> None:
        self._file = file
        self._options = options
        self._currency = currency
        self._today = today
        self._scratch = scratch
        self.tables = find_tables(file, options, currency.code)
        self.chosen = choose_tables(self.tables, options)
        self.skipped: list[str | None] = []
        self.skipped_ids = DiskMap[str](scratch, "skipped_ids")
        self._items = ItemTable(scratch)
        self._readings: dict[int, OtherReading] = {}

    def use_readings(self, readings: Mapping[int, OtherReading]) -> None:
        """Make :meth:`steps` use other readings for the sheets with these indexes."""
        self._readings |= readings
        for index, reading in readings.items():
            table = self.chosen[index]
            options = replace(table.options, inferred_prices=reading.option)
            self.chosen[index] = replace(table, options=options)

    def steps(self) -> Iterator[float]:
        """Read the file, and yield the fraction that is done after each step.

        :raises UnreadableFile: if the file is not a catalogue.
        """
        for table in self.chosen:
            if not table.header.is_usable and (text := explain_matrix(table.top)):
                name = table.sheet.name
                subject = f"sheet {quoted(name)}" if name else "the file"
                other = ", or choose another sheet" * (len(self.tables) > 1)
                raise UnreadableFile(f"{subject} {text}{other}")
        check_tables(self.tables, self.chosen, self._options)
        if count_lines(self._file) > CATALOGUE_ITEMS_MAX:
            _reject_too_many_items(self.chosen[0])
        yield from self._read_tables()
        while not (self._options.sheets or self._readings) and self._skip_sheets():
            yield from self._read_tables()
        parsed = self.parsed
        if not parsed.item_rows and not parsed.errors.count:
            raise UnreadableFile(self._explain_missing_items())
        parsed.add_notices(*self._unused_corrections())
        self._rename_repeats()
        if not (parsed.header.is_platform_export or parsed.header.is_own_export):
            for position in parsed.table.separate_products():
                parsed.add_note(_SEPARATED, position)
        parsed.item_count = len(parsed.table)
        if parsed.has_option_readings:
            parsed.table.index_products()

    def _read_tables(self) -> Iterator[float]:
        self._items.clear()
        self.parsed = parsed = ParsedFile(self.chosen, self._items, self._scratch)
        parsed.add_notices(*self._file_notices())
        for index, table in enumerate(self.chosen):
            if reading := self._readings.get(index):
                parsed.add_sheet_notices(table, [_explain_reading(reading)])
            reader = TableReader(
                parsed, index, self._currency, self._today, self._scratch
            )
            for fraction in reader.steps():
                yield (index + fraction) / len(self.chosen)

    def _skip_sheets(self) -> bool:
        """Drop the sheets that contradict an earlier one. Return whether there are any.

        Such a sheet may hold last year's prices.
        """
        parsed, dropped = self.parsed, set[int]()
        for index, table in enumerate(self.chosen):
            if parsed.contradicted[index] <= dropped:
                continue
            ids = self._items.ids_between(
                parsed.position(index, 0), parsed.position(index + 1, 0)
            )
            if self._options.skip_bad_rows and any(ids):
                continue  # The user has asked for the rest of this sheet.
            for item_id in ids:
                self.skipped_ids[item_id] = table.sheet.name or ""
            dropped.add(index)
            self.skipped.append(table.sheet.name)
        self.chosen = [each for at, each in enumerate(self.chosen) if at not in dropped]
        return bool(dropped)

    def _rename_repeats(self) -> None:
        """Give new ids to rows that share an id, and warn of repeated names."""
        parsed = self.parsed
        if parsed.header.is_platform_export:
            for position, is_unstable in parsed.table.rename_repeats(by_signs=False):
                parsed.add_note(_NUMBERED if is_unstable else _RENAMED, position)
            return
        renamed = dict(parsed.table.rename_repeats(by_signs=True))
        may_have_suffix = any(map(_may_have_name_suffix, self.chosen))
        for position in parsed.table.namesakes() if renamed or may_have_suffix else ():
            if position in renamed:
                renamed[position] = True
            elif may_have_suffix:
                parsed.add_note(_SAME_NAME, position)
        for position, is_doubtful in renamed.items():
            parsed.add_note(
                _SAME_NAME_WITHOUT_SKU if is_doubtful else _RENAMED, position
            )

    @property
    def left_out(self) -> list[Table]:
        """The sheets that have content, but were not chosen."""
        names = {*(table.sheet.name for table in self.chosen), *self.skipped}
        return [table for table in self.tables if table.sheet.name not in names]

    def _file_notices(self) -> Iterator[Notice]:
        if doubt := self.chosen[0].sheet.encoding_doubt:
            options = {"encoding": doubt.unicode} if doubt.unicode else {}
            is_settled = self._options.encoding and not doubt.unicode
            yield Notice(doubt.text, options, warning=not is_settled)
        if self.skipped:
            yield Notice(
                "These sheets were left out, because they have other values for SKUs of"
                f" an earlier sheet: {', '.join(map(quoted, self.skipped))}",
                {"sheet": self.skipped[0] or ""},
                warning=True,
            )
        if len(self.chosen) > 1 and not self._options.sheets:
            names = ", ".join(quoted(each.sheet.name) for each in self.chosen)
            yield Notice(
                f"Several sheets are imported: {names}. Check that each of them lists"
                " products that you sell.",
                {"sheet": self.chosen[0].sheet.name or ""},
                warning=True,
            )
        if self.left_out:
            names = ", ".join(
                quoted(each.sheet.name) + " (hidden)" * each.sheet.is_hidden
                for each in self.left_out
            )
            is_unexpected = not self._options.sheets and any(
                each.may_list_products for each in self.left_out
            )
            yield Notice(f"These sheets were left out: {names}", warning=is_unexpected)

    def _unused_corrections(self) -> Iterator[Notice]:
        unused = [
            quoted(each.reference)
            for each in self._options.corrections
            if not any(each in table.corrector.used for table in self.chosen)
        ]
        if unused:
            yield Notice(
                "These corrections changed no cell, so check their sheet, column and"
                f" row or text: {abbreviate(unused, len(unused))}",
                warning=True,
            )

    def _explain_missing_items(self) -> str:
        text = "there are no items below the header row"
        if self.parsed.left_out.count and (
            missing := self.parsed.header.missing_fields
        ):
            return f"no {missing[0]} column was found, so choose the column that has it"
        for first in self.parsed.left_out.first[:1]:
            text += f"; for example, {first.place} was left out because {first.reason}"
        return text


def _explain_reading(reading: OtherReading) -> Notice:
    """Return the warning that a column was not read in the usual way."""
    return Notice(
        f"{_MEANINGS[reading.option]}, because otherwise the shop's prices would change"
        " tenfold or more. Did you mean such a change?",
        {"prices": reading.instead_of},
        warning=True,
    )


def _may_have_name_suffix(table: Table) -> bool:
    """Return whether a price list has a column that could be appended to the names."""
    header = table.header
    return header.source is None and bool(
        header.left_out or not header.row or "description" in header.positions
    )


def _reject_too_many_items(table: Table) -> None:
    """Raise ``UnreadableFile`` if a rough count shows that a table has too many items.

    Counting the items is much faster than reading them.
    """
    count = 0
    for _, row in table.rows():
        count += is_certainly_an_item(table.header, row)
        if count > CATALOGUE_ITEMS_MAX:
            raise UnreadableFile(TOO_MANY_ITEMS)
