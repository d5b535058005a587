"""The part of Stripe's API that the shop uses. Amounts are in Stripe's minor units."""

from collections.abc import Sequence
from typing import Literal, Protocol

import msgspec
lazy from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError


class StripeRefusedError(Exception):
    """Stripe did not carry out a request, and would refuse it again.

    The exception's text is Stripe's explanation.

    :ivar code: Stripe's error code, if it gave one.
    """

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.code = code


class StripeUnavailableError(ApiError):
    """A request failed, and should be repeated later. It may have been carried out.

    :ivar failure: The cause, for staff. Customers see only the general message.
    """

    def __init__(self, failure: str) -> None:
        message = "Stripe cannot be reached: try again in a moment."
        super().__init__("unavailable", message, {"reason": "stripe_unavailable"})
        self.failure = failure


class StripeForbiddenError(StripeUnavailableError):
    """A restricted key lacks the permission for a request."""


class OrderLabel(msgspec.Struct, frozen=True):
    """The metadata that ties a Stripe Checkout Session to an order.

    :ivar shop: The shop's URL, because several shops may share a Stripe account.
    :ivar decimals: The number of decimals of the order's amounts.
    """

    shop: str
    order: str
    decimals: int


class NewSession(msgspec.Struct, frozen=True):
    """The parameters of a Checkout Session.

    :ivar currency: An ISO 4217 code in upper case.
    :ivar title: The text that Stripe's page shows beside the amount.
    :ivar language: The shop's language tag.
    :ivar email: The customer's email address, so that Stripe's page need not ask for it
        again.
    :ivar has_dashboard_methods: Whether to offer the payment methods that are turned on
        in Stripe's dashboard, and not only cards.
    :ivar is_preorder: Whether the order waits for goods that have not arrived.
    """

    label: OrderLabel
    amount: int
    currency: str
    title: str
    language: str
    email: str | None
    success_url: str
    cancel_url: str
    expires_at: int
    has_dashboard_methods: bool = False
    is_preorder: bool = False


class Session(msgspec.Struct, frozen=True):
    """The state of a Checkout Session.

    :ivar label: The metadata that names its order; null if another application created
        the session.
    :ivar status: ``open``, ``complete`` or ``expired``.
    :ivar currency: An ISO 4217 code in upper case.
    :ivar url: The address of its page, while it is open.
    :ivar payment: The id of its PaymentIntent, once its ``payment_status`` is ``paid``.
    :ivar livemode: False in Stripe's test mode, where no money moves.
    :ivar unpaid: The id of its PaymentIntent, while the session is complete but not
        paid. The payment is then either still clearing or has failed. The session does
        not show which.
    """

    id: str
    label: OrderLabel | None
    status: str
    amount: int
    currency: str
    url: str | None = None
    payment: str | None = None
    livemode: bool = True
    unpaid: str | None = None


class PaymentAction(msgspec.Struct, frozen=True, omit_defaults=True):
    """A step that the customer must take before their payment can arrive.

    :ivar kind: ``voucher`` if they must pay a voucher, or ``other`` for a step such as
        verifying a bank account.
    :ivar url: Stripe's page with the voucher or the instructions, if there is one.
    :ivar expires_at: The deadline in Unix seconds, if there is one.
    """

    kind: str
    url: str | None = None
    expires_at: int | None = None


class DelayedPayment(msgspec.Struct, frozen=True):
    """The state of the payment of a session that is complete, but not paid.

    :ivar has_failed: Whether it has failed for good.
    """

    has_failed: bool = False
    action: PaymentAction | None = None


class StripeRefund(msgspec.Struct, frozen=True):
    """The state of a refund at Stripe.

    :ivar refund: The id of the shop's refund; null if it was made in the dashboard.
    :ivar failure: Stripe's reason, if it failed.
    :ivar waiting_reason: Why it is pending, if it will stay so until somebody acts.
    """

    id: str
    amount: int
    outcome: Literal["pending", "succeeded", "failed"]
    refund: str | None = None
    failure: str | None = None
    waiting_reason: str | None = None


class StripeDispute(msgspec.Struct, frozen=True):
    """The state of a dispute at Stripe.

    :ivar status: ``won`` if the shop keeps the money, and ``lost`` if it does not.
    :ivar due_by: The deadline for the owner's response, while Stripe awaits one.
    :ivar is_inquiry: Whether the bank has only asked, and has taken no money back.
    :ivar is_refundable: Whether Stripe still accepts refunds of the payment.
    """

    id: str
    amount: int
    status: Literal["open", "won", "lost"]
    reason: str | None = None
    due_by: int | None = None
    is_inquiry: bool = False
    is_refundable: bool = False


class SessionEvent(msgspec.Struct, frozen=True):
    """A Stripe event which says that a Checkout Session has changed."""

    session: str
    label: OrderLabel


class RefundEvent(msgspec.Struct, frozen=True):
    """A Stripe event which says that one of a payment's refunds has changed."""

    payment: str


class DisputeEvent(msgspec.Struct, frozen=True):
    """A Stripe event which says that one of a payment's disputes has changed."""

    payment: str


Event = SessionEvent | RefundEvent | DisputeEvent


class StripeApi(Protocol):
    """One Stripe account.

    A request fails with :class:`StripeRefusedError` or :class:`StripeUnavailableError`.
    """

    @property
    def livemode(self) -> bool:
        """Whether the secret key is for real money, rather than for test mode."""

    def check_key(self, *, for_dashboard: bool = False) -> Deferred[None]:
        """Test the secret key at Stripe. :meth:`list_problems` reports the result.

        :param for_dashboard: Whether the shop offers the payment methods that are
            turned on in Stripe's dashboard.
        """

    def list_problems(self) -> tuple[str, ...]:
        """Describe what this process has found wrong with the account's secrets."""

    def list_key_refusals(self) -> tuple[str, ...] | None:
        """Describe the errors with which Stripe has refused the secret key.

        Return None if Stripe has neither accepted nor refused the key yet.
        """

    def create_session(self, session: NewSession) -> Deferred[Session]:
        """Create a Checkout Session, with a new idempotency key for every attempt.

        If a key were reused, Stripe would repeat its earlier response, even an error.
        """

    def get_session(self, session: str) -> Deferred[Session]: ...

    def expire_session(self, session: str) -> Deferred[Session]:
        """End a session. Stripe refuses this unless the session is open."""

    def find_session(self, payment: str) -> Deferred[Session | None]:
        """Return the session that took a payment, if there is one."""

    def get_payment(self, payment: str) -> Deferred[DelayedPayment]: ...

    def list_disputes(self, payment: str) -> Deferred[Sequence[StripeDispute]]:
        """Return all disputes of a payment, including those that have ended."""

    def create_refund(
        self, payment: str, amount: int, refund: str, key: str
    ) -> Deferred[StripeRefund]:
        """Refund a part of a payment, labelled with the shop's refund id ``refund``.

        Stripe carries out only the first request with a given idempotency ``key``.
        Later requests get the same response, even if that was an error. Stripe forgets
        the key after a day.
        """

    def list_refunds(self, payment: str) -> Deferred[Sequence[StripeRefund]]:
        """Return all refunds of a payment, including those that failed."""

    def list_events(self, since: int) -> Deferred[Sequence[Event]]:
        """Return the events since a Unix time, whether or not they were delivered."""

    def parse_event(self, body: bytes, signature: str | None) -> Event | None:
        """Verify a webhook request. Return None if its event is of no interest.

        :raises ApiError: ``bad_request`` if its signature is invalid or too old.
        """
