"""API calls and their arguments for card payments and unmatched payments."""

from typing import Final, Literal

from cartnet.base.stripe_api import PaymentAction
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    LinkSecret,
    OrderId,
    SingleLine,
    Timestamp,
    Total,
)
from cartnet.shop.orders.calls import GetOrderArgs
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.orders.tables import PaymentSessionRow
from cartnet.shop.payments.commands import (
    DisputeUnmatchedPayment,
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
    UpdateClearing,
)
from cartnet.shop.payments.results import (
    DisputedOrders,
    PaymentPage,
    PaymentState,
    StripeStatus,
    StripeTasks,
    TransferQr,
    UnmatchedPayments,
)
from cartnet.shop.payments.stripe.tasks import list_disputed_orders

UnmatchedReason = Literal["wrong_amount", "already_paid", "unknown_order"]


class PayOrderArgs(GetOrderArgs, frozen=True):
    access_key: LinkSecret | None = None


class ListStripeTasksArgs(Arguments, frozen=True):
    """Selects the Stripe tasks of orders with a log index greater than ``after``."""

    after: Index = 0


class ResolveUnmatchedPaymentArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    reference: SingleLine
    by: Trusted[SingleLine] | None = None


START_PAYMENT: Final = Call(
    "start_payment",
    PayOrderArgs,
    "anyone",
    "Get the address of Stripe's page for paying an unpaid order. The call needs the"
    " customer's session, or the secret of the order's private link. An order has only"
    " one open Checkout Session, so repeating the call does not open a second. An"
    " error's reason is `not_payable`, `stripe_refused` or `stripe_unavailable`. After"
    " `stripe_unavailable`, you can retry",
    PaymentPage,
    http="POST /orders/{id=order}/pay",
    errors=("unauthenticated", "forbidden", "not_found", "conflict"),
    group="router",
)

CHECK_PAYMENT: Final = Call(
    "check_payment",
    PayOrderArgs,
    "anyone",
    "Ask Stripe whether an order has been paid, and get the order. The call needs the"
    " customer's session, or the secret of the order's private link. Its errors have"
    " the same reasons as those of `start_payment`",
    PlacedOrder,
    http="POST /orders/{id=order}/check-payment",
    errors=("unauthenticated", "forbidden", "not_found"),
    group="router",
)

GET_TRANSFER_QR: Final = Call(
    "get_transfer_qr",
    PayOrderArgs,
    "anyone",
    "Get the QR code for an order that awaits a bank transfer in euros. The call needs"
    " the customer's session, or the secret of the order's private link",
    TransferQr,
    http="POST /orders/{id=order}/transfer-qr",
    errors=("unauthenticated", "forbidden", "not_found"),
    group="router",
)

GET_STRIPE_STATUS: Final = Call(
    "get_stripe_status",
    NoArguments,
    "staff",
    "Find out whether Stripe is in test mode, whether the shop's key and webhook"
    " secret work, which refunds are stuck, and which orders are disputed",
    StripeStatus,
    http="GET /payments/stripe",
    right="orders",
    group="router",
)

LIST_UNMATCHED_PAYMENTS: Final = Call(
    "list_unmatched_payments",
    NoArguments,
    "staff",
    "List the payments that could not be applied to their order, and are due to be"
    " refunded",
    UnmatchedPayments,
    http="GET /payments/unmatched",
    right="payments",
    is_large=True,
    group="inventory",
)

RESOLVE_UNMATCHED_PAYMENT: Final = Call(
    "resolve_unmatched_payment",
    ResolveUnmatchedPaymentArgs,
    "staff",
    "Record that staff have refunded or otherwise settled an unmatched payment",
    http="POST /payments/unmatched/resolve",
    errors=("not_found",),
    right="payments",
    group="inventory",
    command=ResolveUnmatchedPayment,
)


class OpenPaymentSessionArgs(Arguments, frozen=True):
    order: OrderId
    attempt: Index
    session_id: str
    url: str
    expires_at: Timestamp


class ClosePaymentSessionArgs(Arguments, frozen=True):
    order: OrderId
    session_id: str


class UpdateClearingArgs(ClosePaymentSessionArgs, frozen=True):
    has_failed: bool = False
    action: PaymentAction | None = None
    has_action_ended: bool | None = None


class DisputeUnmatchedPaymentArgs(Arguments, frozen=True):
    order: OrderId
    reference: SingleLine
    is_disputed: bool


class RecordUnmatchedPaymentArgs(Arguments, frozen=True):
    order: OrderId
    reference: SingleLine
    amount: Total
    reason: UnmatchedReason
    currency: SingleLine | None = None
    provider: SingleLine | None = None


GET_PAYMENT_STATE: Final = Call(
    "get_payment_state", GetOrderArgs, "replica", response=PaymentState, group="shard"
)

LIST_STRIPE_TASKS: Final = Call(
    "list_stripe_tasks",
    ListStripeTasksArgs,
    "replica",
    response=StripeTasks,
    is_large=True,
    group="shard",
)

OPEN_PAYMENT_SESSION: Final = Call(
    "open_payment_session",
    OpenPaymentSessionArgs,
    "replica",
    response=PaymentSessionRow,
    group="shard",
)

CLOSE_PAYMENT_SESSION: Final = Call(
    "close_payment_session", ClosePaymentSessionArgs, "replica", group="shard"
)

RECORD_UNMATCHED_PAYMENT: Final = Call(
    "record_unmatched_payment",
    RecordUnmatchedPaymentArgs,
    "replica",
    group="inventory",
    command=RecordUnmatchedPayment,
)

UPDATE_CLEARING: Final = Call(
    "update_clearing",
    UpdateClearingArgs,
    "replica",
    group="shard",
    command=UpdateClearing,
)

LIST_DISPUTED_ORDERS: Final = Call(
    "list_disputed_orders",
    NoArguments,
    "replica",
    response=DisputedOrders,
    group="shard",
    query=list_disputed_orders,
)

DISPUTE_UNMATCHED_PAYMENT: Final = Call(
    "dispute_unmatched_payment",
    DisputeUnmatchedPaymentArgs,
    "replica",
    group="inventory",
    command=DisputeUnmatchedPayment,
)

CALLS: Final = (
    START_PAYMENT,
    CHECK_PAYMENT,
    GET_TRANSFER_QR,
    GET_STRIPE_STATUS,
    LIST_UNMATCHED_PAYMENTS,
    RESOLVE_UNMATCHED_PAYMENT,
    GET_PAYMENT_STATE,
    LIST_STRIPE_TASKS,
    OPEN_PAYMENT_SESSION,
    CLOSE_PAYMENT_SESSION,
    RECORD_UNMATCHED_PAYMENT,
    UPDATE_CLEARING,
    LIST_DISPUTED_ORDERS,
    DISPUTE_UNMATCHED_PAYMENT,
)
