"""Keeps unauthenticated clients from flooding the log."""

from typing import Final

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX: Final = 20
"""The most log lines per minute that the unauthenticated clients of one port can cause,
so that they cannot flood the log.
"""


class LogRateLimit:
    """Limits the log lines per minute that clients of one port can cause."""

    def __init__(self, logger: Logger, clock: IReactorTime) -> None:
        self._logger = logger
        self._clock = clock
        self._since = clock.seconds()
        self._count = 0

    def allow(self) -> bool:
        """Count one more line, and return whether it may be logged."""
        now = self._clock.seconds()
        if now - self._since >= 60:
            self._since, self._count = now, 0
        self._count += 1
        if self._count == UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX + 1:
            self._logger.warn(
                "more than {count} log lines in a minute were about requests "
                "that had no effect: further such lines are left out for the "
                "rest of the minute",
                count=UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX,
            )
        return self._count <= UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX
