"""Tracks the catalogue items that carts and watchers need, fetching uncached ones."""

import math
from collections import OrderedDict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from itertools import islice
from typing import Final

from msgspec.structs import replace
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Item

ITEMS_PER_MESSAGE: Final = 50
"""This many items always fit into one protocol line."""

FETCHES_IN_FLIGHT_MAX: Final = 4
"""The most requests for uncached items that one process has in flight. Further misses
are combined into the next request.
"""

FETCH_RETRY_SECONDS: Final = 0.25

IMMEDIATE_WATCHERS_MAX: Final = 50
"""If more clients of one balancer or web server watch an item, its stock changes are
merged, and sent twice a second.
"""


class Interest:
    """A set of item ids whose values an :class:`ItemTracker` keeps up to date.

    :ivar on_change: Called with the ids whose value has changed. It is also called,
        possibly with no ids, when a possibly outdated value turns out to be current.
    :ivar ignore_stock: Whether to skip changes that affect only the stock.
    :ivar postpone: Called with an id, instead of ``on_change``, if only the item's
        stock has changed and the item has many watchers.
    """

    def __init__(
        self,
        ids: Iterable[str],
        on_change: Callable[[Sequence[str]], None],
        *,
        ignore_stock: bool = False,
        postpone: Callable[[str], None] | None = None,
    ) -> None:
        self.ids = tuple(dict.fromkeys(ids))
        self.on_change = on_change
        self.ignore_stock = ignore_stock
        self.postpone = postpone


class ItemTracker:
    """Keeps the items of each :class:`Interest` current, even if the cache evicts them.

    Each missing item is fetched once, however many interests contain it. A small
    catalogue is cached in full, so its items never need to be fetched.

    :ivar values: The last known value of each tracked id; None if there is no such
        item. An id is absent until its first value has arrived.
    :ivar interest_size: The total number of ids in all interests.
    """

    def __init__(
        self, cache: CatalogueCache, inventory: Client, clock: IReactorTime
    ) -> None:
        self.cache = cache
        self.values: dict[str, Item | None] = {}
        self.interest_size = 0
        self._inventory = inventory
        self._clock = clock
        # The inner dicts serve as ordered sets, to keep callbacks deterministic.
        self._interests: dict[str, dict[Interest, None]] = {}
        # The ids to fetch, most urgent first. Each has no value yet, or a value from
        # before the cache was reloaded.
        self._missing: OrderedDict[str, None] = OrderedDict()
        self._requested: set[str] = set()
        self._workers = 0
        self._reloads = 0
        self._timer: IDelayedCall | None = None
        self._stopped = False
        self._unlisten = cache.listen(self._on_cache_change)

    def stop(self) -> None:
        """Stop following the cache, and send no more requests."""
        self._stopped = True
        self._unlisten()
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def add(self, interest: Interest) -> None:
        """Start tracking an interest's items. Cached ones get their value at once."""
        self.interest_size += len(interest.ids)
        cached = self.cache.lookup(interest.ids)
        for item in interest.ids:
            if item in cached and item not in self._interests:
                self.values[item] = cached[item]
            self._interests.setdefault(item, {})[interest] = None
            if item not in self.values or item in self._missing:
                # A caller is waiting for this item, so fetch it before the items that
                # are only being refreshed after a reload.
                self._missing[item] = None
                self._missing.move_to_end(item, last=False)
        self._schedule_fetches(0)

    def remove(self, interest: Interest) -> None:
        """Stop tracking an interest that was added."""
        self.interest_size -= len(interest.ids)
        for item in interest.ids:
            interests = self._interests[item]
            del interests[interest]
            if not interests:
                del self._interests[item]
                self.values.pop(item, None)
                self._missing.pop(item, None)

    def is_current(self, interest: Interest) -> bool:
        """Return whether all of an interest's values are as recent as the cache."""
        return not self._missing or self._missing.keys().isdisjoint(interest.ids)

    async def load(
        self, ids: Collection[str], deadline: float, seconds_max: float = math.inf
    ) -> Mapping[str, Item | None]:
        """Return current values by id, with None for an item that does not exist.

        Ids that could not be fetched in time are left out.
        """
        loaded: Deferred[None] = Deferred()

        def finish() -> None:
            if not loaded.called:
                loaded.callback(None)

        interest = Interest(
            ids, lambda _: finish() if self.is_current(interest) else None
        )
        self.add(interest)
        try:
            seconds = min(seconds_max, deadline - self._clock.seconds())
            if seconds > 0 and not self.is_current(interest):
                timer = self._clock.callLater(seconds, finish)
                try:
                    await loaded
                finally:
                    if timer.active():
                        timer.cancel()
            return {i: self.values[i] for i in interest.ids if i not in self._missing}
        finally:
            self.remove(interest)

    def _on_cache_change(self, changed: Collection[str] | None) -> None:
        if changed is None:
            self._reloads += 1
            changed = self._interests
            self._missing.update(dict.fromkeys(changed))
        found = self.cache.lookup([i for i in changed if i in self._interests])
        notices: dict[Interest, list[str]] = {}
        for item, new in found.items():
            is_first, old = item not in self.values, self.values.get(item)
            was_missing = item in self._missing
            self._missing.pop(item, None)
            self.values[item] = new
            differs = is_first or new != old
            only_stock = differs and not was_missing and _same_but_for_stock(old, new)
            affected = [
                interest
                for interest in self._interests[item]
                if not (only_stock and interest.ignore_stock)
            ]
            can_wait = only_stock and len(affected) > IMMEDIATE_WATCHERS_MAX
            for interest in affected:
                if can_wait and interest.postpone:
                    interest.postpone(item)
                elif differs:
                    notices.setdefault(interest, []).append(item)
                elif was_missing:
                    notices.setdefault(interest, [])
        for interest, ids in notices.items():
            # An earlier callback may have removed this interest.
            if interest in self._interests.get(interest.ids[0], ()):
                interest.on_change(ids)
        self._schedule_fetches(0)

    def _schedule_fetches(self, seconds: float) -> None:
        """Fetch the missing items after a delay.

        Even a delay of 0 combines the misses of the requests that arrive together.
        """
        if self._missing and self._timer is None and not self._stopped:
            self._timer = self._clock.callLater(seconds, self._start_workers)

    def _start_workers(self) -> None:
        self._timer = None
        for _ in range(FETCHES_IN_FLIGHT_MAX):
            # Most of a fetch's cost is per request, not per item. So while a request is
            # in flight, start another only for a full batch.
            needed = ITEMS_PER_MESSAGE if self._workers else 1
            if (
                self._workers == FETCHES_IN_FLIGHT_MAX
                or len(self._next_batch()) < needed
            ):
                return
            Deferred.fromCoroutine(self._work())

    def _next_batch(self) -> list[str]:
        if self._stopped or not self._missing or not self.cache.ready:
            return []
        waiting = (item for item in self._missing if item not in self._requested)
        return list(islice(waiting, ITEMS_PER_MESSAGE))

    async def _work(self) -> None:
        """Fetch batches until none is left or one fails."""
        self._workers += 1
        try:
            while (ids := self._next_batch()) and await self._fetch(ids):
                pass
        finally:
            self._workers -= 1
            if self._next_batch():
                self._schedule_fetches(FETCH_RETRY_SECONDS)

    async def _fetch(self, ids: list[str]) -> bool:
        """Fetch items into the cache, and return whether none is still missing."""
        self._requested.update(ids)
        try:
            # Any replica may answer. If it is too far behind, ask the leader.
            for stale in (True, False):
                reloads = self._reloads
                response = await send(
                    self._inventory.call,
                    GET_ITEMS(ids=tuple(ids), all=True),
                    stale=stale,
                    resend=True,
                )
                # Drop the response if the cache was reloaded meanwhile. The inventory
                # may have been recreated, so that its revisions cannot be compared.
                if reloads == self._reloads:
                    self.cache.add_fetched(ids, response)
                if self._missing.keys().isdisjoint(ids):
                    return True
        except ApiError:
            pass
        finally:
            self._requested.difference_update(ids)
        return False


def _same_but_for_stock(old: Item | None, new: Item | None) -> bool:
    return old is not None and new is not None and replace(old, stock=new.stock) == new
