"""One process's access to the simulated Stripe account."""

from collections.abc import Callable, Sequence
from functools import partial

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IReactorTime

from cartnet.base.stripe_api import (
    DelayedPayment,
    Event,
    NewSession,
    Session,
    StripeDispute,
    StripeRefund,
)
lazy from cartnet.verification.simulator.stripe import SimulatedStripe


class StripeConnection:
    """Implements ``StripeApi``. A response is delayed, and lost if the process dies."""

    livemode = True

    def __init__(self, stripe: SimulatedStripe, clock: IReactorTime) -> None:
        self._stripe = stripe
        self._clock = clock

    def _request[T](self, action: Callable[..., T], *args: object) -> Deferred[T]:
        return self._stripe.request(self._clock, partial(action, *args))

    def check_key(self, *, for_dashboard: bool = False) -> Deferred[None]:
        return succeed(None)

    def list_problems(self) -> tuple[str, ...]:
        return ()

    def list_key_refusals(self) -> tuple[str, ...] | None:
        return ()

    def create_session(self, session: NewSession) -> Deferred[Session]:
        stripe = self._stripe
        return self._request(stripe.attempt, stripe.create_session, session)

    def get_session(self, session: str) -> Deferred[Session]:
        return self._request(lambda: self._stripe.sessions[session])

    def expire_session(self, session: str) -> Deferred[Session]:
        return self._request(self._stripe.expire_session, session)

    def find_session(self, payment: str) -> Deferred[Session | None]:
        return self._request(self._stripe.find_session, payment)

    def get_payment(self, payment: str) -> Deferred[DelayedPayment]:
        stripe = self._stripe
        return self._request(
            lambda: DelayedPayment(
                payment in stripe.failed, stripe.vouchers.get(payment)
            )
        )

    def list_disputes(self, payment: str) -> Deferred[Sequence[StripeDispute]]:
        return self._request(self._stripe.disputes.of, payment)

    def create_refund(
        self, payment: str, amount: int, refund: str, key: str
    ) -> Deferred[StripeRefund]:
        stripe, args = self._stripe, (payment, amount, refund)
        return self._request(lambda: stripe.once(key, stripe.create_refund, *args))

    def list_refunds(self, payment: str) -> Deferred[Sequence[StripeRefund]]:
        return self._request(lambda: [*self._stripe.refunds[payment].values()])

    def list_events(self, since: int) -> Deferred[Sequence[Event]]:
        events = self._stripe.events
        return self._request(lambda: [event for at, event in events if at >= since])

    def parse_event(self, body: bytes, signature: str | None) -> Event | None:
        raise NotImplementedError("simulated webhooks do not use HTTP")
