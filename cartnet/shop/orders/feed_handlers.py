"""The inventory group's handlers for the offsets of the order feed."""

from collections.abc import Awaitable, Callable
from typing import override

from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.orders import calls, feed_offsets
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.orders.new_event_watch import OffsetFeed
from cartnet.shop.orders.results import OffsetRanges
from cartnet.shop.shards import calls as shard_calls


class OffsetHandlers(Listener):
    """Assigns order feed offsets to the shards' new events, and lists the offsets.

    :param register_subscribers: Takes a deadline, and records where new subscribers
        start. It is called before offsets are assigned.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        register_subscribers: Callable[[float], Awaitable[None]],
    ) -> None:
        self._dispatcher = dispatcher
        self._register_subscribers = register_subscribers
        self._feed = OffsetFeed(
            dispatcher.store,
            dispatcher.environment,
            dispatcher.request_timeout,
            dispatcher.logger,
            dispatcher.on_fatal_error,
        )
        dispatcher.listeners.append(self)
        dispatcher.serve(calls.PLACE_EVENTS, self._assign_offsets)
        dispatcher.serve(calls.LIST_PLACES, self._list_offsets)
        dispatcher.serve(calls.WATCH_PLACES, self._watch_offsets)
        dispatcher.serve(shard_calls.LIST_SHARDS, self._list_shards)

    @override
    def on_applied(self) -> None:
        """After entries are applied, tell subscribers if the order feed has grown."""
        self._feed.on_applied()

    @override
    def stop(self) -> None:
        """End all subscriptions."""
        self._feed.stop()

    async def _assign_offsets(
        self, context: RequestContext[calls.AssignOffsetsArgs]
    ) -> object:
        await self._register_subscribers(context.deadline)
        args = context.args
        command = AssignOffsets(args.group_id, args.events, args.shard)
        return await self._dispatcher.propose(command, context.deadline)

    async def _list_offsets(
        self, context: RequestContext[calls.ListOffsetsArgs]
    ) -> OffsetRanges:
        after, limit = context.args.after, context.args.limit

        def query(tables: Tables) -> OffsetRanges:
            feed_id = group_id(tables) or NOT_BOOTSTRAPPED.raise_()
            offset = 0 if after is None else _parse_cursor(after, feed_id)
            if offset > feed_offsets.last_offset(tables):
                raise _unknown_cursor()
            return OffsetRanges(
                feed_id, feed_offsets.ranges_after(tables, offset, limit)
            )

        return await self._dispatcher.read_linearizable(context, query)

    async def _watch_offsets(self, context: RequestContext) -> WatchResult:
        return WatchResult(self._feed.subscribe)

    async def _list_shards(self, context: RequestContext) -> shard_calls.ShardNames:
        names = await self._dispatcher.read_linearizable(
            context, feed_offsets.shards_with_orders
        )
        return shard_calls.ShardNames(names)


def _parse_cursor(cursor: str, feed_id: str) -> int:
    """Return the offset in a cursor, which must belong to this feed."""
    prefix, _, digits = cursor.rpartition("-")
    if prefix != feed_id or not (digits.isascii() and digits.isdecimal()):
        raise _unknown_cursor()
    return int(digits[:19])


def _unknown_cursor() -> ApiError:
    return ApiError(
        "not_found",
        "the order event stream has no such cursor, perhaps because the shop was "
        "restored from a backup: omit it to start from the beginning",
    )
