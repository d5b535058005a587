"""The feed of orders, read from shards whose replicas come and go."""

from __future__ import annotations

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import Refused
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds


class Inventory:
    """Has two places, both a shard's."""

    async def call(self, call: str, args: dict[str, Any], **_: Any) -> bytes:
        part = {"group_id": "s", "place": 0, "after": 0, "through": 2}
        return msgspec.json.encode({"feed": "f", "parts": [part]})


class Shard:
    """Its leader knows all of its events; which group it is some replicas do not yet.

    :ivar group_id: what the leader says.
    """

    group_id = "s"

    async def call(
        self, call: str, args: dict[str, Any], *, stale: bool, **_: Any
    ) -> bytes:
        if stale or args["group_id"] != self.group_id:
            raise Refused("not_found", "There is no such order.")
        orders = [
            {"id": number + 1} for number in range(args["after"], args["through"])
        ]
        return msgspec.json.encode({"orders": orders})


class OrderFeedTests(SynchronousTestCase):
    """Reads of what has become of orders."""

    def setUp(self) -> None:
        self.shard = Shard()
        ids = ShardIds({"s1": cast("Any", self.shard)})
        self.feed = OrderFeed(cast("Any", Inventory()), ids, Clock(), 1.0)

    def read(self) -> Deferred[list[Any]]:
        return Deferred.fromCoroutine(self.feed.read(None, 10, 1.0))

    def test_new_replica(self) -> None:
        """A replica with a new file does not make anybody believe that a cursor is
        none."""
        events = self.successResultOf(self.read())

        self.assertEqual([event.cursor for event in events], ["f-1", "f-2"])

    def test_new_shard(self) -> None:
        """Where a shard has lost all its files, and its orders, the feed goes on."""
        self.successResultOf(self.read())
        self.shard.group_id = "another"

        events = self.successResultOf(self.read())
        self.assertEqual([bytes(event.order) for event in events], [b"null", b"null"])
