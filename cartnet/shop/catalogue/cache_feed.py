"""Serves ``watch_inventory`` at a balancer, from its catalogue cache."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.limits import WATCH_KEEPALIVE_SECONDS

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IDelayedCall, IReactorTime

    from cartnet.replication.replica.interfaces import Sink
    from cartnet.shop.catalogue.cache import CatalogueCache

TICK_SECONDS = (5 - WATCH_KEEPALIVE_SECONDS) / 2
"""The interval of the keep-alive check, short enough that no watch is idle for 5 s."""

_ENCODER = msgspec.json.Encoder()


class CachedCatalogueFeed:
    """Sends catalogue changes to all subscribers, and encodes each event only once.

    Only a revision is kept for each subscriber. Its missing changes are computed from
    the cache, so a slow subscriber uses no extra memory.
    """

    def __init__(
        self, catalogue: CatalogueCache, clock: IReactorTime, *, hidden: bool = False
    ) -> None:
        """:param hidden: Whether the subscribers see hidden items."""
        self._catalogue = catalogue
        self._hidden = hidden
        self._clock = clock
        self._watchers: dict[_Watcher, None] = {}
        self._unlisten: Callable[[], object] | None = None
        self._timer: IDelayedCall | None = None
        self._encoded: tuple[int | None, int, bytes] | None = None

    def subscribe(self, sink: Sink, from_revision: int | None) -> _Watcher:
        """Send the changes since ``from_revision`` to ``sink``, and then all later
        ones.
        """
        assert self._catalogue.ready
        watcher = _Watcher(self, sink, from_revision)
        self._watchers[watcher] = None
        if self._unlisten is None:
            self._unlisten = self._catalogue.listen(self._changed)
            self._timer = self._clock.callLater(TICK_SECONDS, self._tick)
        watcher.wake()
        return watcher

    def stop(self) -> None:
        """End all watches."""
        for watcher in list(self._watchers):
            watcher.cancel()

    def forget(self, watcher: _Watcher) -> None:
        self._watchers.pop(watcher, None)
        if not self._watchers and self._unlisten is not None:
            self._unlisten()
            self._unlisten = None
            self._encoded = None
            if self._timer is not None and self._timer.active():
                self._timer.cancel()

    def news(self, from_revision: int | None) -> tuple[int, bytes]:
        """Return the current revision and the changes since ``from_revision``."""
        revision = self._catalogue.revision
        if self._encoded is None or self._encoded[:2] != (from_revision, revision):
            changes = self._catalogue.changes(from_revision, hidden=self._hidden)
            self._encoded = (from_revision, revision, _ENCODER.encode(changes))
        return revision, self._encoded[2]

    def is_behind(self, revision: int | None) -> bool:
        return revision != self._catalogue.revision

    def seconds(self) -> float:
        return self._clock.seconds()

    def _changed(self) -> None:
        for watcher in list(self._watchers):
            watcher.wake()

    def _tick(self) -> None:
        self._timer = self._clock.callLater(TICK_SECONDS, self._tick)
        empty: dict[str, object] = {
            "revision": self._catalogue.revision,
            "full": False,
            "items": (),
            "removed": (),
        }
        if self._catalogue.stale:
            empty["stale"] = True
        event = _ENCODER.encode(empty)
        oldest = self._clock.seconds() - (WATCH_KEEPALIVE_SECONDS - TICK_SECONDS / 2)
        for watcher in list(self._watchers):
            watcher.keep_alive(event, oldest)


class _Watcher:
    """One watcher's place in the feed: its subscription."""

    def __init__(
        self, feed: CachedCatalogueFeed, sink: Sink, from_revision: int | None
    ) -> None:
        self._feed = feed
        self._sink = sink
        self._revision = from_revision
        self._sent_at = float("-inf")

    def wake(self) -> None:
        """Send what is new, merged into one event, if the sink takes it."""
        if self._sink.writable and self._feed.is_behind(self._revision):
            self._revision, event = self._feed.news(self._revision)
            self._send(event)

    def keep_alive(self, event: bytes, oldest: float) -> None:
        """Send an empty event if the last one is older than ``oldest``."""
        self.wake()
        if self._sink.writable and self._sent_at <= oldest:
            self._send(event)

    def _send(self, event: bytes) -> None:
        self._sent_at = self._feed.seconds()
        self._sink.send(event)

    def cancel(self) -> None:
        """Send nothing more."""
        self._feed.forget(self)
