"""A cheap periodic timer for Raft's ticks.

An idle replica does little else, and the Deferreds in Twisted's ``LoopingCall`` would
cost more than the tick itself.
"""

from collections.abc import Callable

from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure


class Ticker:
    """Calls ``tick`` with the number of elapsed ticks, which is 1 unless it is late."""

    def __init__(
        self,
        clock: IReactorTime,
        seconds: float,
        tick: Callable[[int], object],
        on_failure: Callable[[Failure], object],
    ) -> None:
        """
        :param seconds: the length of a tick.
        :param on_failure: called if ``tick`` raises, which also stops the ticker.
        """
        self._clock = clock
        self._seconds = seconds
        self._tick = tick
        self._on_failure = on_failure
        self._started_at = 0.0
        self._running = False
        self._count = 0
        self._timer: IDelayedCall | None = None

    def start(self) -> None:
        """Start ticking, whenever the clock's time is a multiple of the tick length.

        All replicas of a process then tick together, so that it wakes up less often.
        """
        now = self._clock.seconds()
        self._started_at = now - now % self._seconds
        self._running = True
        self._schedule()

    def stop(self) -> None:
        self._running = False
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _schedule(self) -> None:
        now = self._clock.seconds()
        left = self._seconds - (now - self._started_at) % self._seconds
        if now + left == now:  # The remainder is below the precision of a float.
            left = self._seconds
        self._timer = self._clock.callLater(left, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        count = int((self._clock.seconds() - self._started_at) / self._seconds)
        ticks, self._count = count - self._count, count
        try:
            if ticks > 0:
                self._tick(ticks)
        except Exception:
            self._on_failure(Failure())
        else:
            if self._running:
                self._schedule()
