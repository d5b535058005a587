"""Log commands for refunds and disputes."""

from typing import Annotated, Any, override

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.orders.commands import CommandWithNotes


class RefundOrder(CommandWithNotes, frozen=True, tag="refund_order"):
    """Refund a part of a placed order at the prices paid.

    :ivar shipping: The amount of the shipping cost to refund, or True for all of it
        that has not been refunded yet.
    :ivar amount: An extra amount to refund, on top of the lines and the shipping.
    :ivar restock: Whether the lines go back into stock.
    :ivar fee: A return fee to deduct from the lines and the shipping.
    :ivar exchange: The id of the free order whose returned units the lines are.
    :ivar expected_refunds: The number of refunds that the order must have so far.
    """

    call = "refund_order"
    key_fields = ("order", "lines", "shipping", "amount", "restock", "note")
    locks = (Lock.FOLLOW_UPS, Lock.ORDER)

    order: str
    lines: tuple[RequestedLine, ...] = ()
    shipping: bool | int = False
    amount: int = 0
    restock: bool = True
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None
    fee: Annotated[int | None, Since(versions.V9)] = None
    exchange: Annotated[str | None, Since(versions.V15)] = None
    expected_refunds: Annotated[int | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[Any]:
        arguments = super().key_arguments()
        newer = {"fee": self.fee, "exchange": self.exchange}
        return [*arguments, *[{name: each} for name, each in newer.items() if each]]


class MovePayment(KeyedCommand, frozen=True, tag="move_payment"):
    """Record that a cancelled order's payment now pays for order number ``to``."""

    call = "move_payment"
    locks = (Lock.ORDER,)

    order: str
    to: int
    by: str | None = None


class UpdateRefund(Command, frozen=True, tag="update_refund"):
    """Record the state of a refund at Stripe. Repeating the command has no effect.

    :ivar outcome: ``pending``, ``succeeded`` or ``failed``.
    :ivar refund: The shop's own id for the refund, as Stripe reports it. If the order
        has no refund with this id, the refund was made directly at Stripe or lost in a
        restore.
    :ivar reference: Stripe's id of the refund; null if Stripe has not created one.
    :ivar failure: The reason why it failed, or why it could not be sent yet.
    :ivar waiting_reason: Why it stays pending at Stripe until somebody acts.
    """

    locks = (Lock.ORDER,)

    order: str
    amount: int
    outcome: str
    refund: str | None = None
    reference: str | None = None
    failure: str | None = None
    waiting_reason: Annotated[str | None, Since(versions.V10)] = None


class UpdateShippingHold(Command, frozen=True, tag="update_shipping_hold"):
    """Record whether a full refund from Stripe's dashboard is pending."""

    locks = (Lock.ORDER,)

    order: str
    is_refunding: bool


class UpdateDispute(Command, frozen=True, tag="update_dispute"):
    """Record the state of a dispute at Stripe, and hold, settle or release refunds.

    :ivar dispute: Stripe's id of the dispute.
    :ivar status: ``open``, ``won`` or ``lost``.
    :ivar previous: The dispute's stored status at the time when Stripe was asked. If
        the stored status has changed since, the command may be outdated, and has no
        effect.
    """

    locks = (Lock.ORDER,)

    order: str
    dispute: str
    amount: int
    status: str
    previous: str | None = None
    reason: str | None = None
    due_by: int | None = None
    is_inquiry: Annotated[bool | None, Since(versions.V9)] = None
