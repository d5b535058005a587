"""Recognises failed Stripe refunds that staff must not pay by other means.

A failure is stored as text that begins with Stripe's code, if there is one. State
machines use these functions, so their results must not change within a format version.
"""

from typing import Final

DISPUTE_CODES: Final = (
    "charge_disputed",
    "charge_for_pending_refund_disputed",
    "refund_disputed_payment",
)
"""Stripe's codes for a refund that failed because the payment is disputed."""

DISPUTED: Final = "charge_disputed"
"""The ``failure`` of a refund that is on hold because its payment is disputed."""

DISPUTE_LOST: Final = "dispute_lost"
"""The ``failure`` of a refund that is done because the shop lost a dispute.

The customer's bank has returned the money instead.
"""

DISPUTE_ENDED: Final = "stopped by a dispute, which has ended"
"""The ``failure`` of a refund that is still owed after a dispute stopped it."""

NOT_OWED: Final = "not_owed"
"""The ``failure`` of a refund that is done because staff marked it as not owed."""

SERVER_ERROR_CODE: Final = "api_error"
"""The failure code for a refund request that Stripe answered with HTTP status 500."""

KEY_SECONDS: Final = 24 * 3600
"""Stripe remembers a refund's idempotency key for this long."""


def is_dispute(failure: str | None) -> bool:
    """Return whether a refund failed because the customer has started a chargeback."""
    # For `charge_disputed`, release 0.6.0 stored Stripe's message without the code.
    is_code = failure in (*DISPUTE_CODES, DISPUTE_LOST)
    return is_code or "has been charged back" in (failure or "")


def is_indeterminate(failure: str | None) -> bool:
    """Return whether Stripe may still pay a refund that failed with a server error.

    Stripe may complete such a request at any time after its outage. See
    https://docs.stripe.com/error-low-level#server-errors.
    """
    return failure is not None and failure.startswith(f"{SERVER_ERROR_CODE}:")
