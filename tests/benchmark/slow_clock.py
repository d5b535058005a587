"""Nearly stops the clocks and timers of a server, once it receives SIGUSR2.

``instructions.py`` installs this as the server's ``sitecustomize``. Under Valgrind,
timers would otherwise execute more instructions than the requests do. Each further
SIGUSR2 moves the clocks forward, so that every background job takes its turn. Scrubs
stop, because their cost depends on the stored data and has a limit of its own.
"""

import signal
import sys
import time
from collections.abc import Callable
from typing import Final

lazy from twisted.internet import reactor

SLOWDOWN: Final = 1000
LEAP_SECONDS: Final = 31


class Clock:
    """A clock that runs slowly from the time ``slow_since`` on."""

    def __init__(self, real: Callable[[], float]) -> None:
        self.real = real
        self.slow_since = float("inf")
        self.ahead = 0

    def __call__(self) -> float:
        now, since = self.real(), self.slow_since
        return now if now < since else since + (now - since) / SLOWDOWN + self.ahead


def install() -> None:
    clocks = time.time, time.monotonic = Clock(time.time), Clock(time.monotonic)
    time.clock_gettime = lambda _: time.monotonic()

    def slow_down(*_: object) -> None:
        for clock in clocks:
            clock.slow_since = clock.real()
        timeout = reactor.timeout
        reactor.timeout = lambda: (seconds := timeout()) and seconds * SLOWDOWN
        signal.signal(signal.SIGUSR2, leap)
        sys.modules["cartnet.replication.replica.scrubber"].SCRUB_INTERVAL_SECONDS = 1e9

    def leap(*_: object) -> None:
        for clock in clocks:
            clock.ahead += LEAP_SECONDS
        reactor.wakeUp()

    signal.signal(signal.SIGUSR2, slow_down)


if __name__ == "sitecustomize":
    install()
