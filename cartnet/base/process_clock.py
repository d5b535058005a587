"""A clock that stands still while its process is stalled.

A process stalls when it wants to run but cannot: its host is starved of CPU time or is
swapping, or the process was stopped. Meanwhile, replies wait unread, and replicas in
the same process do no work. On the real clock, all waiting calls would time out when
the process wakes, although they are about to succeed.
"""

# ruff: noqa: N802, A002 - the names are those of Twisted's interfaces.

import math
from collections import deque
from collections.abc import Callable, Sequence
from typing import Final

from twisted.internet.base import DelayedCall
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from zope.interface import implementer

STALL_EXCUSED_SECONDS_MAX: Final = 10.0
"""Stalls of the server's process extend a call's deadline by at most this long."""

PROBE_SECONDS: Final = 0.1
"""The interval of the timer whose lateness reveals a stall."""

LATE_SECONDS: Final = 0.1
"""The process may be stalled once the probe's timer is this late."""

_LAST_REPLY_SECONDS: Final = 1.0
"""Every call is answered within this time after its deadline."""

_ORIGIN_SECONDS: Final = 1e6
"""The clock starts this far ahead of the real one. Code that compares the two then
fails at once, and not only after a stall.
"""

_ROUNDING_SECONDS: Final = 1e-9
"""Added to each delay, so that rounding cannot make a timer early by this clock."""


@implementer(IReactorTime)
class ProcessClock:
    """Real time, less the process's stalls. A stall also postpones the timers.

    Time that the process spends computing is never a stall, however late it makes the
    timers. An overloaded process therefore still times its calls out.

    :param cpu_seconds: returns the CPU time that the process has used.
    :param request_timeout: the time limit of a call, in seconds. The clock leaves out
        at most ``STALL_EXCUSED_SECONDS_MAX`` during any one call.
    :param on_stall: called with the length of each stall, in seconds.
    """

    def __init__(
        self,
        real_clock: IReactorTime,
        cpu_seconds: Callable[[], float],
        request_timeout: float,
        on_stall: Callable[[float], None],
    ) -> None:
        self._real_clock = real_clock
        self._real_seconds = real_clock.seconds
        self._cpu_seconds = cpu_seconds
        self._call_seconds = request_timeout + _LAST_REPLY_SECONDS
        self._on_stall = on_stall
        self._offset = _ORIGIN_SECONDS
        # The time on this clock, and the excused length, of each recent stall.
        self._recent_stalls: deque[tuple[float, float]] = deque()
        self._late_at = math.inf
        self._cpu_seconds_before = 0.0
        self._real_timers: dict[DelayedCall, IDelayedCall] = {}

    def start(self) -> None:
        """Watch for stalls until the process ends. Call this once the reactor runs."""
        self._probe()

    def seconds(self) -> float:
        now = self._real_seconds()
        # After a stall, other code may read the clock before the probe runs.
        if now > self._late_at:
            self._on_late(now)
        return now + self._offset

    def callLater(
        self, delay: float, callable: Callable[..., object], *args: object, **kw: object
    ) -> IDelayedCall:
        due = self.seconds() + delay
        call = DelayedCall(
            due, callable, args, kw, self._cancel, self._reschedule, self.seconds
        )
        self._schedule(call, delay)
        return call

    def getDelayedCalls(self) -> Sequence[IDelayedCall]:
        return tuple(self._real_timers)

    # --- stalls ----------------------------------------------------------------------

    def _probe(self) -> None:
        self.seconds()
        self._expect_probe(self._real_seconds())
        self._real_clock.callLater(PROBE_SECONDS, self._probe)

    def _expect_probe(self, now: float) -> None:
        self._late_at = now + PROBE_SECONDS + LATE_SECONDS
        self._cpu_seconds_before = self._cpu_seconds()

    def _on_late(self, now: float) -> None:
        """Treat the probe's lateness as a stall, less the CPU time used meanwhile."""
        # The clock may have been read until ``_late_at``, and must not go back.
        stalled_at = self._late_at + self._offset
        busy_seconds = self._cpu_seconds() - self._cpu_seconds_before
        stall_seconds = now - self._late_at - busy_seconds
        self._expect_probe(now)
        if stall_seconds > 0:
            self._excuse(stalled_at, stall_seconds)
            self._real_clock.callLater(0, self._on_stall, stall_seconds)

    def _excuse(self, stalled_at: float, stall_seconds: float) -> None:
        """Leave a stall out of this clock's time, as far as the limit allows."""
        recent = self._recent_stalls
        while recent and recent[0][0] < stalled_at - self._call_seconds:
            recent.popleft()
        allowance = STALL_EXCUSED_SECONDS_MAX - sum(seconds for _, seconds in recent)
        excused = min(stall_seconds, max(0.0, allowance))
        recent.append((stalled_at, excused))
        self._offset -= excused

    # --- timers ----------------------------------------------------------------------

    def _fire(self, call: DelayedCall) -> None:
        if (remaining := call.getTime() - self.seconds()) > 0:
            self._schedule(call, remaining)
            return
        del self._real_timers[call]
        call.called = 1
        call.func(*call.args, **call.kw)

    def _schedule(self, call: DelayedCall, delay: float) -> None:
        delay = delay + _ROUNDING_SECONDS if delay > 0 else 0
        self._real_timers[call] = self._real_clock.callLater(delay, self._fire, call)

    def _reschedule(self, call: DelayedCall) -> None:
        self._cancel(call)
        self._schedule(call, call.getTime() - self.seconds())

    def _cancel(self, call: DelayedCall) -> None:
        self._real_timers.pop(call).cancel()
