"""Writes and reads a cell that names all the orders in a parcel, such as ``12+13``."""

import re
from collections.abc import Iterable
from typing import Final

from cartnet.base.limits import ADDITIONS_MAX

_SEPARATOR: Final = "+"

_NAME: Final = re.compile(r"#?[0-9]+|[\w-]+-[0-9]+")
"""Matches an order's number or id.

Other cells have a plus too. A spreadsheet turns another sales channel's long number
into ``3.02457E+11``, which must not ship order 11.
"""


def join_names(names: Iterable[str]) -> str:
    return _SEPARATOR.join(names)


def split_names(cell: str) -> list[str]:
    """Return the orders that a cell names, or the whole cell if it is no such list."""
    names = [name.strip() for name in cell.split(_SEPARATOR)]
    is_list = len(names) <= 1 + ADDITIONS_MAX and all(map(_NAME.fullmatch, names))
    return names if is_list else [cell]
