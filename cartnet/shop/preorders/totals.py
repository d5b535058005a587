"""Adds up a shard's waiting and unpacked units in SQL, without loading the orders."""

from typing import Final

import msgspec

from cartnet.replication.objects.tables import Tables
from cartnet.shop.preorders.queries import find_unsettled, waits_for_sql
from cartnet.shop.refunds.results import Credit

_ITEMS_AT_ONCE: Final = 500

# Each of these selects some orders `o` with their lines `l`. CROSS JOIN makes SQLite
# start with the table on its left, of which an index finds only the open orders.
_WAITING: Final = f"""orders o CROSS JOIN order_lines l WHERE held_by IS NOT NULL
  AND l.log_index = o.log_index AND {waits_for_sql("l.item")}"""

# "+ 0" keeps it from using the index of all orders by time.
_PLACED: Final = """orders o CROSS JOIN order_lines l
  WHERE delivery IS NULL AND status IS NULL AND placed_at + 0 IS NOT NULL
  AND l.log_index = o.log_index"""

_UNPAID: Final = """holds h CROSS JOIN orders o CROSS JOIN order_lines l
  WHERE o.log_index = h.log_index AND status = 'unpaid' AND delivery IS NULL
  AND l.log_index = o.log_index"""

_decode_credit = msgspec.json.Decoder(Credit).decode


class Total(msgspec.Struct):
    """The unrefunded units of an item in some orders.

    :ivar checksum: The sum of the orders' log indexes. It shows that the orders have
        changed even if their number and units have not.
    """

    item: str
    name: str | None
    units: int = 0
    orders: int = 0
    checksum: int = 0


class ShardTotals(msgspec.Struct):
    """A shard's totals for one item, or for a range of items.

    :ivar waiting: Totals of the waiting orders. One item can have several.
    :ivar unpacked: Totals of the requested item's orders that are neither cancelled,
        packed nor shipped. It is null without an item.
    :ivar unsettled: Whether a checkout or restock of that item is in progress.
    :ivar next: The item after which to continue, or null at the end.
    """

    waiting: list[Total]
    unpacked: list[Total] | None = None
    unsettled: bool = False
    next: str | None = None


def add_up(tables: Tables, item: str | None, after: str) -> ShardTotals:
    """Add up a shard's waiting pre-orders by item.

    :param item: The only item to count. Its unpacked orders are then added up too.
    :param after: Without ``item``, the result is a page of the items after this id.
    """
    if item is None:
        waiting = _sum_lines(tables, f"{_WAITING} AND l.item > ?", after)
        is_full = len(waiting) == _ITEMS_AT_ONCE
        return ShardTotals(waiting, next=waiting[-1].item if is_full else None)
    waiting, placed, unpaid = (
        _sum_lines(tables, f"{lines} AND l.item = ?", item)
        for lines in (_WAITING, _PLACED, _UNPAID)
    )
    return ShardTotals(waiting, placed + unpaid, bool(find_unsettled(tables, item)))


def _sum_lines(tables: Tables, lines: str, value: str) -> list[Total]:
    """Add up by item the SQL selection ``lines``, whose parameter is ``value``."""
    tables.cursor.execute(
        "SELECT l.item, MAX(l.name), SUM(l.quantity), COUNT(*), SUM(o.log_index)"  # noqa: S608 (made of constants)
        f" FROM {lines} GROUP BY l.item ORDER BY l.item LIMIT ?",
        (value, _ITEMS_AT_ONCE),
    )
    totals = {
        item: Total(item, name, *map(int, sums))
        for item, name, *sums in tables.cursor.fetchall()
    }
    # A refund's units are stored as JSON, which the engines read in different ways.
    tables.cursor.execute(
        "SELECT refunded.item, credit FROM"  # noqa: S608 (made of constants)
        f" (SELECT o.log_index, l.item FROM {lines} AND o.refunds > 0) refunded"
        " CROSS JOIN refunds WHERE order_index = refunded.log_index",
        (value,),
    )
    for item, credit in tables.cursor.fetchall():
        for line in _decode_credit(credit).lines:
            if line.item == item and item in totals:
                totals[item].units -= line.quantity
    return list(totals.values())
