"""Delays for those who try too often: to log in, or to register."""

from __future__ import annotations

import math
from collections import OrderedDict, deque
from dataclasses import dataclass
from typing import TYPE_CHECKING

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    LOGIN_DELAY_SECONDS_MAX,
    LOGIN_FAILURES_FREE,
    LOGIN_FAILURES_PER_MINUTE_MAX,
    LOGIN_FAILURES_REMEMBERED_MAX,
    LOGIN_FAILURES_SECONDS_MAX,
)

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime


def _rate_limited(message: str, seconds: float) -> Refused:
    # Rounded up, so that whoever waits that long is let through.
    retry_after = max(1, math.ceil(seconds))
    return Refused("rate_limited", message, {"retry_after": retry_after})


class RateLimit:
    """At most so many a window of time, for each key apart.

    :ivar count_max: what is admitted in any window of ``seconds``.
    :ivar keys_max: keys remembered; the one that came least lately is forgotten first.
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
        """Count one more for ``key``, or raise ``rate_limited`` and count nothing."""
        self.check(key)
        self.count(key)

    def check(self, key: str) -> None:
        """Raise ``rate_limited`` where one more would be too many."""
        times = self._admitted.get(key)
        if times is None:
            return
        now = self._clock.seconds()
        while times and times[0] <= now - self.seconds:
            times.popleft()
        if len(times) >= self.count_max:
            raise _rate_limited(
                f"more than {self.count_max} in {self.seconds:g} seconds: try later",
                times[0] + self.seconds - now,
            )

    def count(self, key: str) -> None:
        """Count one more for ``key``."""
        self._admitted.setdefault(key, deque(maxlen=self.count_max)).append(
            self._clock.seconds()
        )
        self._admitted.move_to_end(key)
        if len(self._admitted) > self.keys_max:
            self._admitted.popitem(last=False)


@dataclass(frozen=True)
class Attempt:
    """A login that is tried.

    :ivar address: whose it is, None where that is not known: an older balancer does not
        say, and behind a proxy on its console's machine there may be anybody.
    :ivar device: an earlier session of the account that it brings, hashed, or None.
    """

    username: str
    address: str | None
    device: str | None

    @property
    def origin(self) -> tuple[str, str | None]:
        """Who is delayed by its failure alone."""
        return self.username, self.device or self.address


@dataclass
class _Failures:
    count: int
    last: float


class LoginFailures:
    """Makes those wait who guess passwords, but not those whose passwords they guess.

    An account's failures delay the attempts that come from the same address: from one
    second, doubling to ``LOGIN_DELAY_SECONDS_MAX``. What is tried from one address at
    many accounts, or at one account from many addresses, has a rate. A device that has
    logged in to the account before shows that by an earlier session, and is counted by
    itself: whatever others do, it gets in, though all may come from a proxy's address.

    Nothing is locked for good: all is forgotten ``LOGIN_FAILURES_SECONDS_MAX`` after
    the last failure or at the first success. Names without an account count alike, so
    that no delay tells them apart.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._failures: OrderedDict[tuple[str, str | None], _Failures] = OrderedDict()
        self._rate = RateLimit(
            clock,
            count_max=LOGIN_FAILURES_PER_MINUTE_MAX,
            seconds=60,
            keys_max=LOGIN_FAILURES_REMEMBERED_MAX,
        )

    def check(self, attempt: Attempt) -> None:
        """Raise ``rate_limited`` while it is delayed."""
        for key in _crowds(attempt):
            self._rate.check(key)
        failures = self._failures.get(attempt.origin)
        if failures is None or failures.count < LOGIN_FAILURES_FREE:
            return
        now = self._clock.seconds()
        if now >= failures.last + LOGIN_FAILURES_SECONDS_MAX:
            del self._failures[attempt.origin]
            return
        doublings = min(failures.count - LOGIN_FAILURES_FREE, 16)
        wait = failures.last + min(2.0**doublings, LOGIN_DELAY_SECONDS_MAX) - now
        if wait > 0:
            raise _rate_limited("too many failed logins of this account", wait)

    def failed(self, attempt: Attempt) -> None:
        """Count a wrong password."""
        for key in _crowds(attempt):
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

    def succeeded(self, attempt: Attempt) -> None:
        """Forget the failures from there: the account's owner is back."""
        self._failures.pop(attempt.origin, None)


def _crowds(attempt: Attempt) -> list[str]:
    """What an attempt has in common with those of others."""
    if attempt.device is not None:
        return []
    address = [] if attempt.address is None else [f"from {attempt.address}"]
    return [f"of {attempt.username}", *address]
