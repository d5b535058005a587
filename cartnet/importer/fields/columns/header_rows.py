"""Finds the row of a sheet that holds the titles of its columns."""

from collections import Counter
from collections.abc import Mapping, Sequence

from cartnet.base.limits import IMPORT_HEADER_ROWS_MAX
from cartnet.importer.fields.columns.column_names import Field
from cartnet.importer.fields.columns.headers import Header, parse_header
from cartnet.importer.fields.columns.known_platforms import PRODUCT_FEED
from cartnet.importer.fields.columns.titles import filled_cells, is_number
from cartnet.importer.rows.sheets import Row, Sheet


class HeaderFinder:
    """Finds the header among the first rows of a sheet.

    :param top: the sheet's first rows, each with its row number.
    :param column_map: the columns that the user has chosen for some fields.
    :param currency: the shop's ISO 4217 code, which selects among price columns.
    """

    def __init__(
        self,
        sheet: Sheet,
        top: Sequence[tuple[int, Row]],
        column_map: Mapping[Field, str],
        currency: str | None,
    ) -> None:
        self._sheet = sheet
        self._top = top
        filled = [each for each in top if filled_cells(each[1])]
        self._candidates = filled[:IMPORT_HEADER_ROWS_MAX]
        self._column_map = column_map
        self._currency = currency

    def recognise(self) -> int | None:
        """Return the number of the row with the most known titles, if it has enough."""
        best: Header | None = None
        for number, row in self._candidates:
            if best is not None and (best.source is not None or _is_product(best, row)):
                break
            # A column that the user chose by its letter exists in every row, so it does
            # not help to find the header.
            header = self._parse(number, width=None)
            most_columns = len(best.positions) if best else 0
            if header.is_usable and len(header.positions) > most_columns:
                best = header
        return best.row if best else None

    def guess(self) -> int:
        """Guess the number of the header row, or return 0 if there seems to be none.

        The guess is the row with the most text cells above the first row of data.
        """
        rows = [
            (number, cells, {at for at, cell in cells.items() if is_number(cell)})
            for number, row in self._candidates
            if len(cells := filled_cells(row)) > 1
        ]
        lengths = Counter(len(cells) for _, cells, numbers in rows if numbers)
        usual_length = max(lengths, key=lambda each: (lengths[each], each), default=0)
        columns = Counter(at for _, _, numbers in rows for at in numbers)
        numeric = {at for at in columns if 2 * columns[at] > max(columns.values())}
        best, most_cells = 0, (usual_length - 1) // 2
        for number, cells, numbers in rows:
            # One number does not make a row of data: a line of the supplier's address
            # may have a number too.
            if numbers & numeric and len(cells) >= min(usual_length, 3):
                break
            if not numbers and len(cells) > most_cells:
                best, most_cells = number, len(cells)
        return best

    def header(self, number: int) -> Header:
        """Parse row ``number`` as the header. Pass 0 if the sheet has no header."""
        return self._parse(number, max((len(row) for _, row in self._top), default=0))

    def _parse(self, number: int, width: int | None) -> Header:
        blank = [""] * (width or 0)
        row = next((cells for at, cells in self._top if at == number), blank)
        below = next(
            (cells for at, cells in self._top if at > number and any(cells)), ()
        )
        return parse_header(
            number,
            row,
            below,
            self._column_map,
            self._currency,
            width=width,
            platform=PRODUCT_FEED if self._sheet.is_xml else None,
            is_workbook=self._sheet.name is not None,
        )


def _is_product(header: Header, row: Row) -> bool:
    """Return whether a row has a name and a price, which makes it a product's row."""
    if header.missing_fields:
        return False
    cells = filled_cells(row)
    name, price = (cells.get(header.positions[role][0]) for role in ("name", "price"))
    return name is not None and price is not None and is_number(price)
