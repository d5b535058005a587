"""Reads one sheet into the table of items, and collects its errors and notices.

The meaning of a row can depend on later ones, such as its parent or a price with
decimals. So a first pass surveys the rows and stores them, and a second converts them.
"""

import re
from collections.abc import Iterator
from datetime import date
from typing import Final
lazy from sqlite3 import Connection

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.limits import CATALOGUE_ITEMS_MAX, ITEM_ID_CHARACTERS_MAX, STOCK_MAX
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.column_contents import ColumnContents
from cartnet.importer.fields.columns.column_names import FIELD_OF
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.known_platforms import PRICE_LIST
from cartnet.importer.fields.columns.matrices import explain_matrix
from cartnet.importer.fields.columns.titles import is_number
from cartnet.importer.fields.columns.unknown_columns import UnknownColumns
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice, Remark
from cartnet.importer.fields.product_rows import Note, ProductRow, cell_text, parse_rows
from cartnet.importer.products.choices import read_choices
from cartnet.importer.products.completion import ItemRow, RowCompleter
from cartnet.importer.products.edits import (
    find_edits,
    find_exporter,
    is_exported_rate,
    warn_of_empty_cells,
)
from cartnet.importer.products.errors import TOO_MANY_ITEMS, InvalidCell
from cartnet.importer.products.list_rows import ListRows
from cartnet.importer.products.option_readings import OptionReader
from cartnet.importer.products.parsed_file import COLUMN_OF, ParsedFile
from cartnet.importer.products.prices.reader import PriceReader
from cartnet.importer.products.scratch import DiskList
from cartnet.importer.products.values.shipping import local_weight_unit
from cartnet.importer.products.values.stock import is_count, take_addition
from cartnet.importer.products.values.values import read_fields
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.shown_cells import with_plus_signs
from cartnet.importer.rows.text import SCIENTIFIC_ID, quoted, shorten
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.catalogue.commands import StagedItem

_ROWS_PER_STEP: Final = 2_000
_SMALL_RATE: Final = re.compile(r"0\.[0-9]{1,2}")
_NUMBER: Final = re.compile(r"\d+(\.\d+)?")
_CLASSES_KEPT: Final = 1_000
"""The number of a file's shipping classes that are checked for the report."""

_DIGIT: Final = re.compile(r"\d")

_COPY: Final = Note("Listed more than once, and imported once")
_INEXACT_COPY: Final = Note(
    "These products are listed more than once with the same SKU, and were imported"
    " once, although their rows differ in ignored columns. If they are different"
    " products, add such a column to the name, and then import the rows with the same"
    " SKU as separate products",
    is_warning=True,
    option=("columns", "name_suffix=TITLE"),
)
_ADDED_UP: Final = Note(
    "These products are listed more than once, so the units to add were summed",
    is_warning=True,
)
_NOT_ADDED: Final = Note(
    "The units in these rows are not added, because the rows are not those of an item"
    " with its own stock",
    is_warning=True,
)
_MERGEABLE: Final = Note(
    "These rows repeat the name and the price of an earlier row. They are imported as"
    " products of their own, because their heading or an ignored column differs",
    is_warning=True,
    option=("merge_repeats", "true"),
)
_REPEATED_SHEET: Final = Note(
    "If the sheets are versions of one list, such as for different regions, import only"
    " one sheet. These SKUs are in several sheets",
    is_warning=True,
)
_FREE_OMITTED: Final = Note(
    "These products were left out, because their price is 0. If they are already in"
    " the shop, they keep their price, or are removed if the file replaces the"
    " catalogue",
    is_warning=True,
)
_GROUP_WITHOUT_OPTION: Final = Note(
    "Items of one group are shown as one product, but these have no size or colour. If"
    " the groups are categories, import their column as the category instead",
    is_warning=True,
    option=("columns", "category=TITLE"),
)
_HIDDEN: Final = Note(
    "Imported, although their rows are hidden in the workbook",
    is_warning=True,
    option=("omit_hidden_rows", "true"),
)
_STRUCK: Final = Note(
    "These products were imported, although their name or price is struck out in the"
    " workbook. If you do not sell them, leave out their rows",
    is_warning=True,
    option=("omit_rows", "N"),
)
_ABOVE_HEADER: Final = Note(
    "These rows were left out, because they are above the header row. If they are"
    " products, choose another header row",
    is_warning=True,
)

_LOST_DATE: Final = (
    "this date cannot be read, so the sale would begin at once and never end: use the"
    " columns SKU, Regular price, Sale price, Date sale price starts and Date sale"
    " price ends, or delete the dates"
)


class TableReader:
    """Reads one of a file's tables in short steps.

    :param parsed: the result to which the items, errors and notices are added.
    :param index: the index of this table in ``parsed.tables``.
    :param today: the date that decides which sales are running.
    """

    def __init__(
        self,
        parsed: ParsedFile,
        index: int,
        currency: Currency,
        today: date,
        scratch: Connection,
    ) -> None:
        self._parsed = parsed
        self._table = table = parsed.tables[index]
        self._header = header = table.header
        self._index = index
        self._sheet_name = parsed.remark(parsed.position(index, 0), None, "").sheet
        self._context = Context(header, table.options, currency, today)
        self._rows = DiskList[ProductRow](scratch, "surveyed_rows")
        self._completer = RowCompleter(header, scratch)
        self._prices = PriceReader(self._context, table)
        self._option_reader = OptionReader(self._context)
        self._unknown_columns = UnknownColumns(
            header, table.options.columns, ignore_tax=table.options.ignore_tax
        )
        self._contents = ColumnContents(header, table.options.columns)
        if header.source is None and "add_stock" in header.positions:
            parsed.has_column_of_additions = True
        self._is_layout_known = table.sheet.layout().is_known
        self._hidden_rows = table.sheet.hidden_rows()
        self._struck_rows = table.sheet.struck_rows(
            [at for role in ("name", "price") for at in header.positions.get(role, ())]
        )
        self._has_counts = header.is_own_export
        self._list_rows: ListRows | None = None
        if header.platform is PRICE_LIST:
            self._list_rows = ListRows(
                table, self._sheet_name or "", self._reason_to_omit
            )
        # Without SKUs, two rows with the same name may be different products.
        self._renames_repeats = (
            header.is_platform_export
            or table.options.keep_repeats
            or header.positions.keys().isdisjoint(("id", "sku"))
        )
        self._has_guessed_groups = (
            header.platform is PRICE_LIST and "group" not in table.options.columns
        )
        # Whether all ids end in ".0", which shows that a program wrote them as floats.
        self._has_float_ids = not header.is_own_export
        self._first_number: str | None = None
        # Whether a cell of the stock is a number that cannot mean yes or no.
        self._has_quantities = False
        self._invalid_cell_notes: dict[str, Note] = {}
        self._minor_fields = _find_minor_fields(header)

    def steps(self) -> Iterator[float]:
        """Read the table, and yield the fraction that is done after each step.

        :raises UnreadableFile: if it cannot be read to its end.
        """
        rows = self._rows
        self._check_rows_above_header()
        for count, row in enumerate(self._parse_rows(), 1):
            self._survey(row)
            if count % _ROWS_PER_STEP == 0:
                yield self._table.sheet.fraction_read() / 2
        for count, row in enumerate(rows, 1):
            self._convert(row)
            if count % _ROWS_PER_STEP == 0:
                yield (1 + count / len(rows)) / 2
        rows.clear()
        parsed = self._parsed
        if not parsed.file_error and (error := self._prices.currencies.file_error()):
            parsed.file_error = msgspec.structs.replace(error, sheet=self._sheet_name)
        if not parsed.file_error and (lost := self._unknown_columns.lost_date):
            parsed.file_error = Remark(*lost, _LOST_DATE, self._sheet_name)
        parsed.other_readings[self._index] += self._prices.amounts.other_readings()
        if question := self._prices.unit_question:
            parsed.unit_questions[self._index] = question
        parsed.add_sheet_notices(self._table, self._notices())
        parsed.add_columns(self._table, self._context.used_fallbacks)
        yield 1

    def _notices(self) -> Iterator[Notice]:
        if self._header.variants:
            yield Notice(
                "Each price in a row becomes a variant of that row's product, named"
                " after its column. Stock, GTINs and sale prices are not read, because"
                " a row does not say which variant they belong to."
            )
        elif self._header.source is None and (text := explain_matrix(self._table.top)):
            yield Notice(f"The sheet {text}.", warning=True)
        if self._list_rows and self._list_rows.legend:
            yield self._list_rows.legend
        explained: set[int] = set()
        for notice, columns in self._contents.warnings():
            explained |= columns
            yield notice
        yield from self._prices.notices()
        yield from self._unknown_columns.notices(explained)
        yield from self._weight_notices()
        if not self._is_layout_known:
            yield Notice(
                "This workbook does not reveal which rows are hidden, so all of them"
                " were read. To check for hidden rows, save it as .xlsx.",
                warning=True,
            )
        if self._has_float_ids and (first := self._first_number):
            text = f'The id "{first}" was read as {first.removesuffix(".0")}'
            yield Notice(f"{text}, and other ids were shortened in the same way.")

    def _weight_notices(self) -> Iterator[Notice]:
        header, options = self._header, self._table.options
        if options.weights and not header.positions.keys() & {"weight", "weight_grams"}:
            text = "No weights were read. Choose the column that contains them."
            yield Notice(text, {"columns": "weight_grams=TITLE"}, warning=True)
        elif header.source is None and "weight_grams" not in options.columns:
            for at in header.unread_weights[:1]:
                yield Notice(
                    f"The column {quoted(header.titles[at])} was left out, because its"
                    " title names no unit. To ship by weight, choose the unit.",
                    {"weights": local_weight_unit(self._context)},
                    warning=True,
                )

    def _position(self, row: ProductRow) -> int:
        return self._parsed.position(self._index, row.row, row.variant or 0)

    def _reason_to_omit(self, number: int) -> str:
        """Return why the user's options leave out a row, or an empty string."""
        options = self._table.options
        if options.omits_row(number):
            return "you chose to leave it out"
        if options.omit_hidden_rows and number in self._hidden_rows:
            return "it is hidden in the workbook"
        return ""

    def _check_rows_above_header(self) -> None:
        for row in parse_rows(self._header, self._table.preamble):
            is_product = row.text("name") and is_number(row.number("price"))
            if is_product and not self._reason_to_omit(row.row):
                position = self._position(row)
                self._parsed.add_note(_ABOVE_HEADER, position, _label(row))

    def _parse_rows(self) -> Iterator[ProductRow]:
        if self._list_rows is None:
            return parse_rows(self._header, self._watched_cells())
        return self._list_rows.parse(self._watched_cells())

    def _watched_cells(self) -> Iterator[tuple[int, Row]]:
        table, stock = self._table, self._header.positions.get("stock", ())
        for number, cells in with_plus_signs(table.sheet, table.rows(), stock):
            if not self._reason_to_omit(number):
                self._unknown_columns.survey(number, cells)
                self._contents.survey(number, cells)
                for columns in self._header.alternatives.values():
                    filled = (
                        at for at in columns if at < len(cells) and cell_text(cells[at])
                    )
                    self._context.used_fallbacks.add(next(filled, columns[0]))
            yield number, cells

    def _survey(self, row: ProductRow) -> None:
        if reason := self._reason_to_omit(row.row):
            if not (row.skip_reason or row.error):
                # The row is omitted, but other variants may inherit its cells.
                self._completer.survey(row)
            row.skip_reason, row.notes = reason, []
        if row.skip_reason:
            self._leave_out(row)
            return
        self._completer.survey(row)
        self._has_counts = self._has_counts or is_count(row.text("stock"))
        self._rows.append(row)
        if row.error:
            self._parsed.add_error(self._position(row), None, row.error)
            self._parsed.has_unknown_ids = True
            return
        self._prices.survey(row)
        if not self._has_quantities and _DIGIT.search(stock := row.text("stock")):
            self._has_quantities = yes_or_no(stock) is None
        item_id = row.own_id
        if self._has_float_ids and _NUMBER.fullmatch(item_id):
            self._has_float_ids = item_id.endswith(".0")
            self._first_number = self._first_number or item_id

    def _leave_out(self, row: ProductRow) -> None:
        parsed, position = self._parsed, self._position(row)
        # If only one variant of a row is skipped, the others may be imported, so the
        # row is not listed as left out.
        if row.variant is None:
            remark = parsed.remark(position, None, row.skip_reason)
            parsed.left_out.add(position, remark)
        for note in dict.fromkeys(row.notes):
            parsed.add_note(note, position, _label(row))

    def _convert(self, row: ProductRow) -> None:
        parsed = self._parsed
        item_row = self._completer.complete(row)
        if item_row is None:
            if row.text("add_stock"):
                row.notes.append(_NOT_ADDED)
            if not row.error:
                self._leave_out(row)
            return
        if self._has_float_ids and _NUMBER.fullmatch(item_row.id):
            item_row.id = item_row.id.removesuffix(".0")
        if self._header.is_own_export and _SMALL_RATE.fullmatch(
            rate := row.text("tax").replace(",", ".")
        ):
            parsed.small_rates[str(self._position(row))] = rate.ljust(4, "0")
            if is_exported_rate(row.text("digest"), rate):
                row.texts["tax"] += "%"
        # A malformed row still reserves its id, so that correcting it later changes no
        # other row's id.
        item, units = (None, None) if row.error else self._item(item_row)
        if item and item.price == 0 and self._context.options.omit_zero_prices:
            row.skip_reason, row.notes = "its price is 0", [_FREE_OMITTED]
            self._leave_out(row)
            return
        parsed.item_rows += 1
        if parsed.item_rows > CATALOGUE_ITEMS_MAX:
            raise UnreadableFile(TOO_MANY_ITEMS)
        if item is None and not _is_usable_id(item_row.id):
            parsed.has_unknown_ids = True
            return
        if row.row in self._hidden_rows:
            row.notes.append(_HIDDEN)
        if row.row in self._struck_rows:
            row.notes.append(_STRUCK)
        reading = None
        if item is not None:
            item, reading = self._option_reader.read(item_row, item)
        parsed.has_option_readings |= reading is not None
        # The table of items knows a row by its position in the whole file.
        row.row = position = self._position(row)
        first = parsed.table.add(item_row, item, reading)
        may_list = first is None and self._header.source == "WooCommerce"
        if may_list and (choices := read_choices(item_row, self._header)):
            parsed.choices[str(position)] = choices
        if first is not None and (copy := self._find_copy(item_row, item, first)):
            parsed.table.invalidate(position)
            note, original = copy
            parsed.add_note(note if units is None else _ADDED_UP, original)
            self._add_units(original, units)
        elif first is not None and not self._renames_repeats:
            self._reject_repeat(item_row.id, item, position, first)
        elif item is not None:
            self._add_units(position, units)
            parsed.has_tax |= bool(item.tax_class or item.tax)
            if item.shipping_class and len(parsed.shipping_classes) < _CLASSES_KEPT:
                parsed.shipping_classes.add(item.shipping_class)
            parsed.lost_addresses.record_if_lost(item_row, item.handle, self._header)
            if item_row.has_only_additions:
                parsed.only_additions[str(position)] = True
            if (guess := self._prices.amounts.guessed_decimal) and guess[0] is row:
                parsed.guessed_decimals[str(position)] = guess[1]
            digest = row.text("digest")
            edits = find_edits(digest, item, self._header) if digest else None
            if edits is not None:
                parsed.edits[str(position)] = edits
                if exporter := find_exporter(digest):
                    parsed.exporters[str(position)] = exporter
                warn_of_empty_cells(digest, row, item)
            elif self._header.is_own_export:
                parsed.has_rows_without_digest = True
            for note in dict.fromkeys(row.notes):
                parsed.add_note(note, position, item_row.id)

    def _add_units(self, position: int, units: int | None) -> None:
        """Count units that the item at a position gets, if there are any."""
        if units is None:
            return
        parsed, key = self._parsed, str(position)
        total = (parsed.additions.get(key) or 0) + units
        parsed.additions[key] = min(max(total, -STOCK_MAX), STOCK_MAX)
        parsed.has_additions = True
        parsed.has_column_of_additions |= "add_stock" in self._header.positions

    def _find_copy(
        self, item_row: ItemRow, item: StagedItem | None, first: int
    ) -> tuple[Note, int] | None:
        """Check whether a row of a price list is only a copy of an earlier row.

        If it is, return a note for the report and the position of that earlier row.

        :param first: the position of the first row with the same id.
        """
        if item is None or self._header.source is not None:
            return None
        table, row = self._parsed.table, item_row.row
        if row.own_id and row.text("add_stock") and not self._renames_repeats:
            return _COPY, first  # Whatever else a delivery says, its units add up.
        original, token, ignored_hash = table.item_at(first)
        minor = {name: getattr(original, name, None) for name in self._minor_fields}
        if (
            original is not None
            and token == item_row.token
            and original == msgspec.structs.replace(item, **minor)
        ):
            if ignored_hash == row.ignored_hash:
                return _COPY, first
            if row.own_id:
                return _INEXACT_COPY, first
        if (twin := table.earlier_copy(row.row, is_exact=True)) is not None:
            return _COPY, twin
        twin = (
            first if original == item else table.earlier_copy(row.row, is_exact=False)
        )
        if twin is not None and self._context.options.merge_repeats:
            return _COPY, twin
        if twin is not None and item.price is not None:
            row.notes.append(_MERGEABLE)
        return None

    def _reject_repeat(
        self, item_id: str, item: StagedItem | None, position: int, first: int
    ) -> None:
        """Reject a row that has the id of the row at the position ``first``."""
        parsed = self._parsed
        parsed.table.invalidate(position)
        # Either of the two rows may be the wrong one. So if the user chose to skip
        # invalid rows, both are skipped.
        if item is not None:
            reason = f"{item_id} is already used in {parsed.place(first)}"
            if self._context.options.skip_bad_rows:
                reason += ", so both rows are skipped"
            parsed.add_error(position, "item", reason)
            parsed.has_repeated_ids = True
            if first < parsed.position(self._index, 0):
                parsed.add_note(_REPEATED_SHEET, first)
                parsed.contradicted[self._index].add(parsed.sheet_index(first))
                if not self._context.options.skip_bad_rows:
                    return  # Further sheets are compared with the first row too.
        parsed.table.invalidate(first)

    def _item(self, item_row: ItemRow) -> tuple[StagedItem | None, int | None]:
        """Return a row's item and the units that it adds, or else record its error."""
        units = None
        try:
            if broken := next((each for each in item_row.parents if each.error), None):
                raise InvalidCell("", f"its product's row {broken.row} cannot be read")
            if not (item_row.id or item_row.name):
                raise InvalidCell("", "it has no SKU and no name")
            if not item_row.id and self._header.is_own_export:
                raise InvalidCell("item", "every row of an export needs an id (SKU)")
            if not item_row.id:
                raise InvalidCell(
                    "name",
                    f"{quoted(item_row.name)} has no letters or digits to make an id"
                    " from; give the row a SKU or another name",
                )
            self._check_optional_stock(item_row.row)
            units = take_addition(item_row, self._context, has_counts=self._has_counts)
            price, former_price, sale, terms = self._prices.convert(item_row)
            fields = read_fields(item_row, self._context)
        except InvalidCell as error:
            if self._drop_optional_cell(item_row.row, error):
                return self._item(item_row)
            if units is not None and self._header.source is None:
                # A delivery gives an existing item only its units.
                return StagedItem(item_row.id, item_row.name or None), units
            position = self._position(item_row.row)
            self._parsed.add_error(position, error.role or None, str(error))
            return None, None
        if terms:
            self._parsed.dated_terms[str(self._position(item_row.row))] = terms
        has_option = item_row.label or fields.get("options")
        if self._has_guessed_groups and item_row.group and not has_option:
            item_row.row.notes.append(_GROUP_WITHOUT_OPTION)
        item = StagedItem(
            price=price, compare_at_price=former_price, scheduled_sale=sale, **fields
        )
        return item, units

    def _check_optional_stock(self, row: ProductRow) -> None:
        """Reject a cell under a title such as "In stock", unless it is a quantity.

        A "yes" would make the stock unlimited, and a 1 for yes would replace it.
        """
        if "stock" not in self._header.optional or not (cell := row.text("stock")):
            return
        if not (self._has_quantities and _DIGIT.search(cell)):
            reason = f"{quoted(cell)} may not be a quantity"
            raise InvalidCell(
                "stock", f"{reason}; to import it, choose the column as the stock"
            )

    def _drop_optional_cell(self, row: ProductRow, error: InvalidCell) -> bool:
        """Drop an invalid cell with a warning; return False if it is not optional."""
        role = COLUMN_OF.get(error.role, error.role)
        if role not in self._header.optional or role not in row.texts:
            return False
        if role == "available_from":
            return False  # Without its time, the item would sell early.
        del row.texts[role]
        text = f"Invalid cells in {quoted(self._header.title_of(role))} were left out"
        if role == "preorder_date":
            text += ", so items without a pre-order date are sold as in stock"
        note = Note(f"{text} (for example, {error})", is_warning=True)
        row.notes.append(self._invalid_cell_notes.setdefault(role, note))
        return True


def _find_minor_fields(header: Header) -> set[str]:
    """Return the fields in which two rows may differ, and still be the same product."""
    fields: set[str] = {"category", *(FIELD_OF[role] for role in header.optional)}
    if "stock" in fields:
        fields.add("track_stock")
    if "more_pictures" in fields:
        fields.add("pictures")
    return fields.intersection(StagedItem.__struct_fields__)


def _label(row: ProductRow) -> str:
    """Return the text by which the report refers to a row that produced no item."""
    name = row.full_name or row.text("sku")
    variant = "" if row.variant is None else f" - {row.text('option')}"
    return shorten(name + variant, ITEM_ID_CHARACTERS_MAX)


def _is_usable_id(item_id: str) -> bool:
    return is_valid(item_id, ItemId) and not SCIENTIFIC_ID.fullmatch(item_id)
