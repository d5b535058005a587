"""Notices when a step of a purchase, or paying by card, keeps failing in a process."""

from collections import defaultdict
from collections.abc import Container
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple

from twisted.internet.defer import CancelledError
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import StripeRefusedError, StripeUnavailableError
from cartnet.shop.api.request_context import Handler, RequestContext

SAMPLE_SECONDS: Final = 15.0
"""Only one failure of a step counts in this time, so a burst of retries counts once."""

SAMPLES_TO_BEGIN: Final = 3
"""A problem needs this many counted failures."""

SECONDS_TO_BEGIN: Final = 60.0
"""A problem needs failures over this time, which is longer than a failover."""

IDLE_SECONDS: Final = 600.0
"""A problem ends after this time without a failure. The time doubles whenever the
problem returns without a success, so that each rare customer does not cause two mails.
"""

FORGET_SECONDS: Final = 4 * 3600.0
"""Failures are forgotten after this time without another one."""

FLOOD_CALLS: Final = 100
"""A client address with more calls of one step than this in flight is flooding the
shop, and has caused its own timeouts. Its calls that overlap with the flood do not
count.
"""

_FAULTS: Final = frozenset({"unavailable", "overloaded", "timeout", "internal"})

_ORDER_REFUSALS: Final = frozenset({"amount_too_small", "amount_too_large"})
"""The codes with which Stripe refuses one order, while it would accept others."""

_STRIPE_REFUSES: Final = (
    "Stripe refuses to start them, as it does for a paused account. Look for a notice"
    " in Stripe's dashboard. The log quotes Stripe's reason."
)
_STRIPE_FAILS: Final = (
    "Stripe does not respond, or responds with errors. Check Stripe's status page, and"
    " run cartnet doctor. The log quotes the errors."
)


@dataclass
class _Streak:
    """The failures of one step, or of card payments, since the last success.

    :ivar sampled_at: The time of the latest failure that was counted in ``samples``.
    :ivar failed_at: The time of the latest failure, which ``message`` describes.
    :ivar idle_seconds: The time without a failure after which the problem ends.
    :ivar customers: The customers who were counted, if each counts only once.
    """

    began_at: float
    idle_seconds: float
    sampled_at: float = float("-inf")
    failed_at: float = 0.0
    samples: int = 0
    customers: set[str] = field(default_factory=set)
    message: str = ""

    @property
    def is_problem(self) -> bool:
        is_long = self.failed_at - self.began_at >= SECONDS_TO_BEGIN
        return is_long and self.samples >= SAMPLES_TO_BEGIN

    def count_sample(self, now: float) -> None:
        """Count a failure, unless one was counted within :data:`SAMPLE_SECONDS`."""
        if now - self.sampled_at >= SAMPLE_SECONDS:
            self.sampled_at = now
            self.samples += 1

    def count_customer(self, customer: str) -> None:
        """Count a customer's first failure. Only a few customers are remembered."""
        if self.samples < SAMPLES_TO_BEGIN:
            self.customers.add(customer)
            self.samples = len(self.customers)


class _Streaks[K]:
    """Decides, for each key, when its failures become a problem and when that ends."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._streaks: dict[K, _Streak] = {}

    def record_success(self, key: K) -> None:
        self._streaks.pop(key, None)

    def record_failure(self, key: K, message: str, customer: str | None = None) -> None:
        now, streak = self._clock.seconds(), self._streaks.get(key)
        if streak is None or now - streak.failed_at >= FORGET_SECONDS:
            streak = self._streaks[key] = _Streak(now, IDLE_SECONDS)
        elif streak.is_problem and now - streak.failed_at >= streak.idle_seconds:
            idle_seconds = min(2 * streak.idle_seconds, FORGET_SECONDS)
            streak = self._streaks[key] = _Streak(now, idle_seconds)
        streak.failed_at, streak.message = now, message
        if customer is None:
            streak.count_sample(now)
        else:
            streak.count_customer(customer)

    def find_problems(self) -> dict[K, _Streak]:
        now = self._clock.seconds()
        return {
            key: streak
            for key, streak in self._streaks.items()
            if streak.is_problem and now - streak.failed_at < streak.idle_seconds
        }


class CardFailures:
    """Counts the customers for whom Stripe has not started a payment.

    Each customer counts once, because Stripe may object to one customer's orders.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._streaks: _Streaks[None] = _Streaks(clock)

    def record_success(self) -> None:
        """Note that Stripe has created a payment session."""
        self._streaks.record_success(None)

    def record_failure(
        self, customer: str, error: StripeRefusedError | StripeUnavailableError
    ) -> None:
        # Stripe's own message is not kept, because it can quote the customer's data.
        if isinstance(error, StripeUnavailableError):
            self._streaks.record_failure(None, _STRIPE_FAILS, customer)
        elif error.code not in _ORDER_REFUSALS:
            self._streaks.record_failure(None, _STRIPE_REFUSES, customer)

    def describe(self) -> str:
        """Return sentences about the payments if they keep failing, or else nothing."""
        streak = self._streaks.find_problems().get(None)
        return "" if streak is None else f"Card payments are failing. {streak.message}"


class _Step(NamedTuple):
    """A call's name, and its shard. The shard is empty if no session chooses it."""

    shard: str
    call: str


@dataclass
class _Client:
    """The calls of one step that one client address has in flight.

    :ivar excess: The number of calls that have arrived during a flood.
    """

    in_flight: int = 0
    excess: int = 0


class CheckoutFailures:
    """Counts failures for each step and shard, because the others may go on working.

    Only a success of the same step ends a streak. A rejection does not, because a shard
    that cannot store an order may still notice an empty cart.

    :ivar cards: The failures at Stripe, which are a problem of their own.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self.cards = CardFailures(clock)
        self._streaks: _Streaks[_Step] = _Streaks(clock)

    def wrap(
        self,
        call: str,
        route: Handler,
        shards: Container[str] | None,
        *,
        needs_session: bool = True,
    ) -> Handler:
        """Return the route of a step, with its outcomes recorded.

        :param shards: The shards' names, if the caller's session chooses the shard.
        :param needs_session: False if an order's private link is enough. Calls without
            a session are then counted together, whichever shard has the order.
        """
        clients: defaultdict[str, _Client] = defaultdict(_Client)

        def is_real_step(step: _Step, session: str) -> bool:
            # Anyone can make up a session token that names another shard.
            if shards is None or step.shard in shards:
                return True
            return not session and not needs_session

        async def take_step(context: RequestContext[Any]) -> object:
            request, address = context.request, context.caller.address
            # A shard's stale read needs no leader, and fails for a made-up session.
            if request.stale and shards is not None:
                return await route(context)
            session = "" if shards is None else request.session or ""
            step = _Step(session.partition(".")[0], call)
            client = clients[address]
            client.in_flight += 1
            earlier_excess = client.excess
            if client.in_flight > FLOOD_CALLS:
                client.excess += 1
            try:
                response = await route(context)
            except Exception as error:
                overlaps_flood = client.excess != earlier_excess
                is_real = is_real_step(step, session)
                if is_real and not overlaps_flood and _is_fault(error):
                    is_expected = isinstance(error, ApiError)
                    message = str(error) if is_expected else "internal error"
                    self._streaks.record_failure(step, message)
                raise
            finally:
                client.in_flight -= 1
                if not client.in_flight:
                    del clients[address]
            self._streaks.record_success(step)
            return response

        return take_step

    def describe(self) -> str:
        """Return a sentence for each shard on which steps keep failing, if any."""
        by_shard: dict[str, dict[str, _Streak]] = defaultdict(dict)
        problems = self._streaks.find_problems()
        for step in sorted(problems):
            by_shard[step.shard][step.call] = problems[step]
        return " ".join(_describe_steps(*each) for each in by_shard.items())


def _is_fault(error: Exception) -> bool:
    """Return whether an error shows that the shop itself is not working."""
    if not isinstance(error, ApiError):
        return not isinstance(error, CancelledError)
    return (
        error.code in _FAULTS
        # During an upgrade, anyone can send an argument that is not yet accepted.
        and not error.details.get("upgrading")
        # The owner of a lost account is told to create it again.
        and error.details.get("reason") != "account_lost"
        and not isinstance(error, StripeUnavailableError)
    )


def _describe_steps(shard: str, streaks: dict[str, _Streak]) -> str:
    place = f" on shard {shard}" if shard else ""
    steps = f"{'step' if len(streaks) == 1 else 'steps'} {', '.join(streaks)}"
    latest = max(streaks.values(), key=lambda each: each.failed_at)
    return (
        f"Checkouts keep failing{place} at the {steps}, most recently with the error"
        f' "{latest.message}".'
    )
