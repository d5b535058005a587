"""Keeps the shop's orders in step with their sessions and payments at Stripe.

The service keeps no state of orders. Every method reads the current state from the
shard and from Stripe, so any process may call it, at any time and any number of times.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Final, cast

from twisted.logger import Logger

from cartnet.base.currencies import Currency, iso_decimals
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.i18n import _, use_language
from cartnet.base.stripe_api import (
    DelayedPayment,
    DisputeEvent,
    Event,
    NewSession,
    OrderLabel,
    RefundEvent,
    Session,
    SessionEvent,
    StripeApi,
    StripeRefusedError,
    StripeUnavailableError,
)
from cartnet.shop.api.sender import send
from cartnet.shop.checkout.failures import CardFailures
from cartnet.shop.orders.payment_sessions import action_of
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import PaymentSessionRow
from cartnet.shop.payments.calls import (
    CLOSE_PAYMENT_SESSION,
    OPEN_PAYMENT_SESSION,
    UPDATE_CLEARING,
)
from cartnet.shop.payments.records import (
    Payment,
    PaymentRecords,
    currency_of,
    is_paid_by,
)
from cartnet.shop.payments.results import PaymentState
from cartnet.shop.payments.stripe.disputes import StripeDisputes
from cartnet.shop.payments.stripe.refunds import StripeRefunds
from cartnet.shop.refunds.rules import STRIPE
from cartnet.shop.settings import stripe_amounts as amounts

_SESSION_SECONDS_MIN: Final = 40 * 60
_SESSION_SECONDS_MAX: Final = 23 * 3600
"""The shortest and the longest lifetime of a payment session.

Stripe allows 30 minutes to 24 hours. The margins cover clock skew.
"""


def make_stripe_service(
    environment: Environment,
    records: PaymentRecords,
    url: str | None,
    logger: Logger,
    language: Callable[[], str] = lambda: "en",
    failures: CardFailures | None = None,
    counts_visits: Callable[[], bool] = lambda: False,
) -> StripeService | None:
    """Return the service for the shop at ``url``, or None if it does not use Stripe."""
    if environment.stripe is None or url is None:
        return None
    failures = failures or CardFailures(environment.real_clock)
    return StripeService(
        environment.stripe,
        records,
        url,
        environment,
        logger,
        language,
        failures,
        counts_visits,
    )


def not_payable() -> ApiError:
    message = "This order is not waiting for a card payment."
    return ApiError("conflict", message, {"reason": "not_payable"})


class StripeService:
    """Takes payments, and sends refunds.

    A method that fails with ``ApiError`` should be called again later.

    :ivar disputes: Records the disputes.
    :ivar refunds: Sends the refunds.
    :ivar failures: Counts the customers whose payments could not be started.
    :param url: The shop's public address.
    :param language: Returns the language tag for new sessions.
    :param counts_visits: Returns whether the shop's statistics are on.
    """

    def __init__(
        self,
        api: StripeApi,
        records: PaymentRecords,
        url: str,
        environment: Environment,
        logger: Logger,
        language: Callable[[], str],
        failures: CardFailures,
        counts_visits: Callable[[], bool],
    ) -> None:
        self.api = api
        self.failures = failures
        self.disputes = StripeDisputes(api, records)
        self.refunds = StripeRefunds(api, records, self.disputes, url, environment.wall)
        self._records = records
        self._url = url.rstrip("/")
        self._wall = environment.wall
        self._outside = environment.outside
        self._logger = logger
        self._language = language
        self._counts_visits = counts_visits

    # --- Sessions --------------------------------------------------------------------

    async def start_payment(self, order_id: str) -> str:
        """Return the URL of an order's open Stripe session, creating one if needed.

        An order has at most one open session. Its URL is revealed only after the shard
        has recorded the session, so nobody can pay through a session that the shop does
        not know. A failed or concurrent call can leave an unrecorded session at Stripe,
        which expires unused.
        """
        state = await self._records.find_state(order_id)
        if state is None:
            raise not_payable()
        try:
            return await self._open_session(state)
        except StripeUnavailableError as error:
            self._record_failure(state.order, error)
            raise

    async def _open_session(self, earlier: PaymentState) -> str:
        """Record the outcome of any earlier session, and then return an open one."""
        order_id = earlier.order.id
        await self._follow_session(earlier, expire=False)
        state = await self._records.find_state(order_id)
        if state is None or not self._is_payable(state):
            raise not_payable()
        last = state.session
        if last is not None and last.is_open:
            return last.url
        attempt = 1 if last is None else last.attempt + 1
        new = self._describe_session(state.order)
        try:
            session = await self.api.create_session(new)
        except StripeRefusedError as refusal:
            self._logger.error(
                "Stripe refused a session for order {order}: {why}",
                order=order_id,
                why=str(refusal),
            )
            self._record_failure(state.order, refusal)
            raise ApiError(
                "conflict",
                "This order cannot be paid by card: please contact the shop.",
                {"reason": "stripe_refused"},
            ) from None
        self.failures.record_success()
        recorded = await send(
            self._records.call_shard,
            OPEN_PAYMENT_SESSION(
                order=order_id,
                attempt=attempt,
                session_id=session.id,
                url=cast("str", session.url),  # A new session is open, so it has one.
                expires_at=new.expires_at,
            ),
        )
        return recorded.url

    def _record_failure(
        self, order: Order, error: StripeRefusedError | StripeUnavailableError
    ) -> None:
        if not self._outside.is_rehearsal:  # A rehearsal never uses Stripe.
            self.failures.record_failure(order.user or order.id, error)

    def _is_payable(self, state: PaymentState) -> bool:
        order = state.order
        return (
            order.stage == "unpaid"
            and not order.clearing
            and order.payment_method is not None
            and order.payment_method.id == STRIPE
            and amounts.is_supported(currency_of(order))
            and (state.is_held or self._wall() < (order.pay_by or 0))
        )

    def _describe_session(self, order: Order) -> NewSession:
        currency, method = currency_of(order), order.payment_method
        now = int(self._wall())
        seconds = max(_SESSION_SECONDS_MIN, (order.pay_by or 0) - now)
        # This query keeps the customer's return from counting as a visit.
        query = "?returned" if self._counts_visits() else ""
        page = f"{self._url}/{query}#/orders/{order.id}"
        with use_language(language := self._language()):
            title = _("Order %(number)s") % {"number": order.number}
        return NewSession(
            OrderLabel(self._url, order.id, currency.decimals),
            amounts.to_stripe(order.total or 0, currency),
            currency.code or "",
            title=title,
            language=language,
            email=order.contact.email if order.contact else None,
            success_url=f"{page}?paid=1",
            cancel_url=page,
            expires_at=now + min(seconds, _SESSION_SECONDS_MAX),
            has_dashboard_methods=bool(method and method.dashboard),
            is_preorder=any(line.waiting for line in order.lines),
        )

    async def check_session(self, order_id: str) -> None:
        """Record the outcome of an order's Stripe session, if the outcome is known."""
        if state := await self._records.find_state(order_id):
            await self._follow_session(state, expire=False)

    async def end_session(self, order_id: str) -> None:
        """Stop an order's session from taking money, and record any that it took."""
        if state := await self._records.find_state(order_id):
            await self._follow_session(state, expire=True)

    async def _follow_session(self, state: PaymentState, *, expire: bool) -> None:
        if state.session is None or not state.session.is_open:
            return
        order_id = state.order.id
        session_id, session = state.session.session_id, None
        if expire and not state.session.is_clearing:
            # Stripe refuses to expire a session that is already paid or expired.
            with suppress(StripeRefusedError):
                session = await self.api.expire_session(session_id)
        session = session or await self._get_session(session_id)
        if session is not None:
            await self._record_outcome(session, order_id, state)
        elif not (state.session.is_clearing and state.order.stage == "unpaid"):
            # The session belongs to another Stripe account or mode, so close it. It
            # stays open only while an unpaid order's payment may still clear there, so
            # that the customer does not pay twice.
            await self._close(order_id, session_id)

    async def _get_session(self, session_id: str) -> Session | None:
        """Return a session, or None if it belongs to another Stripe account or mode."""
        try:
            return await self.api.get_session(session_id)
        except StripeRefusedError as refusal:
            self._logger.warn(
                "Stripe does not know the session {session}: {why}",
                session=session_id,
                why=str(refusal),
            )
            return None

    async def _record_outcome(
        self, session: Session, order_id: str, state: PaymentState | None
    ) -> None:
        """Record a Stripe session's payment, and close the session if it has ended.

        The payment is recorded first, because an unpaid order can expire once its
        session is closed.
        """
        if session.payment is not None:
            await self._records.accept(_to_payment(session, order_id))
        if state is None or session.status == "open":
            return
        if session.unpaid is None:
            await self._close(order_id, session.id)
        elif state.session is not None and state.session.session_id == session.id:
            await self._follow_clearing(order_id, state.session, session.unpaid)

    async def _follow_clearing(
        self, order_id: str, session: PaymentSessionRow, payment: str
    ) -> None:
        """Track a payment that takes days to clear, such as a direct debit.

        The first call marks the payment as clearing even if it cannot be read from
        Stripe, so that the order's stock is held. Later calls also record a failure.
        """
        if not session.is_open:
            return
        try:
            found = await self.api.get_payment(payment)
        except StripeRefusedError, StripeUnavailableError:
            if session.is_clearing:
                raise
            found = DelayedPayment()
        update = partial(UPDATE_CLEARING, order=order_id, session_id=session.session_id)
        if found.has_failed and session.is_clearing:
            call = update(has_failed=True)
        elif found.action != action_of(session):
            call = update(action=found.action, has_action_ended=found.action is None)
        elif not session.is_clearing:
            call = update()
        else:
            return
        await send(self._records.call_shard, call)

    async def _close(self, order_id: str, session_id: str) -> None:
        await send(
            self._records.call_shard,
            CLOSE_PAYMENT_SESSION(order=order_id, session_id=session_id),
        )

    # --- Events ----------------------------------------------------------------------

    async def handle_event(self, event: Event) -> None:
        """Record the current state of the session or payment that an event names."""
        if isinstance(event, SessionEvent):
            await self._handle_session_event(event)
            return
        try:
            await self._handle_payment_event(event)
        except StripeRefusedError as refusal:
            self._logger.warn(
                "Stripe does not know the payment {payment}: {why}",
                payment=event.payment,
                why=str(refusal),
            )

    async def _handle_session_event(self, event: SessionEvent) -> None:
        if event.label.shop != self._url:
            return
        state = await self._records.find_state(event.label.order)
        if state is not None and _is_settled_by(state, event.session):
            return
        session = await self._get_session(event.session)
        if session is not None:
            await self._record_outcome(session, event.label.order, state)

    async def _handle_payment_event(self, event: RefundEvent | DisputeEvent) -> None:
        payment = event.payment
        session = await self.api.find_session(payment)
        if session is None or session.label is None or session.payment is None:
            return
        order_id = session.label.order
        if session.label.shop == self._url:
            # This event may have overtaken the one about the payment.
            await self._records.accept(_to_payment(session, order_id))
        order = await self._records.find_order(order_id)
        if order is not None and is_paid_by(order, payment):
            await self.refunds.record_all(order, payment)
            if isinstance(event, DisputeEvent):
                await self.disputes.record_all(order, payment)
        elif session.label.shop == self._url:
            refunds = await self.api.list_refunds(payment)
            repaid = [each.amount for each in refunds if each.outcome == "succeeded"]
            if (left := session.amount - sum(repaid)) <= 0:
                await self._records.resolve(order_id, payment, by=STRIPE)
            elif isinstance(event, DisputeEvent):
                await self.disputes.record_unmatched(order_id, payment, left)


def _to_payment(session: Session, order_id: str) -> Payment:
    assert session.payment is not None, "the session is paid"
    code, label = session.currency, session.label
    currency = Currency(code, label.decimals if label else iso_decimals(code))
    amount = amounts.from_stripe(session.amount, currency)
    return Payment(order_id, session.payment, amount, code, STRIPE, session.livemode)


def _is_settled_by(state: PaymentState, session_id: str) -> bool:
    """Return whether an order is paid through Stripe, and this session is closed."""
    session, payment = state.session, state.order.payment
    return (
        session is not None
        and (session.session_id, session.is_open) == (session_id, 0)
        and payment is not None
        and payment.provider == STRIPE
    )
