"""The result of reading a file: its items, errors and notices."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final
lazy from sqlite3 import Connection

from cartnet.base.limits import ITEM_ID_CHARACTERS_MAX
from cartnet.importer.fields.cells.money import OtherReading
from cartnet.importer.fields.columns.column_names import FIELD_OF, mapped_field
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.notices import Column, Notice, Remark, Sample, abbreviate
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.fields.tables import Table
from cartnet.importer.products.edits import Edits
from cartnet.importer.products.item_table import ItemTable
from cartnet.importer.products.prices.reader import UnitQuestion
from cartnet.importer.products.scratch import DiskMap
from cartnet.importer.products.values.addresses import LostAddresses
from cartnet.importer.products.values.stock import PLUS_SIGN
from cartnet.importer.rows.sheets import IMPORT_ROWS_MAX
from cartnet.importer.rows.text import quoted, shorten

IMPORT_ERRORS_SHOWN_MAX: Final = 20
"""The most invalid rows that an import lists. Further ones are only counted."""

IMPORT_BAD_ROWS_SHOWN_MAX: Final = 1_000
"""The most invalid rows that an import lists when it skips them."""

_NOTES_MAX: Final = 100
"""The most distinct notes that are kept for one file.

Only notes that quote a cell can vary enough to reach this limit.
"""

_ROWS_PER_SHEET: Final = IMPORT_ROWS_MAX + 1

_EXAMPLE: Final = re.compile(r' \("[^"]*" in row \d+\)')
"""Matches the example that a notice gives, which differs from sheet to sheet."""

COLUMN_OF: Final = {"item": "id", "pictures": "more_pictures"}
"""Maps an item's field to the name of its column, where the two names differ."""


class ParsedFile:
    """A file that has been read.

    A row is identified by its *position* in the file. In the first sheet, the position
    is normally the row number. If rows have several prices, each price has a position
    of its own.

    :ivar tables: the sheets that were read.
    :ivar header: the header of the first of them.
    :ivar item_rows: the number of rows that describe an item, valid or not.
    :ivar errors: the invalid rows, which the user may choose to skip.
    :ivar file_error: an error that concerns all rows, if there is one.
    :ivar has_unknown_ids: whether it is unclear which item an invalid row describes.
    :ivar has_repeated_ids: whether rows are invalid because they share an id.
    :ivar has_tax: whether any item has a tax rate or a tax class.
    :ivar has_rows_without_digest: whether cartnet's export lacks a valid digest in any
        row.
    :ivar has_additions: whether any row adds stock.
    :ivar has_column_of_additions: whether such a row is in a sheet with the column
        ``add_stock``. In a file that is no export, even an empty column counts.
    :ivar additions: the units that each row adds to its item's stock, by position.
    :ivar plus_signs: the positions of the rows with a stock such as +12, unless the
        user has said what that means.
    :ivar edits: the edits in each row that has a valid digest, by position.
    :ivar exporters: the hash of the shop that each of those digests names, if any.
    :ivar dated_terms: the amounts and dates of each sale that has a start, by position.
    :ivar other_readings: for each sheet, the other ways to read its prices.
    :ivar unit_questions: an example for each sheet whose prices have no known unit, by
        the sheet's index.
    :ivar contradicted: for each sheet, the indexes of the earlier sheets to whose SKUs
        it gives other values.
    """

    def __init__(
        self, tables: Sequence[Table], table: ItemTable, scratch: Connection
    ) -> None:
        self.tables = tables
        self.sheet = tables[0].sheet
        self.header = tables[0].header
        self.options = tables[0].options
        self.table = table
        self.edits = DiskMap[Edits](scratch, "edits")
        self.additions = DiskMap[int](scratch, "additions")
        self.plus_signs = DiskMap[bool](scratch, "plus_signs")
        self.exporters = DiskMap[str](scratch, "exporters")
        self.dated_terms = DiskMap[str](scratch, "dated_terms")
        # An export's tax cells such as 0.15, which may mean 0.15 % or 15 %.
        self.small_rates = DiskMap[str](scratch, "small_rates")
        # The amounts such as 1.299 that were read as 1.30, but may mean 1299.00.
        self.guessed_decimals = DiskMap[int](scratch, "guessed_decimals")
        self.other_readings: list[list[OtherReading]] = [[] for _ in tables]
        self.unit_questions: dict[int, UnitQuestion] = {}
        self.contradicted: list[set[int]] = [set() for _ in tables]
        # The rows whose description has additions, such as attributes, but no text.
        self.only_additions = DiskMap[bool](scratch, "only_additions")
        # The attributes of the WooCommerce variations that stand for any value.
        self.choices = DiskMap[dict[str, list[str]]](scratch, "row_choices")
        self.lost_addresses = LostAddresses(scratch)
        self.columns: tuple[Column, ...] = ()
        self.columns_left_out: tuple[str, ...] = ()
        self.has_tax = False
        self.has_column_of_additions = False
        self.has_additions = False
        self.has_rows_without_digest = False
        self.shipping_classes: set[str] = set()
        self.has_option_readings = False
        self.item_rows = 0
        self.item_count = 0
        self.left_out = Sample[Remark](IMPORT_ERRORS_SHOWN_MAX)
        self.errors = Sample[Remark](IMPORT_BAD_ROWS_SHOWN_MAX)
        self.file_error: Remark | None = None
        self.has_unknown_ids = False
        self.has_repeated_ids = False
        self._prices_per_row = max(1, *(len(each.header.variants) for each in tables))
        self._notices: list[Notice] = []
        self._sheet_notices: dict[object, tuple[Notice, list[str]]] = {}
        self._notes: dict[Note, Sample[tuple[int, str]]] = {}

    def position(self, index: int, row: int, variant: int = 0) -> int:
        """Convert a row number in sheet ``index`` to a position in the whole file."""
        return (index * _ROWS_PER_SHEET + row) * self._prices_per_row + variant

    def sheet_index(self, position: int) -> int:
        return position // self._prices_per_row // _ROWS_PER_SHEET

    def header_at(self, position: int) -> Header:
        return self.tables[self.sheet_index(position)].header

    def remark(self, position: int, name: str | None, reason: str) -> Remark:
        """Build the report's remark on the row at a position.

        :param name: the item field or the column role at fault, if there is one.
        """
        line, variant = divmod(position, self._prices_per_row)
        index, row = divmod(line, _ROWS_PER_SHEET)
        table = self.tables[index]
        sheet = table.sheet.name if len(self.tables) > 1 else None
        if name == "price" and table.header.variants:
            return Remark(row, table.header.variants[variant], reason, sheet)
        return Remark(row, name and _title_of(table.header, name), reason, sheet)

    def place(self, position: int) -> str:
        """Return a row's location for use in a message, such as "row 5"."""
        return self.remark(position, None, "").place

    def label(self, position: int, name: str = "") -> str:
        """Name a row's item for a notice: by its SKU, or else by its name and its row.

        On the import page, a SKU from a price list is followed by its name.

        :param name: the name of a row that has no item.
        """
        derived_from = (
            None if self.header.source else self.table.name_behind_id(position)
        )
        if not derived_from and (item_id := self.table.id_of(position)):
            is_for_page = self.options.preview
            item = self.table.find(item_id) if is_for_page else None
            if item and item.name and not self.header.source:
                return f"{item_id} ({shorten(item.name, ITEM_ID_CHARACTERS_MAX)})"
            return item_id
        name = shorten(derived_from or name, ITEM_ID_CHARACTERS_MAX)
        return f"{name} ({self.place(position)})" if name else self.place(position)

    def add_error(self, position: int, name: str | None, reason: str) -> None:
        """Record an error in a row. ``name`` is an item field or a column role."""
        self.errors.add(position, self.remark(position, name, reason))

    def add_notices(self, *notices: Notice) -> None:
        self._notices += notices

    def add_sheet_notices(self, table: Table, notices: Iterable[Notice]) -> None:
        """Record a sheet's notices. A notice that several sheets share is kept once."""
        for notice in notices:
            if len(self.tables) == 1:
                self._notices.append(notice)
                continue
            key = notice.options.get("prices") or _EXAMPLE.sub("", notice.text)
            _, names = self._sheet_notices.setdefault(key, (notice, []))
            names.append(quoted(table.sheet.name))

    def add_note(self, note: Note, position: int, name: str = "") -> None:
        """Add the row at ``position`` to those that the report lists under a note.

        :param name: the text to list the row by, if it produced no item.
        """
        if note == PLUS_SIGN:
            self.plus_signs[str(position)] = True
            return
        if note not in self._notes and len(self._notes) < _NOTES_MAX:
            self._notes[note] = Sample()
        if note in self._notes:
            self._notes[note].add(position, (position, name))

    @property
    def notices(self) -> list[Notice]:
        notices = self._notices.copy()
        for notice, sheets in self._sheet_notices.values():
            lead = f"Sheet{'s' * (len(sheets) > 1)} {abbreviate(sheets, len(sheets))}"
            notices.append(
                Notice(f"{lead}: {notice.text}", notice.options, notice.warning)
            )
        for note, rows in self._notes.items():
            names = (self.label(position, name) for position, name in rows.first)
            options = dict([note.option]) if note.option else {}
            text = f"{note.text}: {abbreviate(names, rows.count)}"
            notices.append(Notice(text, options, note.is_warning))
        return notices

    @property
    def format(self) -> str:
        """The file's format, with the names of the sheets that were read."""
        names = [each.sheet.name for each in self.tables if each.sheet.name is not None]
        if not names:
            return self.sheet.format
        return f"{self.sheet.format}, sheet{'s' * (len(names) > 1)} {', '.join(names)}"

    def add_columns(self, table: Table, used_fallbacks: set[int]) -> None:
        """List a sheet's columns as read, or as left out if they had no effect.

        Each column is listed under the field that :func:`mapped_field` gives it.

        :param used_fallbacks: the columns that have stood in for an empty cell.
        """
        header = _without_unused_columns(table, used_fallbacks)
        columns = [
            Column(mapped_field(role, table.options.columns), header.titles[at])
            for role, positions in header.positions.items()
            for at in positions
        ]
        # Several sheets may have the same columns, which are listed only once.
        self.columns = tuple(dict.fromkeys([*self.columns, *columns]))
        left_out = self.columns_left_out + header.left_out
        self.columns_left_out = tuple(dict.fromkeys(left_out))


def _without_unused_columns(table: Table, used_fallbacks: set[int]) -> Header:
    """Return a sheet's header without the recognised columns that had no effect."""
    used: dict[str, Sequence[int]] = {}
    for role, positions in table.header.positions.items():
        if table.options.ignore_tax and FIELD_OF[role] in ("tax", "tax_class"):
            continue
        if role == "tags" or role in table.header.alternatives:
            used[role] = [at for at in positions if at in used_fallbacks]
        else:
            used[role] = positions
    return replace(table.header, positions=used)


def _title_of(header: Header, name: str) -> str | None:
    column = COLUMN_OF.get(name, name)
    roles = [role for role in header.positions if FIELD_OF[role] == column]
    wanted = "sku" if name == "item" else name
    return header.title_of(wanted) or next(map(header.title_of, roles), None)
