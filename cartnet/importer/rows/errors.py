"""The errors that reject a whole file, or one of its rows."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.limits import CATALOGUE_ITEMS_MAX

if TYPE_CHECKING:
    from cartnet.importer.fields.preview import Preview

TOO_MANY_ITEMS: Final = f"the catalogue can hold at most {CATALOGUE_ITEMS_MAX} items"


class UnreadableFile(Exception):
    """The file cannot be read as a catalogue. The message explains why to the user.

    :ivar preview: the file's first rows, if they were asked for and could be read.
    """

    preview: Preview | None = None


class InvalidCell(ValueError):
    """A cell has an invalid value. The message explains why to the user.

    :ivar role: the role of the cell's column, or the name of the item's field.
    """

    def __init__(self, role: str, reason: str) -> None:
        super().__init__(reason)
        self.role = role
