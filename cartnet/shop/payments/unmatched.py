"""Records unmatched payments: those that could not be applied to their order.

They are stored in the inventory's state machine, and not in a shard, because the order
that a payment names may not exist.

A payment leaves the list when staff mark it as refunded, when it is refunded in full at
Stripe, or when it is later confirmed with the right amount. It never returns, even if
its refund fails.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import owner_notices
from cartnet.shop.machines.results import NoResult
from cartnet.shop.payments.commands import (
    DisputeUnmatchedPayment,
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
)
from cartnet.shop.payments.results import UnmatchedPayment, UnmatchedPayments
from cartnet.shop.payments.tables import UnmatchedPaymentRow

UNMATCHED_PAYMENTS_LISTED_MAX: Final = 200
"""The most unmatched payments that are listed at once. The oldest come first."""

UNKNOWN: Final = CommandRejected("not_found", "There is no such unmatched payment.")


def record(tables: Tables, now: int, command: RecordUnmatchedPayment) -> NoResult:
    """Record a new unmatched payment as due for a refund, and tell the owner."""
    if tables.get(UnmatchedPaymentRow, (command.order, command.reference)) is None:
        tables.add(
            UnmatchedPaymentRow(
                command.order,
                command.reference,
                command.amount,
                command.currency,
                command.provider,
                command.reason,
                group.to_wall_time(tables, now),
            )
        )
        details = {
            "order": command.order,
            "reference": command.reference,
            "amount": str(command.amount),
            "currency": command.currency or "",
            "reason": command.reason,
        }
        key = f"{command.order} {command.reference}"
        owner_notices.queue(tables, now, "unmatched_payment", key, details)
    return NoResult()


def resolve(
    tables: Tables, command: ResolveUnmatchedPayment
) -> NoResult | CommandRejected:
    """Record that an unmatched payment no longer has to be refunded."""
    payment = tables.get(UnmatchedPaymentRow, (command.order, command.reference))
    if payment is None:
        return UNKNOWN
    if payment.status != "resolved":
        tables.put(replace(payment, status="resolved"))
    return NoResult()


def dispute(tables: Tables, command: DisputeUnmatchedPayment) -> NoResult:
    """Record whether an unmatched payment is disputed, and so must not be refunded."""
    payment = tables.get(UnmatchedPaymentRow, (command.order, command.reference))
    if payment is not None and payment.status != "resolved":
        status = "disputed" if command.is_disputed else "due"
        tables.put(replace(payment, status=status))
    return NoResult()


def list_due(tables: Tables) -> UnmatchedPayments:
    rows = tables.select(
        UnmatchedPaymentRow,
        "status = 'due' ORDER BY received_at, order_id, reference LIMIT ?",
        UNMATCHED_PAYMENTS_LISTED_MAX,
    )
    return UnmatchedPayments(tuple(map(_to_response, rows)))


def _to_response(row: UnmatchedPaymentRow) -> UnmatchedPayment:
    return UnmatchedPayment(
        row.order_id,
        row.reference,
        row.amount,
        row.currency,
        row.provider,
        row.reason,
        row.received_at,
    )
