"""A balancer's routes for card payments and unmatched payments."""

import math
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from itertools import chain
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import StripeRefusedError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.errors import timed_out
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send_raw
from cartnet.shop.orders import calls as order_calls
from cartnet.shop.orders.other_shards import read_own_order
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.payments import calls, move_target
from cartnet.shop.payments.records import Payment, PaymentRecords
from cartnet.shop.payments.results import (
    DisputedOrder,
    PaymentPage,
    StripeStatus,
    StuckRefund,
    TransferQr,
    UnmatchedPayments,
)
from cartnet.shop.payments.stripe.service import StripeService, not_payable
from cartnet.shop.payments.transfer_qr import transfer_code
from cartnet.shop.refunds.calls import MOVE_PAYMENT, MovePaymentArgs
from cartnet.shop.refunds.failures import is_dispute
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.file_warning import STRIPE_KEYS_MISSING

CANCEL_WAIT_SECONDS_MAX: Final = 3.0
"""The longest that a cancellation waits for Stripe to end the order's session."""

STUCK_REFUNDS_LISTED_MAX: Final = 20
"""The most stuck refunds that ``get_stripe_status`` lists."""

DISPUTES_LISTED_MAX: Final = 20
"""The most disputes that ``get_stripe_status`` lists."""

_KEY_CHECK_SECONDS_MAX: Final = 3.0


class PaymentRoutes:
    """Serves the payment calls, and adds steps to the order calls that involve money.

    :param stripe: None if the shop has no Stripe account.
    """

    def __init__(
        self,
        routes: Routes,
        records: PaymentRecords,
        stripe: StripeService | None,
        settings: SettingsCache,
        clock: IReactorTime,
    ) -> None:
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._records = records
        self._stripe = stripe
        self._settings = settings
        self._clock = clock
        routes.add(calls.START_PAYMENT, self._start)
        routes.add(calls.CHECK_PAYMENT, self._check)
        routes.add(calls.GET_TRANSFER_QR, self._get_qr)
        cancel = routes.replace(order_calls.CANCEL_ORDER, self._cancel)
        confirm = routes.replace(order_calls.CONFIRM_PAYMENT, self._confirm)
        self._cancel_order, self._confirm_payment = cancel, confirm
        self._move_payment = routes.replace(MOVE_PAYMENT, self._move)
        routes.add(calls.GET_STRIPE_STATUS, self._get_stripe_status)
        routes.add(calls.LIST_UNMATCHED_PAYMENTS, self._list_unmatched)

    async def _start(self, context: RequestContext[calls.PayOrderArgs]) -> PaymentPage:
        await self._read_own_order(context, context.args.access_key)
        if self._stripe is None:
            raise not_payable()
        return PaymentPage(await self._stripe.start_payment(context.args.order))

    async def _check(self, context: RequestContext[calls.PayOrderArgs]) -> msgspec.Raw:
        order = await self._read_own_order(context, context.args.access_key)
        if self._stripe is None:
            return order
        await self._stripe.check_session(context.args.order)
        return await self._read_own_order(context, context.args.access_key)

    async def _get_qr(self, context: RequestContext[calls.PayOrderArgs]) -> TransferQr:
        response = await self._read_own_order(context, context.args.access_key)
        order = order_calls.GET_ORDER.decode_response(response)
        if (code := transfer_code(await self._settings.get(), order)) is None:
            return TransferQr(None)
        return TransferQr(["".join(map(str, row)) for row in code.matrix])

    async def _read_own_order(
        self,
        context: RequestContext[calls.PayOrderArgs | order_calls.CancelOrderArgs],
        access_key: str | None,
    ) -> msgspec.Raw:
        """Return the order, if the caller is its customer or has its private link."""
        order = context.args.order
        if access_key is not None:
            view = order_calls.VIEW_ORDER(order=order, access_key=access_key)
            return await send_raw(self._records.call_shard, view)
        deadline = self._records.deadline()
        return await read_own_order(self._forwarder, context.request, order, deadline)

    async def _cancel(
        self, context: RequestContext[order_calls.CancelOrderArgs]
    ) -> Response[PlacedOrder]:
        """Cancel an order, after ending its Stripe session.

        The session is ended first because the customer may just have paid. If it cannot
        be ended, the order is cancelled anyway. The background job then ends the
        session, and any money that was paid through it is due to be refunded.
        """
        if self._stripe is not None:
            with suppress(ApiError):
                ending = Deferred.fromCoroutine(self._end_session(context))
                await with_timeout(
                    self._clock, CANCEL_WAIT_SECONDS_MAX, ending, timed_out
                )
            context.deadline = self._records.deadline()
        return await self._cancel_order(context)

    async def _end_session(
        self, context: RequestContext[order_calls.CancelOrderArgs]
    ) -> None:
        assert self._stripe is not None
        caller = await self._rights.find(context.request.session, context.deadline)
        if "orders" not in caller.rights:
            response = await self._read_own_order(context, None)
            if order_calls.GET_ORDER.decode_response(response).by_link:
                return
        await self._stripe.end_session(context.args.order)

    async def _confirm(
        self, context: RequestContext[order_calls.ConfirmPaymentArgs]
    ) -> Response[PlacedOrder]:
        """Confirm a payment.

        If the payment cannot be applied to its order, record it as an unmatched payment
        before raising the error, unless the caller says that it is not another payment.
        """
        try:
            return await self._confirm_payment(context)
        except ApiError as refusal:
            args = context.args
            may_be_unmatched = args.another_payment is not False
            if may_be_unmatched and refusal.code in ("conflict", "not_found"):
                has_moved = refusal.details.get("reason") == "payment_moved"
                payment = Payment(
                    args.order, args.reference, args.amount, is_another=has_moved
                )
                await self._records.record_if_unmatched(payment)
            raise

    async def _move(
        self, context: RequestContext[MovePaymentArgs]
    ) -> Response[PlacedOrder]:
        """Close a refund, but only if the order that takes its payment is paid."""
        args, deadline = context.args, context.deadline
        await self._rights.require(context.request.session, "payments", deadline)
        order = await self._records.find_order(args.order)
        if order and move_target.needs_check(order, args.to):
            shards = await self._forwarder.shards.all(deadline)
            await move_target.check_target(shards, order, args.to, deadline)
        return await self._move_payment(context)

    async def _get_stripe_status(self, context: RequestContext) -> StripeStatus:
        await self._rights.require(context.request.session, "orders", context.deadline)
        settings = await self._settings.get()
        if self._stripe is None:
            problems = (STRIPE_KEYS_MISSING,) if settings.takes_cards else ()
            return StripeStatus(None, problems, ())
        api = self._stripe.api
        with suppress(ApiError, StripeRefusedError):
            check = api.check_key(for_dashboard=settings.stripe_methods == "dashboard")
            await with_timeout(self._clock, _KEY_CHECK_SECONDS_MAX, check, timed_out)
        listing_stuck = self._ask_shards(self._list_stuck_refunds)
        disputed = await self._ask_shards(self._list_disputed)
        disputed.sort(key=lambda each: each.due_by or math.inf)
        # List failed refunds before disputed ones. Disputes last for months, and could
        # otherwise fill the whole list.
        stuck = sorted(await listing_stuck, key=lambda each: is_dispute(each.failure))
        return StripeStatus(
            "live" if api.livemode else "test",
            api.list_problems(),
            tuple(stuck[:STUCK_REFUNDS_LISTED_MAX]),
            tuple(disputed[:DISPUTES_LISTED_MAX]),
            bool(self._stripe.failures.describe()),
        )

    def _ask_shards[T](
        self, ask: Callable[[Client], Coroutine[Any, Any, Sequence[T]]]
    ) -> Deferred[list[T]]:
        """Call ``ask`` for all shards concurrently, and concatenate the results."""
        shards = self._forwarder.shards.values()
        asked = gatherResults([Deferred.fromCoroutine(ask(each)) for each in shards])
        return asked.addCallback(lambda lists: [*chain.from_iterable(lists)])

    async def _list_stuck_refunds(self, shard: Client) -> list[StuckRefund]:
        try:
            tasks = await self._records.list_tasks(shard, with_disputed=True)
        except ApiError:
            return []  # A shard that is down must not hide the other warnings.
        return [StuckRefund(t.order, t.number, t.failure) for t in tasks if t.failure]

    async def _list_disputed(self, shard: Client) -> Sequence[DisputedOrder]:
        try:
            return await self._records.list_disputed(shard)
        except ApiError:
            return ()

    async def _list_unmatched(self, context: RequestContext) -> UnmatchedPayments:
        session = context.request.session
        await self._rights.require(session, "payments", context.deadline)
        return await self._records.list_unmatched()
