"""Checks that calls were slow or failed only during an election or lost majority."""

from collections.abc import Callable, Iterable, Iterator
from functools import cache
from typing import Final

from tests.system.customers import TRANSIENT
from tests.system.storm.attempts import LOST, Attempt
from tests.system.storm.outages import ELECTION_SECONDS_MAX, OutageLog, Window, merged

INVENTORY: Final = "it"

CATALOGUE_CALLS: Final = frozenset({"add_to_cart"})
"""The calls for which a balancer needs its cached catalogue."""

OUTAGE_CODES: Final = frozenset({"unavailable", "timeout"})
"""The error codes for a group that does not respond. Outages excuse no other transient
error.
"""

KEYLESS_CALLS: Final = frozenset({"logout"})
"""The calls whose idempotency keys are not stored. If the response to a logout is lost,
the session is gone and a retry cannot be attributed to a user. It fails at once with
``timeout``, although the group is healthy.
"""

ANSWERED_SECONDS_MAX: Final = ELECTION_SECONDS_MAX
"""A call that waits longer than this outside all outages indicates an unexplained
election. On an idle machine a call takes milliseconds.
"""

REFUSED_SECONDS_MAX: Final = 0.5
"""A balancer retries for the request timeout (3 s) before it reports a group as
unavailable. That is longer than an election, so nearly all of that time must overlap
outages.
"""

COPY_SECONDS_MAX: Final = 1.0
"""The time that a healthy balancer needs to load the catalogue."""

FAIR_SHARE: Final = 0.5
"""An error counts only if at least this share of CPU time was available. With less, a
leader misses heartbeat replies and steps down.
"""


class AvailabilityChecker:
    """Compares attempts with the faults that were active at the time.

    :param cpu_clock: the clock on which the deadlines for elections and calls are
        measured.
    :param has_imports: whether import jobs keep emptying the balancers' caches.
    """

    def __init__(
        self,
        outages: OutageLog,
        cpu_clock: Callable[[float], float] = float,
        *,
        has_imports: bool = False,
    ) -> None:
        self._outages = outages
        self._cpu_clock = cpu_clock
        self._has_imports = has_imports
        self._unavailable = cache(self._merged)

    def violations(self, attempts: Iterable[Attempt]) -> Iterator[tuple[Attempt, str]]:
        """Yield each attempt that no outage excuses, with the reason."""
        for attempt in attempts:
            reason = self.judge(attempt)
            if reason:
                yield attempt, reason

    def judge(self, attempt: Attempt) -> str:
        """Return why an attempt is a violation, or the empty string if it is not."""
        if self.is_inconclusive(attempt):
            return ""
        if attempt.outcome == LOST:
            return f"{attempt.balancer} had no fault"
        if attempt.outcome in TRANSIENT - OUTAGE_CODES:
            return "no outage excuses this error"
        if attempt.outcome == "timeout" and self._was_cut_off(attempt):
            return ""
        excused = self.excused_seconds(attempt)
        seconds = self._seconds(attempt)
        is_outage_error = attempt.outcome in OUTAGE_CODES
        if is_outage_error and not excused and seconds >= FAIR_SHARE * attempt.seconds:
            return "every group that it needs had a leader"
        waited = seconds - excused
        if waited > (REFUSED_SECONDS_MAX if is_outage_error else ANSWERED_SECONDS_MAX):
            return f"{waited:.2f} s of that without an outage"
        return ""

    def _was_cut_off(self, attempt: Attempt) -> bool:
        return attempt.call in KEYLESS_CALLS and self._outages.was_any_faulty(
            attempt.groups, attempt.sent, attempt.ended
        )

    def longest(self, attempts: Iterable[Attempt]) -> float:
        """Return the longest wait outside outages, in seconds."""
        waits = [
            self._seconds(attempt) - self.excused_seconds(attempt)
            for attempt in attempts
            if not self.is_inconclusive(attempt)
        ]
        return max(waits, default=0.0)

    def excused_seconds(self, attempt: Attempt) -> float:
        """Return the seconds of an attempt that overlap its groups' outages."""
        sent, ended = self._cpu_clock(attempt.sent), self._cpu_clock(attempt.ended)
        return sum(
            min(window.end, ended) - max(window.begin, sent)
            for window in self._unavailable(self._needed(attempt))
            if window.begin < ended and sent < window.end
        )

    def _needed(self, attempt: Attempt) -> frozenset[str]:
        """Return the groups that an attempt needed.

        These include the inventory if the call uses the catalogue and the balancer has
        had no chance to load it since its last fault. After an import, a balancer has
        to fetch each item again.
        """
        if attempt.call in CATALOGUE_CALLS:
            if self._has_imports:
                return attempt.groups | {INVENTORY}
            for window in self._outages.unavailable(INVENTORY):
                if window.begin < attempt.ended and attempt.sent < window.end:
                    since = window.begin - COPY_SECONDS_MAX
                    if self._was_balancer_faulty(attempt, since):
                        return attempt.groups | {INVENTORY}
        return attempt.groups

    def _seconds(self, attempt: Attempt) -> float:
        return self._cpu_clock(attempt.ended) - self._cpu_clock(attempt.sent)

    def is_inconclusive(self, attempt: Attempt) -> bool:
        """Return whether the balancer itself was faulty during the attempt.

        For a lost connection, any fault since it was opened counts. Such an attempt
        proves nothing about the groups.
        """
        lost = attempt.outcome == LOST
        return self._was_balancer_faulty(
            attempt, attempt.connected if lost else attempt.sent
        )

    def _was_balancer_faulty(self, attempt: Attempt, since: float) -> bool:
        return self._outages.was_faulty(attempt.balancer, since, attempt.ended)

    def _merged(self, groups: frozenset[str]) -> list[Window]:
        apart = self._outages.partitioned(groups, self._cpu_clock)
        return merged(
            [
                *apart,
                *(
                    window
                    for group in groups
                    for window in self._outages.unavailable(group, self._cpu_clock)
                ),
            ]
        )
