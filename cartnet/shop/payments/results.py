"""Results and API responses for payments."""

import msgspec

from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import PaymentSessionRow


class PaymentPage(msgspec.Struct, frozen=True):
    """The page at Stripe on which the customer pays."""

    url: str


class TransferQr(msgspec.Struct, frozen=True):
    """An EPC QR code as rows of 0 (light) and 1 (dark), without a margin, or null."""

    transfer_qr: list[str] | None


class UnmatchedPayment(msgspec.Struct, frozen=True):
    """A payment that could not be applied to its order, and so has to be refunded.

    :ivar order: The order id that the payment named. There may be no such order.
    :ivar currency: The ISO 4217 code of ``amount``; null if it is not known.
    :ivar provider: ``stripe``, or null if ``confirm_payment`` reported the payment.
    :ivar reason: ``wrong_amount``, ``already_paid`` or ``unknown_order``.
    """

    order: str
    reference: str
    amount: int
    currency: str | None
    provider: str | None
    reason: str
    received_at: int


class UnmatchedPayments(msgspec.Struct, frozen=True):
    """The unmatched payments that still have to be refunded, oldest first."""

    payments: tuple[UnmatchedPayment, ...]


class StuckRefund(msgspec.Struct, frozen=True):
    """A refund that is still pending because of a dispute or a failed request.

    :ivar order: The id of its order.
    :ivar number: The order's number.
    """

    order: str
    number: int | None
    failure: str


class DisputedOrder(msgspec.Struct, frozen=True):
    """An order with an open dispute, or an unshipped one with a lost dispute.

    :ivar order: The order's id.
    :ivar status: The dispute's status: ``open`` or ``lost``.
    :ivar due_by: The deadline for responding, while Stripe awaits a response.
    """

    order: str
    number: int | None
    status: str
    due_by: int | None


class DisputedOrders(msgspec.Struct, frozen=True):
    """Some of a shard's disputed orders, the most urgent first."""

    orders: tuple[DisputedOrder, ...]


class StripeStatus(msgspec.Struct, frozen=True, omit_defaults=True):
    """The state of the shop's connection to Stripe.

    :ivar mode: ``live`` or ``test``; null if the shop has no Stripe account.
    :ivar problems: Sentences about missing keys, or a rejected key or webhook. Only the
        problems that the answering process has seen are listed.
    :ivar stuck_refunds: Some of the stuck refunds of the shards that respond.
    :ivar disputes: Some of those shards' disputed orders, the most urgent first.
    :ivar payments_failing: Present, and true, while customers cannot pay by card. A web
        server reports the problem ``stripe`` of any process, and a balancer only the
        failures of the payments that it has tried to start.
    """

    mode: str | None
    problems: tuple[str, ...]
    stuck_refunds: tuple[StuckRefund, ...]
    disputes: tuple[DisputedOrder, ...] = ()
    payments_failing: bool = False


class PaymentState(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order, and its latest Stripe session.

    :ivar version: The shard's format version. It is sent only for processes without
        ``versions.UNVERSIONED_RESPONSES``.
    :ivar is_held: Whether the review of a restore lets it be paid after ``pay_by``.
    """

    order: Order
    session: PaymentSessionRow | None
    version: int = 0
    is_held: bool = False


class StripeTask(msgspec.Struct, frozen=True):
    """A Stripe session to close, or a refund to send to Stripe or to check on there.

    :ivar refund: The refund's id; null for a session. It is 0 for refunds from
        Stripe's dashboard that hold the order, and ``reference`` is then the payment.
    :ivar reference: Stripe's id of the session or refund; null for an unsent refund.
    :ivar failure: The error, or other reason, that delays the refund.
    :ivar number: The order's number.
    :ivar is_clearing: Whether the session only waits for its payment to clear.
    """

    order: str
    refund: int | None
    reference: str | None
    failure: str | None = None
    number: int | None = None
    is_clearing: bool = False


class StripeTasks(msgspec.Struct, frozen=True):
    """A page of a shard's sessions and refunds that need a call to Stripe.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    :ivar disputed: The refunds that a dispute holds up. They are kept out of ``tasks``,
        because they must not be sent again.
    """

    tasks: tuple[StripeTask, ...]
    next: int | None
    disputed: tuple[StripeTask, ...] = ()
