"""The facts about a whole file and the shop that the conversion of a row depends on."""

from dataclasses import dataclass, field
from datetime import date
from typing import Literal

from cartnet.base.currencies import Currency
from cartnet.importer.fields.cells.money import ParsedNumber, PriceReading, parse_number
from cartnet.importer.fields.columns.column_names import Field
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.rows.code_pages import WESTERN
from cartnet.importer.rows.corrections import Correction
from cartnet.importer.rows.sheets import Cell

WeightUnit = Literal["g", "kg", "oz", "lb"]

SignedStock = Literal["add", "set"]

RowRanges = tuple[tuple[int, int], ...]
"""The first and the last number of each range of rows."""


@dataclass(frozen=True)
class SheetChoice:
    """A sheet to import, with its own header row, column mapping and rows to omit."""

    name: str
    header_row: int | None = None
    columns: dict[Field, str] = field(default_factory=dict)
    omit_rows: RowRanges = ()


@dataclass(frozen=True)
class ImportOptions:
    """The user's options for reading a file.

    :ivar columns: the title or the letters of the column to use for each field. An
        empty title skips the field.
    :ivar stock: the default stock for new items that have none in the file.
    :ivar prices: the meaning of ambiguous prices.
    :ivar inferred_prices: that meaning, if the shop's prices have decided it.
    :ivar timezone: the shop's time zone, for the dates of sales.
    :ivar weights: the unit of the weights, if the file does not name one.
    :ivar skip_bad_rows: whether to import the other rows if some have errors.
    :ivar sheets: the sheets to import. If empty, all recognised sheets are imported.
    :ivar header_row: the number of the row with the titles, or 0 if there is none.
    :ivar encoding: the name of the codec for a text file.
    :ivar code_page: the codec of the shop's region, for text that is not Unicode.
    :ivar heading_categories: whether a heading is the category of the rows below it.
    :ivar heading_names: whether a heading is put before the names below it.
    :ivar keep_repeats: whether rows that share a SKU get ids of their own.
    :ivar merge_repeats: whether rows that give the same item are imported once, even
        if they differ in their heading or in an ignored column.
    :ivar omit_rows: the rows to leave out.
    :ivar omit_hidden_rows: whether to leave out the rows that a workbook hides.
    :ivar omit_zero_prices: whether to leave out the rows whose price is 0. With
        False, such prices are imported. With None, they create no item and replace no
        higher price, but the rows' other cells apply.
    :ivar all_cells: whether to import even the unedited cells of an export for editing,
        and the cells of any other export that may be outdated.
    :ivar ignore_tax: whether to ignore the file's tax rates and classes.
    :ivar update_options: whether products that are already in the shop get the
        options and variants that new ones would.
    :ivar signed_stock: whether a stock such as +12 is added or set. With None, the
        import asks, unless the item is new.
    :ivar create_products: whether a delivery's unknown items become hidden products.
    :ivar add_again: the report's value for adding a recent delivery once more, or 0.
    :ivar same_delivery: the report's id of the recent delivery that the file repeats
        or corrects, if any.
    :ivar content_from_options: whether an option such as 250 g becomes the net content
        of an item that has none.
    :ivar corrections: the user's replacements for the text of certain cells.
    :ivar preview: whether the report or the error is to show the file's first rows.
    """

    columns: dict[Field, str] = field(default_factory=dict)
    stock: int | None = None
    prices: PriceReading | None = None
    weights: WeightUnit | None = None
    skip_bad_rows: bool = False
    sheets: tuple[SheetChoice, ...] = ()
    header_row: int | None = None
    encoding: str | None = None
    heading_categories: bool = False
    heading_names: bool = False
    keep_repeats: bool = False
    merge_repeats: bool = False
    omit_rows: RowRanges = ()
    omit_hidden_rows: bool = False
    omit_zero_prices: bool | None = None
    corrections: tuple[Correction, ...] = ()
    preview: bool = False
    all_cells: bool = False
    ignore_tax: bool = False
    update_options: bool = False
    signed_stock: SignedStock | None = None
    create_products: bool = False
    add_again: int = 0
    same_delivery: str = ""
    content_from_options: bool = False
    inferred_prices: PriceReading | None = None
    timezone: str = "UTC"
    code_page: str = WESTERN

    def omits_row(self, number: int) -> bool:
        return any(first <= number <= last for first, last in self.omit_rows)

    @property
    def uses_headings(self) -> bool:
        return self.heading_categories or self.heading_names


@dataclass(frozen=True)
class Context:
    """The facts about the file and the shop that are needed to convert a row.

    :ivar today: the date that decides which sales are running.
    :ivar decimal_points: the decimal separators that the file's prices have.
    :ivar used_fallbacks: the columns that have stood in for an empty cell of another.
    """

    header: Header
    options: ImportOptions
    currency: Currency
    today: date
    decimal_points: set[str] = field(default_factory=set)
    used_fallbacks: set[int] = field(default_factory=set)

    def parse_number(self, cell: Cell, decimals: int) -> ParsedNumber:
        """Parse a number, using the file's prices to tell what a separator means.

        In an export whose prices look like 8.59, the cell 1.250 means 1.25 and not
        1250.

        :raises ValueError: if the cell is not a number.
        """
        number = parse_number(cell, decimals)
        if self.header.is_platform_export and {number.thousands} == self.decimal_points:
            return parse_number(cell, decimals=3)
        return number
