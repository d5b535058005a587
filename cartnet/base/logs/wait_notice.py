"""Tells the terminal and the log what a process is waiting for, and why."""

from typing import Final

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.logs.terminal import print_error

WAIT_QUIET_SECONDS: Final = 5.0
"""A shorter wait, as in a start or a failover, is not reported."""

WAIT_REPEAT_SECONDS: Final = 600.0
"""The interval at which a process repeats what it is still waiting for."""


class WaitNotice:
    """Reports the waits for one thing: their start, each new reason, and their end.

    :param subject: the words that follow "waiting for", such as "the database".
    """

    def __init__(self, subject: str, clock: IReactorTime, logger: Logger) -> None:
        self._subject = subject
        self._clock = clock
        self._logger = logger
        self._reason: str | None = None
        self._reported: set[str] = set()
        self._started_at = self._changed_at = self._reported_at = 0.0

    def update(self, reason: str | None, *, at_once: bool = False) -> None:
        """Record why the process is waiting, or None if it is not. Call this regularly.

        :param at_once: whether to report a new reason before it has lasted a while.
        """
        now, previous = self._clock.seconds(), self._reason
        self._reason = reason
        if reason is None:
            if self._reported:
                self._reported.clear()
                line = f"no longer waiting for {self._subject}, after {self._duration}"
                self._logger.info("{line}", line=line)
                print_error(f"cartnet: {line}")
            return
        if previous is None:
            self._started_at = now
        if reason != previous:
            self._changed_at = now
        since = self._changed_at if self._reported else self._started_at
        has_lasted = at_once or now - since >= WAIT_QUIET_SECONDS
        if self._reported and now - self._reported_at >= WAIT_REPEAT_SECONDS:
            self._reported.clear()
            self._warn(f"still waiting for {self._subject}, after {self._duration}")
        elif has_lasted and reason not in self._reported:
            self._warn(f"waiting for {self._subject}")

    def _warn(self, words: str) -> None:
        assert self._reason is not None
        self._reported.add(self._reason)
        self._reported_at = self._clock.seconds()
        line = f"{words}: {' '.join(self._reason.split())}"
        self._logger.warn("{line}", line=line)
        print_error(f"cartnet: {line}")

    @property
    def _duration(self) -> str:
        seconds = self._clock.seconds() - self._started_at
        return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"
