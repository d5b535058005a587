"""Keeps the sort keys of the lists that clients are paging through.

Without this, every page of a full sync would count all orders, and skip all earlier
ones. A cached list is brought up to date before each use, from the order events.
"""

from bisect import bisect_left, insort
from functools import partial
from itertools import islice
from typing import Final

from msgspec.structs import replace
from twisted.internet.defer import DeferredLock

from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.order_lists import calls, queries
from cartnet.shop.orders.holds.reads import find_held_from_outside
from cartnet.shop.orders.search.interrupted import InterruptedSearches
from cartnet.shop.orders.search.page_search import COMMIT_SECONDS_MAX

_LISTS_MAX: Final = 4
_LIST_SECONDS_MAX: Final = 600

_RECHECKED_MAX: Final = 1000
"""A resumed search tests this many matches again, because an erasure has no event."""


class KeyCache:
    """Serves a shard's sort keys. The first pages of a list come from plain queries."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        self._lists: dict[calls.OrderKeysArgs, _KeyList] = {}
        self._searches = InterruptedSearches[_KeyList]()
        dispatcher.serve(calls.LIST_ORDER_KEYS, self._list_keys)

    async def _list_keys(
        self, context: RequestContext[calls.OrderKeysArgs]
    ) -> queries.OrderKeys:
        args, now = context.args, self._dispatcher.environment.clock.seconds()
        lists = self._lists = {
            key: each for key, each in self._lists.items() if now < each.expires_at
        }
        criteria = replace(args, offset=0, limit=1, count=0, stride=1, after=None)
        new = _KeyList(now + _LIST_SECONDS_MAX)
        if args.text is not None:
            # A search is kept only if it runs out of time, because erasing a customer's
            # data or numbering a document changes its result without an event.
            with self._searches.resume(criteria, new, now) as keys:
                return await self._update_and_select(keys, context)
        is_early_page = args.after is None and args.stride == 1
        if is_early_page and criteria not in lists:
            query = partial(queries.list_keys, args=args)
            return await self._dispatcher.read_linearizable(context, query)
        keys = lists[criteria] = lists.pop(criteria, new)
        if len(lists) > _LISTS_MAX:
            del lists[next(iter(lists))]
        return await self._update_and_select(keys, context)

    async def _update_and_select(
        self, keys: _KeyList, context: RequestContext[calls.OrderKeysArgs]
    ) -> queries.OrderKeys:
        async with keys.lock:
            await keys.update(self._dispatcher, context)
            return keys.select(context.args)


class _KeyList:
    """The sorted keys of the orders that match one filter.

    If an update runs out of time, the next one continues it. Events up to the number
    ``_settled`` are too old to have gaps that may still be filled. ``_events`` holds
    that event, and the later ones that the keys already reflect.
    """

    def __init__(self, expires_at: float) -> None:
        self.expires_at = expires_at
        self.lock = DeferredLock()
        self._clear()

    def _clear(self) -> None:
        self._settled: int | None = None
        self._sorted: list[queries.Key] = []
        self._by_order: dict[int, queries.Key] = {}
        self._scanned_through = 0
        self._events: set[queries.Event] = set()
        self._held: list[int] = []

    async def update(
        self, dispatcher: Dispatcher, context: RequestContext[calls.OrderKeysArgs]
    ) -> None:
        """Read the keys of the orders that are new, or may have changed."""
        read, args = partial(dispatcher.read_linearizable, context), context.args
        settled_at = dispatcher.store.now() - COMMIT_SECONDS_MAX
        settled, events = await read(
            partial(queries.read_events, settled_at=settled_at, first=self._settled)
        )
        if not self._events <= events:  # The database has lost recent writes.
            self._clear()
            await self.update(dispatcher, context)
            return
        held = await read(find_held_from_outside) if args.statuses else []
        stale = {index for *_, index in events - self._events}
        stale.update(held, self._held)
        changed = sorted(index for index in stale if index <= self._scanned_through)
        size = queries.ORDERS_PER_READ
        batches = [changed[at : at + size] for at in range(0, len(changed), size)]
        if args.text is not None and self._by_order:
            batches.append(list(islice(self._by_order, _RECHECKED_MAX)))
        for among in batches:
            keys = await read(partial(queries.read_keys, args=args, among=among))
            self._remove(among)
            self._add(keys)
        self._settled = settled
        self._held = held
        self._events = {event for event in events if event[0] >= settled}
        has_more = True
        while has_more:
            keys, self._scanned_through, has_more = await read(
                partial(queries.scan_keys, args=args, after=self._scanned_through)
            )
            self._add(keys)

    def _remove(self, order_indexes: list[int]) -> None:
        for order_index in order_indexes:
            if (key := self._by_order.pop(order_index, None)) is not None:
                del self._sorted[bisect_left(self._sorted, key)]

    def _add(self, keys: dict[int, queries.Key]) -> None:
        self._by_order |= keys
        for key in keys.values():
            insort(self._sorted, key)

    def select(self, args: calls.OrderKeysArgs) -> queries.OrderKeys:
        """Return the requested keys, as :func:`queries.list_keys` does from SQL."""
        return queries.slice_keys(self._sorted, args)
