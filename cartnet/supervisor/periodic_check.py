"""The base class of the checks that every process repeats in the background."""

from abc import ABC, abstractmethod
from typing import ClassVar

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.timeouts import pause


class PeriodicCheck(ABC):
    """Runs a loop from :meth:`start` until :meth:`stop`, which is final.

    :cvar failure_message: the message to log if an unexpected error ends the loop.
    """

    failure_message: ClassVar[str]

    def __init__(self, clock: IReactorTime, logger: Logger) -> None:
        self._clock = clock
        self._logger = logger
        self._loop: Deferred[None] | None = None
        self._is_stopped = False

    def start(self) -> None:
        if not self._is_stopped:
            self._loop = Deferred.fromCoroutine(self._run())
            self._loop.addErrback(self._on_failure)

    def stop(self) -> None:
        self._is_stopped = True
        if self._loop is not None:
            self._loop.cancel()

    @abstractmethod
    async def _run(self) -> None:
        """Repeat the check, and await :meth:`_pause` between the rounds."""

    async def _pause(self, seconds: float) -> None:
        if self._is_stopped:  # The round may have swallowed the cancellation.
            raise CancelledError
        await pause(self._clock, seconds)

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure(self.failure_message, failure)
