"""Simulated time, which stands still while code runs and jumps between events."""

# ruff: noqa: N802, A002 - the names are those of Twisted's interfaces.

import heapq
import math
from collections.abc import Callable
from functools import partial
from typing import Any, Final

from twisted.internet.base import DelayedCall
from twisted.internet.interfaces import IReactorTime
from zope.interface import implementer

from cartnet.verification.simulator.process import SimulatedProcess

LATE_SECONDS: Final = 1e-9
"""Extra delay for timers on a drifting clock. Without it, rounding could make a timer
fire slightly early by the host's clock, and be rescheduled forever.
"""

CALLS_AT_ONCE_MAX: Final = 100_000
"""More calls than this at one instant indicate an infinite loop."""


@implementer(IReactorTime)
class SimulatedClock:
    """A heap of delayed calls. Calls due at the same time run in scheduling order.

    :class:`twisted.internet.task.Clock` is unsuitable for long simulations. It sorts
    its whole list on every ``callLater``, and ``advance`` runs all due calls at the
    final time instead of at their own.

    :ivar events: the number of calls run so far.
    """

    def __init__(self) -> None:
        self.events = 0
        self._now = 0.0
        self._calls_this_instant = 0
        self._scheduled = 0
        self._heap: list[tuple[float, int, DelayedCall]] = []

    def seconds(self) -> float:
        return self._now

    def callLater(
        self, delay: float, callable: Callable[..., Any], *args: Any, **kw: Any
    ) -> DelayedCall:
        assert delay >= 0
        call = DelayedCall(
            self._now + delay, callable, args, kw, _cancelled, self._push, self.seconds
        )
        self._push(call)
        return call

    def getDelayedCalls(self) -> tuple[DelayedCall, ...]:
        return tuple(
            call
            for due, _, call in sorted(self._heap, key=lambda item: item[:2])
            if call.active() and due == call.getTime()
        )

    def run_missed(self, call: DelayedCall) -> None:
        """Immediately run a timer that came due while its process was paused."""
        if call.active():
            call.time, call.delayed_time = self._now, 0
            self._push(call)

    def step(self) -> bool:
        """Run the next call, and return whether there was one.

        Exceptions propagate, because a failing callback is a bug.
        """
        return self._run_next(math.inf)

    def _run_next(self, end: float) -> bool:
        """Run the next call if it is due by ``end``, and return whether it was."""
        call = self._next()
        if call is None or (due := self._heap[0][0]) > end:
            return False
        heapq.heappop(self._heap)
        self._calls_this_instant = (
            self._calls_this_instant + 1 if due == self._now else 0
        )
        assert self._calls_this_instant < CALLS_AT_ONCE_MAX, (
            f"{call} is rescheduled endlessly at one instant"
        )
        self._now = due
        self.events += 1
        call.called = 1
        call.func(*call.args, **call.kw)
        return True

    def run_until(self, end: float) -> None:
        """Run every call due at or before ``end``, then set the time to ``end``."""
        assert end >= self._now
        while self._run_next(end):
            pass
        self._now = end

    def run_for(self, seconds: float) -> None:
        self.run_until(self._now + seconds)

    def run_while(self, condition: Callable[[], bool], *, seconds_max: float) -> bool:
        """Run while ``condition`` holds. Return whether it became false in time."""
        end = self._now + seconds_max
        while condition():
            if not self._run_next(end):
                self._now = end
                return False
        return True

    def _push(self, call: DelayedCall) -> None:
        self._scheduled += 1
        heapq.heappush(self._heap, (call.getTime(), self._scheduled, call))

    def _next(self) -> DelayedCall | None:
        """Return the earliest call, skipping cancelled and rescheduled heap entries."""
        heap = self._heap
        while heap:
            due, _, call = heap[0]
            # A call moved to an earlier time has been pushed a second time. A call
            # moved to a later time still has its old heap entry.
            if call.cancelled or call.called or due > (time := call.getTime()):
                heapq.heappop(heap)
            elif due < time:
                heapq.heappop(heap)
                call.activate_delay()
                self._push(call)
            else:
                return call
        return None


def _cancelled(call: DelayedCall) -> None:
    """Leave a cancelled call in the heap, which is cheaper than finding it."""


@implementer(IReactorTime)
class HostClock:
    """One process's clock. Its timers pause and die with the process.

    :ivar rate: the seconds that it counts per true second. Rescheduling a call ignores
        the rate; the error is negligible.
    """

    def __init__(
        self, clock: SimulatedClock, process: SimulatedProcess, rate: float = 1.0
    ) -> None:
        self.rate = rate
        self._clock = clock
        self._process = process

    def seconds(self) -> float:
        return self._clock.seconds() * self.rate

    def callLater(
        self, delay: float, callable: Callable[..., Any], *args: Any, **kw: Any
    ) -> DelayedCall:
        if self.rate != 1 and delay:
            delay = delay / self.rate + LATE_SECONDS
        call = self._clock.callLater(delay, self._due)
        call.args = (call, partial(callable, *args, **kw))
        return call

    def getDelayedCalls(self) -> tuple[DelayedCall, ...]:
        calls = self._clock.getDelayedCalls() if self._process.alive else ()
        return tuple(call for call in calls if call.func == self._due)

    def _due(self, call: DelayedCall, function: Callable[[], object]) -> None:
        if not self._process.alive:
            # A dead process's coroutine may cancel the call when it is collected.
            call.called = 0
        elif self._process.paused:
            # The call can still be cancelled by an earlier event once the process
            # resumes.
            call.called = 0
            self._process.enter(self._clock.run_missed, call)
        else:
            # The call is among its own arguments. Without that cycle it is freed at
            # once, and does not burden the garbage collector.
            call.args = ()
            self._process.enter(function)
