"""A queue that keeps the web server responsive when it has more work than time.

Without it, a rush starts thousands of requests at once. They then all wait for each
other at every step, reach their timeouts together, and are retried. The reactor's turns
also grow so long that the replicas in the same process miss their heartbeats.
"""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING, Final

from twisted.internet.defer import Deferred

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.internet.interfaces import IDelayedCall, IReactorTime

HTTP_ACTIVE_REQUESTS_MAX: Final = 128
"""The most API requests and uncached pages that a web server works on at once. Further
ones wait in the order of their arrival, except for checkouts and the calls of staff.
"""

HTTP_QUEUE_SECONDS_MAX: Final = 3.0
"""A request that has waited this long starts anyway, so that an outage of one group
cannot hold up the requests for the others.
"""

ACTIVE_SECONDS_MAX: Final = 1.0
"""A request no longer counts as active after this long. It is probably waiting for a
group that is down, and uses no processor time.
"""

TURN_SECONDS_MAX: Final = 0.01
"""After starting requests for this long, the queue lets the reactor do other work."""


class RequestQueue:
    """Starts requests in the order of their arrival, as fast as they finish."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        # The start times of the active requests, oldest first.
        self._active: dict[object, float] = {}
        # The waiting requests' arrival times, and the functions that start them.
        self._waiting: deque[tuple[float, Callable[[], None]]] = deque()
        self._busy_seconds = 0.0
        self._timer: IDelayedCall | None = None

    def run(self, handle: Callable[[], Awaitable[bytes]]) -> Deferred[bytes]:
        """Call a request's handler, at once if there is room, and return its result."""
        result: Deferred[bytes] = Deferred()

        async def run_handler() -> bytes:
            try:
                return await handle()
            finally:
                self._active.pop(result, None)
                self._schedule()

        def start() -> None:
            started_at = self._active[result] = self._clock.seconds()
            Deferred.fromCoroutine(run_handler()).chainDeferred(result)
            self._busy_seconds += self._clock.seconds() - started_at

        if self._waiting or self._is_turn_over() or not self._has_room():
            self._waiting.append((self._clock.seconds(), start))
            self._schedule()
        else:
            start()
        return result

    def _is_turn_over(self) -> bool:
        return self._busy_seconds >= TURN_SECONDS_MAX

    def _has_room(self) -> bool:
        return len(self._active) < HTTP_ACTIVE_REQUESTS_MAX

    def _delay(self) -> float:
        """Return the seconds until the first waiting request may start."""
        if self._has_room():
            return 0.0
        oldest_start, arrival = next(iter(self._active.values())), self._waiting[0][0]
        due = min(oldest_start + ACTIVE_SECONDS_MAX, arrival + HTTP_QUEUE_SECONDS_MAX)
        return max(0.0, due - self._clock.seconds())

    def _schedule(self) -> None:
        if not self._waiting:
            return
        delay = self._delay()
        if self._timer is not None and self._timer.active():
            if self._timer.getTime() <= self._clock.seconds() + delay:
                return
            self._timer.cancel()
        self._timer = self._clock.callLater(delay, self._start_waiting)

    def _start_waiting(self) -> None:
        self._busy_seconds = 0.0
        while self._waiting and not self._is_turn_over() and not self._delay():
            if not self._has_room():
                del self._active[next(iter(self._active))]
            self._waiting.popleft()[1]()
        self._schedule()
