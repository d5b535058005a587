"""Serves ``watch_items`` at a balancer, from its catalogue cache."""

from collections.abc import Callable, Sequence
from typing import Final, override

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.feeds import Feed, FeedSubscription
from cartnet.shop.catalogue.cache_feed import (
    EVENT_BYTES_MAX,
    QUIET_SECONDS_MAX,
    TICK_SECONDS,
)
from cartnet.shop.catalogue.cache_tracker import (
    ITEMS_PER_MESSAGE,
    Interest,
    ItemTracker,
)
from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.cache import SettingsCache

WATCHED_ITEMS_MAX: Final = 50_000
"""The maximum number of distinct items that the clients of one balancer or web server
can watch. Beyond it, ``watch_items`` fails with ``overloaded``.
"""

WATCHED_IDS_MAX: Final = 500_000
"""The most ids in all ``watch_items`` subscriptions of one balancer or web server,
counting repetitions. Beyond it, the call fails with ``overloaded``.
"""

_encode = msgspec.json.Encoder().encode


class ItemsEvent(msgspec.Struct, omit_defaults=True):
    """One event of ``watch_items``. All values are at least as recent as ``revision``.

    :ivar removed: The ids of items that do not exist, or that the subscriber may not
        see.
    :ivar closed: The shop's setting ``closed``. An event has it when it is first known,
        and after each change.
    :ivar time: The server's Unix time, for countdowns. Events have it from the first
        one that shows an item with ``available_from``.
    """

    revision: int
    items: list[Item]
    removed: list[str]
    stale: bool = False
    closed: bool | None = None
    time: int | None = None


class _ItemSubscription(FeedSubscription):
    """A subscription to some items.

    :ivar unsent: The ids of the items whose current value has yet to be sent, as an
        ordered set.
    :ivar removed: The ids that the subscriber was last told are removed.
    :ivar revision: The revision in the last event; None before the first one.
    :ivar stale: Whether the last event was marked as stale.
    :ivar closed: The last value of ``closed`` that was sent, if any.
    :ivar needs_time: Whether an item with ``available_from`` has been sent.
    """

    def __init__(
        self, feed: ItemFeed, sink: Sink, ids: Sequence[str], hidden: bool
    ) -> None:
        super().__init__(feed, sink)
        self.hidden = hidden
        self.interest = Interest(ids, self._on_change, postpone=self._postpone)
        self.unsent = dict.fromkeys(ids)
        self.removed: set[str] = set()
        self.revision: int | None = None
        self.stale = False
        self.closed: bool | None = None
        self.needs_time = False
        self.sent_at = float("-inf")

    def _on_change(self, ids: Sequence[str]) -> None:
        self.unsent.update(dict.fromkeys(ids))
        self.wake()

    def _postpone(self, item: str) -> None:
        """Mark an item as changed, to be sent with the next event or keep-alive."""
        self.unsent[item] = None


class ItemFeed(Feed[_ItemSubscription]):
    """Sends each subscriber the values of its items, and then their changes.

    It also says whether the shop is closed, so that waiting pages need not ask.

    :param wall: Returns the Unix time.
    """

    keep_alive_seconds = TICK_SECONDS

    def __init__(
        self,
        tracker: ItemTracker,
        settings: SettingsCache,
        clock: IReactorTime,
        wall: Callable[[], float],
    ) -> None:
        super().__init__(clock)
        self._tracker = tracker
        self._settings = settings
        self._wall = wall
        settings.listen(self._keep_alive)

    def subscribe(
        self, ids: Sequence[str], sink: Sink, *, hidden: bool = False
    ) -> FeedSubscription:
        """Start sending events to ``sink``.

        :param hidden: Whether the subscriber sees hidden items.
        """
        subscription = _ItemSubscription(self, sink, ids, hidden)
        if not self._stopped:
            self._tracker.add(subscription.interest)
        return self._add(subscription)

    def require_room(self, ids: Sequence[str]) -> None:
        """Raise ``overloaded`` if a subscription to ``ids`` would exceed a limit."""
        tracked = self._tracker.values
        new = [item for item in ids if item not in tracked]
        if (new and len(tracked) + len(new) > WATCHED_ITEMS_MAX) or (
            self._tracker.interest_size + len(ids) > WATCHED_IDS_MAX
        ):
            raise ApiError(
                "overloaded", "too many items are being watched: try again later"
            )

    @override
    def remove(self, subscription: _ItemSubscription) -> None:
        if subscription in self._subscriptions:
            self._tracker.remove(subscription.interest)
        super().remove(subscription)

    @override
    def wake(self, subscription: _ItemSubscription) -> None:
        # After a reload, wait for all values, so that an import arrives as one change.
        if not (
            subscription in self._subscriptions
            and subscription.sink.writable
            and self._tracker.is_current(subscription.interest)
        ):
            return
        unsent, subscription.unsent = subscription.unsent, {}
        items, removed = [], []
        for item_id in unsent:
            item = self._tracker.values[item_id]
            if item is not None and (subscription.hidden or not item.hidden):
                subscription.removed.discard(item_id)
                items.append(item)
            elif item_id not in subscription.removed:
                subscription.removed.add(item_id)
                removed.append(item_id)
        if items or removed or subscription.revision is None:
            self._send(subscription, items, removed)

    @override
    def _keep_alive(self) -> None:
        """Send the postponed changes.

        Send an empty event if the feed is idle, or ``stale`` or ``closed`` has changed.
        """
        oldest = self._clock.seconds() - QUIET_SECONDS_MAX
        for subscription in self.subscriptions:
            if subscription.unsent or subscription.revision is None:
                self.wake(subscription)
            is_due = (
                subscription.sent_at <= oldest
                or subscription.stale != self._is_stale(subscription)
                or subscription.closed != self._closed
            )
            has_begun = subscription.revision is not None
            if is_due and has_begun and subscription.sink.writable:
                self._send(subscription, [], [])

    @property
    def _closed(self) -> bool | None:
        return None if self._settings.is_loading else self._settings.current.closed

    def _is_stale(self, subscription: _ItemSubscription) -> bool:
        tracker = self._tracker
        return tracker.cache.stale or not tracker.is_current(subscription.interest)

    def _send(
        self, subscription: _ItemSubscription, items: list[Item], removed: list[str]
    ) -> None:
        revision = subscription.revision
        if revision is None or self._tracker.is_current(subscription.interest):
            revision = subscription.revision = self._tracker.cache.revision
        stale = subscription.stale = self._is_stale(subscription)
        subscription.sent_at = self._clock.seconds()
        closed = None if subscription.closed == self._closed else self._closed
        subscription.closed = self._closed
        subscription.needs_time |= any(item.available_from for item in items)
        time = int(self._wall()) if subscription.needs_time else None
        event = _encode(ItemsEvent(revision, items, removed, stale, closed, time))
        if len(event) <= EVENT_BYTES_MAX:
            subscription.sink.send(event)
            return
        for at in range(0, len(items), ITEMS_PER_MESSAGE):
            part = items[at : at + ITEMS_PER_MESSAGE]
            event = _encode(ItemsEvent(revision, part, removed, stale, closed, time))
            removed, closed = [], None
            subscription.sink.send(event)
