"""Reads and follows the order feed, which merges the order events of all shards."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import pairwise
from typing import Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS, ORDERS_PAGE_BYTES_MAX
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client, WatchHandle
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.orders import calls
from cartnet.shop.orders.missing_state import add_state
from cartnet.shop.orders.results import OffsetRange, OffsetRanges
from cartnet.shop.orders.shard_ids import ShardIds

EVENTS_AT_ONCE_MAX: Final = 100
"""The most order events that are read at once for a subscriber."""


class FeedEvent(msgspec.Struct, frozen=True):
    """An event in the order feed. The field ``order`` is raw JSON from the shard."""

    cursor: str
    order: msgspec.Raw


class _Orders(msgspec.Struct):
    orders: list[msgspec.Raw]


_ORDERS = msgspec.json.Decoder(_Orders)
_encode = msgspec.json.Encoder().encode


class OrderFeed:
    """Reads the feed of all shards' order events.

    The inventory group supplies the sequence of events, and the shards their contents.

    :param ids: Finds a shard by its random id.
    :param request_timeout: The time limit for one read, in seconds.
    :param with_access_keys: Whether orders include the secret of their private link,
        which mails need.
    """

    def __init__(
        self,
        inventory: Client,
        ids: ShardIds,
        clock: IReactorTime,
        request_timeout: float,
        *,
        with_access_keys: bool = False,
    ) -> None:
        self._with_access_keys = with_access_keys
        self._inventory = inventory
        self._clock = clock
        self._request_timeout = request_timeout
        self._ids = ids
        self._following: WatchHandle | None = None
        self._last_offset = 0
        self._waiting: dict[Callable[[], None], None] = {}

    # --- Reading ---------------------------------------------------------------------

    async def read(
        self, after: str | None, limit: int, deadline: float
    ) -> list[FeedEvent]:
        """Return up to ``limit`` events after a cursor, as many as fit in one response.

        The list is empty at the end of the feed.

        :raises ApiError: ``not_found`` if the cursor does not belong to this feed.
        """
        try:
            return await self._read(after, limit, deadline)
        except msgspec.MsgspecError as error:
            raise ApiError(
                "unavailable",
                f"cannot decode a response, probably from another release: {error}",
            ) from None

    async def ask_shard[T](
        self, call: BoundCall[T], order: str, deadline: float
    ) -> T | None:
        """Make a call about an order to its shard. Return None if that is lost.

        :raises ApiError: The shard did not respond.
        """
        shard = await self._ids.find(order.rpartition("-")[0], deadline)
        if shard is None:
            return None
        return await send(shard.call, call, resend=True, deadline=deadline)

    async def _read(
        self, after: str | None, limit: int, deadline: float
    ) -> list[FeedEvent]:
        if after is None:
            call = calls.LIST_PLACES(limit=limit)
        else:
            call = calls.LIST_PLACES(after=after, limit=limit)
        ranges = await send(self._inventory.call, call, resend=True, deadline=deadline)
        orders: dict[str, Iterator[msgspec.Raw]] = {}
        shard_error: ApiError | None = None
        for group_id, parts in _by_shard(ranges.parts).items():
            try:
                orders[group_id] = iter(await self._read_ranges(parts, deadline))
            except ApiError as refused:
                # Do not fail yet. Other shards' events can still be returned, up to the
                # first event of this shard.
                orders[group_id], shard_error = iter(()), refused
        events = _merge(ranges, orders)
        if shard_error is not None and not events:
            raise shard_error
        return events

    async def _read_ranges(
        self, parts: list[OffsetRange], deadline: float
    ) -> list[msgspec.Raw]:
        """Read several ranges of one shard's events, in a single call."""
        group_id = parts[0].group_id
        numbers = [n + 1 for part in parts for n in range(part.after, part.through)]
        after, through = min(numbers) - 1, max(numbers)
        shard = await self._ids.find(group_id, deadline)
        read = partial(calls.LIST_EVENTS, group_id, after, through)
        # PostgreSQL leaves gaps in the numbers, and may publish them out of sequence.
        if any(one.through != next_one.after for one, next_one in pairwise(parts)):
            read = partial(read, numbers=tuple(numbers))
        call = read(with_access_keys=True) if self._with_access_keys else read()
        # Events never change, so try a stale read from any replica first.
        for stale in (True, False):
            if shard is None:
                break
            try:
                response = await send_raw(
                    shard.call, call, stale=stale, resend=True, deadline=deadline
                )
            except ApiError as refused:
                if refused.code != "not_found":
                    raise
                if not stale:
                    self._ids.forget(group_id)
                    shard = None
            else:
                found = _ORDERS.decode(response).orders
                if found:
                    return found if self._with_access_keys else [*map(add_state, found)]
        if shard is not None:
            raise ApiError(
                "unavailable", "the shard does not have these events yet: try again"
            )
        await self._ids.confirm_lost(group_id, deadline)
        # That shard has been wiped or declared lost, so its events get null in place of
        # the order's data.
        return [msgspec.Raw(b"null")] * len(numbers)

    # --- Following -------------------------------------------------------------------

    async def next(self, after: str | None) -> list[FeedEvent]:
        """Return the events after a cursor, waiting indefinitely for the first.

        :raises ApiError: ``not_found`` if the cursor does not belong to this feed.
        """
        while True:
            offset = self._last_offset
            deadline = self._clock.seconds() + self._request_timeout
            try:
                events = await self.read(after, EVENTS_AT_ONCE_MAX, deadline)
            except ApiError as refused:
                if refused.code == "not_found":
                    raise
                await pause(self._clock, FEED_RETRY_SECONDS)
                continue
            if events:
                return events
            if offset == self._last_offset:
                await self._wait_for_growth()

    def _wait_for_growth(self) -> Deferred[None]:
        """Fire when the feed may have grown."""
        grown: Deferred[None] = Deferred(lambda _: self._remove_waiter(wake))

        def wake() -> None:
            self._remove_waiter(wake)
            grown.callback(None)

        self._waiting[wake] = None
        if self._following is None:
            self._following = self._inventory.watch(
                calls.WATCH_PLACES.name, lambda: None, self._on_offset
            )
        return grown

    def _on_offset(self, event: msgspec.Raw) -> None:
        offset = msgspec.json.decode(event)["place"]
        if offset != self._last_offset:
            self._last_offset = offset
            for wake in list(self._waiting):
                wake()

    def _remove_waiter(self, wake: Callable[[], None]) -> None:
        self._waiting.pop(wake, None)

    def stop(self) -> None:
        following, self._following = self._following, None
        if following is not None:
            following.stop()


def _merge(
    ranges: OffsetRanges, orders: Mapping[str, Iterator[msgspec.Raw]]
) -> list[FeedEvent]:
    """Merge the shards' events in feed order, and stop at the first missing event."""
    events: list[FeedEvent] = []
    bytes_left = ORDERS_PAGE_BYTES_MAX
    for part in ranges.parts:
        for number in range(1, part.through - part.after + 1):
            order = next(orders[part.group_id], None)
            bytes_left -= 0 if order is None else len(order) + len(ranges.feed) + 64
            if order is None or (events and bytes_left < 0):
                return events
            events.append(FeedEvent(f"{ranges.feed}-{part.place + number}", order))
    return events


def _by_shard(parts: Iterable[OffsetRange]) -> dict[str, list[OffsetRange]]:
    found: dict[str, list[OffsetRange]] = {}
    for part in parts:
        found.setdefault(part.group_id, []).append(part)
    return found


class OrderSubscription:
    """Sends every feed event to one subscriber, in order, as fast as it reads them."""

    def __init__(
        self, feed: OrderFeed, after: str | None, sink: Sink, logger: Logger
    ) -> None:
        self._logger = logger
        self._feed = feed
        self._after = after
        self._sink = sink
        self._writable: Deferred[None] | None = None
        self._sending: Deferred[Any] = Deferred.fromCoroutine(self._send())
        self._sending.addErrback(self._on_failure)

    async def _send(self) -> None:
        while True:
            for event in await self._feed.next(self._after):
                while not self._sink.writable:
                    self._writable = Deferred()
                    await self._writable
                self._after = event.cursor
                self._sink.send(_encode(event))

    def _on_failure(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        refused = failure.value
        if not isinstance(refused, ApiError):
            self._logger.failure(
                "an order feed subscription failed unexpectedly", failure
            )
            refused = ApiError(
                "internal",
                "the order event stream failed on this server: subscribe again",
            )
        self._sink.end(refused)

    def wake(self) -> None:
        """Resume sending, now that the subscriber's connection is writable again."""
        writable, self._writable = self._writable, None
        if writable is not None:
            writable.callback(None)

    def cancel(self) -> None:
        self._sending.cancel()
