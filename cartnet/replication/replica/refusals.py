"""Logs rejected connections, without letting a remote party flood the log.

A repeated rejection is logged once. There is also a rate limit, because the remote
party can vary both its name and the reason.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.limits import REFUSALS_REMEMBERED_MAX
from cartnet.base.logs.rate_limit import Ration
from cartnet.base.quoting import one_line

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger


class Refusals:
    """Logs rejections, and remembers the last reason for each source."""

    def __init__(self, logger: Logger, clock: IReactorTime) -> None:
        self._logger = logger
        self._ration = Ration(logger, clock)
        self._reasons: dict[str, str] = {}

    def note(self, who: str, reason: str) -> None:
        """Log a rejection, unless it repeats the last one from ``source``."""
        if self.is_news(who, reason):
            self._logger.warn(
                "turned {who} away: {reason}",
                who=one_line(who),
                reason=one_line(reason),
            )

    def is_news(self, who: str, reason: str) -> bool:
        """Return whether a rejection is new and within the rate limit."""
        if self._reasons.get(who) == reason or not self._ration.admits():
            return False
        self._reasons.pop(who, None)
        if len(self._reasons) >= REFUSALS_REMEMBERED_MAX:
            del self._reasons[next(iter(self._reasons))]
        self._reasons[who] = reason
        return True

    def forget(self, who: str) -> None:
        """Forget a source that has now been accepted."""
        self._reasons.pop(who, None)
