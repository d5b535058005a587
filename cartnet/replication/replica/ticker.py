"""Time in ticks, which an idle replica does little else than count.

Twisted's ``LoopingCall`` does so by way of Deferreds, which cost more than the tick.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from twisted.python.failure import Failure

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall, IReactorTime


class Ticker:
    """Says how many ticks have passed, after each, or after several that were late."""

    def __init__(
        self,
        clock: IReactorTime,
        seconds: float,
        tick: Callable[[int], object],
        failed: Callable[[Failure], object],
    ) -> None:
        """
        :param seconds: of a tick.
        :param failed: told what ``tick`` has raised: no other follows.
        """
        self._clock = clock
        self._seconds = seconds
        self._tick = tick
        self._failed = failed
        self._began = 0.0
        self._running = False
        self._count = 0
        self._next: IDelayedCall | None = None

    def start(self) -> None:
        """Begin: the first tick ends after its time."""
        self._began = self._clock.seconds()
        self._running = True
        self._wait()

    def stop(self) -> None:
        """Say nothing more."""
        self._running = False
        if self._next is not None:
            self._next.cancel()
            self._next = None

    def _wait(self) -> None:
        now = self._clock.seconds()
        left = self._seconds - (now - self._began) % self._seconds
        if now + left == now:  # Less than a float can tell.
            left = self._seconds
        self._next = self._clock.callLater(left, self._passed)

    def _passed(self) -> None:
        self._next = None
        count = int((self._clock.seconds() - self._began) / self._seconds)
        ticks, self._count = count - self._count, count
        try:
            if ticks > 0:
                self._tick(ticks)
        except Exception:
            self._failed(Failure())
        else:
            if self._running:
                self._wait()
