"""Serves ``watch_inventory`` at a balancer, from its catalogue cache."""

from collections.abc import Callable
from typing import override

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base.limits import LINE_BYTES_MAX, WATCH_KEEPALIVE_SECONDS
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.feeds import Feed, FeedSubscription
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.feed import too_large_to_watch

TICK_SECONDS = (5 - WATCH_KEEPALIVE_SECONDS) / 2
"""The interval at which keep-alives are checked, short enough that every subscriber
gets an event at least every 5 s.
"""

QUIET_SECONDS_MAX = WATCH_KEEPALIVE_SECONDS - TICK_SECONDS / 2
"""A subscriber that has had no event for this long gets a keep-alive at the next tick.
"""

EVENT_BYTES_MAX = LINE_BYTES_MAX - 1024
"""The largest event. The rest of a protocol line is reserved for the request's id."""

_ENCODER = msgspec.json.Encoder()


class _CacheSubscription(FeedSubscription):
    """A subscription, with its revision and the time of its last event."""

    def __init__(
        self, feed: CachedCatalogueFeed, sink: Sink, revision: int | None
    ) -> None:
        super().__init__(feed, sink)
        self.revision = revision
        self.sent_at = float("-inf")


class CachedCatalogueFeed(Feed[_CacheSubscription]):
    """Sends the cache's changes to all subscribers, and encodes each event only once.

    Subscriptions end with ``too_large`` when the catalogue becomes large.

    :param hidden: Whether the subscribers see hidden items.
    """

    keep_alive_seconds = TICK_SECONDS

    def __init__(
        self, catalogue: CatalogueCache, clock: IReactorTime, *, hidden: bool = False
    ) -> None:
        super().__init__(clock)
        self._catalogue = catalogue
        self._hidden = hidden
        self._unlisten: Callable[[], object] | None = None
        # The last event, with the revisions that it leads from and to.
        self._encoded: tuple[int | None, int, bytes] | None = None

    def subscribe(self, from_revision: int | None, sink: Sink) -> FeedSubscription:
        """Send ``sink`` all past and future changes after ``from_revision``."""
        assert self._catalogue.ready
        if self._unlisten is None and not self._stopped:
            self._unlisten = self._catalogue.listen(self._on_change)
        return self._add(_CacheSubscription(self, sink, from_revision))

    @override
    def remove(self, subscription: _CacheSubscription) -> None:
        super().remove(subscription)
        if not self._subscriptions and self._unlisten is not None:
            self._unlisten()
            self._unlisten = None
            self._encoded = None

    @override
    def wake(self, subscription: _CacheSubscription) -> None:
        if not self._catalogue.complete:
            subscription.sink.end(too_large_to_watch())
            subscription.cancel()
            return
        old, new = subscription.revision, self._catalogue.revision
        if not subscription.sink.writable or old == new:
            return
        if self._encoded is None or self._encoded[:2] != (old, new):
            event = self._encode_changes(old)
            if len(event) > EVENT_BYTES_MAX:
                # With many removed ids, the changes can be longer than the catalogue.
                event = self._encode_changes(None)
            self._encoded = (old, new, event)
        subscription.revision = new
        self._send(subscription, self._encoded[2])

    def _encode_changes(self, since: int | None) -> bytes:
        return _ENCODER.encode(self._catalogue.changes(since, hidden=self._hidden))

    def _on_change(self, _: object) -> None:
        for subscription in self.subscriptions:
            self.wake(subscription)

    @override
    def _keep_alive(self) -> None:
        """Send an empty event to each subscriber that has had none for a while."""
        empty: dict[str, object] = {
            "revision": self._catalogue.revision,
            "full": False,
            "items": (),
            "removed": (),
        }
        if self._catalogue.stale:
            empty["stale"] = True
        event = _ENCODER.encode(empty)
        oldest = self._clock.seconds() - QUIET_SECONDS_MAX
        for subscription in self.subscriptions:
            self.wake(subscription)
            if subscription.sink.writable and subscription.sent_at <= oldest:
                self._send(subscription, event)

    def _send(self, subscription: _CacheSubscription, event: bytes) -> None:
        subscription.sent_at = self._clock.seconds()
        subscription.sink.send(event)
