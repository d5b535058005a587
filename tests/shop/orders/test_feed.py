"""Tests of reading the order feed while shards lose replicas or data."""

from __future__ import annotations

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds


class Inventory:
    """A fake inventory with two feed offsets, both of one shard."""

    async def call(self, call: str, args: dict[str, Any], **_: Any) -> bytes:
        part = {"group_id": "s", "place": 0, "after": 0, "through": 2}
        return msgspec.json.encode({"feed": "f", "parts": [part]})


class Shard:
    """A fake shard whose leader has all events, and whose followers have none.

    :ivar group_id: The group id that the leader reports.
    """

    group_id = "s"

    async def call(
        self, call: str, args: dict[str, Any], *, stale: bool, **_: Any
    ) -> bytes:
        if stale or args["group_id"] != self.group_id:
            raise ApiError("not_found", "There is no such order.")
        orders = [
            {"id": number + 1} for number in range(args["after"], args["through"])
        ]
        return msgspec.json.encode({"orders": orders})


class OrderFeedTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.shard = Shard()
        ids = ShardIds({"s1": cast("Any", self.shard)})
        self.feed = OrderFeed(cast("Any", Inventory()), ids, Clock(), 1.0)

    def read(self) -> Deferred[list[Any]]:
        return Deferred.fromCoroutine(self.feed.read(None, 10, 1.0))

    def test_empty_follower_does_not_invalidate_a_cursor(self) -> None:
        events = self.successResultOf(self.read())

        self.assertEqual([event.cursor for event in events], ["f-1", "f-2"])

    def test_feed_continues_after_a_shard_lost_its_data(self) -> None:
        self.successResultOf(self.read())
        self.shard.group_id = "another"

        events = self.successResultOf(self.read())
        self.assertEqual([bytes(event.order) for event in events], [b"null", b"null"])
