"""Reads and writes the groups' payment records, from any process of the cluster."""

from typing import Any

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.orders import erased_references
from cartnet.shop.orders.calls import CONFIRM_PAYMENT, GET_ORDER
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments import calls
from cartnet.shop.payments.results import (
    DisputedOrder,
    PaymentState,
    StripeTask,
    UnmatchedPayment,
    UnmatchedPayments,
)


class Payment(msgspec.Struct, frozen=True):
    """Money that has been received for an order.

    :ivar currency: The ISO 4217 code; null for the order's own currency.
    :ivar livemode: False for a payment in Stripe's test mode; null for other providers.
    :ivar is_another: Whether it is a second payment, even if its reference is the same.
    """

    order: str
    reference: str
    amount: int
    currency: str | None = None
    provider: str | None = None
    livemode: bool | None = None
    is_another: bool = False


class PaymentRecords:
    """Makes the internal calls about payments. All of them can safely be repeated.

    Each call has its own deadline, because its caller may have waited for Stripe.
    """

    def __init__(
        self,
        inventory: Client,
        ids: ShardIds,
        clock: IReactorTime,
        request_timeout: float,
    ) -> None:
        self._inventory = inventory
        self._ids = ids
        self._clock = clock
        self._request_timeout = request_timeout

    def deadline(self) -> float:
        """Return the deadline of a call that starts now."""
        return self._clock.seconds() + self._request_timeout

    async def call_shard(self, call: str, args: dict[str, Any]) -> msgspec.Raw:
        """Make a call to the shard of the order in its argument ``order``."""
        shard = await self._ids.of_order(args["order"], self.deadline())
        return await shard.call(call, args, resend=True, deadline=self.deadline())

    def _call_inventory(self, call: str, args: dict[str, Any]) -> Deferred[msgspec.Raw]:
        return self._inventory.call(call, args, resend=True, deadline=self.deadline())

    async def find_order(self, order: str) -> Order | None:
        return await self._find(GET_ORDER(order=order))

    async def find_state(self, order: str) -> PaymentState | None:
        return await self._find(calls.GET_PAYMENT_STATE(order=order))

    async def _find[T](self, call: BoundCall[T]) -> T | None:
        try:
            return await send(self.call_shard, call)
        except ApiError as error:
            if error.code != "not_found":
                raise
            return None

    async def list_tasks(
        self, shard: Client, *, with_disputed: bool = False
    ) -> list[StripeTask]:
        """Return a shard's tasks for Stripe: sessions to end, refunds to send or check.

        :param with_disputed: Whether to add the refunds that a dispute holds up.
        """
        tasks: list[StripeTask] = []
        after: int | None = 0
        while after is not None:
            call = calls.LIST_STRIPE_TASKS(after=after)
            page = await send(shard.call, call, resend=True, deadline=self.deadline())
            tasks += page.tasks + page.disputed if with_disputed else page.tasks
            after = page.next
        return tasks

    async def list_disputed(self, shard: Client) -> tuple[DisputedOrder, ...]:
        """Return a shard's orders whose disputes need attention."""
        call = calls.LIST_DISPUTED_ORDERS()
        found = await send(shard.call, call, resend=True, deadline=self.deadline())
        return found.orders

    # --- Payments that arrive --------------------------------------------------------

    async def accept(self, payment: Payment) -> None:
        """Apply a provider's payment to its order.

        A payment that cannot be applied is recorded as unmatched, to be refunded.
        """
        order = await self.find_order(payment.order)
        if order is None:
            # The shard may be unknown to this process, so look again with a fresh map.
            await self._ids.verify(self.deadline())
            order = await self.find_order(payment.order)
        if order is not None and is_paid_by(order, payment.reference):
            return
        if _mismatch(payment, order) is None:
            try:
                await send_raw(
                    self.call_shard,
                    CONFIRM_PAYMENT(
                        order=payment.order,
                        amount=payment.amount,
                        reference=payment.reference,
                        by=payment.provider,
                        provider=payment.provider,
                        livemode=payment.livemode,
                    ),
                )
            except ApiError as error:
                if error.code not in ("conflict", "not_found"):
                    raise
            else:
                return
        await self.record_if_unmatched(payment)

    async def record_if_unmatched(self, payment: Payment) -> None:
        """Record a payment as due for a refund, if it cannot be applied to its order.

        A test payment needs no refund, because no money has moved.
        """
        if payment.livemode is False:
            return
        order = await self.find_order(payment.order)
        reason = _mismatch(payment, order)
        if reason is None:
            return
        if payment.currency is None and order is not None:
            payment = replace(payment, currency=order.currency)
        await send(
            self._call_inventory,
            calls.RECORD_UNMATCHED_PAYMENT(
                reason=reason,
                order=payment.order,
                reference=payment.reference,
                amount=payment.amount,
                currency=payment.currency,
                provider=payment.provider,
            ),
        )

    async def resolve(self, order: str, reference: str, by: str) -> None:
        """Record that an unmatched payment no longer needs a refund.

        Do nothing if the payment is not recorded as unmatched.
        """
        try:
            await send(
                self._call_inventory,
                calls.RESOLVE_UNMATCHED_PAYMENT(
                    order=order, reference=reference, by=by
                ),
            )
        except ApiError as error:
            if error.code != "not_found":
                raise

    async def set_disputed(
        self, order: str, reference: str, *, is_disputed: bool
    ) -> None:
        """Record whether a payment is disputed, if it is an unmatched one."""
        await send(
            self._call_inventory,
            calls.DISPUTE_UNMATCHED_PAYMENT(
                order=order, reference=reference, is_disputed=is_disputed
            ),
        )

    async def list_unmatched(self) -> UnmatchedPayments:
        """Return the unmatched payments that still have to be refunded.

        A provider may correct a wrong amount by confirming the same reference again.
        This method finds such corrected payments and marks them as resolved, so that
        ordinary confirmations need no call to the inventory group.
        """
        listed = await send(self._call_inventory, calls.LIST_UNMATCHED_PAYMENTS())
        due = []
        for payment in listed.payments:
            if await self._has_paid_its_order(payment):
                await self.resolve(payment.order, payment.reference, by="cartnet")
            else:
                due.append(payment)
        return UnmatchedPayments(tuple(due))

    async def _has_paid_its_order(self, payment: UnmatchedPayment) -> bool:
        if payment.reason != "wrong_amount":
            return False
        order = await self.find_order(payment.order)
        return order is not None and is_paid_by(order, payment.reference)


def is_paid_by(order: Order, reference: str) -> bool:
    if order.payment is None:
        return False
    return erased_references.matches(order.id, order.payment.reference, reference)


def _mismatch(payment: Payment, order: Order | None) -> calls.UnmatchedReason | None:
    """Return why a payment cannot be applied to an order, or None if it can."""
    if order is None:
        return "unknown_order"
    is_repeat = is_paid_by(order, payment.reference) and not payment.is_another
    if order.stage == "pending" or is_repeat:
        return None
    if order.payment is not None:
        return "already_paid"
    if payment.amount != order.total or payment.currency not in (None, order.currency):
        return "wrong_amount"
    return None


def currency_of(order: Order) -> Currency:
    """Return an order's currency, or a default without a code if the order has none."""
    return order.currency_or(Currency(None, 2))
