"""Counts a shard's matching orders, and lists their sort keys.

An order was modified in a period if any of its events lies in that period. It therefore
never leaves a list that a client is paging through.
"""

# ruff: noqa: S608 (the SQL is made of constants)

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from typing import Any, Final

import msgspec

from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.search.conditions import sql_conditions
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.statuses import OPEN_ORDERS, status_sql
from cartnet.shop.orders.tables import ALL_ORDERS, Scope
lazy from cartnet.shop.order_lists.calls import OrderKeysArgs

Key = tuple[int, int]

Event = tuple[int, int, int]
"""An order event's number, its time, and the log index of its order."""

ORDERS_PER_READ: Final = 1024

_SORTED_MAX: Final = 2000
"""Matches are sorted if they are this few, or if a quarter of them are wanted.
Otherwise an index supplies their order.
"""

# Three ways to select the orders of a period. Each starts from a different index.
_EVENTS: Final = "SELECT order_index FROM order_events WHERE at >= ? AND at < ?"
_BY_EVENTS: Final = f"orders WHERE log_index IN ({_EVENTS}) AND"
_BY_ORDERS: Final = (
    f"orders WHERE ({_EVENTS} AND order_index = log_index LIMIT 1) IS NOT NULL AND"
)
_BY_LAST_EVENTS: Final = """(
  SELECT order_index AS modified, at AS modified_at FROM order_events AS e
  WHERE at >= ? AND number = (
    SELECT MAX(number + 0) FROM order_events
    WHERE order_index = e.order_index AND at < ?)
) AS latest CROSS JOIN orders WHERE log_index = modified AND"""

_MODIFIED_AT: Final = """(
  SELECT at FROM order_events WHERE order_index = orders.log_index
  AND at + 0 >= ? AND at + 0 < ? ORDER BY number + 0 DESC LIMIT 1)"""


class OrderKeys(msgspec.Struct, frozen=True):
    """Some sort keys of a shard's orders. A key is a value and the order's number.

    :ivar total: The count of all matching orders.
    :ivar skipped: The count of those up to the key ``after``.
    """

    total: int
    skipped: int
    keys: list[Key]


def list_keys(tables: Tables, args: OrderKeysArgs) -> OrderKeys:
    """Count the matching orders, and return the requested sort keys."""
    if (among := _find_open_orders(tables, args)) is not None:
        found = read_keys(tables, args, among) if among else {}
        return slice_keys(sorted(found.values()), args)
    where, values = _condition(tables, args)
    counted = walked = "orders WHERE"
    if period := _period(args):
        values = [*period, *values]
        counted, walked = _BY_EVENTS, _BY_ORDERS

    def select(sql: str, *more: int) -> list[Any]:
        tables.cursor.execute(sql, [*values, *more])
        return tables.cursor.fetchall()

    total = left = select(f"SELECT COUNT(*) FROM {counted} {where}")[0][0]
    if args.sort == "modified_at":
        counted = walked = _BY_LAST_EVENTS
    direction, follows = ("DESC", "<") if args.descending else ("ASC", ">")
    if args.after is not None:
        where += f" AND ({args.sort}, number) {follows} (?, ?)"
        values += args.after
        left = select(f"SELECT COUNT(*) FROM {counted} {where}")[0][0]
    is_walked = total > max(_SORTED_MAX, 4 * args.count)
    # Adding 0 keeps the database from walking a whole index in search of a few orders.
    source, plus = (walked, "") if is_walked else (counted, " + 0")
    if is_walked and args.sort == "placed_at":
        # SQLite 3.54 would otherwise read the index of numbers, and sort every order.
        where = where.replace("number IS NOT NULL", "number + 0 IS NOT NULL")
    keys = select(
        f"SELECT {args.sort}, number FROM {source} {where}"
        f" ORDER BY {args.sort}{plus} {direction}, number {direction} LIMIT ?",
        min(args.count, left),
    )
    return OrderKeys(total, total - left, keys[args.stride - 1 :: args.stride])


def _find_open_orders(tables: Tables, args: OrderKeysArgs) -> list[int] | None:
    """Return the log indexes of the orders that may have the requested open statuses.

    Return None if finished orders can match too, if there are too many open orders to
    sort, or if another filter leaves fewer orders to examine.
    """
    only_open = args.statuses and all(each in OPEN_ORDERS for each in args.statuses)
    if not only_open or args.numbers:
        return None
    sources = sorted({sql for each in args.statuses for sql in OPEN_ORDERS[each]})
    tables.cursor.execute(f"{' UNION ALL '.join(sources)} LIMIT ?", (_SORTED_MAX + 1,))
    indexes = [index for (index,) in tables.cursor.fetchall()]
    if len(indexes) > _SORTED_MAX:
        return None
    if since := max(args.since or 0, args.modified_since or 0):
        tables.cursor.execute(
            "SELECT at FROM order_events WHERE at >= ? ORDER BY at LIMIT 1 OFFSET ?",
            (since, len(indexes)),
        )
        if not tables.cursor.fetchall():
            return None
    return indexes


def slice_keys(keys: Sequence[Key], args: OrderKeysArgs) -> OrderKeys:
    """Return the requested part of all matching orders' keys, which must be sorted."""
    skipped = 0
    ranks = range(len(keys))[:: -1 if args.descending else 1]
    if args.after is not None and args.descending:
        skipped = len(keys) - bisect_left(keys, args.after)
    elif args.after is not None:
        skipped = bisect_right(keys, args.after)
    wanted = ranks[skipped + args.stride - 1 : skipped + args.count : args.stride]
    return OrderKeys(len(keys), skipped, [keys[rank] for rank in wanted])


def read_keys(
    tables: Tables, args: OrderKeysArgs, among: Sequence[int]
) -> dict[int, Key]:
    """Return the keys of the matching orders among some, by their log indexes."""
    indexes = padded(among)
    scope = Scope(f"IN ({', '.join('?' * len(indexes))})", indexes)
    return _select_keys(tables, args, scope)


def scan_keys(
    tables: Tables, args: OrderKeysArgs, after: int
) -> tuple[dict[int, Key], int, bool]:
    """Return the keys of the matching orders among the next few after a log index.

    :return: Also the last log index that was examined, and whether more may follow.
    """
    tables.cursor.execute(
        "SELECT MAX(log_index), COUNT(*) FROM (SELECT log_index FROM orders"
        " WHERE log_index > ? ORDER BY log_index LIMIT ?) AS slice",
        (after, ORDERS_PER_READ),
    )
    last, count = tables.cursor.fetchall()[0]
    bounds = [after + 1, last or after]
    keys = _select_keys(tables, args, Scope("BETWEEN ? AND ?", bounds))
    return keys, bounds[1], count == ORDERS_PER_READ


def _select_keys(tables: Tables, args: OrderKeysArgs, scope: Scope) -> dict[int, Key]:
    where, values = _condition(tables, args, scope)
    period = _period(args)
    # CASE keeps the database from using any index but that of the scope.
    tables.cursor.execute(
        f"SELECT log_index, number, placed_at, {_MODIFIED_AT if period else 0}"
        f" FROM orders WHERE {scope.condition()} AND CASE WHEN {where} THEN 1 END = 1",
        [*period, *scope.bounds, *values],
    )
    column = ("number", "placed_at", "modified_at").index(args.sort) + 1
    rows = tables.cursor.fetchall()
    return {row[0]: (row[column], row[1]) for row in rows if row[3] is not None}


def read_events(
    tables: Tables, settled_at: int, first: int | None
) -> tuple[int, set[Event]]:
    """Return the number of the last event before a time, and the recent events.

    :param first: The number that the previous call returned. The events start there.
    """
    tables.cursor.execute(
        "SELECT number FROM order_events WHERE at < ? ORDER BY at DESC LIMIT 1",
        (settled_at,),
    )
    (settled,) = tables.cursor.fetchone() or (0,)
    first = settled if first is None else first
    tables.cursor.execute(
        "SELECT number, at, order_index FROM order_events WHERE number >= ?", (first,)
    )
    return max(settled, first), set(tables.cursor.fetchall())


def _period(args: OrderKeysArgs) -> tuple[int, ...]:
    """Return the bounds of the time of modification, unless that does not matter."""
    since, until = args.modified_since, args.modified_until
    if (since, until) == (None, None) and args.sort != "modified_at":
        return ()
    return since or 0, INDEX_MAX if until is None else until


def _condition(
    tables: Tables, args: OrderKeysArgs, scope: Scope = ALL_ORDERS
) -> tuple[str, list[Any]]:
    criteria = msgspec.convert(args, OrderFilter, from_attributes=True)
    conditions, values = sql_conditions(tables, criteria)
    # Only placed orders have numbers, and the index of numbers alone can count them.
    conditions[conditions.index("placed_at IS NOT NULL")] = "number IS NOT NULL"
    status = status_sql(tables, scope) if args.statuses else ""
    for test, listed in (
        (f"{status} IN", args.statuses),
        ("number NOT IN", args.exclude),
    ):
        if listed:
            conditions.append(f"{test} ({', '.join('?' * len(listed))})")
            values += listed
    return " AND ".join(conditions), values
