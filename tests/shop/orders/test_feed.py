"""Tests of reading the order feed while shards lose replicas or data."""

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.results import OffsetRange
from cartnet.shop.orders.shard_ids import ShardIds


class Inventory:
    """A fake inventory with two feed offsets, both of one shard."""

    ranges: tuple[tuple[int, int, int], ...] = ((0, 0, 2),)

    async def call(self, call: str, args: dict[str, Any], **_: Any) -> bytes:
        parts = [OffsetRange("s", *each) for each in self.ranges]
        return msgspec.json.encode({"feed": "f", "parts": parts})


class Shard:
    """A fake shard whose leader has all events, and whose followers have none.

    :ivar group_id: The group id that the leader reports.
    """

    group_id = "s"
    events: tuple[int, ...] = (1, 2)

    async def call(
        self, call: str, args: dict[str, Any], *, stale: bool, **_: Any
    ) -> bytes:
        if stale or args["group_id"] != self.group_id:
            raise ApiError("not_found", "There is no such order.")
        in_range = [n for n in self.events if args["after"] < n <= args["through"]]
        found = [{"id": n, "state": {}} for n in args.get("numbers", in_range)]
        return msgspec.json.encode({"orders": found})


class OrderFeedTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.shard, self.inventory = Shard(), Inventory()
        ids = ShardIds({"s1": cast("Any", self.shard)})
        self.feed = OrderFeed(cast("Any", self.inventory), ids, Clock(), 1.0)

    def read(self) -> Deferred[list[Any]]:
        return Deferred.fromCoroutine(self.feed.read(None, 10, 1.0))

    def test_empty_follower_does_not_invalidate_a_cursor(self) -> None:
        events = self.successResultOf(self.read())

        self.assertEqual([event.cursor for event in events], ["f-1", "f-2"])

    def test_events_out_of_sequence_keep_their_offsets(self) -> None:
        """On PostgreSQL, an event can commit after one with a higher number."""
        self.shard.events = (3, 5, 8)
        self.inventory.ranges = ((0, 7, 8), (1, 2, 3))

        events = self.successResultOf(self.read())
        self.assertEqual([msgspec.json.decode(e.order)["id"] for e in events], [8, 3])

    def test_feed_continues_after_a_shard_lost_its_data(self) -> None:
        self.successResultOf(self.read())
        self.shard.group_id = "another"

        events = self.successResultOf(self.read())
        self.assertEqual([bytes(event.order) for event in events], [b"null", b"null"])
