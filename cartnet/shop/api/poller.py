"""A poller that merges bursts of wake-ups into few runs."""

from collections.abc import Callable, Coroutine
from typing import Any

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure


class CoalescingPoller:
    """Runs a poll function on demand, one run at a time, with a pause after each.

    Wake-ups that arrive during a run or a pause are merged into one further run.

    :ivar due: Whether another run is needed.
    :param poll: Polls once, and returns the number of seconds to pause.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        clock: IReactorTime,
        poll: Callable[[], Coroutine[Deferred[Any], Any, float]],
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        self.due = False
        self._clock = clock
        self._poll = poll
        self._logger = logger
        self._on_fatal_error = on_fatal_error
        self._is_polling = False
        self._current_poll: Deferred[None] | None = None
        self._pause: IDelayedCall | None = None
        self._stopped = False

    def wake(self) -> None:
        """Request a poll. It starts at once unless a poll or a pause is in progress."""
        self.due = True
        if not self._is_polling and self._pause is None:
            self._begin()

    def stop(self) -> None:
        """Cancel the current poll, and start no more."""
        self._stopped = True
        if self._pause is not None:
            self._pause.cancel()
            self._pause = None
        if self._current_poll is not None:
            self._current_poll.cancel()

    def _begin(self) -> None:
        self._pause = None
        if self._stopped or not self.due:
            return
        self.due = False
        self._is_polling = True
        self._current_poll = Deferred.fromCoroutine(self._poll()).addCallback(
            self._on_polled
        )
        self._current_poll.addErrback(self._on_failure)

    def _on_polled(self, pause_seconds: float) -> None:
        self._current_poll = None
        self._is_polling = False
        if not self._stopped:
            self._pause = self._clock.callLater(pause_seconds, self._begin)

    def _on_failure(self, failure: Failure) -> None:
        self._current_poll = None
        if failure.check(CancelledError):
            return
        self._logger.failure("polling for a feed failed unexpectedly", failure)
        self._on_fatal_error(failure)
