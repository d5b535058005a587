"""A preview of a file's first rows, in which the user chooses the columns."""

from collections.abc import Sequence
from typing import Final, override

import msgspec

from cartnet.importer.fields.columns.column_names import FIELD_OF, FIELDS
from cartnet.importer.fields.columns.title_hints import rules_out_price
from cartnet.importer.fields.tables import Table
from cartnet.importer.rows.encodings import COMMON_ENCODING_NAMES
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Cell
from cartnet.importer.rows.text import one_line, shorten

_CELL_CHARACTERS_MAX: Final = 80
_CELLS_MAX: Final = 100_000
"""The most cells in the preview of all sheets together.

If the sheets have more, only their first columns are shown.
"""

_BLANK_COLUMNS_MAX: Final = 10
"""The most columns that a workbook's preview shows after its last filled column.

They are empty in the first rows, but may hold prices further down.
"""


class SheetPreview(msgspec.Struct, frozen=True):
    """The first rows of a sheet, or of a text file.

    :ivar name: the name of the sheet, or null if the file is no workbook.
    :ivar chosen: whether the sheet is selected for import, even if it is not ``usable``
        yet.
    :ivar usable: false if the user has to choose columns before it can be read.
    :ivar may_list_products: whether its first rows look like a list with numbers.
    :ivar first_row: the number of the first of ``rows``.
    :ivar rows: the text of each cell, which is shortened if it is long.
    :ivar header_row: the number of the row with the titles, or 0 if there is none.
    :ivar titles: the title of each column.
    :ivar fields: the field that each column sets, or ``currency``, or null.
    :ivar not_prices: the positions of the columns whose titles show that they hold no
        selling price.
    """

    name: str | None
    hidden: bool
    chosen: bool
    usable: bool
    may_list_products: bool
    first_row: int
    rows: list[list[str]]
    header_row: int
    titles: list[str]
    fields: list[str | None]
    not_prices: list[int]


class Preview(msgspec.Struct, frozen=True):
    """The beginning of a file, and the choices for reading it.

    :ivar encoding: the encoding that was used, or null for a workbook.
    :ivar encodings: the usual values of the parameter ``encoding``.
    :ivar fields: the fields that the parameter ``columns`` can name.
    """

    sheets: list[SheetPreview]
    encoding: str | None
    encodings: tuple[str, ...]
    fields: tuple[str, ...]


class UnreadableWithPreview(UnreadableFile):
    """The file cannot be used as it is, but the user can choose how to read it."""

    def __init__(self, message: str, preview: Preview) -> None:
        super().__init__(message, preview)  # Pickling needs both arguments.
        self.preview = preview

    @override
    def __str__(self) -> str:
        return str(self.args[0])


def build_preview(tables: Sequence[Table], chosen: Sequence[Table]) -> Preview:
    width_max = _CELLS_MAX // max(1, sum(len(table.top) for table in tables))
    sheets = [
        _sheet_preview(table, any(table is each for each in chosen), width_max)
        for table in tables
    ]
    encoding = tables[0].sheet.encoding if tables else None
    return Preview(sheets, encoding, COMMON_ENCODING_NAMES, FIELDS)


def _sheet_preview(table: Table, is_chosen: bool, width_max: int) -> SheetPreview:
    header = table.header
    rows = [[_text(cell) for cell in row[:width_max]] for _, row in table.top]
    fields: dict[int, str] = {}
    for role, positions in header.positions.items():
        for at in positions:
            fields.setdefault(at, role if role == "currency" else FIELD_OF[role])
    filled = (at for row in rows for at, text in enumerate(row) if text)
    width = 1 + max((*fields, *filled), default=-1)
    if header.is_workbook and rows:
        width = max(width, min(len(rows[0]), width + _BLANK_COLUMNS_MAX))
    width = min(width, width_max)
    titles = [*header.titles, *[""] * width]
    return SheetPreview(
        table.sheet.name,
        table.sheet.is_hidden,
        is_chosen,
        table.error is not None or (header.is_usable and not header.unmatched),
        table.may_list_products,
        table.top[0][0] if table.top else 1,
        [[*row, *[""] * width][:width] for row in rows],
        header.row,
        ["" if at in header.untitled else _text(titles[at]) for at in range(width)],
        [fields.get(at) for at in range(width)],
        [at for at in range(width) if rules_out_price(titles[at])],
    )


def _text(cell: Cell) -> str:
    text = cell[: 4 * _CELL_CHARACTERS_MAX] if isinstance(cell, str) else str(cell)
    return shorten(one_line(text), _CELL_CHARACTERS_MAX)
