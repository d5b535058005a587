"""Recognises a price matrix, such as one with a price for each width and height."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.columns.titles import filled_cells, is_number
from cartnet.importer.rows.sheets import Row

_COLUMNS_MIN: Final = 4
_ROWS_MIN: Final = 2


def explain_matrix(top: Sequence[tuple[int, Row]]) -> str | None:
    """Return an explanation for the user if a sheet's first rows are a price matrix."""
    rows = [(number, cells) for number, row in top if (cells := filled_cells(row))]
    for index, (number, cells) in enumerate(rows):
        sizes = [at for at in cells if is_number(cells[at])][:_COLUMNS_MIN]
        if len(sizes) < _COLUMNS_MIN:
            continue
        values = (parse_number(cells[at]).value for at in sizes)
        below = [each for _, each in rows[index + 1 : index + 1 + _ROWS_MIN]]
        if len(below) < _ROWS_MIN or any(a >= b for a, b in pairwise(values)):
            return None
        for each in below:
            labels = [cell for at, cell in each.items() if at < sizes[0]]
            if len(labels) != 1 or not all(is_number(each.get(at, "")) for at in sizes):
                return None
            if min(cells) < sizes[0] and not is_number(labels[0]):
                # The rows start with names, so they are products with several prices
                # each, and not a matrix.
                return None
        return (
            f"seems to be a price matrix, with sizes or quantities across row {number}"
            f" and a price in each cell below. To import it, make row {number} the"
            " header row, choose the column of the names, and choose each column of"
            " prices as the price of a variant, as in name=A,price=B+C+D"
        )
    return None
