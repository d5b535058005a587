"""A sliding-window rate limit, and the throttling of failed logins."""

import math
from collections import OrderedDict, deque
from dataclasses import dataclass
from typing import Any, Final

from msgspec.structs import replace
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.limits import LOGIN_DELAY_SECONDS_MAX, LOGIN_FAILURES_REMEMBERED_MAX
from cartnet.replication.cluster.address import client_network
from cartnet.shop.api.request_context import Handler, RequestContext

LOGIN_FAILURES_BEFORE_DELAY: Final = 5
"""The number of failed logins after which further attempts must wait, or else get
``rate_limited``. Failures are counted for each pair of account and client address. A
client that presents an earlier session token of the account has its own count.
"""

LOGIN_FAILURES_SECONDS_MAX: Final = 900.0
"""Failed logins are forgotten this long after the most recent one."""

LOGIN_FAILURES_PER_MINUTE_MAX: Final = 20
"""The most failed logins per minute from one client address or for one account. Beyond
this, logins are ``rate_limited`` unless they present an earlier session of the account.
"""


def rate_limited(message: str, seconds: float) -> ApiError:
    # Round up, so that a client that waits this long is admitted.
    retry_after = max(1, math.ceil(seconds))
    return ApiError("rate_limited", message, {"retry_after": retry_after})


class RateLimit:
    """A sliding-window rate limit with a separate count for each key.

    :ivar count_max: The number of events admitted in any window of ``seconds``.
    :ivar keys_max: The number of keys tracked. The least recently used is evicted
        first.
    """

    def __init__(
        self, clock: IReactorTime, *, count_max: int, seconds: float, keys_max: int
    ) -> None:
        assert count_max > 0
        assert keys_max > 0
        self.count_max = count_max
        self.seconds = seconds
        self.keys_max = keys_max
        self._clock = clock
        self._admitted: OrderedDict[str, deque[float]] = OrderedDict()

    def admit(self, key: str) -> None:
        """Count an event for ``key``, or raise ``rate_limited`` without counting it."""
        self.check(key)
        self.count(key)

    def check(self, key: str) -> None:
        """Raise ``rate_limited`` if ``key`` has reached the limit."""
        if (seconds := self.seconds_to_wait(key)) is not None:
            raise rate_limited(
                f"more than {self.count_max} requests in {self.seconds:g} "
                "seconds: try again later",
                seconds,
            )

    def seconds_to_wait(self, key: str) -> float | None:
        """Return how long ``key`` stays at the limit, or None if it is below it."""
        times = self._admitted.get(key)
        if times is None:
            return None
        now = self._clock.seconds()
        while times and times[0] <= now - self.seconds:
            times.popleft()
        return times[0] + self.seconds - now if len(times) >= self.count_max else None

    def count(self, key: str) -> None:
        """Count an event for ``key`` without checking the limit."""
        if key not in self._admitted:
            self._admitted[key] = deque(maxlen=self.count_max)
        self._admitted[key].append(self._clock.seconds())
        self._admitted.move_to_end(key)
        if len(self._admitted) > self.keys_max:
            self._admitted.popitem(last=False)


@dataclass(frozen=True)
class LoginAttempt:
    """A login attempt.

    :ivar address: The client's address. It is None if the client is behind a proxy on
        the console's host.
    :ivar device: The hash of an earlier session of the account, if the client sent one.
    :ivar is_one_of_several: Whether its login tries other accounts too. It then counts
        for the account, but not for the client's address.
    """

    username: str
    address: str | None
    device: str | None
    is_one_of_several: bool = False

    @property
    def origin(self) -> tuple[str, str | None]:
        """The key that counts this client's failed logins to the account."""
        return self.username, self.device or self.address


@dataclass
class _Failures:
    count: int
    last: float


class LoginFailures:
    """Slows down password guessing without locking the account's owner out.

    Failed logins of an account delay further attempts from the same address. The delay
    starts at one second and doubles up to ``LOGIN_DELAY_SECONDS_MAX``. Failures are
    also rate limited per address and per account. A device that presents an earlier
    session of the account is counted separately, so others cannot lock it out, even
    behind a shared proxy.

    Failures are forgotten at the first success, or ``LOGIN_FAILURES_SECONDS_MAX`` after
    the last failure. Unknown usernames are treated the same way, so delays do not
    reveal which accounts exist.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._failures: OrderedDict[tuple[str, str | None], _Failures] = OrderedDict()
        self._rate = _failure_limit(clock)

    def check(self, attempt: LoginAttempt) -> None:
        """Raise ``rate_limited`` if the attempt has to wait."""
        for key in _rate_limit_keys(attempt):
            self._rate.check(key)
        failures = self._failures.get(attempt.origin)
        if failures is None or failures.count < LOGIN_FAILURES_BEFORE_DELAY:
            return
        now = self._clock.seconds()
        if now >= failures.last + LOGIN_FAILURES_SECONDS_MAX:
            del self._failures[attempt.origin]
            return
        doublings = min(failures.count - LOGIN_FAILURES_BEFORE_DELAY, 16)
        wait = failures.last + min(2.0**doublings, LOGIN_DELAY_SECONDS_MAX) - now
        if wait > 0:
            raise rate_limited("too many failed logins for this account", wait)

    def record_failure(self, attempt: LoginAttempt) -> None:
        """Count a failed attempt."""
        for key in _rate_limit_keys(attempt):
            self._rate.count(key)
        now = self._clock.seconds()
        failures = self._failures.setdefault(attempt.origin, _Failures(0, now))
        if now >= failures.last + LOGIN_FAILURES_SECONDS_MAX:
            failures.count = 0
        failures.count += 1
        failures.last = now
        self._failures.move_to_end(attempt.origin)
        if len(self._failures) > LOGIN_FAILURES_REMEMBERED_MAX:
            self._failures.popitem(last=False)

    def record_success(self, attempt: LoginAttempt) -> None:
        """After a successful login, forget this client's failures for the account."""
        self._failures.pop(attempt.origin, None)


class AddressLoginLimit:
    """Wraps a router's ``login``, and counts each address's failures over all shards.

    A client that presents an earlier session token of the account is exempt from the
    limit on failed logins per address, but only the account's own group can recognise
    such a session. A login over the limit is therefore still forwarded, with the
    argument ``retry_after``. The account's group rejects the login unless it is exempt.
    """

    def __init__(self, login: Handler, clock: IReactorTime) -> None:
        self._login = login
        self._failures = _failure_limit(clock)

    async def __call__(self, context: RequestContext[Any]) -> Any:
        address = client_network(context.caller.address)
        if not address:
            return await self._login(context)
        # The limit is checked both before and after the login. Many guesses may be sent
        # at once, and those that finish after the limit is reached must not reveal
        # whether the password was right.
        if (wait := self._failures.seconds_to_wait(address)) is None:
            try:
                response = await self._login(context)
            except ApiError as error:
                if error.code != "unauthenticated":
                    raise
                if (wait := self._failures.seconds_to_wait(address)) is None:
                    if error.details.get("reason") != "code_required":
                        self._failures.count(address)
                    raise
            else:
                if (wait := self._failures.seconds_to_wait(address)) is None:
                    return response
        args = replace(context.args, retry_after=math.ceil(wait))
        return await self._login(replace(context, args=args))


def _failure_limit(clock: IReactorTime) -> RateLimit:
    return RateLimit(
        clock,
        count_max=LOGIN_FAILURES_PER_MINUTE_MAX,
        seconds=60,
        keys_max=LOGIN_FAILURES_REMEMBERED_MAX,
    )


def _rate_limit_keys(attempt: LoginAttempt) -> list[str]:
    """Return the per-account and per-address rate limit keys of an attempt."""
    if attempt.device is not None:
        return []
    if attempt.address is None or attempt.is_one_of_several:
        return [f"of {attempt.username}"]
    return [f"of {attempt.username}", f"from {attempt.address}"]


CALLERS_COUNTED_MAX: Final = 4_096
"""The most client addresses or accounts that one rate limit tracks. The least recently
seen are evicted first.
"""
