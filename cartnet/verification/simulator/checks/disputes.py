"""Checks against Stripe's books that disputed money is not paid back twice (P7)."""

from typing import Any, Final

from cartnet.verification.simulator.stripe import SimulatedStripe
from cartnet.verification.workload.findings import Tally

_PAYMENTS: Final = """SELECT log_index, reference, amount, CASE due WHEN 1 THEN amount
ELSE (
    SELECT COALESCE(SUM(amount), 0) FROM refunds
    WHERE order_index = log_index AND status = 'due'
) END FROM payments WHERE provider = 'stripe'"""
"""Selects each payment through Stripe, with the amount that staff must refund."""

_REFUNDED: Final = "SELECT SUM(amount) FROM refunds WHERE order_index = ?"


def check_shard(stripe: SimulatedStripe, cursor: Any, tally: Tally) -> None:
    """Check the disputes and refunds of a shard's orders."""
    for index, payment, total, due in cursor.execute(_PAYMENTS).fetchall():
        recorded = cursor.execute(
            "SELECT dispute, amount, status FROM disputes WHERE order_index = ?",
            (index,),
        ).fetchall()
        actual = stripe.disputes.of(payment)
        tally.require(
            "P7 an order shows the disputes that Stripe has",
            {*recorded} == {(each.id, each.amount, each.status) for each in actual},
            recorded,
            ", but Stripe has ",
            actual,
        )
        is_full = cursor.execute(_REFUNDED, (index,)).fetchone() == (total,)
        tally.require(
            "P7 only a full refund is sent during an inquiry",
            is_full or payment not in stripe.disputes.refunded_in_inquiry,
            payment,
        )
        tally.require(
            "P7 disputed money is not due",
            due <= _undisputed(stripe, payment, total),
            payment,
            " has ",
            due,
            " due in spite of ",
            actual,
        )


def check_unmatched(stripe: SimulatedStripe, cursor: Any, tally: Tally) -> None:
    """Check that an unmatched payment stays listed while any of it must be refunded."""
    rows = cursor.execute("SELECT reference, amount, status FROM unmatched_payments")
    for payment, total, status in rows.fetchall():
        if payment in stripe.refunds:
            tally.require(
                "P7 an unmatched payment is due unless it is disputed",
                (status == "due") == (_undisputed(stripe, payment, total) > 0),
                payment,
                " is ",
                status,
            )


def _undisputed(stripe: SimulatedStripe, payment: str, total: int) -> int:
    """Return the part of a payment that the shop may still have to pay back.

    That is 0 during an open dispute. After a dispute, it is the total minus what was
    lost or refunded. Without any dispute, it is the total.
    """
    disputes, refunds = stripe.disputes.of(payment), stripe.refunds[payment].values()
    if any(each.status == "open" for each in disputes):
        return 0
    lost = sum(each.amount for each in disputes if each.status == "lost")
    refunded = sum(each.amount for each in refunds if each.outcome == "succeeded")
    return max(0, total - lost - refunded) if disputes else total
