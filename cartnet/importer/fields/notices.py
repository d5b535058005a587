"""The parts of the import report that are collected while a file is read."""

from bisect import insort
from collections.abc import Iterable
from itertools import islice
from operator import itemgetter
from typing import Final

import msgspec

from cartnet.base.limits import IMPORT_SHOWN_ITEMS_MAX
from cartnet.importer.rows.text import quoted

CHOOSE_OPTIONS: Final = (
    'If they are variants, choose each column in which they differ as "Size or colour".'
)
"""Advice in a notice, to which the terminal's report adds the option to use."""

_NAMES_SHOWN: Final = 5


class Column(msgspec.Struct, frozen=True):
    """A spreadsheet column that the import used.

    :ivar field: the item field that it sets, such as ``name``.
    :ivar title: its title in the file, such as ``Bezeichnung``.
    """

    field: str
    title: str


class Remark(msgspec.Struct, frozen=True, omit_defaults=True):
    """The reason why a row is invalid or was skipped.

    :ivar row: the row's number in the spreadsheet, counting from 1.
    :ivar column: the title of the column at fault, or null for the whole row.
    :ivar sheet: the name of the row's sheet, if several sheets were read.
    """

    row: int
    column: str | None
    reason: str
    sheet: str | None = None

    @property
    def place(self) -> str:
        """The row's location for use in a message, such as "row 5"."""
        sheet = "" if self.sheet is None else f" of sheet {quoted(self.sheet)}"
        return f"row {self.row}{sheet}"


class Notice(msgspec.Struct, frozen=True):
    """Something that the user should check before importing the file.

    :ivar options: if the file can be read in two ways, the import options that select
        the way that was not used.
    :ivar warning: whether it concerns prices or what is for sale, and may need action.
    :ivar confirm: true if the import page asks the user to confirm it.
    """

    text: str
    options: dict[str, str] = {}
    warning: bool = False
    confirm: bool | msgspec.UnsetType = msgspec.UNSET


class Sample[T]:
    """Counts the rows that have some property, and keeps a value for the first few."""

    def __init__(self, size: int = IMPORT_SHOWN_ITEMS_MAX) -> None:
        self.count = 0
        self._size = size
        self._kept: list[tuple[int, T]] = []

    @property
    def first(self) -> list[T]:
        return [value for _, value in self._kept]

    def has_room_for(self, row: int) -> bool:
        return len(self._kept) < self._size or row < self._kept[-1][0]

    def add(self, row: int, value: T) -> None:
        self.count += 1
        if self.has_room_for(row):
            insort(self._kept, (row, value), key=itemgetter(0))
            del self._kept[self._size :]

    def joined(self, other: Sample[T]) -> Sample[T]:
        both = Sample[T](self._size)
        for row, value in (*self._kept, *other._kept):
            both.add(row, value)
        both.count = self.count + other.count
        return both


def abbreviate(names: Iterable[str], count: int, limit: int = _NAMES_SHOWN) -> str:
    """Join the first ``limit`` of ``count`` names, and say how many more there are."""
    shown = list(islice(names, limit))
    more = f" and {count - len(shown)} more" if count > len(shown) else ""
    return f"{', '.join(shown)}{more}"
