"""Log commands for payment sessions and unmatched payments."""

from typing import Annotated

from cartnet.base import versions
from cartnet.base.stripe_api import PaymentAction
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class OpenPaymentSession(Command, frozen=True, tag="open_payment_session"):
    """Record an unpaid order's Stripe session, before the customer is sent to it."""

    locks = (Lock.ORDER,)

    order: str
    attempt: int
    session_id: str
    url: str
    expires_at: int


class ClosePaymentSession(Command, frozen=True, tag="close_payment_session"):
    """Record that a Stripe session can no longer bring in any money."""

    locks = (Lock.ORDER,)

    order: str
    session_id: str


class UpdateClearing(Command, frozen=True, tag="update_clearing"):
    """Record that a Stripe payment will take days to clear, or has failed to clear.

    :ivar action: The step that the customer must take; null if none is known.
    :ivar has_action_ended: Whether the payment no longer waits for the recorded step.
    """

    locks = (Lock.ORDER,)

    order: str
    session_id: str
    has_failed: bool = False
    action: Annotated[PaymentAction | None, Since(versions.V9)] = None
    has_action_ended: Annotated[bool | None, Since(versions.V9)] = None


class RecordUnmatchedPayment(Command, frozen=True, tag="record_unmatched_payment"):
    """Record a payment that could not be applied to the order that it names.

    Repeating the command has no effect.
    """

    locks = (Lock.UNMATCHED_PAYMENT,)

    order: str
    reference: str
    amount: int
    reason: str
    currency: str | None = None
    provider: str | None = None


class ResolveUnmatchedPayment(
    KeyedCommand, frozen=True, tag="resolve_unmatched_payment"
):
    """Record that an unmatched payment no longer has to be refunded."""

    call = "resolve_unmatched_payment"
    locks = (Lock.UNMATCHED_PAYMENT,)

    order: str
    reference: str
    by: str | None = None


class DisputeUnmatchedPayment(Command, frozen=True, tag="dispute_unmatched_payment"):
    """Record whether an unmatched payment is disputed.

    A disputed payment is not listed among those that have to be refunded.
    """

    locks = (Lock.UNMATCHED_PAYMENT,)

    order: str
    reference: str
    is_disputed: bool
