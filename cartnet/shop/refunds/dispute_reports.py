"""Applies reports about Stripe's disputes to an order, in a shard's state machine.

While a dispute is open, the order's unpaid refunds have the status ``pending``, and are
not sent to Stripe unless they end an inquiry. Once no dispute is open, the money that
the customer got back through lost disputes counts towards those refunds. A refund that
is still owed is then sent to Stripe. If Stripe has already refused it, it gets the
status ``due`` instead, which means that staff must pay it.
"""

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.events import record
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.refunds import disputes, history
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.refunds.amounts import split_credit
from cartnet.shop.refunds.commands import UpdateDispute
from cartnet.shop.refunds.failures import (
    DISPUTE_ENDED,
    DISPUTE_LOST,
    DISPUTED,
    is_dispute,
)
from cartnet.shop.refunds.tables import DisputeRow, RefundRow


def apply(
    tables: Tables, index: int, now: int, order: OrderRow, report: UpdateDispute
) -> None:
    """Record the state of a dispute, and bring the order's refunds in line with it."""
    old = tables.get(DisputeRow, (order.log_index, report.dispute))
    is_outdated = report.previous != (None if old is None else old.status)
    if is_outdated or not refunds.is_paid_through_stripe(tables, order):
        return
    at = group.to_wall_time(tables, now) if old is None else old.at
    new = DisputeRow(
        order.log_index,
        report.dispute,
        at,
        report.amount,
        report.status,
        report.reason,
        report.due_by,
        int(bool(report.is_inquiry)),
    )
    disputes.write(tables, new)
    if old is None:
        order = refunds.store_cancellation_refund(tables, now, order)
    before = _statuses(tables, order)
    order = _follow_disputes(tables, index, now, order)
    changed = sorted({status for _, status in _statuses(tables, order) - before})
    refunds.update_due_flag(tables, order)
    if old is None or _is_news(old, new):
        record(tables, now, order, f"dispute_{new.status}", refunds.STRIPE, new.dispute)
    elif changed:
        record(tables, now, order, f"refund_{changed[0]}", refunds.STRIPE)


def _is_news(old: DisputeRow, new: DisputeRow) -> bool:
    """Return whether a dispute has a new status or deadline, or has escalated."""
    return (
        old.status != new.status
        or new.due_by not in (None, old.due_by)
        or old.inquiry > new.inquiry
    )


def hold_due_refunds(tables: Tables, order: OrderRow) -> bool:
    """Put the refunds that staff owe on hold, if a dispute may repay the customer.

    Return whether any refund was put on hold.

    The caller records the event.
    """
    rows = history.rows_of(tables, order)
    if not disputes.holds_refunds(disputes.rows_of(tables, order.log_index), rows):
        return False
    due = [row for row in rows if row.status == "due"]
    for row in due:
        _set(tables, order, row, "pending", DISPUTED)
    return bool(due)


def _statuses(tables: Tables, order: OrderRow) -> set[tuple[int, str]]:
    return {(row.refund, row.status) for row in history.rows_of(tables, order)}


def _follow_disputes(tables: Tables, index: int, now: int, order: OrderRow) -> OrderRow:
    """Hold, settle or release an order's refunds, according to its disputes.

    Return the updated order. The caller records the event.
    """
    known = disputes.rows_of(tables, order.log_index)
    settled = [r for r in history.rows_of(tables, order) if r.failure == DISPUTE_LOST]
    if sum([row.amount for row in settled]) > disputes.lost_amount(known):
        # The bank has reversed a lost dispute and taken the money back from the
        # customer. The refunds that the dispute had settled are therefore owed again.
        for row in settled:
            _set(tables, order, row, "pending", DISPUTED)
    if disputes.has_open(known):
        hold_due_refunds(tables, order)
        return order
    amount = disputes.unsettled_amount(known, history.rows_of(tables, order))
    order = _settle(tables, index, now, order, amount)
    _release(tables, order)
    return _credit_lost_fees(tables, index, now, order)


def _settle(
    tables: Tables, index: int, now: int, order: OrderRow, amount: int
) -> OrderRow:
    """Mark unpaid refunds as done, up to the ``amount`` that lost disputes returned.

    A refund that the amount covers only in part is split in two.
    """
    for row in filter(disputes.is_unpaid, history.rows_of(tables, order)):
        if amount >= row.amount:
            _set(tables, order, row, "done", DISPUTE_LOST)
            amount -= row.amount
        elif amount:
            part, rest = split_credit(history.credit_of(row), amount)
            history.reduce(tables, order, row, rest)
            return refunds.add(
                tables, index, now, order, part, "done", failure=DISPUTE_LOST
            )
    return order


def _credit_lost_fees(
    tables: Tables, index: int, now: int, order: OrderRow
) -> OrderRow:
    """Add a settled refund for the return fees that the bank has taken back.

    This applies only to a cancelled order, because staff can no longer refund it.
    """
    has_fees = any(history.credit_of(r).fee for r in history.rows_of(tables, order))
    if order.stage != "cancelled" or not has_fees:
        return order
    lost = refunds.remainder_of(tables, order)
    if lost.amount == 0:
        return order
    return refunds.add(tables, index, now, order, lost, "done", failure=DISPUTE_LOST)


def _release(tables: Tables, order: OrderRow) -> None:
    """Release the refunds that a dispute held up but did not settle.

    Their status becomes ``due`` (staff must pay them), or ``done`` if the payment was
    only a test.
    """
    payment = tables.get(PaymentRow, order.log_index)
    assert payment is not None, "the order is paid through Stripe"
    status = "done" if refunds.is_test_payment(tables, payment) else "due"
    for row in history.rows_of(tables, order):
        if row.status != "done" and is_dispute(row.failure):
            _set(tables, order, row, status, DISPUTE_ENDED)


def _set(
    tables: Tables, order: OrderRow, row: RefundRow, status: str, failure: str
) -> None:
    if row.status != status:
        row = history.with_status(row, status, order.changes + 1)
    history.write(tables, replace(row, failure=failure))
