"""The tables of a shard's refunds and disputes."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored(
    "refunds",
    "order_index",
    "refund",
    indexes=(
        "refunds_open ON refunds (status, order_index) WHERE status <> 'done'",
        "refunds_to_restock ON refunds (order_index) WHERE restock = 'pending'",
    ),
)
class RefundRow(msgspec.Struct, frozen=True, gc=False):
    """A refund of a part of an order.

    :ivar refund: The refund's id, which is the log index of the command that created
        it. A restored log skips ahead to unused indexes, so no id is ever used twice.
    :ivar credit: The refunded order lines, shipping cost and taxes, as JSON.
    :ivar status: ``due``, ``pending`` or ``done``.
    :ivar history: Each status that it has had, as a JSON list of ``[changes, status]``.
        ``changes`` is the number of changes that the order had had by then.
    :ivar restock: ``pending`` until the inventory group has restocked its units, then
        ``done``; null if the inventory has nothing to do.
    :ivar reference: Stripe's id of the refund.
    :ivar failure: The reason why Stripe could not pay it, or has not paid it yet.
    :ivar earlier_credits: The value of ``credit`` before each time that the refund was
        split in two, as a JSON list of ``[changes, credit]``. Past order events still
        show these values.
    :ivar waiting_reason: Why it stays pending at Stripe until somebody acts.
    :ivar return_plan: Its ``ReturnPlan`` as JSON, if the order had exchanges.
    """

    order_index: int
    refund: int
    at: int
    amount: int
    credit: str
    status: str
    history: str
    restock: str | None
    reference: str | None = None
    failure: str | None = None
    earlier_credits: Annotated[str | None, Since(8)] = None
    waiting_reason: Annotated[str | None, Since(versions.V10)] = None
    return_plan: Annotated[str | None, Since(versions.V15)] = None


@stored(
    "disputes",
    "order_index",
    "dispute",
    indexes=(
        "disputes_not_won ON disputes (status, order_index) WHERE status <> 'won'",
    ),
)
class DisputeRow(msgspec.Struct, frozen=True, gc=False):
    """A dispute of an order's payment.

    :ivar dispute: Stripe's id of the dispute.
    :ivar at: The time at which the shop noticed it, in Unix seconds.
    :ivar status: ``open``, ``won`` or ``lost``.
    :ivar due_by: The deadline for the owner's response, while Stripe awaits one.
    :ivar inquiry: 1 if it is only an inquiry, which a full refund ends.
    """

    order_index: int
    dispute: str
    at: int
    amount: int
    status: str
    reason: str | None = None
    due_by: int | None = None
    inquiry: Annotated[int, Since(versions.V9)] = 0
