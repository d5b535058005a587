"""Base classes of the feeds that push changes to subscribers.

A feed queues no events. It only remembers what each subscriber has received, and sends
the difference when the subscriber's connection is writable. A slow subscriber therefore
gets merged changes and uses no extra memory.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection
from typing import Any, ClassVar, override

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.limits import WATCH_KEEPALIVE_SECONDS
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.poller import CoalescingPoller

type Listener = Callable[[Collection[str] | None], None]


class FeedSubscription:
    """One subscriber of a feed. Subclasses record what it has received so far."""

    def __init__(self, feed: Feed[Any], sink: Sink) -> None:
        self.sink = sink
        self._feed = feed

    def wake(self) -> None:
        """Send the changes that accumulated while the connection was not writable."""
        self._feed.wake(self)

    def cancel(self) -> None:
        """Stop sending events."""
        self._feed.remove(self)


class Feed[S: FeedSubscription](ABC):
    """Keeps a feed's subscriptions, and runs a keep-alive timer while there are any.

    :param clock: The real clock, by which subscribers measure the feed's silence.
    """

    keep_alive_seconds: ClassVar[float] = WATCH_KEEPALIVE_SECONDS

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        # A dict serves as an ordered set, so that the order of events is deterministic.
        self._subscriptions: dict[S, None] = {}
        self._timer: IDelayedCall | None = None
        self._stopped = False

    @property
    def subscriptions(self) -> tuple[S, ...]:
        """A copy of the current subscriptions, oldest first."""
        return tuple(self._subscriptions)

    @abstractmethod
    def wake(self, subscription: S) -> None:
        """Bring a subscription up to date, now or soon."""

    @abstractmethod
    def _keep_alive(self) -> None:
        """Send keep-alive events. This is called every ``keep_alive_seconds``."""

    def _add(self, subscription: S) -> S:
        """Start sending events to a subscription, unless the feed has stopped."""
        if not self._stopped:
            self._subscriptions[subscription] = None
            if self._timer is None:
                self._schedule_keep_alive()
            self.wake(subscription)
        return subscription

    def remove(self, subscription: S) -> None:
        """Stop sending events to a subscription."""
        self._subscriptions.pop(subscription, None)
        if not self._subscriptions and self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def stop(self) -> None:
        """Cancel all subscriptions, and accept no new ones."""
        self._stopped = True
        for subscription in self.subscriptions:
            subscription.cancel()

    def _schedule_keep_alive(self) -> None:
        self._timer = self._clock.callLater(self.keep_alive_seconds, self._on_timer)

    def _on_timer(self) -> None:
        self._schedule_keep_alive()
        self._keep_alive()


class StoreFeed[S: FeedSubscription](Feed[S]):
    """A feed that queries its replica's state after log entries have been applied.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        super().__init__(environment.real_clock)
        self._deadline_clock = environment.clock
        self._store = store
        self._request_timeout = request_timeout
        self._logger = logger
        self._poller = CoalescingPoller(self._clock, self._poll, logger, on_fatal_error)

    @abstractmethod
    async def _poll(self) -> float:
        """Send the subscribers their changes, and return the seconds to pause."""

    def on_applied(self) -> None:
        """Poll soon, because the applied entries may have changed the feed's data."""
        self._request_poll()

    @override
    def wake(self, subscription: S) -> None:
        self._request_poll()

    @override
    def stop(self) -> None:
        super().stop()
        self._poller.stop()

    def _request_poll(self) -> None:
        if self._subscriptions:
            self._poller.wake()

    def _read[T](
        self, query: Callable[[Tables], T], *, stale: bool = True
    ) -> Deferred[T]:
        """Run a query within the request timeout."""
        reading = self._store.read(query, stale=stale)
        return with_timeout(
            self._deadline_clock, self._request_timeout, reading, read_timed_out
        )


STALE_EVENTS_MAX = 2
"""A cache that follows a feed switches to another inventory replica after this many
consecutive events that are marked stale. Such events suggest that its current replica
is cut off from the leader.
"""
