"""Polling for changes on behalf of a feed's subscribers."""

from __future__ import annotations

from typing import TYPE_CHECKING, Generic, TypeVar

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.limits import WATCH_KEEPALIVE_SECONDS

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Iterator
    from typing import Any

    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.replica.interfaces import Sink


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
        self._logger.failure("a feed broke", failure)
        self._on_fatal_error(failure)


class FeedSubscription:
    """One who watches: a subscription."""

    def __init__(self, audience: Subscribers[Any], sink: Sink) -> None:
        self.sink = sink
        self._audience = audience

    def wake(self) -> None:
        """The sink is writable again: send what has been merged meanwhile."""
        self._audience.wake()

    def cancel(self) -> None:
        """Nothing is sent after this."""
        self._audience.fail_over(self)


W = TypeVar("W", bound=FeedSubscription)


class Subscribers(Generic[W]):
    """The watchers of one feed, in the order in which they came.

    :param poll: one round: brings them what is new, returns the seconds to rest.
    :param keep_alive: tells them that nothing is, or that this is not known.
    :param on_fatal_error: told of a failure that must not be: the replica is to stop.
    """

    def __init__(
        self,
        clock: IReactorTime,
        poll: Callable[[], Coroutine[Deferred[Any], Any, float]],
        keep_alive: Callable[[], None],
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        self.poller = CoalescingPoller(clock, poll, logger, on_fatal_error)
        self._clock = clock
        self._keep_alive = keep_alive
        # A dict, since sets have no order.
        self._watchers: dict[FeedSubscription, W] = {}
        self._timer: IDelayedCall | None = None
        self._stopped = False

    def __len__(self) -> int:
        return len(self._watchers)

    def __contains__(self, watcher: W) -> bool:
        return watcher in self._watchers

    def __iter__(self) -> Iterator[W]:
        """Those there are now, whoever comes or goes meanwhile."""
        return iter(tuple(self._watchers.values()))

    def join(self, watcher: W) -> W:
        """Begin to tell it; after the end nobody is told."""
        if not self._stopped:
            self._watchers[watcher] = watcher
            if self._timer is None:
                self._timer = self._clock.callLater(WATCH_KEEPALIVE_SECONDS, self._tick)
            self.wake()
        return watcher

    def fail_over(self, watcher: FeedSubscription) -> None:
        """Forget a watcher."""
        self._watchers.pop(watcher, None)
        if not self._watchers and self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def wake(self) -> None:
        """Look whether anyone lacks anything, as soon as it may be."""
        if self._watchers:
            self.poller.wake()

    def stop(self) -> None:
        """Forget all watchers; nothing is sent any more."""
        self._stopped = True
        for watcher in self:
            watcher.cancel()
        self.poller.stop()

    def _tick(self) -> None:
        self._timer = self._clock.callLater(WATCH_KEEPALIVE_SECONDS, self._tick)
        self._keep_alive()
