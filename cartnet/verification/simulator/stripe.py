"""A simulated Stripe account, with outages and unreliable webhooks."""

import dataclasses
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Any, Final

from msgspec.structs import replace
from twisted.internet.defer import Deferred, execute
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import (
    Event,
    NewSession,
    PaymentAction,
    RefundEvent,
    Session,
    SessionEvent,
    StripeRefund,
    StripeRefusedError,
    StripeUnavailableError,
)
from cartnet.shop.refunds.failures import SERVER_ERROR_CODE
from cartnet.verification.simulator.stripe_connection import StripeConnection
from cartnet.verification.simulator.stripe_disputes import SimulatedDisputes
from cartnet.verification.simulator.world import EPOCH, World
from cartnet.verification.workload.findings import Tally

SHOP_URL: Final = "https://shop.invalid"

LATENCY_SECONDS: Final = 0.05
"""The mean time that a request or a response takes."""

WEBHOOK_SECONDS: Final = 0.5
"""The mean delay of a webhook. Random delays put webhooks out of order."""

PAYMENT_SECONDS: Final = (0.0, 0.0, 0.3, 2.0, 60.0)
"""The possible mean times that a shopper spends on Stripe's page.

The last value is long enough for the payment to race with the order's deadline.
"""

FAULT_PROBABILITY: Final = 0.2
"""The probability of each of two faults: losing a webhook, and sending it twice."""

REFUND_FAILURE_PROBABILITY: Final = 0.35
"""The probability that a refund fails in the end, even after faults are healed."""

OUTAGE_PROBABILITY: Final = 0.05
"""The probability that an outage begins just after Stripe has carried out a request."""

SERVER_ERROR_PROBABILITY: Final = 0.1
"""The probability that a request to create something gets the status 500."""

DEBIT_PROBABILITY: Final = 0.5
"""The probability that a shopper chooses a direct debit, if the page offers one."""

DEBIT_FAILURE_PROBABILITY: Final = 0.4
"""The probability that a direct debit fails, even after faults are healed."""

RETRY_SESSION_SECONDS: Final = 10.0
"""The lifetime of a Checkout Session that is opened after a failed direct debit.

The order's deadline is then days away, which is longer than a simulation waits. So such
a session expires after this time, and none of its webhooks is lost.
"""


class SimulatedStripe:
    """A simulated Stripe account. The shop's payments are checked against it.

    :ivar sessions: all Checkout Sessions, by id.
    :ivar refunds: the refunds of each payment, by their id.
    :ivar failed: the direct debits that have failed.
    :ivar vouchers: the unpaid vouchers, by payment. They end as direct debits do.
    :ivar events: each event with its Unix time, whether or not it was delivered.
    :ivar on_webhook: delivers an event to the shop. An ``ApiError`` causes a retry.
    :ivar busy: the number of webhooks, debits, refunds and disputes under way.
    """

    def __init__(self, world: World, tally: Tally) -> None:
        self.sessions: dict[str, Session] = {}
        self.refunds: dict[str, dict[str, StripeRefund]] = {}
        self.failed: set[str] = set()
        self.vouchers: dict[str, PaymentAction] = {}
        self.disputes = SimulatedDisputes(
            world, tally, self._announce, self._later, self._stop_refunds
        )
        self.events: list[tuple[int, Event]] = []
        self.on_webhook: Callable[[Event], Awaitable[object]] | None = None
        self.busy = 0
        self._clock = world.clock
        self._random = world.random("stripe")
        self._tally = tally
        self._has_faults = True
        self._outage_end = 0.0
        self._with_debits: set[str] = set()
        self._retries: set[str] = set()
        self._responses: dict[str, tuple[object, Any]] = {}

    def connect(self, environment: Environment) -> Environment:
        """Return a process's environment with access to this account."""
        connection = StripeConnection(self, environment.clock)
        return dataclasses.replace(environment, stripe=connection)

    def heal(self) -> None:
        """End any outage, and inject no more faults."""
        self._has_faults, self._outage_end = False, 0.0

    def visit(self, url: str) -> None:
        """Open a Checkout Session's page as a shopper, who tries to pay a bit later."""
        seconds = self._random.choice(PAYMENT_SECONDS) * self._random.uniform(0.9, 1.1)
        self._clock.callLater(seconds, self._pay, url.rpartition("/")[2])

    def _pay(self, session_id: str) -> None:
        session = self.sessions[session_id]
        if session.status != "open":
            return
        payment = f"pi_{len(self.refunds)}"
        self.refunds[payment] = {}
        session = replace(session, status="complete", url=None)
        if session_id in self._with_debits:
            if self._random.random() < 0.5:
                url = f"https://stripe.invalid/{payment}"
                self.vouchers[payment] = PaymentAction("voucher", url)
            self._end(replace(session, unpaid=payment))
            self._later(partial(self._end_debit, session, payment))
        else:
            self._take(session, payment)

    def _end_debit(self, session: Session, payment: str) -> None:
        self.vouchers.pop(payment, None)
        if self._random.random() < DEBIT_FAILURE_PROBABILITY:
            self._tally.faults["Stripe debit fails"] += 1
            self.failed.add(payment)
            self._end(replace(session, unpaid=payment))
        else:
            self._tally.reached["a debit cleared at Stripe"] += 1
            self._take(session, payment)

    def _take(self, session: Session, payment: str) -> None:
        self._end(replace(session, payment=payment))
        self._tally.reached["a shopper paid at Stripe"] += 1
        self.disputes.on_payment(payment, session.amount)

    def _end(self, session: Session) -> Session:
        assert session.label is not None
        self.sessions[session.id] = session
        self._announce(SessionEvent(session.id, session.label))
        return session

    def _strikes(self, fault: str, probability: float = FAULT_PROBABILITY) -> bool:
        strikes = self._has_faults and self._random.random() < probability
        if strikes:
            self._tally.faults[fault] += 1
        return strikes

    # --- Requests --------------------------------------------------------------------

    def request[T](self, clock: IReactorTime, action: Callable[[], T]) -> Deferred[T]:
        """Carry out a request, even if its sender dies meanwhile.

        :param clock: the clock of the sending process, which delivers the response.
        """
        response: Deferred[T] = Deferred()

        def respond(result: Any) -> None:
            if not response.called:  # It may have been cancelled.
                response.callback(result)

        def arrive() -> None:
            results: list[Any] = []
            if self._clock.seconds() >= self._outage_end:
                execute(action).addBoth(results.append)
                if self._strikes("Stripe outage", OUTAGE_PROBABILITY):
                    seconds = self._random.choice((0.01, 0.5, 3.0))
                    self._outage_end = self._clock.seconds() + seconds
            if self._clock.seconds() < self._outage_end:
                results = [Failure(StripeUnavailableError("Stripe is unreachable."))]
            clock.callLater(self._latency(), respond, results[0])

        self._clock.callLater(self._latency(), arrive)
        return response

    def _latency(self) -> float:
        return self._random.expovariate(1 / LATENCY_SECONDS)

    def once[T](self, key: str, action: Callable[..., T], *args: object) -> T:
        """Attempt a request, or replay the outcome saved for its idempotency key."""
        if key not in self._responses:
            try:
                self._responses[key] = args, self.attempt(action, *args)
            except (StripeRefusedError, StripeUnavailableError) as error:
                self._responses[key] = args, error
        first_args, response = self._responses[key]
        if args != first_args:
            raise StripeRefusedError("The key was used with other parameters.")
        if isinstance(response, Exception):
            raise response.with_traceback(None)
        result: T = response
        return result

    def attempt[T](self, action: Callable[..., T], *args: object) -> T:
        """Carry out a request, or fail with a server error.

        A request that fails in this way may still be carried out later.
        """

        def reconcile() -> None:
            with suppress(StripeRefusedError):
                action(*args)

        if not self._strikes("Stripe server error", SERVER_ERROR_PROBABILITY):
            return action(*args)
        if self._random.random() < 0.5:
            self._later(reconcile)
        raise StripeUnavailableError(f"{SERVER_ERROR_CODE}: An unknown error occurred.")

    def create_session(self, new: NewSession) -> Session:
        name = f"cs_{len(self.sessions)}"
        url = f"https://stripe.invalid/{name}"
        session = Session(name, new.label, "open", new.amount, new.currency, url)
        self.sessions[name] = session
        if new.has_dashboard_methods and self._random.random() < DEBIT_PROBABILITY:
            self._with_debits.add(name)
        earlier = (each for each in self.sessions.values() if each.label == new.label)
        if any(each.unpaid in self.failed for each in earlier):
            self._retries.add(name)
            self._later(partial(self._expire_if_open, name), RETRY_SESSION_SECONDS)
        return session

    def _expire_if_open(self, session_id: str) -> None:
        with suppress(StripeRefusedError):
            self.expire_session(session_id)

    def expire_session(self, session_id: str) -> Session:
        session = self.sessions[session_id]
        if session.status != "open":
            raise StripeRefusedError("Only an open session can be expired.")
        return self._end(replace(session, status="expired", url=None))

    def find_session(self, payment: str) -> Session | None:
        return next((s for s in self.sessions.values() if s.payment == payment), None)

    def create_refund(self, payment: str, amount: int, label: str) -> StripeRefund:
        session, refunds = self.find_session(payment), self.refunds[payment]
        assert session is not None
        will_escalate = self.disputes.on_refund(payment, session.amount)
        refunded = sum(r.amount for r in refunds.values() if r.outcome != "failed")
        if refunded + amount > session.amount:
            raise StripeRefusedError("The refund is more than is left of the payment.")
        refund = StripeRefund(f"re_{payment}_{len(refunds)}", amount, "pending", label)
        final = replace(refund, outcome="succeeded")
        if self._random.random() < 0.7 and not will_escalate:
            refund = final
        elif self._random.random() < 0.5:
            refund = replace(refund, waiting_reason="insufficient_funds")
        if self._random.random() < REFUND_FAILURE_PROBABILITY:
            self._tally.faults["Stripe refund fails later"] += 1
            final = replace(final, outcome="failed", failure="lost_or_stolen_card")
        self._set_refund(payment, refund)
        if final != refund:
            self._later(partial(self._set_refund, payment, final))
        self._tally.reached["Stripe made a refund"] += 1
        return refund

    def _stop_refunds(self, payment: str) -> None:
        """Fail the pending refunds of a payment whose inquiry became a chargeback."""
        for refund in [*self.refunds[payment].values()]:
            if refund.outcome == "pending":
                self._tally.reached["an inquiry escalated during its refund"] += 1
                failure = "charge_for_pending_refund_disputed"
                failed = replace(refund, outcome="failed", failure=failure)
                self._set_refund(payment, replace(failed, waiting_reason=None))

    def _set_refund(self, payment: str, refund: StripeRefund) -> None:
        old = self.refunds[payment].get(refund.id)
        if old is not None and old.outcome == "failed":
            return
        self.refunds[payment][refund.id] = refund
        self._announce(RefundEvent(payment))

    # --- Webhooks --------------------------------------------------------------------

    def _announce(self, event: Event) -> None:
        self.events.append((EPOCH + int(self._clock.seconds()), event))
        # Without its webhook, a failed refund or a dispute takes minutes to notice.
        may_lose = (
            isinstance(event, SessionEvent) and event.session not in self._retries
        )
        if may_lose and self._strikes("Stripe webhook lost"):
            return
        for _ in range(1 + self._strikes("Stripe webhook repeated")):
            self._later(partial(self._deliver, event))

    def _deliver(self, event: Event) -> None:
        async def deliver() -> None:
            assert self.on_webhook is not None
            self.busy += 1
            try:
                await self.on_webhook(event)
            except ApiError:
                self._later(partial(self._deliver, event))
            self.busy -= 1

        Deferred.fromCoroutine(deliver())

    def _later(
        self, action: Callable[[], object], seconds: float | None = None
    ) -> None:
        def run() -> None:
            self.busy -= 1
            action()

        self.busy += 1
        if seconds is None:
            seconds = self._random.expovariate(1 / WEBHOOK_SECONDS)
        self._clock.callLater(seconds, run)
