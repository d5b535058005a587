"""The user's corrections of a file's cells, which are applied as the rows are read."""

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from cartnet.base.limits import IMPORT_COLUMNS_MAX
from cartnet.importer.rows.csv_rows import MalformedRow
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_position
from cartnet.importer.rows.sheets import Cell, Row
from cartnet.importer.rows.text import one_line, quoted

IMPORT_CORRECTIONS_MAX: Final = 100
"""The most corrections of cells that a user can give for one import."""

_CORRECTION: Final = re.compile(
    r"(?P<reference>(?:(?:'(?P<quoted_sheet>(?:[^']|'')+)'|(?P<sheet>[^'!=[]+))!)?"
    r"(?P<column>[A-Z]{1,3})(?:(?P<row>[1-9][0-9]{0,8})|\[(?P<old>.+?)\]))=(?P<new>.*)",
    re.DOTALL,
)


class CorrectedText(str):
    """The text of a cell that comes from the user, and not from the file."""

    __slots__ = ()


@dataclass(frozen=True)
class Correction:
    """A new text for one cell, or for all cells of a column that have a certain text.

    :ivar reference: the cells as the user named them, for messages.
    :ivar sheet: the sheet's name, or None for every sheet.
    :ivar column: the column's position, counting from 0.
    :ivar target: the row's number, or the normalised text to replace.
    """

    reference: str
    sheet: str | None
    column: int
    target: int | str
    text: str


def parse_corrections(texts: Sequence[str]) -> tuple[Correction, ...]:
    """Parse corrections such as ``C14=9.50``, ``Mugs!C14=9.50`` and ``F[few]=3``.

    :raises UnreadableFile: if one is invalid, or there are too many.
    """
    if len(texts) > IMPORT_CORRECTIONS_MAX:
        raise UnreadableFile(
            f"correct: expected at most {IMPORT_CORRECTIONS_MAX} corrections, not"
            f" {len(texts)}; correct the file itself instead"
        )
    return tuple(map(_parse_correction, filter(None, texts)))


def _parse_correction(text: str) -> Correction:
    found = _CORRECTION.fullmatch(text)
    column = column_position(found["column"]) if found else None
    if found is None or column is None or column >= IMPORT_COLUMNS_MAX:
        raise UnreadableFile(
            "correct: expected a cell and its new text, as in C14=9.50, or a column"
            f" with an old and a new text, as in F[few]=3, not {quoted(text)}"
        )
    sheet = (found["quoted_sheet"] or "").replace("''", "'") or found["sheet"]
    target = int(found["row"]) if found["row"] else _normalise(found["old"])
    return Correction(found["reference"], sheet, column, target, found["new"])


class Corrector:
    """Applies the corrections of one sheet.

    A correction of a single cell takes precedence over the replacement of a text.

    :ivar used: the corrections that have been applied so far.
    """

    def __init__(self, corrections: Iterable[Correction]) -> None:
        self.used: set[Correction] = set()
        self._by_column: dict[int, dict[int | str, Correction]] = defaultdict(dict)
        for each in corrections:
            self._by_column[each.column][each.target] = each

    def apply(
        self, rows: Iterable[tuple[int, Row]], header_row: int
    ) -> Iterable[tuple[int, Row]]:
        """Return the numbered rows with their cells corrected.

        Texts are replaced only below ``header_row``, because a title like "Available"
        may equal the cells of its column.
        """
        if not self._by_column:
            return rows
        return ((at, self._correct(at, row, header_row)) for at, row in rows)

    def _correct(self, number: int, row: Row, header_row: int) -> Row:
        if isinstance(row, MalformedRow):
            return row
        cells = list(row)
        for column, by_target in self._by_column.items():
            targets: list[int | str] = [number]
            if number > header_row and column < len(row):
                targets = [_normalise(row[column]), number]
            for correction in filter(None, map(by_target.get, targets)):
                cells += [""] * (column + 1 - len(cells))
                cells[column] = CorrectedText(correction.text)
                self.used.add(correction)
        return cells


def _normalise(cell: Cell) -> str:
    return one_line(str(cell)).casefold()
