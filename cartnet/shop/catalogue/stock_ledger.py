"""Checks that stock is conserved (guarantee S7).

For every item that has ever existed, ``initial_stock + operator_changes - stock`` must
equal its allocated units minus its restocked units. The check is incremental: it reads
only the allocations, restocks and items that are new since the previous check.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.tables import Tables

_SALES: Final = {
    "taking_lines": "SELECT item, SUM(quantity) FROM taking_lines r",
    "returns": "SELECT item, -SUM(quantity) FROM returns r"
    " JOIN taking_lines USING (group_id, order_index)",
    "partial_return_lines": "SELECT item, -SUM(quantity) FROM partial_return_lines r",
}
"""The tables that record sales and restocks, which only ever grow. Each has a query for
the units that its rows ``r`` add to an item's sales.
"""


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

    :ivar last_rows: The last row that has been read from each table in ``_SALES``.
    :ivar gone: The units of each item that have left the stock; -1 if its stock is
        negative.
    :ivar sold: The allocated minus the restocked units of each item.
    :ivar wrong: The items for which ``gone`` and ``sold`` differ.
    """

    revision: int = 0
    last_rows: Mapping[str, int] = field(default_factory=dict)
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
    last_rows = {table: _last_row(cursor, table) for table in _SALES}
    if not changed and last_rows == before.last_rows:
        return before
    newly_sold: Counter[str] = Counter()
    for table, query in _SALES.items():
        cursor.execute(
            f"{query} WHERE r.rowid > ? AND r.rowid <= ? GROUP BY item ORDER BY item",
            (before.last_rows.get(table, 0), last_rows[table]),
        )
        newly_sold.update(dict(cursor.fetchall()))
    gone = {**before.gone, **{item: missing for item, missing, _ in changed}}
    sold = Counter(before.sold)
    sold.update(newly_sold)
    to_check = {item for item, *_ in changed} | newly_sold.keys() | before.wrong
    wrong = {item for item in to_check if gone.get(item, 0) != sold[item]}
    return StockLedger(
        changed[-1][2] if changed else before.revision,
        last_rows,
        gone,
        sold,
        frozenset(wrong),
    )


def _last_row(cursor: Cursor, table: str) -> int:
    cursor.execute(f"SELECT COALESCE(MAX(rowid), 0) FROM {table}")  # noqa: S608 (the table name is a constant)
    last: int = cursor.fetchone()[0]
    return last
