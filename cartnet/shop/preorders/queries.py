"""Finds a shard's orders that wait for pre-ordered goods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.shop.orders import contacts
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.refunds import history

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.replication.objects.tables import Tables

PREORDERS_PER_PAGE_MAX: Final = 200
"""The limit in `list_preorders` on each of orders, ordered items and due items."""

_HELD: Final = """held_by IS NOT NULL AND log_index > ? AND (
  SELECT COUNT(*) FROM order_lines l WHERE l.log_index = orders.log_index
  AND preorder_date IS NOT NULL AND item = COALESCE(?, item)
) > 0 ORDER BY log_index LIMIT ?"""

_UNSETTLED: Final = """
SELECT log_index FROM order_lines WHERE item = ? AND log_index IN (
  SELECT log_index FROM orders WHERE placed_at IS NULL
  UNION ALL SELECT log_index FROM holds WHERE ends_at = 0
  UNION ALL SELECT order_index FROM refunds WHERE restock = 'pending')"""


class WaitingOrder(msgspec.Struct, frozen=True):
    """An order that waits for one item.

    :ivar name: The customer's name.
    :ivar units: The ordered units of the item, less the refunded ones.
    :ivar preorder_date: The date that the customer was promised.
    """

    id: str
    number: int
    status: str
    name: str | None
    email: str | None
    item: str
    item_name: str | None
    units: int
    preorder_date: str | None


class WaitingPart(msgspec.Struct):
    """A part of a shard's waiting orders.

    :ivar unsettled: The log indexes of the orders whose checkout or restock of the
        requested item is in progress.
    :ivar next: The log index after which to continue, or null at the end.
    """

    orders: list[WaitingOrder]
    unsettled: list[int]
    next: int | None = None


def find_waiting(tables: Tables, item: str | None, after: int) -> WaitingPart:
    """Return the next orders that wait for ``item``, or for any item if it is None."""
    part = WaitingPart([], [])
    if not versions.PREORDERS.is_available(group.version(tables)):
        return part
    if item is not None:
        tables.cursor.execute(_UNSETTLED, (item,))
        part.unsettled = [index for (index,) in tables.cursor.fetchall()]
    rows = tables.select(OrderRow, _HELD, after, item, PREORDERS_PER_PAGE_MAX)
    for count, order in enumerate(rows, 1):
        part.orders += _describe(tables, order, item)
        if max(count, len(part.orders)) >= PREORDERS_PER_PAGE_MAX:
            part.next = order.log_index
            break
    return part


def _describe(
    tables: Tables, order: OrderRow, item: str | None
) -> Iterator[WaitingOrder]:
    contact = contacts.decode_stored(order.contact)
    refunds = history.rows_of(tables, order)
    left = history.refundable(order, refunds).units if refunds else {}
    for line in order.lines:
        if item in (None, line.item) and order.waits_for(line.item):
            yield WaitingOrder(
                order.order_id,
                order.number or 0,
                order.shown_status,
                contact.name,
                contact.email,
                line.item,
                line.name,
                left.get(line.item, line.quantity),
                line.preorder_date,
            )
