from random import Random
from typing import Any, cast

import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.internet.task import Clock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    FEED_RETRY_SECONDS,
    FEED_SECONDS_MIN,
    WATCH_KEEPALIVE_SECONDS,
)
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.shop.catalogue import size
from cartnet.shop.catalogue.commands import PutItem, RemoveItem, SetStock
from cartnet.shop.catalogue.feed import CatalogueFeed
from cartnet.shop.catalogue.rules import items
from tests import examples
from tests.shop.memory import MemoryGroup, memory_seams, quiet

REQUEST_TIMEOUT = 3.0


class CatalogueSink:
    """A sink that applies events to its own copy, as the manual specifies."""

    def __init__(self) -> None:
        self.writable = True
        self.events: list[dict[str, Any]] = []
        self.raw: list[bytes] = []
        self.revision = -1
        self.table: dict[str, Any] = {}
        self.ended: list[str] = []

    def end(self, error: ApiError) -> None:
        self.ended.append(error.code)

    def send(self, event: bytes) -> None:
        decoded = msgspec.json.decode(event)
        self.raw.append(event)
        self.events.append(decoded)
        if decoded["full"]:
            self.table = {}
        else:
            assert decoded["revision"] >= self.revision
        self.revision = decoded["revision"]
        for item in decoded["items"]:
            self.table[item["id"]] = item
        for item in decoded["removed"]:
            self.table.pop(item, None)


class _Calls:
    def __init__(self, feed: CatalogueFeed) -> None:
        self._feed = feed

    def on_applied(self, index: int) -> None:
        self._feed.on_applied()

    def on_elected(self) -> None:
        pass

    def on_step_down(self) -> None:
        pass


class InventoryFixture:
    """An inventory of three replicas, each with a feed."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.group = MemoryGroup("it", "inventory", self.clock)
        self.broken: list[Failure] = []
        self.feeds: dict[str, CatalogueFeed] = {}
        for name, log in self.group.members.items():
            environment = memory_seams(self.clock, bytes)
            feed = CatalogueFeed(
                log, environment, REQUEST_TIMEOUT, quiet(), self.broken.append
            )
            self.feeds[name] = feed
            log.calls.append(cast("RequestHandler", _Calls(feed)))
        self.group.elect("it0")
        self.change(InitGroup(group_id="x"))

    def change(self, command: Any) -> None:
        assert self.group.leader is not None
        self.group.members[self.group.leader].propose(command)

    def set_stock(self, item: str, stock: int) -> None:
        self.change(SetStock(item=item, stock=stock))

    def put(self, item: str) -> None:
        self.change(
            PutItem(session=None, key=None, item=item, name=item, price=1, stock=1)
        )

    def remove(self, item: str) -> None:
        self.change(RemoveItem(session=None, key=None, item=item))

    def table(self) -> tuple[int, dict[str, Any]]:
        inventory = self.group.query(items)
        rows = msgspec.to_builtins(inventory.items)
        return inventory.revision, {row["id"]: row for row in rows}

    def settle(self) -> None:
        self.clock.advance(FEED_SECONDS_MIN)
        self.clock.advance(FEED_SECONDS_MIN)


class FeedTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.sources = InventoryFixture()
        self.clock = self.sources.clock
        self.feed = self.sources.feeds["it0"]
        self.watcher = CatalogueSink()

    def tearDown(self) -> None:
        for feed in self.sources.feeds.values():
            feed.stop()
        self.assertEqual(self.sources.broken, [])
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def _read_count(self, name: str = "it0") -> int:
        return self.sources.group.members[name].reads

    def test_large_catalogue_is_only_for_subscribers_that_reload(self) -> None:
        self.patch(size, "SMALL_CATALOGUE_ITEMS_MAX", 3)
        self.patch(size, "may_be_large", lambda tables: True)
        balancer, resumed = CatalogueSink(), CatalogueSink()
        self.feed.subscribe(None, self.watcher)
        self.feed.subscribe(None, balancer, reloads=True)
        self.sources.settle()
        self.sources.put("D")
        self.sources.settle()
        self.feed.subscribe(balancer.revision, resumed)
        self.sources.set_stock("D", 7)
        self.sources.settle()
        self.sources.remove("A")
        self.sources.settle()

        self.assertEqual(
            [(e["full"], "reload" in e, len(e["items"])) for e in balancer.events],
            [(True, False, 3), (False, True, 0), (False, False, 1), (True, False, 3)],
        )
        self.assertEqual((len(self.watcher.events), resumed.events), (1, []))
        self.assertEqual(self.watcher.ended + resumed.ended, ["too_large"] * 2)

    def test_new_subscriber_gets_everything_from_any_replica(self) -> None:
        for name, feed in self.sources.feeds.items():
            watcher = CatalogueSink()
            feed.subscribe(None, watcher)
            self.assertEqual(len(watcher.events), 1, name)
            self.assertTrue(watcher.events[0]["full"])
            self.assertEqual((watcher.revision, watcher.table), self.sources.table())

    def test_later_events_hold_only_changes_and_removals(self) -> None:
        self.feed.subscribe(None, self.watcher)
        self.sources.settle()

        self.sources.set_stock("A", 5)
        self.sources.settle()
        self.sources.remove("B")
        self.sources.settle()

        changed, removed = self.watcher.events[1:]
        self.assertEqual([item["id"] for item in changed["items"]], ["A"])
        self.assertEqual((changed["full"], changed["removed"]), (False, []))
        self.assertEqual((removed["items"], removed["removed"]), ([], ["B"]))
        self.assertEqual(
            (self.watcher.revision, self.watcher.table), self.sources.table()
        )

    def test_watch_resumes_at_another_replica(self) -> None:
        self.feed.subscribe(None, self.watcher).cancel()
        self.sources.set_stock("A", 5)
        self.sources.settle()

        self.sources.feeds["it1"].subscribe(self.watcher.revision, self.watcher)

        self.assertFalse(self.watcher.events[-1]["full"])
        self.assertEqual(len(self.watcher.events[-1]["items"]), 1)
        self.assertEqual(
            (self.watcher.revision, self.watcher.table), self.sources.table()
        )

    def test_up_to_date_subscriber_gets_an_empty_event_at_once(self) -> None:
        revision, _ = self.sources.table()

        self.feed.subscribe(revision, self.watcher)

        empty = {"revision": revision, "full": False, "items": [], "removed": []}
        self.assertEqual(self.watcher.events, [empty])

    def test_leader_sends_everything_for_a_future_revision(self) -> None:
        self.feed.subscribe(10**9, self.watcher)

        self.assertTrue(self.watcher.events[0]["full"])
        self.assertEqual(self.watcher.revision, self.sources.table()[0])

    def test_lagging_replica_catches_up_before_sending(self) -> None:
        self.sources.group.members["it1"].lagging = True
        self.sources.set_stock("A", 5)
        revision, _ = self.sources.table()
        self.sources.feeds["it1"].subscribe(revision, self.watcher)
        self.clock.advance(REQUEST_TIMEOUT / 2)
        self.assertEqual(self.watcher.events, [])

        self.sources.group.members["it1"].catch_up()
        self.sources.settle()

        self.assertEqual(len(self.watcher.events), 1)
        self.assertFalse(self.watcher.events[0]["full"])
        self.assertEqual(self.watcher.revision, revision)

    def test_replica_that_stays_behind_sends_its_full_state(self) -> None:
        for source, leader, seconds in (
            ("it1", "it0", REQUEST_TIMEOUT),
            ("it2", None, 0.0),
        ):
            self.sources.group.members[source].lagging = True
            self.sources.set_stock("A", 5 if leader else 6)
            revision, _ = self.sources.table()
            self.sources.group.elect(leader)
            watcher = CatalogueSink()

            self.sources.feeds[source].subscribe(revision, watcher)

            self.clock.advance(seconds)
            self.assertEqual(len(watcher.events), 1)
            self.assertTrue(watcher.events[0]["full"])
            self.assertLess(watcher.revision, revision)

    def test_keep_alives_are_stale_without_a_leader(self) -> None:
        self.feed.subscribe(None, self.watcher)
        revision = self.watcher.revision

        self.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.sources.group.elect(None)
        self.clock.advance(WATCH_KEEPALIVE_SECONDS)

        empty = {"revision": revision, "full": False, "items": [], "removed": []}
        self.assertEqual(self.watcher.events[1:], [empty, {**empty, "stale": True}])

    def test_slow_subscriber_gets_one_merged_event(self) -> None:
        subscription = self.feed.subscribe(None, self.watcher)
        self.sources.settle()
        self.watcher.writable = False
        for stock in range(20):
            self.sources.set_stock("A", stock)
            self.sources.settle()
        self.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.assertEqual(len(self.watcher.events), 1)

        self.watcher.writable = True
        subscription.wake()
        self.sources.settle()

        self.assertEqual(len(self.watcher.events), 2)
        self.assertEqual(self.watcher.table["A"]["stock"], 19)

    def test_bursts_of_changes_are_merged(self) -> None:
        self.feed.subscribe(None, self.watcher)
        self.sources.settle()
        before = self._read_count()

        for stock in range(100):
            self.sources.set_stock("A", stock)
        self.sources.settle()

        self.assertLessEqual(self._read_count() - before, 3)
        self.assertEqual(self.watcher.table["A"]["stock"], 99)

    def test_subscribers_at_one_revision_share_a_query_and_an_encoding(self) -> None:
        watchers = [CatalogueSink() for _ in range(100)]
        before = self._read_count()
        for watcher in watchers:
            self.feed.subscribe(None, watcher)
        self.sources.settle()
        self.assertEqual(self._read_count() - before, 1)
        before = self._read_count()

        self.sources.set_stock("A", 1)
        self.sources.settle()

        self.assertEqual(self._read_count() - before, 1)
        self.assertEqual(len({id(watcher.raw[-1]) for watcher in watchers}), 1)

    def test_entry_that_changes_no_item_sends_no_event(self) -> None:
        self.feed.subscribe(None, self.watcher)
        self.sources.settle()

        self.sources.change(InitGroup(group_id="again"))
        self.sources.settle()

        self.assertEqual(len(self.watcher.events), 1)

    def test_cancel_stops_events_and_timers(self) -> None:
        subscription = self.feed.subscribe(None, self.watcher)
        self.sources.settle()

        subscription.cancel()

        self.sources.set_stock("A", 1)
        self.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.assertEqual(len(self.watcher.events), 1)
        self.assertEqual(self.feed.subscriptions, ())
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_failed_read_is_retried_after_a_pause(self) -> None:
        log = self.sources.group.members["it0"]
        log.read_error = ApiError("overloaded", "busy")
        self.feed.subscribe(None, self.watcher)
        self.sources.settle()
        self.assertEqual(self.watcher.events, [])

        log.read_error = None
        self.sources.settle()
        self.assertEqual(self.watcher.events, [])
        self.clock.advance(FEED_RETRY_SECONDS)

        self.assertEqual(len(self.watcher.events), 1)


class AnyHistoryTests(SynchronousTestCase):
    @examples(40)
    @given(seed=st.integers(0, 2**32))
    def test_subscribers_copy_always_matches_its_revision(self, seed: int) -> None:
        random = Random(seed)
        sources = InventoryFixture()
        history = dict([sources.table()])
        watchers = [CatalogueSink() for _ in range(3)]
        names = list(sources.feeds)
        watching: dict[CatalogueSink, Any] = {}
        for _ in range(60):
            watcher = random.choice(watchers)
            item = random.choice("ABCDE")
            action = random.randrange(7)
            if action == 0:
                sources.set_stock(item, random.randrange(5))
            elif action == 1:
                sources.put(item)
            elif action == 2:
                sources.remove(item)
            elif action == 3 and watcher not in watching:
                known = watcher.revision if watcher.table else None
                feed = sources.feeds[random.choice(names)]
                watching[watcher] = feed.subscribe(known, watcher)
            elif action == 4 and watcher in watching:
                watching.pop(watcher).cancel()
            elif action == 5:
                watcher.writable = not watcher.writable
                if watcher.writable and watcher in watching:
                    watching[watcher].wake()
            else:
                log = sources.group.members[random.choice(names[1:])]
                log.lagging = True
                sources.clock.advance(random.choice((0.01, 0.1, 5.0)))
                log.catch_up()
            history.update([sources.table()])
            for watcher in watchers:
                if watcher.events:
                    self.assertEqual(watcher.table, history[watcher.revision])
        for watcher in watchers:
            watcher.writable = True
            if watcher in watching:
                watching[watcher].wake()
        sources.settle()
        for watcher in watching:
            self.assertEqual((watcher.revision, watcher.table), sources.table())
        for feed in sources.feeds.values():
            feed.stop()
        self.assertEqual(sources.broken, [])
        self.assertEqual(sources.clock.getDelayedCalls(), [])
