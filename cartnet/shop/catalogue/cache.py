"""A balancer's cache of the catalogue, kept up to date by the inventory's feed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from twisted.internet import defer

from cartnet.base.limits import CATALOGUE_ITEMS_MAX
from cartnet.shop.catalogue.results import CatalogueChanges, Inventory, Item

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client, WatchHandle

STALE_EVENTS_MAX = 2
"""The number of consecutive events marked stale after which the cache subscribes to
another inventory replica, because the current one may be partitioned.
"""


class InventoryEvent(CatalogueChanges, frozen=True):
    """One event of the inventory group's feed.

    :ivar stale: Whether the replica that sent it knows no leader.
    """

    stale: bool = False


_EVENT = msgspec.json.Decoder(InventoryEvent)


class CatalogueCache:
    """A copy of the catalogue as of :attr:`revision`.

    After each event, the copy equals the inventory's table at the event's revision.
    During an outage of the inventory group, it keeps serving the last known state.

    :ivar items: The items, by id.
    :ivar revision: The inventory's revision; 0 before the first event.
    :ivar ready: Whether the first event has arrived.
    :ivar stale: Whether the copy may be outdated, because the feed is disconnected or
        its replica knows no leader.
    """

    def __init__(self, inventory: Client) -> None:
        self.items: dict[str, Item] = {}
        self.revision = 0
        self.ready = False
        self.stale = True
        self._inventory = inventory
        self._watch: WatchHandle | None = None
        self._stale_events = 0
        self._listeners: dict[Callable[[], None], None] = {}
        # The revision of each item's last change is tracked, for watches that resume.
        self._complete_since = 0
        self._resumed_from = 0
        self._changed_at: dict[str, int] = {}

    def start(self) -> None:
        """Start following the inventory group's feed."""
        assert self._watch is None
        self._watch = self._inventory.watch(
            "watch_inventory",
            self._resume_arguments,
            self._on_event,
            self._on_connection_change,
        )

    def stop(self) -> None:
        """Stop following the feed, and keep the cached items."""
        if self._watch is not None:
            self._watch.stop()
            self._watch = None

    def has_item(self, item: str, *, hidden: bool = False) -> bool:
        """Return whether an item is cached. Hidden items count only if ``hidden`` is
        set.
        """
        found = self.items.get(item)
        return found is not None and (hidden or not found.hidden)

    def inventory(self, *, hidden: bool = True) -> Inventory:
        """Return all cached items, sorted by id.

        :param hidden: Whether to include hidden items.
        """
        ids = sorted(self.items)
        items = [self.items[item] for item in ids]
        shown = [item for item in items if hidden or not item.hidden]
        return Inventory(self.revision, tuple(shown))

    def changes(
        self, from_revision: int | None, *, hidden: bool = True
    ) -> CatalogueChanges:
        """Return the changes since ``from_revision``.

        Return the full catalogue if that revision is None, ahead of the cache or too
        old, or if there are more changes than a catalogue can have items.
        """
        if (
            from_revision is None
            or not self._complete_since <= from_revision <= self.revision
        ):
            return self._full_update(hidden=hidden)
        if from_revision == self.revision:
            return CatalogueChanges(self.revision, False, (), ())
        changed = sorted(
            item for item, at in self._changed_at.items() if at > from_revision
        )
        if len(changed) > CATALOGUE_ITEMS_MAX:
            return self._full_update(hidden=hidden)
        visible = [item for item in changed if self.has_item(item, hidden=hidden)]
        removed_ids = [
            item for item in changed if not self.has_item(item, hidden=hidden)
        ]
        items = tuple([self.items[item] for item in visible])
        return CatalogueChanges(self.revision, False, items, tuple(removed_ids))

    def _full_update(self, *, hidden: bool) -> CatalogueChanges:
        return CatalogueChanges(
            self.revision, True, self.inventory(hidden=hidden).items, ()
        )

    def listen(self, listener: Callable[[], None]) -> Callable[[], object]:
        """Call ``listener`` after each change. Return a function to remove it."""
        self._listeners[listener] = None
        return lambda: self._listeners.pop(listener, None)

    async def wait_until_ready(self, clock: IReactorTime, deadline: float) -> bool:
        """Wait for the first event, and return whether it arrived by the deadline."""
        if not self.ready:
            first: defer.Deferred[None] = defer.Deferred()
            unlisten = self.listen(lambda: first.callback(None))
            first.addTimeout(max(0, deadline - clock.seconds()), clock)
            try:
                await first
            except defer.TimeoutError:
                pass
            finally:
                unlisten()
        return self.ready

    def advance(self, inventory: Inventory) -> None:
        """Replace the cache with the result of a read, if that result is newer."""
        if inventory.revision > self.revision:
            self.apply(InventoryEvent(inventory.revision, True, inventory.items, ()))

    def _resume_arguments(self) -> dict[str, Any]:
        self._resumed_from = self.revision
        known = {"from_revision": self.revision} if self.ready else {}
        return {**known, "all": True}

    def _on_connection_change(self, is_connected: bool) -> None:
        if not is_connected:
            self.stale = True
            self._stale_events = 0

    def _on_event(self, raw: msgspec.Raw) -> None:
        event = _EVENT.decode(raw)
        self.stale = event.stale
        self._stale_events = self._stale_events + 1 if event.stale else 0
        self.apply(event)
        if self._stale_events >= STALE_EVENTS_MAX and self._watch is not None:
            self._stale_events = 0
            self._watch.fail_over()

    def apply(self, event: InventoryEvent) -> None:
        # If a replica was given our revision and still sends an older full catalogue,
        # the inventory has been recreated. Accept its state.
        rolled_back = event.full and event.revision < self._resumed_from
        if self.ready and event.revision <= self.revision and not rolled_back:
            return  # The event is a duplicate or a keep-alive.
        if event.full:
            self._replace(event)
        else:
            for item in event.items:
                self.items[item.id] = item
                self._changed_at[item.id] = event.revision
            for removed in event.removed:
                self.items.pop(removed, None)
                self._changed_at[removed] = event.revision
        self.revision = event.revision
        self.ready = True
        if len(self._changed_at) > 2 * CATALOGUE_ITEMS_MAX:
            self._changed_at.clear()
            self._complete_since = self.revision
        for listener in list(self._listeners):
            listener()

    def _replace(self, event: InventoryEvent) -> None:
        """Replace all items. If the revision advances, record which of them changed."""
        items = {item.id: item for item in event.items}
        if self.ready and event.revision > self.revision:
            for item in items.keys() | self.items.keys():
                if items.get(item) != self.items.get(item):
                    self._changed_at[item] = event.revision
        else:
            self._changed_at.clear()
            self._complete_since = event.revision
        self.items = items
