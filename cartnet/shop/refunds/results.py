"""Results and API responses for refunds and disputes."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.pricing.results import Tax


class RefundedLine(msgspec.Struct, frozen=True):
    """Some units of an order's line, and the amount that was paid for them."""

    item: str
    quantity: int
    amount: int


class Credit(msgspec.Struct, frozen=True, omit_defaults=True):
    """The amounts of a refund, all with tax.

    :ivar amount: The money that goes back to the customer. It is normally the sum of
        the refunded lines and shipping. It is more if staff added an extra amount, and
        less if earlier refunds left too little of the payment.
    :ivar shipping: The shipping cost that is refunded.
    :ivar tax: The tax included in ``amount``; null if the order has none.
    :ivar taxes: The tax for each rate. It is empty if the order has no rates recorded.
    :ivar fee: The return fee, which has been deducted from ``amount``.
    """

    amount: int
    lines: tuple[RefundedLine, ...]
    shipping: int
    tax: int | None
    taxes: tuple[Tax, ...]
    fee: Annotated[int, Since(versions.V9)] = 0


class Refund(Credit, frozen=True, omit_defaults=True, kw_only=True):
    """A refund of a part of an order. Amounts include tax.

    :ivar id: Identifies the refund within its order. It is ``cancellation`` for the
        whole payment of an order that was cancelled without earlier refunds.
    :ivar status: ``due`` while staff have to pay it, ``pending`` while Stripe is paying
        it or a dispute holds it up, then ``done``.
    :ivar at: The time of its creation, in Unix seconds.
    :ivar restock: Whether its lines go back into stock, except the units that an
        exchange took back. It is null if the refund's id is ``cancellation``.
    :ivar reference: Stripe's id of the refund.
    :ivar failure: The reason why Stripe could not pay it, or has not paid it yet, such
        as ``charge_disputed``. After a server error at Stripe, it is ``api_error:`` and
        the request's id.
    :ivar disputed: Whether a dispute (chargeback) delays the refund, or has settled it.
        If so, do not refund the customer by other means: the customer's bank may return
        the money too.
    :ivar not_owed: Whether staff have closed it without paying, after a lost dispute.
    :ivar waiting_reason: Why it stays pending at Stripe until somebody acts, such as
        ``insufficient_funds`` or ``requires_action``.
    """

    id: str
    status: str
    at: int
    restock: bool | None = None
    reference: str | None = None
    failure: str | None = None
    disputed: bool = False
    not_owed: bool = False
    waiting_reason: str | None = None


class Dispute(msgspec.Struct, frozen=True, omit_defaults=True):
    """A customer's claim, through their bank, to get a payment back (a chargeback).

    :ivar id: Stripe's id of the dispute.
    :ivar status: ``open``, ``won`` if the shop keeps the money, or ``lost``. A closed
        inquiry counts as ``won``.
    :ivar at: The time at which the shop noticed it, in Unix seconds.
    :ivar reason: Stripe's code for the customer's reason, such as ``fraudulent``.
    :ivar due_by: The deadline for responding in Stripe's dashboard, while Stripe awaits
        a response.
    :ivar inquiry: Whether the bank has only asked about the payment. A full refund then
        ends the dispute without a fee.
    """

    id: str
    amount: int
    status: str
    at: int
    reason: str | None = None
    due_by: int | None = None
    inquiry: bool = False
