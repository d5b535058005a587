"""The inventory's table of unmatched payments."""

import msgspec

from cartnet.replication.objects.layout import stored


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
        row, so that nothing changes if the payment is reported again later. Its
        ``reference`` is then only a fingerprint, unless it is Stripe's.
    """

    order_id: str
    reference: str
    amount: int
    currency: str | None
    provider: str | None
    reason: str
    received_at: int
    status: str = "due"
