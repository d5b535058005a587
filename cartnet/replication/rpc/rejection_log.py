"""Logs rejected connections, without letting a remote party flood the log.

A repeated rejection is logged once. There is also a rate limit, because the remote
party can vary both its name and the reason.
"""

from typing import Final

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.escapes import one_line
from cartnet.base.logs.rate_limit import LogRateLimit

SOURCES_REMEMBERED_MAX: Final = 1_000
"""The number of rejected peers whose last rejection reason is remembered, so that each
reason is logged once. The oldest are evicted first.
"""


class RejectionLog:
    """Logs rejections, and remembers the last reason for each source."""

    def __init__(self, logger: Logger, clock: IReactorTime) -> None:
        self._logger = logger
        self._rate_limit = LogRateLimit(logger, clock)
        self._reasons: dict[str, str] = {}

    def log(self, source: str, reason: str) -> None:
        """Log a rejection, unless it repeats the last one from ``source``."""
        if self.should_log(source, reason):
            self._logger.warn(
                "rejected a connection from {source}: {reason}",
                source=one_line(source),
                reason=one_line(reason),
            )

    def should_log(self, source: str, reason: str) -> bool:
        """Return whether a rejection is new and within the rate limit."""
        if self._reasons.get(source) == reason or not self._rate_limit.allow():
            return False
        self._reasons.pop(source, None)
        if len(self._reasons) >= SOURCES_REMEMBERED_MAX:
            del self._reasons[next(iter(self._reasons))]
        self._reasons[source] = reason
        return True

    def forget(self, source: str) -> None:
        """Forget a source that has now been accepted."""
        self._reasons.pop(source, None)
