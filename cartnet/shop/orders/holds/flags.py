"""The flags by which a shard knows which of its orders have an open withdrawal.

A flag covers its order, and that order's successors and exchanges at any depth.
"""

from collections.abc import Iterator, Sequence
from typing import Final, Literal

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.tables import IS_UNSHIPPED, OrderRow

Withdrawal = Literal["unverified", "verified", "manual"]
"""The strongest open statement of withdrawal that names an order.

It is ``manual`` if it is verified, and the setting ``withdrawal_holds`` is on.
"""

_ORDERS: Final = f"SELECT log_index, {IS_UNSHIPPED} FROM orders"  # noqa: S608 (a constant)
_MANUALLY_FLAGGED: Final = f"""{_ORDERS} WHERE log_index IN (
  SELECT log_index FROM order_marks WHERE withdrawal = 'manual')"""  # noqa: S608 (a constant)
_FOLLOW_UPS: Final = f"{_ORDERS} WHERE copied_from IS NOT NULL AND is_follow_up = 1"


@stored("order_marks", "log_index")
class OrderFlagsRow(msgspec.Struct, frozen=True, gc=False):
    """An order's open withdrawal and announced holds. A row with neither is deleted.

    :ivar withdrawal: A :data:`Withdrawal`, or null.
    :ivar announced: The kinds of hold that have had the event ``held`` but not yet
        ``released``, separated by spaces.
    """

    log_index: int
    withdrawal: str | None = None
    announced: str = ""


def has_flags(tables: Tables) -> bool:
    """Return whether a shard's format version has the table of flags."""
    return old_rules.HOLD_LISTS.is_available(group.version(tables))


def find_withdrawals(tables: Tables, order: OrderRow) -> Iterator[tuple[str, str]]:
    """Yield the order id and the :data:`Withdrawal` of each flag over an order."""
    row = order if has_flags(tables) else None
    while row is not None:
        flag = tables.get(OrderFlagsRow, row.log_index)
        if flag is not None and flag.withdrawal is not None:
            yield row.order_id, flag.withdrawal
        if (link := link_of(row)) is None or not link.is_follow_up:
            return
        row = tables.get(OrderRow, link.original)


def find_flagged(tables: Tables, indexes: Sequence[int]) -> set[int]:
    """Return the flagged orders among some log indexes, and any between them."""
    tables.cursor.execute(
        "SELECT log_index FROM order_marks WHERE log_index BETWEEN ? AND ?",
        (min(indexes), max(indexes)),
    )
    return {index for (index,) in tables.cursor.fetchall()}


def find_withdrawn(tables: Tables) -> list[int]:
    """Return the log indexes of the unshipped orders that a ``manual`` flag covers."""
    if not has_flags(tables):
        return []
    covered: list[int] = []
    tables.cursor.execute(_MANUALLY_FLAGGED)
    while generation := tables.cursor.fetchall():
        covered += [index for index, is_unshipped in generation if is_unshipped]
        originals = ", ".join([str(index) for index, _ in generation])
        tables.cursor.execute(f"{_FOLLOW_UPS} AND copied_from IN ({originals})")
    return covered
