"""Serves ``watch_places``, which tells readers of the order feed that it has grown."""

from typing import override

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.limits import EVENT_REPORT_SECONDS, FEED_RETRY_SECONDS
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.feeds import FeedSubscription, StoreFeed
from cartnet.shop.orders import feed_offsets

_encode = msgspec.json.Encoder().encode


class _OffsetSubscription(FeedSubscription):
    """A subscription, with the last offset that was sent to it."""

    def __init__(self, feed: OffsetFeed, sink: Sink) -> None:
        super().__init__(feed, sink)
        self.offset = -1

    def send(self, offset: int) -> None:
        if self.sink.writable:
            self.offset = offset
            self.sink.send(_encode({"place": offset}))


class OffsetFeed(StoreFeed[_OffsetSubscription]):
    """Sends the newest offset whenever it changes, and repeats it as a keep-alive."""

    _offset = 0

    def subscribe(self, sink: Sink) -> FeedSubscription:
        return self._add(_OffsetSubscription(self, sink))

    @override
    async def _poll(self) -> float:
        try:
            self._offset = await self._read(feed_offsets.last_offset)
        except ApiError:
            self._poller.due = True
            return FEED_RETRY_SECONDS
        for subscription in self.subscriptions:
            if subscription.offset != self._offset:
                subscription.send(self._offset)
        return EVENT_REPORT_SECONDS

    @override
    def _keep_alive(self) -> None:
        for subscription in self.subscriptions:
            subscription.send(self._offset)
