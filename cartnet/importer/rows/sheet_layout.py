"""The layout of a sheet in a workbook: all that Calamine ignores."""

from array import array
from collections import defaultdict
from dataclasses import dataclass, field

NumberFormats = dict[tuple[int, int], str]
"""Maps a row's number and a column's position to a format such as ``0.00%``."""

CellRange = tuple[tuple[int, int], tuple[int, int]]
"""The row and the column of a range's first and last cell, all counting from 0."""


@dataclass(slots=True)
class ColumnLayout:
    """The styled cells of a column. It uses arrays, as a sheet may have millions.

    :ivar formats: the number format for each of ``formatted_rows``.
    """

    struck_rows: array[int] = field(default_factory=lambda: array("I"))
    formatted_rows: array[int] = field(default_factory=lambda: array("I"))
    formats: list[str] = field(default_factory=list)

    def add_format(self, row: int, code: str) -> None:
        self.formatted_rows.append(row)
        self.formats.append(code)


@dataclass
class SheetLayout:
    """The layout of a sheet. Its rows count from 1, and its columns from 0.

    :ivar is_known: whether the layout could be read. If not, it is empty.
    :ivar span: the numbers of rows and columns up to the last content, in .xlsx only.
    :ivar uncalculated: the row and the column of each formula that was saved without a
        result, in .xlsx only.
    :ivar merged: the merged cells, in .ods only.
    """

    is_known: bool = True
    hidden_rows: array[int] = field(default_factory=lambda: array("I"))
    columns: defaultdict[int, ColumnLayout] = field(
        default_factory=lambda: defaultdict(ColumnLayout)
    )
    span: tuple[int, int] = (0, 0)
    uncalculated: list[tuple[int, int]] = field(default_factory=list)
    merged: list[CellRange] = field(default_factory=list)
