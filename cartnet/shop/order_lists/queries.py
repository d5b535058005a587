"""Counts a shard's matching orders, and lists their sort keys.

An order was modified in a period if any of its events lies in that period. It therefore
never leaves a list that a client is paging through.
"""

# ruff: noqa: S608 (the SQL is made of constants)

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.replication.objects import group
from cartnet.shop.orders import search
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.statuses import status_sql

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.order_lists.calls import OrderKeysArgs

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


class OrderKeys(msgspec.Struct, frozen=True):
    """Some sort keys of a shard's orders. A key is a value and the order's number.

    :ivar total: The count of all matching orders.
    :ivar skipped: The count of those up to the key ``after``.
    """

    total: int
    skipped: int
    keys: list[tuple[int, int]]


def list_keys(tables: Tables, args: OrderKeysArgs) -> OrderKeys:
    """Count the matching orders, and return the requested sort keys."""
    where, values = _condition(args, group.version(tables))
    counted = walked = "orders WHERE"
    since, until = args.modified_since, args.modified_until
    if (since, until) != (None, None) or args.sort == "modified_at":
        values = [since or 0, INDEX_MAX if until is None else until, *values]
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
    keys = select(
        f"SELECT {args.sort}, number FROM {source} {where}"
        f" ORDER BY {args.sort}{plus} {direction}, number {direction} LIMIT ?",
        min(args.count, left),
    )
    return OrderKeys(total, total - left, keys[args.stride - 1 :: args.stride])


def _condition(args: OrderKeysArgs, version: int) -> tuple[str, list[Any]]:
    criteria = msgspec.convert(args, search.OrderFilter, from_attributes=True)
    conditions, values = search.sql_conditions(criteria, version)
    # Only placed orders have numbers, and the index of numbers alone can count them.
    conditions[conditions.index("placed_at IS NOT NULL")] = "number IS NOT NULL"
    for test, listed in (
        (f"{status_sql(version)} IN", args.statuses),
        ("number NOT IN", args.exclude),
    ):
        if listed:
            conditions.append(f"{test} ({', '.join('?' * len(listed))})")
            values += listed
    return " AND ".join(conditions), values
