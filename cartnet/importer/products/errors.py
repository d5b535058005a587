"""The errors for an invalid cell, and for a file with too many items."""

from typing import Final

from cartnet.base.limits import CATALOGUE_ITEMS_MAX

TOO_MANY_ITEMS: Final = f"the catalogue can hold at most {CATALOGUE_ITEMS_MAX} items"


class InvalidCell(ValueError):
    """A cell has an invalid value. The message explains why to the user.

    :ivar role: the role of the cell's column, or the name of the item's field.
    """

    def __init__(self, role: str, reason: str) -> None:
        super().__init__(reason)
        self.role = role
