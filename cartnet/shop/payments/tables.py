"""A shard's payment sessions, and the inventory's unmatched payments."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored(
    "payment_sessions",
    "log_index",
    indexes=(
        "payment_sessions_open ON payment_sessions (log_index) WHERE is_open = 1",
    ),
)
class PaymentSessionRow(msgspec.Struct, frozen=True, gc=False):
    """The latest Stripe Checkout Session of an order.

    :ivar log_index: The log index that identifies the order in its shard.
    :ivar attempt: The number of sessions that the order has had, including this one.
    :ivar expires_at: The time at which Stripe ends the session, in Unix seconds.
    :ivar is_open: 1 until the session is known to be paid, failed or expired.
    :ivar is_clearing: 1 while the customer has paid by a method that takes days, and
        the result is not known. The session is then still open.
    :ivar action: The ``PaymentAction`` that a clearing payment waits for, as JSON.
    """

    log_index: int
    attempt: int
    session_id: str
    url: str
    expires_at: int
    is_open: int
    is_clearing: Annotated[int, Since(8)] = 0
    action: Annotated[str | None, Since(versions.V9)] = None


@stored(
    "unmatched_payments",
    "order_id",
    "reference",
    indexes=(
        "unmatched_payments_due ON unmatched_payments (received_at)"
        " WHERE status = 'due'",
    ),
)
class UnmatchedPaymentRow(msgspec.Struct, frozen=True, gc=False):
    """A received payment that could not be applied to the order that it names.

    :ivar reason: ``wrong_amount``, ``already_paid`` or ``unknown_order``.
    :ivar status: ``due``, ``disputed`` or ``resolved``. A resolved payment keeps its
        row, so that nothing changes if the payment is reported again later.
    """

    order_id: str
    reference: str
    amount: int
    currency: str | None
    provider: str | None
    reason: str
    received_at: int
    status: str = "due"
