"""Serves ``watch_places``, which tells readers of the order feed that it has grown."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.limits import EVENT_REPORT_SECONDS, FEED_RETRY_SECONDS
from cartnet.base.timeouts import with_timeout
from cartnet.shop.api.poller import FeedSubscription, Subscribers
from cartnet.shop.orders import feed_offsets

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.objects.store import Store
    from cartnet.replication.replica.interfaces import Sink

_encode = msgspec.json.Encoder().encode


class _Watcher(FeedSubscription):
    """A subscription, with the last offset that was sent to it."""

    def __init__(self, audience: Subscribers[_Watcher], sink: Sink) -> None:
        super().__init__(audience, sink)
        self.place = -1

    def tell(self, place: int) -> None:
        if self.sink.writable:
            self.place = place
            self.sink.send(_encode({"place": place}))


class OffsetFeed:
    """Sends the newest offset whenever it changes, and repeats it as a keep-alive.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        clock: IReactorTime,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        self._store = store
        self._clock = clock
        self._request_timeout = request_timeout
        self._place = 0
        self._audience: Subscribers[_Watcher] = Subscribers(
            clock, self._send_news, self._keep_alive, logger, on_fatal_error
        )

    def subscribe(self, sink: Sink) -> FeedSubscription:
        return self._audience.join(_Watcher(self._audience, sink))

    def applied(self) -> None:
        """Something has been applied, which may have given out places."""
        self._audience.wake()

    def stop(self) -> None:
        """Forget all watchers; nothing is sent any more."""
        self._audience.stop()

    async def _send_news(self) -> float:
        reading = self._store.read(feed_offsets.last_offset, stale=True)
        try:
            self._place = await with_timeout(
                self._clock, self._request_timeout, reading, _unread
            )
        except ApiError:
            self._audience.poller.due = True
            return FEED_RETRY_SECONDS
        for watcher in self._audience:
            if watcher.place != self._place:
                watcher.tell(self._place)
        return EVENT_REPORT_SECONDS

    def _keep_alive(self) -> None:
        for watcher in self._audience:
            watcher.tell(self._place)


def _unread() -> ApiError:
    return ApiError("unavailable", "not read in time")
