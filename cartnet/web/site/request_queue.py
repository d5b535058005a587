"""A queue that keeps the web server responsive when it is overloaded.

Without it, a rush starts thousands of requests at once. They then all wait for each
other at every step, reach their timeouts together, and are retried. The reactor's turns
also grow so long that the replicas in the same process miss their heartbeats.

The active requests may be slow for two reasons. If they are waiting for a group that is
down, queued requests must start anyway. If the active ones do get results, the shop is
*saturated*, and starting more would only make them all time out.
"""

import itertools
import math
from collections import deque
from collections.abc import Awaitable, Callable
from heapq import heappop, heappush
from typing import Final, Literal

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cartnet.base.errors import ApiError
from cartnet.web.pages.catalogue import is_outage

HTTP_ACTIVE_REQUESTS_MAX: Final = 64
"""The most API requests that a web server works on at once. Further ones wait in a
queue, in which checkouts and the calls of staff get a head start. PDF files, and pages
that cannot be served from the cache, have a second queue with the same limit.
"""

HTTP_QUEUE_SECONDS_MAX: Final = 9.0
"""An API request that has waited this long in the queue gets ``overloaded``."""

ACTIVE_SECONDS_MAX: Final = 0.75
"""Unless the shop is saturated (see ``SLOW_CALLS_MIN``), a request that has been active
for this long is taken to be waiting for a group that is down. Two queued requests then
start in its place, so the queue soon drains however many requests are stuck. This limit
is shorter than the timeout after which a page falls back on a cached result.
"""

SLOW_SECONDS: Final = 0.375
"""A call is slow if it takes this long to get its result."""

SLOW_CALLS_MIN: Final = 8
"""The shop is saturated if this many slow calls have ended within the last
``ACTIVE_SECONDS_MAX``. Fewer slow calls prove nothing, because long polls and calls to
Stripe are always slow.
"""

TURN_SECONDS_MAX: Final = 0.01
"""After starting requests for this long, the queue lets the reactor do other work."""

type RequestKind = Literal["urgent call", "call", "page"]
"""The kinds of request. A page is never refused, because nothing would retry it. A slow
page does not count as a sign of saturation, because it may have waited for a group that
is down and then used a cached result.
"""

HEAD_START_SECONDS: Final = HTTP_QUEUE_SECONDS_MAX - 0.5
"""An urgent call is queued as if it had arrived this much earlier. So a checkout waits
only briefly even behind the longest queue. If urgent calls alone saturate the shop, the
other calls are refused, and retried.
"""


class RequestQueue:
    """Limits the active requests, and starts queued ones as active ones finish.

    :param saturated_with: another queue, whose slow calls hold this one back too.
    """

    def __init__(
        self, clock: IReactorTime, saturated_with: RequestQueue | None = None
    ) -> None:
        self._clock = clock
        # The start times of the active requests, oldest first.
        self._active: dict[object, float] = {}
        # A heap of (arrival time minus head start, serial number, function that starts
        # the request).
        self._waiting: list[tuple[float, int, Callable[[], None]]] = []
        self._serials = itertools.count()
        # The times at which the latest slow calls have ended.
        self._slow_ends: deque[float] = (
            deque([-math.inf] * SLOW_CALLS_MIN, SLOW_CALLS_MIN)
            if saturated_with is None
            else saturated_with._slow_ends
        )
        self._busy_seconds = 0.0
        self._timer: IDelayedCall | None = None

    def run(
        self, handle: Callable[[], Awaitable[bytes]], kind: RequestKind
    ) -> Deferred[bytes]:
        """Call a request's handler, at once if there is room, and return its result."""
        arrival = self._clock.seconds()
        if not self._waiting and self._has_room() and not self._is_turn_over():
            return self._start(handle, kind)
        result: Deferred[bytes] = Deferred()

        def start() -> None:
            waited = self._clock.seconds() - arrival
            if kind != "page" and waited >= HTTP_QUEUE_SECONDS_MAX:
                message = "the shop is too busy at the moment; try again later"
                result.errback(ApiError("overloaded", message))
            else:
                self._start(handle, kind).chainDeferred(result)

        place = arrival - (HEAD_START_SECONDS if kind == "urgent call" else 0)
        heappush(self._waiting, (place, next(self._serials), start))
        self._schedule()
        return result

    def _start(
        self, handle: Callable[[], Awaitable[bytes]], kind: RequestKind
    ) -> Deferred[bytes]:
        async def run_handler() -> bytes:
            has_result = False
            try:
                body = await handle()
            except ApiError as error:
                has_result = not is_outage(error)
                raise
            else:
                has_result = True
                return body
            finally:
                now = self._clock.seconds()
                is_slow = now >= started_at + SLOW_SECONDS
                if has_result and is_slow and kind != "page":
                    self._slow_ends.append(now)
                self._active.pop(serial, None)
                self._schedule()

        serial = next(self._serials)
        started_at = self._active[serial] = self._clock.seconds()
        running = Deferred.fromCoroutine(run_handler())
        self._busy_seconds += self._clock.seconds() - started_at
        return running

    def _is_turn_over(self) -> bool:
        return self._busy_seconds >= TURN_SECONDS_MAX

    def _has_room(self) -> bool:
        return len(self._active) < HTTP_ACTIVE_REQUESTS_MAX

    def _delay(self) -> float:
        """Return the seconds until the queue can move, if no request finishes first."""
        if self._has_room():
            return 0.0
        oldest_start = next(iter(self._active.values()))
        due = max(self._slow_ends[0], oldest_start) + ACTIVE_SECONDS_MAX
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
            count = 1
            if not self._has_room():
                del self._active[next(iter(self._active))]
                count = 2
            for _ in range(min(count, len(self._waiting))):
                heappop(self._waiting)[2]()
        self._schedule()
