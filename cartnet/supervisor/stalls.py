"""Logs the stalls of this process, and warns if they are frequent."""

from collections import deque
from typing import Final

from twisted.logger import Logger

from cartnet.base.environment import Stopwatch

LONG_STALL_SECONDS: Final = 1.0
"""Shorter stalls are not reported, because customers hardly notice them."""

FREQUENT_STALLS: Final = 5
"""This many long stalls within an hour are a problem."""

_HOUR_SECONDS: Final = 3_600


class StallLog:
    """The recent long stalls that :mod:`cartnet.base.process_clock` has detected."""

    def __init__(self, real_clock: Stopwatch, logger: Logger) -> None:
        self._clock = real_clock
        self._logger = logger
        # The end and the length of each stall in the last hour.
        self._stalls: deque[tuple[float, float]] = deque()
        self._are_frequent = False

    def record(self, seconds: float) -> None:
        """Record a stall that has just ended."""
        if seconds < LONG_STALL_SECONDS:
            return
        self._logger.warn(
            "this process stalled for {seconds:.1f} s, so requests were late: its host"
            " may be short of CPU time or memory, or was paused",
            seconds=seconds,
        )
        self._forget_old_stalls()
        self._stalls.append((self._clock.seconds(), seconds))
        if len(self._stalls) >= FREQUENT_STALLS:
            self._are_frequent = True

    def describe_problem(self) -> str | None:
        """Describe the stalls from when they are frequent until an hour has had none.

        If the problem ended sooner, a host near the limit would cause many mails.
        """
        self._forget_old_stalls()
        if not self._are_frequent:
            return None
        longest = max(seconds for _, seconds in self._stalls)
        return (
            f"Stalls in the last hour: {len(self._stalls):,}. The longest took"
            f" {longest:.1f} seconds."
        )

    def _forget_old_stalls(self) -> None:
        hour_ago = self._clock.seconds() - _HOUR_SECONDS
        while self._stalls and self._stalls[0][0] <= hour_ago:
            self._stalls.popleft()
        if not self._stalls:
            self._are_frequent = False
