"""The layout of a sheet in an .xlsx or .ods file: all that Calamine ignores."""

from __future__ import annotations

from array import array
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field

from cartnet.importer.rows.appearance import NumberFormats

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


@dataclass
class SheetLayout:
    """The layout of a sheet. Its rows count from 1, and its columns from 0.

    :ivar span: the numbers of rows and columns up to the last content, in .xlsx only.
    :ivar uncalculated: the row and the column of each formula that was saved without a
        result, in .xlsx only.
    :ivar merged: the merged cells, in .ods only.
    """

    hidden_rows: array[int] = field(default_factory=lambda: array("I"))
    columns: defaultdict[int, ColumnLayout] = field(
        default_factory=lambda: defaultdict(ColumnLayout)
    )
    span: tuple[int, int] = (0, 0)
    uncalculated: list[tuple[int, int]] = field(default_factory=list)
    merged: list[CellRange] = field(default_factory=list)

    def struck_rows(self, columns: Iterable[int]) -> frozenset[int]:
        """Return the rows with struck-out text in any of ``columns``."""
        return frozenset(row for at in columns for row in self.columns[at].struck_rows)

    def number_formats(self, having: str) -> NumberFormats:
        """Return the number formats that contain the text ``having``."""
        return {
            (row, at): code
            for at, column in self.columns.items()
            for row, code in zip(column.formatted_rows, column.formats, strict=True)
            if having in code
        }
