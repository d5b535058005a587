"""Reads cells as a spreadsheet shows them: merged over rows, and with their units."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from cartnet.importer.rows.corrections import CorrectedText
from cartnet.importer.rows.sheets import Cell, Row, Sheet
from cartnet.importer.rows.workbooks import MergedCells

_ERROR: Final = re.compile(r"#(N/?[ABDV]|DIV/0!|[^\d\s]+[!?]|##+)|(Err|Fehler):5\d\d")
_FORMAT_PART: Final = re.compile(
    r'"([^"]*)"|\\(.)|\[\$([^]-]*)[^]]*\]|\[[^]]*\]|[_*].|(?i:general|e[-+])|;.*|(.)'
)
"""Matches a part of a number format. Its groups hold the text that is displayed."""


def is_error(text: str) -> bool:
    """Return whether a cell shows a formula's error, such as ``#N/A`` or ``#REF!``."""
    return _ERROR.fullmatch(text) is not None


def shown_rows(
    sheet: Sheet, covered: Callable[[range], Sequence[int]] = lambda each: each[:1]
) -> Iterator[tuple[int, Row]]:
    """Yield a sheet's rows with their errors, units and merged cells.

    :param covered: see :func:`fill_merged_cells`.
    """
    formats = sheet.number_formats()

    def add_units(number: int, row: Row) -> Row:
        return [_with_unit(c, formats.get((number, at))) for at, c in enumerate(row)]

    rows = sheet.rows(with_errors=True)
    if formats:
        rows = ((number, add_units(number, row)) for number, row in rows)
    filled = fill_merged_cells(
        rows, sheet.merged_cells(), covered, lambda row: any(c != "" for c in row)
    )
    return ((number, cells) for number, _, cells in filled)


def fill_merged_cells(
    rows: Iterable[tuple[int, Row]],
    merged: MergedCells,
    covered: Callable[[range], Sequence[int]],
    is_record: Callable[[Row], bool],
) -> Iterator[tuple[int, Row, Row]]:
    """Yield each row's number, its own cells, and its cells with the merged values.

    :param covered: selects the columns of a merged cell that get its value.
    :param is_record: tells by its own cells whether a row takes values from above.
    """
    spanning: dict[int, tuple[Cell, int]] = {}
    for number, own_cells in rows:
        cells = own_cells
        if spanning and is_record(cells):
            cells = list(cells)
            for at, (value, last) in spanning.items():
                if number <= last and not isinstance(cells[at], CorrectedText):
                    cells[at] = value
        for columns, last in merged.get(number, ()):
            if columns.start >= len(cells):
                continue
            value = cells[columns.start]
            positions = [at for at in covered(columns) if at < len(cells)]
            if len(positions) > 1:
                cells = [value if at in positions else c for at, c in enumerate(cells)]
            if last > number:
                spanning |= dict.fromkeys(positions, (value, last))
        yield number, own_cells, cells


def _with_unit(cell: Cell, number_format: str | None) -> Cell:
    """Return a number as text, such as ``10%`` or ``5 €``, if its format has a unit."""
    if isinstance(cell, str) or not number_format:
        return cell
    parts = _FORMAT_PART.findall(number_format)
    if any(part[-1] == "%" for part in parts):  # In quotes, it does not scale.
        return f"{(cell * 100).normalize():f}%"
    unit = re.sub(r"[\d\s#?@.,'\u2019()/+-]", "", "".join(map("".join, parts)))
    return f"{cell:f} {unit}" if unit else cell
