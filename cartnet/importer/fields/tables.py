"""Finds the header of each sheet of a file, and chooses the sheets to import.

By default, every visible sheet with a recognised header is read. If some of them have
prices or stock, only those are read.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import IO, Final

from cartnet.base.limits import IMPORT_HEADER_ROWS_MAX
from cartnet.importer.fields.columns.column_names import is_known_title
from cartnet.importer.fields.columns.header_rows import HeaderFinder
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.titles import filled_cells
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.fields.feeds import read_feed
from cartnet.importer.fields.notices import abbreviate
from cartnet.importer.rows.corrections import Corrector
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import IMPORT_ROWS_MAX, Row, Sheet, read_sheets
from cartnet.importer.rows.text import quoted

_ROWS_BELOW_HEADER: Final = 30
"""The number of extra rows that are read for the preview.

They follow the last row that could be the header.
"""

_COLUMNS_NAMED: Final = 30
_DIGIT: Final = re.compile(r"\d")


@dataclass(frozen=True)
class Table:
    """A sheet with its header.

    :ivar options: the import's options, with this sheet's rows and columns.
    :ivar top: the sheet's first rows, each with its number.
    :ivar is_recognised: whether the header row was found by its known column titles,
        rather than guessed.
    :ivar error: the reason why ``top`` ends early, if it does.
    """

    sheet: Sheet
    header: Header
    options: ImportOptions
    top: Sequence[tuple[int, Row]]
    is_recognised: bool
    error: UnreadableFile | None
    corrector: Corrector

    def rows(self) -> Iterator[tuple[int, Row]]:
        """Yield the rows below the header, with the user's corrections."""
        rows = self.corrector.apply(self.sheet.rows(), self.header.row)
        return (each for each in rows if each[0] > self.header.row)

    @property
    def preamble(self) -> list[tuple[int, Row]]:
        """The rows above the header."""
        return [each for each in self.top if each[0] < self.header.row]

    @property
    def may_list_products(self) -> bool:
        """Whether one of the first rows has several filled cells and has a digit."""
        rows = (filled_cells(row).values() for _, row in self.top)
        return any(
            len(cells) > 1 and any(_DIGIT.search(str(cell)) for cell in cells)
            for cells in rows
        )


def find_tables(
    file: IO[bytes], options: ImportOptions, currency: str | None
) -> list[Table]:
    """Return each sheet of a file with its header.

    :param currency: the shop's ISO 4217 code, which selects among price columns.
    :raises UnreadableFile: if the file is not a table.
    """
    sheets = read_sheets(
        file,
        options.encoding,
        code_page=options.code_page,
        is_title=is_known_title,
        is_omitted=options.omits_row,
        read_xml=read_feed,
    )
    return [_find_table(sheet, options, currency) for sheet in sheets]


def _find_table(sheet: Sheet, options: ImportOptions, currency: str | None) -> Table:
    """Read a sheet's first rows, and find its header or else the likeliest one."""
    for choice in options.sheets:
        if _is_named(sheet, choice.name):
            options = replace(
                options,
                header_row=choice.header_row,
                columns=choice.columns,
                omit_rows=choice.omit_rows,
            )
    corrector = Corrector(
        each
        for each in options.corrections
        if each.sheet is None or _is_named(sheet, each.sheet)
    )
    chosen = None if sheet.is_xml else options.header_row
    count = max(IMPORT_HEADER_ROWS_MAX, chosen or 0) + _ROWS_BELOW_HEADER
    top: list[tuple[int, Row]] = []
    error = None
    try:
        top.extend(islice(sheet.rows(), count))
    except UnreadableFile as raised:
        error = raised
    # Until the header is known, any of these rows may be the header.
    candidates = list(corrector.apply(top, header_row=IMPORT_ROWS_MAX))
    finder = HeaderFinder(sheet, candidates, options.columns, currency)
    known = finder.recognise() if chosen is None else None
    number = chosen if known is None else known
    header = finder.header(finder.guess() if number is None else number)
    may_have_weights = options.weights or header.source is None
    if may_have_weights and "weight_grams" not in options.columns:
        header = header.with_weights(needs_unit=options.weights is None)
    top = list(corrector.apply(top, header.row))
    return Table(sheet, header, options, top, known is not None, error, corrector)


def choose_tables(tables: Sequence[Table], options: ImportOptions) -> list[Table]:
    """Return the tables to import, without checking that they can be read."""
    if options.sheets:
        return [
            table
            for table in tables
            if any(_is_named(table.sheet, each.name) for each in options.sheets)
        ]
    visible = [table for table in tables if not table.sheet.is_hidden]
    usable = [
        table
        for table in visible
        if table.header.is_usable and not table.header.unmatched
    ]
    usable = [table for table in usable if table.is_recognised] or usable
    # If some sheets have prices or stock, the sheets that have neither do not list
    # products.
    with_amounts = [
        table
        for table in usable
        if table.header.source
        or table.header.positions.keys() & {"price", "stock", "add_stock"}
    ]
    likeliest = sorted(
        visible,
        key=lambda table: (not table.is_recognised, not table.may_list_products),
    )
    return with_amounts or usable or likeliest[:1]


def check_tables(
    tables: Sequence[Table], chosen: Sequence[Table], options: ImportOptions
) -> None:
    """Check that the chosen tables can be read.

    :raises UnreadableFile: if they cannot.
    """
    names = [quoted(each.sheet.name) for each in tables if each.sheet.name is not None]
    for choice in options.sheets:
        if not any(_is_named(table.sheet, choice.name) for table in tables):
            raise UnreadableFile(
                f"there is no sheet {quoted(choice.name)} with any content; "
                + (
                    f"the sheets are: {', '.join(names)}"
                    if names
                    else "it is no workbook"
                )
            )
    if not tables:
        raise UnreadableFile("the file is empty")
    if not chosen:
        raise UnreadableFile(
            f"only hidden sheets have any content: {abbreviate(names, len(names))};"
            " choose the ones to import"
        )
    for table in chosen:
        if problem := table.error or _header_problem(table):
            place = f"sheet {quoted(table.sheet.name)}: " if len(tables) > 1 else ""
            raise UnreadableFile(f"{place}{problem}")


def _header_problem(table: Table) -> str | None:
    header = table.header
    if header.unmatched:
        return f"there is no column {quoted(header.unmatched[0])}; {_columns(table)}"
    if header.is_usable:
        return None
    missing = " or ".join(header.missing_fields) or "further"
    return (
        f"no {missing} column was found; {_columns(table)}. Say which column has"
        " which field, as in name=B,price=D"
    )


def _columns(table: Table) -> str:
    """List a table's columns by their titles, or else by the cells of its first row."""
    number, cells = next(
        (
            (number, filled_cells(row))
            for number, row in table.top
            if number >= table.header.row and filled_cells(row)
        ),
        (0, {}),
    )
    if not cells:
        return f"there is nothing in or below row {max(table.header.row, 1)}"
    shown = [f"{column_letters(at)} {quoted(cell)}" for at, cell in cells.items()]
    more = ", ..." if len(shown) > _COLUMNS_NAMED else ""
    listed = ", ".join(shown[:_COLUMNS_NAMED]) + more
    return f"the file's columns are, in row {number}: {listed}"


def _is_named(sheet: Sheet, name: str) -> bool:
    """Return whether a sheet is called ``name``, ignoring case as spreadsheets do."""
    return sheet.name is not None and sheet.name.casefold() == name.casefold()
