"""A balancer's cache of the catalogue, kept up to date by the inventory's feed."""

from collections import OrderedDict
from collections.abc import Callable, Collection, Iterable
from typing import Any, Final

import msgspec
from twisted.internet import defer
from twisted.internet.interfaces import IReactorTime

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.replication.client.interfaces import Client, WatchHandle
from cartnet.shop.api.feeds import STALE_EVENTS_MAX
from cartnet.shop.catalogue.results import CatalogueChanges, Inventory, Item
from cartnet.shop.catalogue.view import LOW_STOCK_MAX

type Listener = Callable[[Collection[str] | None], None]

CACHED_ITEMS_MAX: Final = 50_000
"""The most items of a large catalogue that a balancer or web server keeps in memory."""

CACHED_ABSENCES_MAX: Final = 5_000
"""The most ids of non-existent items that a balancer or web server remembers. They are
counted separately, so that requests for unknown ids evict no items.
"""


class InventoryEvent(CatalogueChanges, frozen=True):
    """One event of the inventory group's feed.

    :ivar stale: Whether the replica that sent it knows no leader.
    """

    stale: bool = False


_EVENT = msgspec.json.Decoder(InventoryEvent)


class CatalogueCache:
    """The whole of a small catalogue, or the recently used items of a large one.

    Every cached value is at least as recent as :attr:`revision`, and a complete cache
    equals the inventory's table at that revision. During an outage of the inventory
    group, the cache keeps serving the last known state.

    :ivar items: The cached items by id, least recently used first.
    :ivar revision: The inventory's revision; 0 before the first event.
    :ivar ready: Whether the first event has arrived.
    :ivar complete: Whether ``items`` is the whole catalogue.
    :ivar stale: Whether the values may be outdated, because the feed is disconnected or
        its replica knows no leader.
    :ivar shown_changes: The number of events that may have changed the shop's pages.
    :param capacity: The most items that an incomplete cache keeps; by default
        :data:`CACHED_ITEMS_MAX`.
    """

    def __init__(self, inventory: Client, capacity: int | None = None) -> None:
        self.items: OrderedDict[str, Item] = OrderedDict()
        self.revision = 0
        self.ready = False
        self.complete = False
        self.stale = True
        self.shown_changes = 0
        self._inventory = inventory
        self._capacity = capacity or CACHED_ITEMS_MAX
        self._absent: OrderedDict[str, None] = OrderedDict()
        # The revision of each item that was fetched at a newer revision than the feed
        # has reached.
        self._ahead: dict[str, int] = {}
        self._watch: WatchHandle | None = None
        self._stale_events = 0
        self._listeners: dict[Listener, None] = {}
        # The revision of each item's last change since `_tracked_since`. It is needed
        # for watches that resume, and to detect fetched values that are outdated.
        self._changed_at: dict[str, int] = {}
        self._tracked_since = 0
        # The revisions that the cache jumped over when it received the whole catalogue.
        # It cannot list the changes since any of them.
        self._skipped = range(0)
        self._resumed_from = 0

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

    def lookup(self, ids: Iterable[str]) -> dict[str, Item | None]:
        """Return the cached values by id, with None for an item that does not exist.

        Ids about which the cache knows nothing are left out.
        """
        if self.complete:
            return {item: self.items.get(item) for item in ids}
        found: dict[str, Item | None] = {}
        for item in ids:
            if item in self.items:
                self.items.move_to_end(item)
                found[item] = self.items[item]
            elif item in self._absent:
                self._absent.move_to_end(item)
                found[item] = None
        return found

    def add_fetched(self, ids: Iterable[str], response: Inventory) -> None:
        """Cache the response to ``get_items``, except for values that may be outdated.

        If the response is older than the cache, an item is cached only if the feed has
        reported no change to it since the response's revision.
        """
        revision = response.revision
        if self.complete or not self.ready or revision < self._tracked_since:
            return
        values = {item.id: item for item in response.items}
        valid = [
            item
            for item in ids
            if max(self._changed_at.get(item, 0), self._ahead.get(item, 0)) <= revision
        ]
        for item in valid:
            self._put(item, values.get(item))
            if revision > self.revision:
                self._ahead[item] = revision
        self._announce(valid)

    def inventory(self, *, hidden: bool = True) -> Inventory:
        """Return all items of a complete cache, sorted by id.

        :param hidden: Whether to include hidden items.
        """
        assert self.complete
        ids = sorted(self.items)
        items = [self.items[item] for item in ids]
        shown = [item for item in items if hidden or not item.hidden]
        return Inventory(self.revision, tuple(shown))

    def changes(
        self, from_revision: int | None, *, hidden: bool = True
    ) -> CatalogueChanges:
        """Return the changes to a complete cache since ``from_revision``.

        Return the full catalogue if that revision is None, ahead of the cache or too
        old, or if the number of changes exceeds a small catalogue's limit on items.
        """
        if (
            from_revision is None
            or not self._tracked_since <= from_revision <= self.revision
            or from_revision in self._skipped
        ):
            return self._full_update(hidden=hidden)
        if from_revision == self.revision:
            return CatalogueChanges(self.revision, False, (), ())
        changed = sorted(
            item for item, at in self._changed_at.items() if at > from_revision
        )
        if len(changed) > SMALL_CATALOGUE_ITEMS_MAX:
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

    def listen(self, listener: Listener) -> Callable[[], object]:
        """Call ``listener`` after each change. Return a function to remove it.

        The listener gets the ids of the updated items, and runs before any of them is
        evicted. It gets None if any item may have changed.
        """
        self._listeners[listener] = None
        return lambda: self._listeners.pop(listener, None)

    async def wait_until_ready(self, clock: IReactorTime, deadline: float) -> bool:
        """Wait for the first event, and return whether it arrived by the deadline."""
        if not self.ready:
            first: defer.Deferred[None] = defer.Deferred()
            unlisten = self.listen(lambda _: first.callback(None))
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
        return {**known, "all": True, "reloads": True}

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
        """Apply an event, unless it is a duplicate or a keep-alive."""
        # The feed was asked to resume from our revision. If it sends everything anew at
        # an older revision, the inventory has been recreated, so accept its state.
        is_fresh_start = event.full or event.reload
        rolled_back = is_fresh_start and event.revision < self._resumed_from
        is_newer = event.revision > self.revision
        if self.ready and not is_newer and not rolled_back:
            return
        before, self.revision, self.ready = self.revision, event.revision, True
        if not is_fresh_start:
            self._update(event)
        elif event.full and self.complete and is_newer:
            self._tracked_since = max(self._tracked_since, self._skipped.stop)
            self._skipped = range(before + 1, event.revision)
            self._update(self._difference(event))
        else:
            self._reset(event)

    def _difference(self, full: InventoryEvent) -> InventoryEvent:
        """Reduce a whole-catalogue event to its differences from a complete cache."""
        ids = {item.id for item in full.items}
        changed = [item for item in full.items if item != self.items.get(item.id)]
        removed = [item for item in self.items if item not in ids]
        return InventoryEvent(full.revision, False, tuple(changed), tuple(removed))

    def _update(self, event: InventoryEvent) -> None:
        values: dict[str, Item | None] = dict.fromkeys(event.removed)
        values.update({item.id: item for item in event.items})
        if not all(_is_ordinary_sale(self.items.get(i), v) for i, v in values.items()):
            self.shown_changes += 1
        self._changed_at.update(dict.fromkeys(values, self.revision))
        if len(self._changed_at) > 2 * SMALL_CATALOGUE_ITEMS_MAX:
            self._changed_at.clear()
            self._tracked_since = self.revision
        if self._ahead:
            self._ahead = {i: at for i, at in self._ahead.items() if at > self.revision}
        changed = [item for item in values if item not in self._ahead]
        for item in changed:
            self._put(item, values[item])
        self._announce(changed)

    def _reset(self, event: InventoryEvent) -> None:
        self.items = OrderedDict({item.id: item for item in event.items})
        self.complete = event.full
        self.shown_changes += 1
        self._absent.clear()
        self._ahead.clear()
        self._changed_at.clear()
        self._tracked_since, self._skipped = self.revision, range(0)
        self._announce(None)

    def _put(self, item: str, value: Item | None) -> None:
        if value is not None:
            self.items[item] = value
            self._absent.pop(item, None)
        else:
            self.items.pop(item, None)
            if not self.complete:
                self._absent[item] = None

    def _announce(self, changed: Collection[str] | None) -> None:
        """Call the listeners, then evict entries until the cache fits its limits."""
        for listener in list(self._listeners):
            # An earlier listener may have removed this one.
            if listener in self._listeners:
                listener(changed)
        while not self.complete and len(self.items) > self._capacity:
            self._ahead.pop(self.items.popitem(last=False)[0], None)
        while len(self._absent) > CACHED_ABSENCES_MAX:
            self._ahead.pop(self._absent.popitem(last=False)[0], None)


def _is_ordinary_sale(old: Item | None, new: Item | None) -> bool:
    """Return whether an item's only change is a lower stock, with plenty still left."""
    if old is None or new is None or not LOW_STOCK_MAX < new.stock < old.stock:
        return False
    return msgspec.structs.replace(old, stock=new.stock) == new
