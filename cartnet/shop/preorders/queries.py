"""Finds a shard's orders that wait for pre-ordered goods."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

import msgspec

from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.payment_sessions import is_clearing
from cartnet.shop.orders.results import DELAYED, SWAPPED
from cartnet.shop.orders.tables import (
    HELD_NUMBER,
    PREORDER_HOLDER,
    OrderEventRow,
    OrderRow,
)
from cartnet.shop.preorders.delays import (
    announced_day,
    find_delays,
    is_mail_owed,
    is_reachable,
    last_mailed,
    needs_notice,
    promised_day,
    told_day,
)
from cartnet.shop.preorders.notices import OrderDates
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history
from cartnet.shop.refunds.tables import RefundRow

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
  UNION ALL SELECT order_index FROM refunds WHERE restock = 'pending')
UNION ALL SELECT order_index FROM order_swaps WHERE state = 'pending'"""


class WaitingOrder(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order that waits for one item.

    :ivar name: The customer's name.
    :ivar units: The ordered units of the item, less the refunded ones.
    :ivar preorder_date: The date that the customer was promised.
    :ivar announced_date: The date in the order's latest mail about a delay.
    :ivar agree_by: The last day on which the customer can agree to that delay, if
        silence is not consent. Staff must cancel the order otherwise.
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
    announced_date: str | None = None
    agree_by: str | None = None


class WaitingPart(msgspec.Struct, omit_defaults=True):
    """A part of a shard's waiting orders.

    :ivar unsettled: The log indexes of the orders whose checkout or restock of the
        requested item is in progress, or that are being swapped.
    :ivar next: The log index after which to continue, or null at the end.
    :ivar unreachable: The ids of the orders that are left out of ``orders`` because
        their customers cannot be told a new date.
    :ivar dates: For an announcement, the dates of each of ``orders``, by its id.
    """

    orders: list[WaitingOrder]
    unsettled: list[int]
    next: int | None = None
    unreachable: list[str] = []
    dates: dict[str, OrderDates] = {}


def waits_for_sql(item: str) -> str:
    """Return ``OrderRow.waits_for`` as SQL, given an SQL expression for the item."""
    # LIKE would ignore case, and would take an id's "%" and "_" for wildcards.
    holders = "('\n' || held_by || '\n')"
    return (
        f"REPLACE({holders}, '\n{PREORDER_HOLDER}' || {item} || '\n', '') <> {holders}"
    )


def find_unsettled(tables: Tables, item: str) -> list[int]:
    """Return the log indexes of the orders that are taking or restocking an item.

    Any order with a pending swap counts, because its new items are not in its lines.
    """
    tables.cursor.execute(_UNSETTLED, (item,))
    return [index for (index,) in tables.cursor.fetchall()]


def find_waiting(tables: Tables, item: str | None, after: int) -> WaitingPart:
    """Return the next orders that wait for ``item``, or for any item if it is None."""
    part = WaitingPart([], [])
    if item is not None:
        part.unsettled = find_unsettled(tables, item)
    rows = tables.select(OrderRow, _HELD, after, item, PREORDERS_PER_PAGE_MAX)
    histories = _Histories(tables, rows)
    for count, order in enumerate(rows, 1):
        part.orders += histories.describe(order, item)
        if max(count, len(part.orders)) >= PREORDERS_PER_PAGE_MAX:
            part.next = order.log_index
            break
    return part


def find_uninformed(tables: Tables, item: str, date: str, after: int) -> WaitingPart:
    """Return the next orders that wait for ``item``, and were not told ``date``."""
    part = WaitingPart([], find_unsettled(tables, item))
    rows = tables.select(OrderRow, _HELD, after, item, PREORDERS_PER_PAGE_MAX)
    histories = _Histories(tables, rows)
    for order in rows:
        delays = histories.delays[order.log_index]
        is_news = needs_notice(order, delays, item, date) or is_mail_owed(order, delays)
        if not (order.waits_for(item) and is_news):
            continue
        if not is_reachable(order):
            part.unreachable.append(order.order_id)
            continue
        part.orders += histories.describe(order, item)
        part.dates[order.order_id] = _find_dates(tables, order, delays)
    if len(rows) == PREORDERS_PER_PAGE_MAX:
        part.next = rows[-1].log_index
    return part


def _find_dates(
    tables: Tables, order: OrderRow, delays: list[OrderEventRow]
) -> OrderDates:
    announced = {each.item: each.preorder_date for each in delays}
    items = {
        line.item: announced.get(line.item) or line.preorder_date
        for line in order.lines
        if line.preorder_date and order.waits_for(line.item)
    }
    mailed = last_mailed(delays)
    return OrderDates(
        items,
        promised_day(order),
        told_day(order, delays),
        agree_by=mailed.agree_by if mailed else None,
        is_paying=_is_paying_by_card(tables, order),
    )


def _is_paying_by_card(tables: Tables, order: OrderRow) -> bool:
    """Return whether a customer has checked out, but not finished on Stripe's page."""
    if order.stage != "unpaid" or order.staff_entry:
        return False
    breakdown = decode_breakdown(order.breakdown)
    method = breakdown.payment_method if breakdown else None
    is_card = method is not None and method.id == "stripe"
    return is_card and not is_clearing(tables, order)


def find_page(tables: Tables, item: str, after: int) -> WaitingPart:
    """Return the orders that wait for ``item`` and follow the order number ``after``.

    If another page follows, the result has one order more than fits on a page.
    """
    condition = (
        f"held_by IS NOT NULL AND {HELD_NUMBER} > ? AND {waits_for_sql('?')}"
        f" ORDER BY {HELD_NUMBER} LIMIT ?"
    )
    rows = tables.select(OrderRow, condition, after, item, PREORDERS_PER_PAGE_MAX + 1)
    histories = _Histories(tables, rows)
    orders = [each for row in rows for each in histories.describe(row, item)]
    return WaitingPart(orders, unsettled=[])


class _Histories:
    """The refunds and the announced delays of some orders, read in few queries."""

    def __init__(self, tables: Tables, orders: list[OrderRow]) -> None:
        refunded = [order for order in orders if order.refunds]
        changed = [order for order in orders if order.changes]
        is_relevant = f"what IN ('{DELAYED}', '{SWAPPED}') AND {events.BY_ORDER}"
        relevant = _select_by_order(tables, OrderEventRow, is_relevant, changed)
        self._refunds = _select_by_order(tables, RefundRow, history.BY_ORDER, refunded)
        self.delays = {
            order.log_index: find_delays(tables, order, relevant[order.log_index])
            for order in orders
        }

    def describe(self, order: OrderRow, item: str | None) -> Iterator[WaitingOrder]:
        """Yield an entry for each awaited line, or only for that of ``item``."""
        contact = contacts.decode_stored(order.contact)
        refunds, delays = self._refunds[order.log_index], self.delays[order.log_index]
        left = history.refundable(order, refunds).units if refunds else {}
        mailed = last_mailed(delays)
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
                    announced_day(delays),
                    mailed.agree_by if mailed else None,
                )


def _select_by_order[R: (OrderEventRow, RefundRow)](
    tables: Tables, kind: type[R], of_one_order: str, orders: list[OrderRow]
) -> defaultdict[int, list[R]]:
    """Select the rows of several orders, given the SQL condition for those of one."""
    rows: defaultdict[int, list[R]] = defaultdict(list)
    if orders:
        indexes = padded([order.log_index for order in orders])
        condition = of_one_order.replace("= ?", f"IN ({', '.join('?' * len(indexes))})")
        for row in tables.select(kind, condition, *indexes):
            rows[row.order_index].append(row)
    return rows
