"""The order feed distinguishes a shard that lost its data from an unconfigured one."""

from __future__ import annotations

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import Refused
from cartnet.config.configuration import Configuration
from cartnet.shop.api.missing_shards import ShardCheck
from cartnet.shop.orders.feed import Event, OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.orders.test_feed import Inventory, Shard
from tests.verification.offline.cluster_files import topology


class Directory:
    """A fake directory that returns the shards in use, or raises an error."""

    def __init__(self, answer: list[str] | Refused) -> None:
        self._answer = answer

    async def call(self, *_: Any, **__: Any) -> bytes:
        if isinstance(self._answer, Refused):
            raise self._answer
        return msgspec.json.encode({"shards": self._answer})


class UnknownShardTests(SynchronousTestCase):
    """The next events belong to a group id that no configured shard (s1, s2) has."""

    def read(self, answer: list[str] | Refused) -> Deferred[list[Event]]:
        clock, shard = Clock(), Shard()
        shard.group_id = "another"
        check = ShardCheck(
            Configuration(topology()),
            [cast("Any", Directory(answer))],
            memory_seams(clock, counting_bytes()),
            Logger(),
        )
        ids = ShardIds({"s1": cast("Any", shard)}, check)
        feed = OrderFeed(cast("Any", Inventory()), ids, clock, 1.0)
        return Deferred.fromCoroutine(feed.read(None, 10, 1.0))

    def test_lost(self) -> None:
        events = self.successResultOf(self.read(["s1", "s2"]))

        self.assertEqual([bytes(event.order) for event in events], [b"null", b"null"])

    def test_missing(self) -> None:
        failure = self.failureResultOf(self.read(["s1", "s3"]), Refused)

        self.assertIn("shard s3 is missing", str(failure.value))

    def test_directory_cannot_say(self) -> None:
        for refused in (Refused("unavailable", "down"), Refused("bad_request", "old")):
            failure = self.failureResultOf(self.read(refused), Refused)
            self.assertEqual(cast("Refused", failure.value).code, "unavailable")
