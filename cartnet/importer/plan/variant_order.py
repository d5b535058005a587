"""Keeps the variants of new products in the order of the file's rows."""

from __future__ import annotations

from itertools import groupby
from operator import itemgetter
from typing import TYPE_CHECKING, Final

from cartnet.shop.search.text import option_key

if TYPE_CHECKING:
    from sqlite3 import Connection

_VARIANTS: Final = (
    "SELECT product, rowid, label FROM changes WHERE product != ''"
    " AND product NOT IN old_groups ORDER BY product, row, place"
)
_SET_POSITION: Final = (
    "UPDATE changes SET item ="
    " CAST(json_set(CAST(item AS TEXT), '$.variant_position', ?) AS BLOB)"
    " WHERE rowid = ?"
)


def number_variants(scratch: Connection) -> bool:
    """Add positions to a comparison's table of changes. Return whether any were added.

    A product gets none if one of its rows has no label there, or if the shop would sort
    it in the same way. Nor does one in alphabetical order, such as L, M, S, because
    nobody has chosen that order.
    """
    has_positions = False
    for _, rows in groupby(scratch.execute(_VARIANTS), itemgetter(0)):
        labels = {rowid: label for _, rowid, label in rows}
        listed = list(labels.values())
        if not all(listed) or listed == sorted(listed, key=str.casefold):
            continue
        if listed != sorted(listed, key=option_key):
            scratch.executemany(_SET_POSITION, enumerate(labels, 1))
            has_positions = True
    return has_positions
