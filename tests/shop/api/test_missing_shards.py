"""The order feed distinguishes a shard that lost its data from an unconfigured one."""

from __future__ import annotations

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.shop.api.missing_shards import ShardCheck
from cartnet.shop.orders.feed import FeedEvent, OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.orders.test_feed import Inventory, Shard
from tests.verification.offline.cluster_files import topology


class Directory:
    """A fake directory that returns the shards in use, or raises an error."""

    def __init__(self, result: list[str] | ApiError) -> None:
        self._answer = result

    async def call(self, *_: Any, **__: Any) -> bytes:
        if isinstance(self._answer, ApiError):
            raise self._answer
        return msgspec.json.encode({"shards": self._answer})


class UnknownShardTests(SynchronousTestCase):
    """The next events belong to a group id that no configured shard (s1, s2) has."""

    def read(self, result: list[str] | ApiError) -> Deferred[list[FeedEvent]]:
        clock, shard = Clock(), Shard()
        shard.group_id = "another"
        check = ShardCheck(
            Configuration(topology()),
            [cast("Any", Directory(result))],
            memory_seams(clock, counting_bytes()),
            Logger(),
        )
        ids = ShardIds({"s1": cast("Any", shard)}, check)
        feed = OrderFeed(cast("Any", Inventory()), ids, clock, 1.0)
        return Deferred.fromCoroutine(feed.read(None, 10, 1.0))

    def test_feed_skips_events_of_a_lost_shard(self) -> None:
        events = self.successResultOf(self.read(["s1", "s2"]))

        self.assertEqual([bytes(event.order) for event in events], [b"null", b"null"])

    def test_feed_fails_if_a_shard_is_missing(self) -> None:
        failure = self.failureResultOf(self.read(["s1", "s3"]), ApiError)

        self.assertIn("shard s3 is missing", str(failure.value))

    def test_feed_waits_while_the_directory_is_down_or_too_old(self) -> None:
        for error in (ApiError("unavailable", "down"), ApiError("bad_request", "old")):
            failure = self.failureResultOf(self.read(error), ApiError)
            self.assertEqual(cast("ApiError", failure.value).code, "unavailable")
