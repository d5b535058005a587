"""Checks that stock is conserved (guarantee S7), in steps of bounded size.

For every item that has ever existed, ``initial_stock + operator_changes - stock`` must
equal its allocated units minus its restocked units. The check keeps no total for each
item. Instead, it multiplies both sides by a hash of the item's id (its weight), and
compares the sums over all items.

A pass over all items, called a sweep, reads them one page per check. A small catalogue
is one page, so each check covers all of it. The equation holds for an item's stored row
both before and after an import is merged into it, so the check can ignore imports.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import blake2b
from typing import Final

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view

LEDGER_STEP_ROWS: Final = 10_000
"""The most rows of each table that one step of the stock check reads."""

LEDGER_STEPS_MAX: Final = 20
"""The most steps that one stock check takes to catch up. Normally it takes one."""

LEDGER_REBUILD_SECONDS: Final = 60.0
"""The interval at which the stock check rereads all sales, not just the new ones."""

_TAKEN: Final = "SELECT item, SUM(quantity) FROM"
_RETURNED: Final = "SELECT item, -SUM(quantity) FROM"
_SALES: Final = {
    "taking_lines": [f"{_TAKEN} taking_lines r"],
    "swap_lines": [f"{_TAKEN} swap_lines r"],
    # No swap follows a restock, so a restock's joined rows never change.
    "returns": [
        f"{_RETURNED} returns r JOIN taking_lines USING (group_id, order_index)",
        f"{_RETURNED} returns r JOIN swap_lines USING (group_id, order_index)",
    ],
    "partial_return_lines": [f"{_RETURNED} partial_return_lines r"],
    "exchange_restock_lines": [f"{_RETURNED} exchange_restock_lines r"],
}
"""The tables that record sales, swaps and restocks, which only ever grow. Each has
queries for the units that its rows ``r`` add to an item's sales.
"""


class Balance(msgspec.Struct, frozen=True):
    """The result of the stock check's latest complete sweep (pass over all items).

    :ivar conserved: Whether every item's stock matches its sales. Null until the first
        sweep is complete.
    :ivar items: The number of items checked, including removed ones.
    :ivar revision: The inventory's revision at the end of the sweep.
    """

    conserved: bool | None = None
    items: int = 0
    revision: int = 0


@dataclass(frozen=True)
class Sweep:
    """The progress of one pass over the items.

    :ivar after: The id of the last item that has been read.
    :ivar gone: The units that have left stock, summed over the items read so far. Each
        item's units are multiplied by its weight (a hash of its id). Later sales of
        those items are added without reading their stock again, and the next sweep
        verifies them.
    """

    after: str = ""
    items: int = 0
    gone: int = 0
    has_negative_stock: bool = False


@dataclass(frozen=True)
class StockLedger:
    """Running totals for checking that each item's stock matches its sales.

    :ivar last_rows: The last row that has been read from each table in ``_SALES``.
    :ivar sold: The allocated units minus the restocked units, summed over all items.
        Each item's units are multiplied by its weight (a hash of its id).
    :ivar is_behind: Whether there are sales that have not been read.
    :ivar sweeps: The number of complete passes over all items.
    """

    balance: Balance = field(default_factory=Balance)
    last_rows: Mapping[str, int] = field(default_factory=dict)
    sold: int = 0
    is_behind: bool = False
    sweep: Sweep = Sweep()
    sweeps: int = 0


Step = partial[StockLedger]
"""A query that runs one step of the stock check, and returns the updated ledger."""


class StockAuditor:
    """Checks that stock is conserved, and keeps its running totals between checks.

    Installing a snapshot changes the SQLite row ids by which it tracks its progress, so
    the auditor must be discarded then.
    """

    def __init__(self) -> None:
        self._ledger = StockLedger()
        self._rebuilt_at = 0.0

    async def check(
        self, read: Callable[[Step], Awaitable[StockLedger]], now: float
    ) -> Balance:
        """Continue the stock check, and return the result of its last full pass.

        :param read: Runs a step against one consistent state of the tables.
        """
        ledger = self._ledger
        if not ledger.sweeps:
            self._rebuilt_at = now
        elif not ledger.sweep.after and now - self._rebuilt_at > LEDGER_REBUILD_SECONDS:
            self._ledger, self._rebuilt_at = StockLedger(ledger.balance), now
        for _ in range(LEDGER_STEPS_MAX):
            before = self._ledger
            ledger = await read(partial(advance, ledger=before))
            if self._ledger is before:
                self._ledger = ledger
            if not ledger.is_behind and ledger.balance.conserved is not None:
                break
        return ledger.balance


def advance(tables: Tables, ledger: StockLedger) -> StockLedger:
    """Take one step of the stock check.

    The step reads the next sales. Once it has read all sales, it also reads the next
    page of items.
    """
    ledger = _read_sales(tables.cursor, ledger)
    if ledger.is_behind:
        return ledger
    sweep = _read_items(tables.cursor, ledger.sweep)
    if sweep.items - ledger.sweep.items == LEDGER_STEP_ROWS:
        return replace(ledger, sweep=sweep)
    conserved = sweep.gone == ledger.sold and not sweep.has_negative_stock
    balance = Balance(conserved, sweep.items, view.revision(tables))
    return replace(ledger, balance=balance, sweep=Sweep(), sweeps=ledger.sweeps + 1)


def _read_sales(cursor: Cursor, ledger: StockLedger) -> StockLedger:
    sold, gone = ledger.sold, ledger.sweep.gone
    last_rows, is_behind = {}, False
    for table, queries in _SALES.items():
        cursor.execute(f"SELECT COALESCE(MAX(rowid), 0) FROM {table}")  # noqa: S608 (the table name is a constant)
        start, end = ledger.last_rows.get(table, 0), cursor.fetchone()[0]
        last_rows[table] = min(end, start + LEDGER_STEP_ROWS)
        is_behind |= last_rows[table] < end
        for query in queries:
            cursor.execute(
                f"{query} WHERE r.rowid > ? AND r.rowid <= ? GROUP BY item",
                (start, last_rows[table]),
            )
            for item, units in cursor.fetchall():
                weighted = _weight(item) * units
                sold += weighted
                if item <= ledger.sweep.after:
                    gone += weighted
    sweep = replace(ledger.sweep, gone=gone)
    return replace(
        ledger, last_rows=last_rows, sold=sold, is_behind=is_behind, sweep=sweep
    )


def _read_items(cursor: Cursor, sweep: Sweep) -> Sweep:
    cursor.execute(
        "SELECT COUNT(*), MAX(item)"
        " FROM (SELECT item FROM items WHERE item > ? ORDER BY item LIMIT ?)",
        (sweep.after, LEDGER_STEP_ROWS),
    )
    count, last = cursor.fetchone()
    cursor.execute(
        "SELECT item, stock, initial_stock + operator_changes - stock AS gone"
        " FROM items WHERE item > ? AND item <= ? AND (gone <> 0 OR stock < 0)",
        (sweep.after, last),
    )
    rows = cursor.fetchall()
    return Sweep(
        last or sweep.after,
        sweep.items + count,
        sweep.gone + sum(_weight(item) * gone for item, _, gone in rows),
        sweep.has_negative_stock or any(stock < 0 for _, stock, _ in rows),
    )


def _weight(item: str) -> int:
    """Return the hash by which an item's units are multiplied in the sums.

    Each item has its own weight, so that errors in two items do not cancel out.
    """
    return int.from_bytes(blake2b(item.encode(), digest_size=8).digest())
