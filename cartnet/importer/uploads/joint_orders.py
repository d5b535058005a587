"""Writes and reads a cell that names all the orders in a parcel, such as ``12+13``."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.limits import ADDITIONS_MAX

if TYPE_CHECKING:
    from collections.abc import Iterable

_SEPARATOR: Final = "+"


def join_names(names: Iterable[str]) -> str:
    return _SEPARATOR.join(names)


def split_names(cell: str) -> list[str]:
    """Return the orders that a cell names, or the whole cell if it is no such list."""
    names = [name.strip() for name in cell.split(_SEPARATOR)]
    return names if all(names) and len(names) <= 1 + ADDITIONS_MAX else [cell]
