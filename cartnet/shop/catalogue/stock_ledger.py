"""Checks that stock is conserved (guarantee S7).

For every item that has ever existed, ``initial_stock + operator_changes - stock`` must
equal its units in all allocations that were not restocked. The check is incremental: it
reads only the allocations, restocks and items that are new since the previous check.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.tables import Tables


class Balance(msgspec.Struct, frozen=True):
    """The result of a stock conservation check.

    :ivar items: The number of items checked, including removed ones.
    :ivar revision: The inventory's revision at the time of the check.
    """

    conserved: bool
    items: int
    revision: int


@dataclass(frozen=True)
class StockLedger:
    """Running totals for checking that each item's stock matches its sales.

    The ledger remembers the last rows that it has read. Installing a snapshot renumbers
    the rows, so the ledger must be discarded then.

    :ivar gone: The units of each item that have left the stock; -1 if its stock is
        negative.
    :ivar sold: The units of each item in the allocation lines up to ``through_row``,
        minus those in the restocks up to ``through_return``.
    :ivar wrong: The items for which ``gone`` and ``sold`` differ.
    """

    revision: int = 0
    through_row: int = 0
    through_return: int = 0
    gone: Mapping[str, int] = field(default_factory=dict)
    sold: Mapping[str, int] = field(default_factory=dict)
    wrong: frozenset[str] = frozenset()

    @property
    def balance(self) -> Balance:
        return Balance(not self.wrong, len(self.gone), self.revision)


def update(tables: Tables, before: StockLedger) -> StockLedger:
    """Return an updated ledger: the given one, plus all changes since it was made."""
    cursor = tables.cursor
    cursor.execute(
        "SELECT item, CASE WHEN stock < 0 THEN -1"
        " ELSE initial_stock + operator_changes - stock END, revision"
        " FROM items WHERE revision > ? ORDER BY revision",
        (before.revision,),
    )
    changed = cursor.fetchall()
    last_row, last_return = (
        _last_row(cursor, table) for table in ("taking_lines", "returns")
    )
    if not changed and (last_row, last_return) == (
        before.through_row,
        before.through_return,
    ):
        return before
    cursor.execute(
        "SELECT item, SUM(quantity) FROM taking_lines WHERE rowid > ? AND rowid <= ?"
        " GROUP BY item ORDER BY item",
        (before.through_row, last_row),
    )
    gone = {**before.gone, **{item: missing for item, missing, _ in changed}}
    sold, newly_sold = dict(before.sold), dict(cursor.fetchall())
    cursor.execute(
        "SELECT l.item, SUM(l.quantity) FROM returns r JOIN taking_lines l"
        " ON l.group_id = r.group_id AND l.order_index = r.order_index"
        " WHERE r.rowid > ? AND r.rowid <= ? GROUP BY l.item ORDER BY l.item",
        (before.through_return, last_return),
    )
    for item, quantity in cursor.fetchall():
        newly_sold[item] = newly_sold.get(item, 0) - quantity
    for item, quantity in newly_sold.items():
        sold[item] = sold.get(item, 0) + quantity
    to_check = {item for item, *_ in changed} | newly_sold.keys() | before.wrong
    wrong = {item for item in to_check if gone.get(item, 0) != sold.get(item, 0)}
    return StockLedger(
        changed[-1][2] if changed else before.revision,
        last_row,
        last_return,
        gone,
        sold,
        frozenset(wrong),
    )


def _last_row(cursor: Cursor, table: str) -> int:
    cursor.execute(f"SELECT COALESCE(MAX(rowid), 0) FROM {table}")  # noqa: S608 (the table name is a constant)
    last: int = cursor.fetchone()[0]
    return last
