"""Keeps orders and unmatched payments in step with their disputes at Stripe.

Two processes may read the same dispute from Stripe, and the one with the older state
may store it last. After storing a dispute, a process therefore fetches it from Stripe
again, and repeats this until the stored state matches Stripe's.
"""

from functools import partial
from typing import Final, cast

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import StripeApi, StripeDispute, StripeRefusedError
from cartnet.shop.api.sender import send
from cartnet.shop.orders.results import Order
from cartnet.shop.payments.records import PaymentRecords, currency_of
from cartnet.shop.refunds import disputes
from cartnet.shop.refunds.calls import UPDATE_DISPUTE, DisputeStatus
from cartnet.shop.refunds.results import Dispute
from cartnet.shop.settings import stripe_amounts as amounts

_READINGS_MAX: Final = 5

_REPORTING_ORDER: Final = ("open", "lost", "won")
"""The order in which disputes are recorded, by status.

A bank may replace one dispute with another. Open disputes are recorded first, so that
the order never appears undisputed in between, which would let its waiting refunds be
sent.
"""


class StripeDisputes:
    """Fetches disputes from Stripe and records them in the shop. It is stateless."""

    def __init__(self, api: StripeApi, records: PaymentRecords) -> None:
        self._api = api
        self._records = records

    async def check(self, order_id: str) -> None:
        """Record the state of the disputes of an order's payment."""
        order = await self._records.find_order(order_id)
        if order is None or order.payment is None:
            return
        try:
            await self.record_all(order, order.payment.reference)
        except StripeRefusedError:
            if not order.payment.test:
                raise
            # Stripe no longer knows this test payment, because the shop has switched to
            # a live key. Close its disputes, which would otherwise stay open for ever.
            for dispute in order.disputes:
                if dispute.status == "open":
                    await self._report(
                        order, replace(dispute, status="won", due_by=None)
                    )

    async def record_all(self, order: Order, payment: str) -> Order:
        """Record a payment's disputes, and return the order as it then is."""
        for _ in range(_READINGS_MAX):
            changed = await self._list_changed(order, payment)
            if not changed and not _has_refunds_to_settle(order):
                return order
            for dispute in changed or order.disputes[:1]:
                await self._report(order, dispute)
            order = await self._records.find_order(order.id) or order
        raise ApiError("unavailable", "The order's disputes keep changing: try again.")

    async def _list_changed(self, order: Order, payment: str) -> list[Dispute]:
        recorded = [replace(each, at=0) for each in order.disputes]
        listed = [_convert(d, order) for d in await self._api.list_disputes(payment)]
        changed = [each for each in listed if each not in recorded]
        return sorted(changed, key=lambda each: _REPORTING_ORDER.index(each.status))

    async def _report(self, order: Order, dispute: Dispute) -> None:
        statuses = {each.id: each.status for each in order.disputes}
        update = partial(
            UPDATE_DISPUTE,
            order=order.id,
            dispute=dispute.id,
            amount=dispute.amount,
            status=cast("DisputeStatus", dispute.status),
            previous=statuses.get(dispute.id),
            reason=dispute.reason,
            due_by=dispute.due_by,
        )
        call = update(is_inquiry=True) if dispute.inquiry else update()
        await send(self._records.call_shard, call)

    async def record_unmatched(self, order_id: str, payment: str, left: int) -> None:
        """Record whether an unmatched payment is disputed, and so must not be refunded.

        It counts as disputed while a dispute is open, or if lost disputes have already
        returned at least ``left`` to the payer.

        :param left: The amount of the payment that has not been refunded, in Stripe's
            minor units.
        """
        recorded = None
        while True:
            listed = await self._api.list_disputes(payment)
            lost = sum([each.amount for each in listed if each.status == "lost"])
            is_disputed = lost >= left or any(d.status == "open" for d in listed)
            if is_disputed == recorded:
                return
            await self._records.set_disputed(order_id, payment, is_disputed=is_disputed)
            recorded = is_disputed


def _convert(dispute: StripeDispute, order: Order) -> Dispute:
    amount = amounts.from_stripe(dispute.amount, currency_of(order))
    # An inquiry that allows no refund is treated like a chargeback. But a known one has
    # not escalated just because nothing is left to refund.
    is_known = any(each.id == dispute.id and each.inquiry for each in order.disputes)
    is_inquiry = dispute.is_inquiry and (dispute.is_refundable or is_known)
    return Dispute(
        dispute.id,
        amount,
        dispute.status,
        0,
        dispute.reason,
        dispute.due_by,
        is_inquiry,
    )


def _has_refunds_to_settle(order: Order) -> bool:
    """Return whether all disputes have ended, but a refund is still held up by one."""
    have_ended = bool(order.disputes) and not disputes.has_open(order.disputes)
    return have_ended and any(r.disputed and r.status != "done" for r in order.refunds)
