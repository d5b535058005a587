"""Adds up the money that a shard has received and paid back, and the units it has sold.

It follows the order events, because money counts on the day on which it changed hands.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import msgspec

from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.orders.events import FIRST_EVENT_KINDS
from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.tables import (
    IS_TEST_ORDER,
    IS_TEST_PAYMENT,
    OrderRow,
)
from cartnet.shop.overview.results import BestSeller, MethodSubtotal, TakingsPart
from cartnet.shop.overview.sold import counts_as_sold
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds.failures import NOT_OWED
from cartnet.shop.refunds.history import MOVED, credit_of
from cartnet.shop.refunds.tables import RefundRow

EVENTS_PER_PART: Final = 500
"""The most order events that one query adds up."""

LINES_PER_PART: Final = 2000
"""The number of order lines after which a part ends early, to limit its size."""

_IS_DUPLICATE: Final = f"""o.is_follow_up = 1 AND EXISTS (
    SELECT 1 FROM payments
    WHERE log_index = o.copied_from AND moves_to = o.log_index AND event < p.event)
  OR o.status = 'cancelled' AND (
    EXISTS (SELECT 1 FROM payments WHERE log_index = p.moves_to AND event < p.event)
    OR NOT EXISTS (SELECT 1 FROM orders WHERE log_index = p.moves_to) AND EXISTS (
      SELECT 1 FROM order_events WHERE order_index = o.log_index AND what = '{MOVED}'))
"""  # noqa: S608 (made of constants)
"""The condition for a payment that counts on another order.

A payment that an original and its successor share counts where it was recorded first.
A payment that staff have moved by hand counts on the order that they moved it to.
"""

_EVENTS: Final = f"""SELECT e.at, e.order_index, e.number, e.what,
  o.status, o.currency, o.decimals, o.breakdown, o.staff_entry, o.refunds,
  p.event, p.amount, p.provider,
  CASE WHEN {IS_TEST_ORDER} OR {IS_TEST_PAYMENT} THEN 1 ELSE 0 END,
  CASE WHEN {_IS_DUPLICATE} THEN 1 ELSE 0 END,
  CASE WHEN e.what IN {FIRST_EVENT_KINDS} THEN (
    SELECT COUNT(*) FROM order_lines WHERE log_index = e.order_index) ELSE 0 END,
  CASE WHEN o.refunds > 0 THEN (
    SELECT COUNT(*) FROM order_events WHERE order_index = e.order_index
    AND number <= e.number AND what NOT IN {FIRST_EVENT_KINDS}) END
FROM (SELECT at, order_index, number, what FROM order_events
  WHERE at >= ? AND (at > ? OR (order_index, number) > (?, ?))
  AND what NOT IN ('packed', 'shipped', 'tracked', 'noted')
  ORDER BY at, order_index, number LIMIT ?) AS e
JOIN orders AS o ON o.log_index = e.order_index
LEFT JOIN payments AS p ON p.log_index = e.order_index
ORDER BY e.at, e.order_index, e.number"""  # noqa: S608 (made of constants)


class _Event(NamedTuple):
    """An order event, with the present state of its order and payment.

    :ivar lines: The number of the order's lines in its first event, and otherwise 0.
    :ivar change: The event's position in the history of an order that has refunds.
    """

    at: int
    order: int
    number: int
    what: str
    status: str | None
    currency: str | None
    decimals: int | None
    breakdown: str | None
    staff_entry: str | None
    refunds: int
    payment_event: int | None
    amount: int
    provider: str | None
    is_test: int
    is_duplicate: int
    lines: int
    change: int | None


def sum_takings(tables: Tables, today: int, after: tuple[int, int, int]) -> TakingsPart:
    """Add up one batch of events. See ``SumTakingsArgs`` for the arguments."""
    tables.cursor.execute(_EVENTS, (after[0], *after, EVENTS_PER_PART))
    events, lines, end = [], 0, None
    for count, event in enumerate(map(_Event._make, tables.cursor.fetchall()), 1):
        events.append(event)
        lines += event.lines
        if count == EVENTS_PER_PART or lines >= LINES_PER_PART:
            end = event.at, event.order, event.number
            break
    refunds = defaultdict(list)
    marks, orders = _among([each.order for each in events if each.refunds])
    for refund in tables.select(RefundRow, f"order_index IN ({marks})", *orders):
        refunds[refund.order_index].append(refund)
    sales = [each.order for each in events if each.lines and _is_sale(each)]
    money = _sum_money(tables, events, refunds, today)
    return TakingsPart(tuple(money), _sum_units(tables, sales, refunds), end)


def _among(orders: Sequence[int]) -> tuple[str, list[int]]:
    """Return the placeholders and the values of an SQL ``IN`` list."""
    values = padded(orders or [0])
    return ", ".join("?" * len(values)), values


def _sum_money(
    tables: Tables,
    events: Sequence[_Event],
    refunds: Mapping[int, Sequence[RefundRow]],
    today: int,
) -> Iterator[MethodSubtotal]:
    groups = defaultdict(list)
    for event in events:
        if event.payment_event is None or event.is_test:
            continue
        amounts = _received(event), _paid_back(event, refunds.get(event.order, ()))
        if any(amounts):
            key = event.currency, event.decimals, _method(event), event.at >= today
            groups[key].append((event.order, *amounts))
    for (_, _, method, is_today), rows in groups.items():
        orders, received, refunded = zip(*rows, strict=True)
        sample = tables.get(OrderRow, orders[0])
        assert sample is not None, "placed orders are never deleted"
        currency = stored_currency(tables, sample)
        yield MethodSubtotal(*currency, method, is_today, sum(received), sum(refunded))


def _received(event: _Event) -> int:
    is_payment = event.number == event.payment_event
    return event.amount if is_payment and not event.is_duplicate else 0


def _paid_back(event: _Event, refunds: Sequence[RefundRow]) -> int:
    if not refunds:  # The refund of a whole payment usually has no row.
        return event.amount if event.what == "refunded" else 0
    return sum(
        refund.amount
        for refund in refunds
        if refund.failure != NOT_OWED
        and msgspec.json.decode(refund.history)[-1] == [event.change, "done"]
    )


def _method(event: _Event) -> str:
    paid_by = event.staff_entry and decode_entry(event.staff_entry).paid_by
    method = event.provider or paid_by or _chosen_method(event) or "other"
    if method == "stripe" and not event.provider:
        return "other"  # Staff recorded the payment, so Stripe does not have it.
    return "bank_transfer" if method == "transfer" else method


def _chosen_method(event: _Event) -> str | None:
    breakdown = decode_breakdown(event.breakdown)
    method = breakdown.payment_method if breakdown else None
    return method.id if method else None


def _is_sale(event: _Event) -> bool:
    return counts_as_sold(
        event.status or "placed",
        decode_entry(event.staff_entry) if event.staff_entry else None,
        has_payment=event.payment_event is not None,
        is_test=bool(event.is_test),
        has_payment_method=_chosen_method(event) is not None,
    )


def _sum_units(
    tables: Tables, orders: Sequence[int], refunds: Mapping[int, Sequence[RefundRow]]
) -> tuple[BestSeller, ...]:
    marks, values = _among(orders)
    tables.cursor.execute(
        "SELECT item, name, quantity FROM order_lines"  # noqa: S608
        f" WHERE log_index IN ({marks}) ORDER BY log_index, position",
        values,
    )
    names, units = {}, Counter[str]()
    for item, name, quantity in tables.cursor.fetchall():
        names[item] = name
        units[item] += quantity
    for order in orders:
        for refund in refunds.get(order, ()):
            units.subtract({ln.item: ln.quantity for ln in credit_of(refund).lines})
    return tuple([BestSeller(item, name, units[item]) for item, name in names.items()])
