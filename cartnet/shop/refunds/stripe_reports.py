"""Applies reports about Stripe's refunds to an order, in a shard's state machine.

Reports can repeat and arrive in any order. At Stripe, a refund goes from pending to
succeeded, and can fail in either state. A failure is final.

All money that Stripe has refunded is recorded as refunds with the status ``done`` and
Stripe's refund id, so staff are never told to pay it again. Since format version 8,
staff are also not told to pay a failed refund if the payment is disputed, or was only a
test.
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.events import record
from cartnet.shop.orders.fulfilment import cancel_refunded, plan_stripe_cancellation
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.refunds import disputes, history
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.refunds.amounts import split_credit
from cartnet.shop.refunds.commands import UpdateRefund
from cartnet.shop.refunds.dispute_reports import hold_due_refunds
from cartnet.shop.refunds.failures import (
    DISPUTE_LOST,
    DISPUTED,
    is_dispute,
    is_indeterminate,
)
from cartnet.shop.refunds.tables import RefundRow

_STATUS_BY_OUTCOME: Final = {"pending": "pending", "succeeded": "done", "failed": "due"}


def apply(
    tables: Tables, index: int, now: int, order: OrderRow, report: UpdateRefund
) -> None:
    """Record the state of one of Stripe's refunds."""
    if not refunds.is_paid_through_stripe(tables, order):
        return
    rows = history.rows_of(tables, order)
    known = [row for row in rows if row.reference and row.reference == report.reference]
    named = history.find(rows, report.refund)
    if known:
        if report.outcome != "pending":
            _update(tables, now, order, [r for r in known if not r.failure], report)
        else:
            _record_wait(tables, known, report)
    elif named is not None and _is_unsent(named) and named.amount == report.amount:
        if report.outcome == "pending" and report.reference is None:
            _record_delay(tables, named, report)
        else:
            _update(tables, now, order, [named], report)
    elif report.outcome == "succeeded" and order.changes < 2 * ORDER_CHANGES_MAX:
        _record_outside_refund(tables, index, now, order, report)


def _is_unsent(row: RefundRow) -> bool:
    return (
        row.status == "pending"
        and row.reference is None
        and not is_dispute(row.failure)
    )


def _record_delay(tables: Tables, row: RefundRow, report: UpdateRefund) -> None:
    """Store the error that delays an unsent refund.

    If Stripe answered an earlier request with a server error, that error is kept,
    because Stripe may still carry out the earlier request.
    """
    keeps_failures = old_rules.REFUND_FAILURES.is_available(group.version(tables))
    if keeps_failures and not is_indeterminate(row.failure):
        history.write(tables, replace(row, failure=report.failure))


def _record_wait(
    tables: Tables, rows: Sequence[RefundRow], report: UpdateRefund
) -> None:
    """Store why a refund is pending at Stripe, unless it has ended since the report."""
    for row in rows:
        is_pending = row.status == "pending" and not row.failure
        if is_pending and row.waiting_reason != report.waiting_reason:
            history.write(tables, replace(row, waiting_reason=report.waiting_reason))


def _is_disputed(tables: Tables, order: OrderRow, report: UpdateRefund) -> bool:
    """Return whether a dispute holds up the order's refunds.

    Return False if ``report`` already names a dispute as the cause of its failure.
    """
    known = disputes.rows_of(tables, order.log_index)
    rows = history.rows_of(tables, order)
    return not is_dispute(report.failure) and disputes.holds_refunds(known, rows)


def _status_after(tables: Tables, order: OrderRow, report: UpdateRefund) -> str:
    keeps_failures = old_rules.REFUND_FAILURES.is_available(group.version(tables))
    if report.outcome == "failed" and keeps_failures:
        payment = tables.get(PaymentRow, order.log_index)
        assert payment is not None, "the order is paid through Stripe"
        if refunds.is_test_payment(tables, payment):
            return "done"
        if is_dispute(report.failure):
            return "pending"
    return _STATUS_BY_OUTCOME[report.outcome]


def _update(
    tables: Tables,
    now: int,
    order: OrderRow,
    rows: Sequence[RefundRow],
    report: UpdateRefund,
) -> None:
    """Copy a Stripe refund's id and outcome to the shop's refunds that it pays for."""
    if report.outcome == "failed" and _is_disputed(tables, order, report):
        report = replace(report, failure=DISPUTED)
    status = _status_after(tables, order, report)
    if _write(tables, order, rows, status, report):
        refunds.update_due_flag(tables, order)
        record(tables, now, order, f"refund_{status}", refunds.STRIPE)


def _write(
    tables: Tables,
    order: OrderRow,
    rows: Sequence[RefundRow],
    status: str,
    report: UpdateRefund,
) -> bool:
    """Update ``rows`` from Stripe's report, and return whether any status changed."""
    failure = (report.failure or "unknown") if report.outcome == "failed" else None
    for row in rows:
        changed = replace(
            row,
            reference=report.reference,
            failure=failure,
            waiting_reason=report.waiting_reason,
        )
        if row.status != status:
            changed = history.with_status(changed, status, order.changes + 1)
        history.write(tables, changed)
    return any(row.status != status for row in rows)


def _record_outside_refund(
    tables: Tables, index: int, now: int, order: OrderRow, report: UpdateRefund
) -> None:
    """Record a refund that was made in Stripe's dashboard, or lost in a restore.

    Its amount first counts towards the order's existing refunds, and any remainder
    becomes a new refund. If an unshipped order is then refunded in full, it is
    cancelled, so that nobody packs it.
    """
    plan = plan_stripe_cancellation(tables, order)
    stored = refunds.store_cancellation_refund(tables, now, order)
    rows = history.rows_of(tables, stored)
    left = history.refundable(stored, rows)
    paid, rest = [], report.amount
    new = None
    for row in _refunds_paid_by(report, rows, left.amount):
        if row.amount > rest:
            new, unpaid = split_credit(history.credit_of(row), rest)
            history.reduce(tables, stored, row, unpaid)
            rest = 0
        else:
            paid.append(row)
            rest -= row.amount
    unrefunded = left.amount
    if rest and unrefunded:
        new = left.credit({}, 0, rest)
        unrefunded -= new.amount
    has_changed = _write(tables, stored, paid, "done", report)
    if new is not None:
        stored = refunds.add(
            tables, index, now, stored, new, "done", reference=report.reference
        )
    has_changed |= hold_due_refunds(tables, stored)
    if not has_changed and stored == order:
        return
    if _should_cancel(tables, stored, unrefunded):
        cancel_refunded(tables, now, stored, plan)
    else:
        refunds.update_due_flag(tables, stored)
        record(tables, now, stored, "refund_done", refunds.STRIPE)


def _should_cancel(tables: Tables, order: OrderRow, unrefunded: int) -> bool:
    return (
        unrefunded == 0
        and order.is_in_packing
        and old_rules.REFUND_CANCELS.is_available(group.version(tables))
    )


def _refunds_paid_by(
    report: UpdateRefund, rows: Sequence[RefundRow], unrefunded: int
) -> list[RefundRow]:
    """Return the order's recorded refunds that a refund made directly at Stripe covers.

    The last of them may be covered only in part.

    :param unrefunded: The part of the order's total that belongs to no refund.
    """
    awaiting = [row for row in rows if refunds.awaits_staff(row)]
    # Staff may have confirmed a refund before Stripe reported it.
    confirmed = [
        row
        for row in rows
        if row.status == "done" and (row.failure or not row.reference)
    ]
    candidates = [*awaiting, *filter(_is_unsent, rows), *confirmed]
    amount = report.amount
    # A dispute may have settled a refund while the shop was sending it.
    if exact := [
        row
        for row in candidates
        if row.amount == amount
        and (row.failure != DISPUTE_LOST or history.id_of(row) == report.refund)
    ]:
        return exact[:1]
    chosen = []
    for row in candidates:
        if row.amount and amount > (0 if row in awaiting else unrefunded):
            chosen.append(row)
            amount -= row.amount
    return chosen
