"""Sends an order's refunds to Stripe, each at most once, and records their state."""

from collections.abc import Callable
from contextlib import suppress
from typing import Final, Literal
from urllib.parse import urlsplit

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import (
    StripeApi,
    StripeForbiddenError,
    StripeRefund,
    StripeRefusedError,
    StripeUnavailableError,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.shop.api.sender import send
from cartnet.shop.orders.results import Order, Paid
from cartnet.shop.payments.records import PaymentRecords, currency_of
from cartnet.shop.payments.stripe.disputes import StripeDisputes
from cartnet.shop.refunds.calls import UPDATE_REFUND, UPDATE_SHIPPING_HOLD
from cartnet.shop.refunds.disputes import holds_stripe_refunds, is_unpaid
from cartnet.shop.refunds.failures import (
    DISPUTE_CODES,
    KEY_SECONDS,
    is_dispute,
    is_indeterminate,
)
from cartnet.shop.refunds.results import Refund
from cartnet.shop.settings import stripe_amounts as amounts

_READINGS_MAX: Final = 5

_CLOCK_SKEW_SECONDS: Final = 3600

_FAILURE_CHARACTERS_MAX: Final = 200

_WRONG_MODE: Final = "This payment was real, but the shop now uses a test key."

_LOCAL_COPY: Final = (
    "This payment was made in the public shop, but [shop] url is now a local address."
    " If this is the real shop, correct that address."
)

_BEHIND: Final = "A refund that was made in Stripe's dashboard is waiting"


class StripeRefunds:
    """Keeps refunds in step with Stripe. It has no state of its own.

    :param url: The shop's public address.
    :param wall: Returns the Unix time.
    """

    def __init__(
        self,
        api: StripeApi,
        records: PaymentRecords,
        disputes: StripeDisputes,
        url: str,
        wall: Callable[[], float],
    ) -> None:
        self._api = api
        self._records = records
        self._disputes = disputes
        self._url = url
        self._wall = wall

    async def send(self, order_id: str) -> None:
        """Send an order's new refunds to Stripe, and record the state of the others.

        To avoid refunding twice, first ask Stripe which refunds it already has. Stripe
        forgets old idempotency keys, and a shop that was restored from a backup may
        have lost its records of refunds.
        """
        order = await self._records.find_order(order_id)
        if order is None or order.payment is None:
            return
        paid, payment = order.payment, order.payment.reference
        try:
            known = await self.record_all(order, payment)
            order = await self._records.find_order(order_id) or order
            order = await self._record_disputes(order, payment)
            is_local_copy = await self._is_local_copy(order, payment)
        except StripeRefusedError as refusal:
            await self._record_unknown_payment(order, paid, refusal)
            return
        except StripeUnavailableError as error:
            for refund in filter(_is_unsent, order.refunds):
                await self._record_delay(order, refund, error.failure)
            raise
        if holds_stripe_refunds(order.disputes, order.refunds, paid.amount):
            return
        if is_local_copy:
            for refund in filter(_is_unsent, order.refunds):
                await self._record_delay(order, refund, _LOCAL_COPY)
            return
        references = {refund.reference for refund in order.refunds}
        outside = [
            r for r in known if r.outcome == "pending" and r.id not in references
        ]
        if outside:
            # Stripe has a pending refund that the shop has not recorded. Send nothing
            # yet, because it may turn out to pay one of the shop's refunds.
            if reason := next(filter(None, (r.waiting_reason for r in outside)), None):
                for refund in filter(_is_unsent, order.refunds):
                    await self._record_delay(order, refund, f"{_BEHIND}: {reason}")
            return
        sent = {each.refund for each in known}
        for refund in order.refunds:
            if refund.id not in sent and self._may_send(refund):
                await self._send_refund(order, payment, refund)

    async def _record_disputes(self, order: Order, payment: str) -> Order:
        """Look for disputes before money is sent, and return the order as it then is.

        If the API key lacks permission to read disputes, the shop learns of one only
        when Stripe refuses the refund.
        """
        pending = [refund for refund in order.refunds if refund.status == "pending"]
        if any(refund.reference is None or refund.disputed for refund in pending):
            with suppress(StripeForbiddenError):
                return await self._disputes.record_all(order, payment)
        return order

    async def _is_local_copy(self, order: Order, payment: str) -> bool:
        """Return whether a shop on loopback is about to refund a public shop's money.

        It is then a test copy with the live key. A different public address proves
        nothing, because a shop may change its domain.
        """
        has_unsent = any(map(_is_unsent, order.refunds))
        if not (has_unsent and self._api.livemode and _is_local(self._url)):
            return False
        session = await self._api.find_session(payment)
        return bool(session and session.label and not _is_local(session.label.shop))

    def _may_send(self, refund: Refund) -> bool:
        """Return whether sending a refund that Stripe does not list is safe.

        After a server error, Stripe may create the refund at any later time. The
        request is then repeated only while Stripe still remembers its idempotency key,
        which prevents a second refund.
        """
        may_be_forgotten = self._wall() >= refund.at + KEY_SECONDS - _CLOCK_SKEW_SECONDS
        return _is_unsent(refund) and not (
            is_indeterminate(refund.failure) and may_be_forgotten
        )

    async def _send_refund(self, order: Order, payment: str, refund: Refund) -> None:
        amount = amounts.to_stripe(refund.amount, currency_of(order))
        key = f"cartnet-refund-{order.id}-{refund.id}"
        try:
            created = await self._api.create_refund(payment, amount, refund.id, key)
        except StripeRefusedError as refusal:
            await self._record_failure(order, refund, "failed", _describe(refusal))
        except StripeUnavailableError as error:
            await self._record_delay(order, refund, error.failure)
            # A server error concerns only this refund's idempotency key, so the other
            # refunds can still be sent.
            if not is_indeterminate(error.failure):
                raise
        else:
            await self._record(order, created)

    async def record_all(self, order: Order, payment: str) -> list[StripeRefund]:
        """Record the state of all of a payment's refunds at Stripe, and return them.

        After holding or releasing the order, read the refunds again, in case another
        process has meanwhile acted on a newer state.
        """
        for _ in range(_READINGS_MAX):
            refunds = await self._record_listed(order, payment)
            state = await self._records.find_state(order.id) if refunds else None
            if state is None:
                return refunds
            order = state.order
            if order.refunding == _is_refunding(order, refunds):
                return refunds
            await self._set_hold(order, is_refunding=not order.refunding)
        raise ApiError("unavailable", "The order's refunds keep changing: try again.")

    async def _set_hold(self, order: Order, *, is_refunding: bool) -> None:
        await send(
            self._records.call_shard,
            UPDATE_SHIPPING_HOLD(order=order.id, is_refunding=is_refunding),
        )

    async def _record_listed(self, order: Order, payment: str) -> list[StripeRefund]:
        # Record the refunds that the shop sent before those made in Stripe's dashboard,
        # because a dashboard refund may replace one of the shop's that failed.
        listed = await self._api.list_refunds(payment)
        refunds = sorted(listed, key=lambda each: each.refund is None)
        unsent = {refund.id for refund in order.refunds if _is_unsent(refund)}
        by_reference = {refund.reference: refund for refund in order.refunds}
        for each in refunds:
            if recorded := by_reference.get(each.id):
                if _has_changed(recorded, each):
                    await self._record(order, each)
            elif each.outcome == "succeeded" or each.refund in unsent:
                await self._record(order, each)
        return refunds

    async def _record(self, order: Order, refund: StripeRefund) -> None:
        await send(
            self._records.call_shard,
            UPDATE_REFUND(
                order=order.id,
                amount=amounts.from_stripe(refund.amount, currency_of(order)),
                outcome=refund.outcome,
                refund=refund.refund,
                reference=refund.id,
                failure=refund.failure,
                waiting_reason=_shorten(refund.waiting_reason or ""),
            ),
        )

    async def _record_unknown_payment(
        self, order: Order, payment: Paid, refusal: StripeRefusedError
    ) -> None:
        """Mark refunds as failed or delayed when Stripe does not know their payment.

        The payment belongs to another Stripe account, or the other mode (live or test).
        """
        if order.refunding and (payment.test or self._api.livemode):
            await self._set_hold(order, is_refunding=False)
        for refund in order.refunds:
            if payment.test and refund.status == "pending":
                await self._record_failure(order, refund, "failed", _describe(refusal))
            elif _is_unsent(refund) and not self._api.livemode:
                await self._record_delay(order, refund, _WRONG_MODE)
            elif _is_unsent(refund) and not is_indeterminate(refund.failure):
                await self._record_failure(order, refund, "failed", _describe(refusal))

    async def _record_delay(self, order: Order, refund: Refund, failure: str) -> None:
        """Record why a refund is still pending, so that staff can see the reason."""
        if refund.failure != _shorten(failure) and not is_indeterminate(refund.failure):
            await self._record_failure(order, refund, "pending", failure)

    async def _record_failure(
        self,
        order: Order,
        refund: Refund,
        outcome: Literal["pending", "failed"],
        failure: str,
    ) -> None:
        await send(
            self._records.call_shard,
            UPDATE_REFUND(
                order=order.id,
                amount=refund.amount,
                outcome=outcome,
                refund=refund.id,
                reference=refund.reference,
                failure=_shorten(failure),
            ),
        )


def _is_local(url: str) -> bool:
    return is_loopback(urlsplit(url).hostname or "")


def _is_refunding(order: Order, listed: list[StripeRefund]) -> bool:
    """Return whether pending outside refunds cover the rest of an unshipped order."""
    if not order.is_in_packing:
        return False
    known = {refund.reference for refund in order.refunds}
    pending = [r.amount for r in listed if r.outcome == "pending" and r.id not in known]
    left = (order.total or 0) - sum(r.amount for r in order.refunds if not is_unpaid(r))
    return bool(pending) and sum(pending) >= amounts.to_stripe(left, currency_of(order))


def _describe(refusal: StripeRefusedError) -> str:
    if refusal.code in DISPUTE_CODES:
        return refusal.code
    return f"{refusal.code}: {refusal}" if refusal.code else str(refusal)


def _shorten(failure: str) -> str | None:
    return " ".join(failure.split())[:_FAILURE_CHARACTERS_MAX].rstrip() or None


def _is_unsent(refund: Refund) -> bool:
    return (
        refund.status == "pending"
        and refund.reference is None
        and not is_dispute(refund.failure)
    )


def _has_changed(recorded: Refund, reported: StripeRefund) -> bool:
    """Return whether Stripe has news of a refund that it has made. Failure is final."""
    outcome = "succeeded" if recorded.status == "done" else "pending"
    return recorded.failure is None and (
        (outcome, recorded.waiting_reason)
        != (reported.outcome, reported.waiting_reason)
    )
