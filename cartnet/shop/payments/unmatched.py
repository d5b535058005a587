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
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders.erased_references import fingerprint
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


def _find(tables: Tables, order: str, reference: str) -> UnmatchedPaymentRow | None:
    """Return an unmatched payment, even if its reference has been erased."""
    payment = tables.get(UnmatchedPaymentRow, (order, reference))
    if payment is None and old_rules.ERASED_UNMATCHED_REFERENCES.is_available(
        group.version(tables)
    ):
        return tables.get(UnmatchedPaymentRow, (order, fingerprint(order, reference)))
    return payment


def record(tables: Tables, now: int, command: RecordUnmatchedPayment) -> NoResult:
    """Record a new unmatched payment as due for a refund, and tell the owner."""
    if _find(tables, command.order, command.reference) is None:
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
    """Record that an unmatched payment no longer has to be refunded.

    A fingerprint replaces any reference but Stripe's, because a transfer's text can
    name the payer. Erasing a customer could not do that: the order may be unknown.
    """
    payment = _find(tables, command.order, command.reference)
    if payment is None:
        return UNKNOWN
    if payment.status == "resolved":
        return NoResult()
    resolved = replace(payment, status="resolved")
    # An older release would list the payment again if it were reported again.
    if payment.provider is None and old_rules.ERASED_UNMATCHED_REFERENCES.is_available(
        group.writers_version(tables)
    ):
        tables.remove(payment)
        erased = fingerprint(payment.order_id, payment.reference)
        resolved = replace(resolved, reference=erased)
    tables.put(resolved)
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
