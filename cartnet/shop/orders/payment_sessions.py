"""Reads how an order's Stripe Checkout session affects the order."""

from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.base.stripe_api import PaymentAction
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import Change
from cartnet.shop.orders.tables import OrderRow, PaymentSessionRow

SESSION_GRACE_SECONDS: Final = 3600
"""The time for which an unpaid order keeps its stock after its deadline, if Stripe
cannot be asked whether the customer has paid.
"""

_PAYMENT_EVENTS: Final = ("clearing", "payment_failed", "paid")

CLEARING: Final = CommandRejected(
    "conflict",
    "This order's payment is being processed: only the shop can cancel it now.",
    {"reason": "clearing"},
)


def is_clearing(tables: Tables, order: OrderRow) -> bool:
    """Return whether the customer has started a payment that cannot be stopped."""
    session = tables.get(PaymentSessionRow, order.log_index)
    return session is not None and session.is_clearing == 1


def is_clearing_after(changes: Sequence[Change]) -> bool:
    """Return whether an order's payment was clearing after the given changes.

    A payment is clearing while it is being processed and can no longer be stopped.
    """
    kinds = [each.what for each in changes if each.what in _PAYMENT_EVENTS]
    return kinds[-1:] == ["clearing"] and "paid" not in kinds


def action_of(session: PaymentSessionRow | None) -> PaymentAction | None:
    """Return the step that the customer must take for a session's payment, if any."""
    if session is None or session.action is None:
        return None
    return msgspec.json.decode(session.action, type=PaymentAction)


def grace_seconds(tables: Tables, order: OrderRow) -> int:
    """Return how long an unpaid order's stock is held after its payment deadline."""
    if order.breakdown is None:  # Such an order has no payment method.
        return 0
    session = tables.get(PaymentSessionRow, order.log_index)
    return SESSION_GRACE_SECONDS if session is not None and session.is_open else 0
