"""API calls and their arguments for refunds and disputes."""

from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.base import versions
from cartnet.base.limits import CART_LINES_MAX, INTEGER_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    ItemId,
    Note,
    OrderId,
    Positive,
    Quantity,
    SingleLine,
    Timestamp,
    Total,
)
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.refunds.commands import (
    MovePayment,
    RefundOrder,
    UpdateDispute,
    UpdateShippingHold,
)

DisputeStatus = Literal["open", "won", "lost"]
RefundedShipping = Annotated[
    bool | Annotated[int, Meta(ge=0, le=INTEGER_MAX)],
    Meta(description="true, false or an amount"),
]


class RequestedLineArgs(Arguments, frozen=True):
    """A number of units of one item."""

    item: ItemId
    quantity: Quantity


class RefundOrderArgs(Arguments, frozen=True):
    """The arguments of ``refund_order``.

    :ivar lines: The units to refund.
    :ivar shipping: The part of the shipping cost to refund, or true for all of it.
    :ivar amount: An extra sum to refund, in addition to ``lines`` and ``shipping``.
    :ivar restock: Whether the refunded units go back into stock. Units that came back
        in an exchange never do, because the exchange has decided about them.
    :ivar note: A message for the customer, who sees it in the order's history and in
        the email about the refund. Staff, and programs that read the order, see it too.
        Use ``internal_note`` for anything else. It is not printed on the credit note.
    :ivar fee: A return fee to deduct from the refund of ``lines`` and ``shipping``.
    :ivar exchange: The id of a free order, if ``lines`` are units that came back for
        it. Otherwise they are taken from the ``owed`` units first, and then from the
        ``sold`` ones. Once all its returned units are refunded, the free order and its
        own exchanges are cancelled, and ``restock`` applies to their goods. An order
        whose total is not 0 is left for staff to cancel. If the exchange lacks the
        units, the call fails with the reason ``not_exchanged``.
    :ivar expected_refunds: The number of entries that you saw in the order's
        ``refunds``. If somebody has made another refund since then, the call fails
        with ``conflict``.
    """

    order: Logged[OrderId]
    lines: Annotated[
        tuple[RequestedLineArgs, ...],
        list_of(CART_LINES_MAX, "objects with item and quantity", 0),
    ] = ()
    shipping: RefundedShipping = False
    amount: Total = 0
    restock: Flag = True
    note: Note | None = None
    by: Trusted[SingleLine] | None = None
    internal_note: Note | None = None
    fee: Total | None = None
    exchange: Annotated[Logged[OrderId] | None, Since(versions.V15)] = None
    expected_refunds: Total | None = None

    def __post_init__(self) -> None:
        if not (self.lines or self.shipping or self.amount):
            raise ValueError("give at least one of 'lines', 'shipping' and 'amount'")
        if len({line.item for line in self.lines}) != len(self.lines):
            raise ValueError("lines must not repeat an item")
        if self.exchange is not None and not self.lines:
            raise ValueError("with 'exchange', give the returned units in 'lines'")


REFUND_ORDER: Final = Call(
    "refund_order",
    RefundOrderArgs,
    "staff",
    "Refund a part of an order at the prices paid. It needs an idempotency key, and"
    " at least one of `lines`, `shipping` and `amount`. The call fails with `conflict`"
    " if the units or the amount exceed what is left to refund",
    PlacedOrder,
    http="POST /orders/{id=order}/refunds 201",
    errors=("not_found", "conflict", "too_large"),
    right="payments",
    group="order",
    command=RefundOrder,
)


class MovePaymentArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    to: Logged[Positive]
    by: Trusted[SingleLine] | None = None


MOVE_PAYMENT: Final = Call(
    "move_payment",
    MovePaymentArgs,
    "staff",
    "Close a cancelled order's refund without paying it, because staff have recorded"
    " the same payment on the order with the number `to`. It is safe to repeat. That"
    " order must be placed and paid, unless it is `payment.matched_order`. The refund"
    " becomes `done`, in the event `refund_moved`, whose `note` is the number",
    PlacedOrder,
    http="POST /orders/{id=order}/move-payment",
    errors=("not_found", "conflict"),
    right="payments",
    group="order",
    command=MovePayment,
)


class UpdateRefundArgs(Arguments, frozen=True):
    order: OrderId
    amount: Total
    outcome: Literal["pending", "succeeded", "failed"]
    refund: SingleLine | None = None
    reference: SingleLine | None = None
    failure: SingleLine | None = None
    waiting_reason: SingleLine | None = None


UPDATE_REFUND: Final = Call("update_refund", UpdateRefundArgs, "replica", group="shard")


class UpdateShippingHoldArgs(Arguments, frozen=True):
    order: OrderId
    is_refunding: Flag


UPDATE_SHIPPING_HOLD: Final = Call(
    "update_shipping_hold",
    UpdateShippingHoldArgs,
    "replica",
    group="shard",
    command=UpdateShippingHold,
)


class UpdateDisputeArgs(Arguments, frozen=True):
    order: OrderId
    dispute: SingleLine
    amount: Total
    status: DisputeStatus
    previous: SingleLine | None = None
    reason: SingleLine | None = None
    due_by: Timestamp | None = None
    is_inquiry: Flag | None = None


UPDATE_DISPUTE: Final = Call(
    "update_dispute", UpdateDisputeArgs, "replica", group="shard", command=UpdateDispute
)

CALLS: Final = (
    REFUND_ORDER,
    MOVE_PAYMENT,
    UPDATE_REFUND,
    UPDATE_SHIPPING_HOLD,
    UPDATE_DISPUTE,
)
