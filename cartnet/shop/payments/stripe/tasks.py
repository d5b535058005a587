"""Finds a shard's sessions, refunds and disputes that need a call to Stripe."""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.orders.payment_sessions import SESSION_GRACE_SECONDS
from cartnet.shop.orders.tables import OrderRow, PaymentRow, PaymentSessionRow
from cartnet.shop.payments.results import (
    DisputedOrder,
    DisputedOrders,
    StripeTask,
    StripeTasks,
)
from cartnet.shop.refunds import disputes, history
from cartnet.shop.refunds.failures import is_dispute
from cartnet.shop.refunds.tables import DisputeRow, RefundRow

type TaskRow = PaymentSessionRow | RefundRow | PaymentRow

TASKS_PER_PAGE: Final = 200

# Selects the open sessions that have expired, or whose order no longer holds its stock
# for a payment. The latter covers overdue, paid and cancelled orders.
_SESSIONS_TO_END: Final = """is_open = 1 AND log_index > ? AND (
    expires_at <= ? OR NOT EXISTS (
        SELECT 1 FROM holds
        WHERE holds.log_index = payment_sessions.log_index AND ends_at > ?
    )
) ORDER BY log_index LIMIT ?"""

# The first comparison lets the database use the index of open refunds.
_PENDING_REFUNDS: Final = """status <> 'done' AND status = 'pending' AND order_index > ?
ORDER BY order_index, refund LIMIT ?"""

# On PostgreSQL, release 0.7.0 cancelled orders without clearing `is_refunding`.
_REFUNDING: Final = """is_refunding = 1 AND log_index > ? AND EXISTS (
    SELECT 1 FROM orders WHERE orders.log_index = payments.log_index AND status IS NULL
) ORDER BY log_index LIMIT ?"""

_DISPUTES_TO_WATCH: Final = """status <> 'won' AND (status = 'open' OR EXISTS (
    SELECT 1 FROM orders WHERE log_index = order_index AND orders.status IS NULL
    AND (delivery IS NULL OR delivery = 'packed')
)) ORDER BY due_by IS NULL, due_by, order_index, dispute LIMIT ?"""


def list_tasks(tables: Tables, now: int, after: int) -> StripeTasks:
    """Return a page of the tasks for the orders whose log index exceeds ``after``.

    A session must end when its order's deadline has passed, or the order is no longer
    unpaid. A session whose payment is still clearing is listed even before that. A page
    may cut off some of its last order's refunds, which does no harm, because one task
    handles all the refunds of its order.
    """
    now = group.time_at(tables, now)
    sessions = tables.select(
        PaymentSessionRow,
        _SESSIONS_TO_END,
        after,
        group.to_wall_time(tables, now),
        now + SESSION_GRACE_SECONDS,
        TASKS_PER_PAGE,
    )
    refunds = tables.select(RefundRow, _PENDING_REFUNDS, after, TASKS_PER_PAGE)
    refunding = tables.select(PaymentRow, _REFUNDING, after, TASKS_PER_PAGE)
    rows: list[TaskRow] = [*sessions, *refunds, *refunding]
    page = sorted(rows, key=_order_index)[:TASKS_PER_PAGE]
    tables.load(OrderRow, sorted(set(map(_order_index, page))))
    tasks: list[StripeTask] = []
    held: list[StripeTask] = []
    for row in page:
        if (order := tables.get(OrderRow, _order_index(row))) is not None:
            is_held = _is_held(tables, order, row)
            (held if is_held else tasks).append(_to_task(order, row))
    is_full = len(page) == TASKS_PER_PAGE
    after_page = _order_index(page[-1]) if is_full else None
    return StripeTasks(tuple(tasks), after_page, tuple(held))


def _order_index(row: TaskRow) -> int:
    return row.order_index if isinstance(row, RefundRow) else row.log_index


def _is_held(tables: Tables, order: OrderRow, row: TaskRow) -> bool:
    """Return whether a refund has to wait for the end of a dispute."""
    if not isinstance(row, RefundRow) or not disputes.is_unpaid(row):
        return False
    known = disputes.rows_of(tables, row.order_index)
    if not known:
        return is_dispute(row.failure)
    return disputes.has_open(known) and disputes.holds_stripe_refunds(
        known, history.rows_of(tables, order), order.total or 0
    )


def _to_task(order: OrderRow, row: TaskRow) -> StripeTask:
    if isinstance(row, PaymentRow):
        return StripeTask(order.order_id, 0, row.reference, None, order.number)
    if isinstance(row, RefundRow):
        delay = row.failure or row.waiting_reason
        return StripeTask(
            order.order_id, row.refund, row.reference, delay, order.number
        )
    return StripeTask(
        order.order_id, None, row.session_id, None, order.number, bool(row.is_clearing)
    )


def list_disputed_orders(tables: Tables, _: NoArguments) -> DisputedOrders:
    """Return the orders whose disputes need the owner's attention."""
    rows = tables.select(DisputeRow, _DISPUTES_TO_WATCH, TASKS_PER_PAGE)
    tables.load(OrderRow, sorted({row.order_index for row in rows}))
    listed = [
        DisputedOrder(order.order_id, order.number, row.status, row.due_by)
        for row in rows
        if (order := tables.get(OrderRow, row.order_index)) is not None
    ]
    return DisputedOrders(tuple(listed))
