import json
from itertools import pairwise
from typing import Any

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX, WATCH_KEEPALIVE_SECONDS
from cartnet.shop.catalogue.cache import CatalogueCache, InventoryEvent
from cartnet.shop.catalogue.cache_feed import CachedCatalogueFeed
from cartnet.shop.catalogue.results import Inventory, Item
from tests import examples
from tests.replication.client.scripted import ScriptedGroup, ok


def item(name: str, stock: int = 1) -> dict[str, Any]:
    return {"id": name, "name": f"item {name}", "price": 10, "stock": stock}


class CatalogueSink:
    """A sink that applies events to its own copy of the catalogue, like a client."""

    def __init__(self) -> None:
        self.writable = True
        self.events: list[dict[str, Any]] = []
        self.revision = 0
        self.table: dict[str, int] = {}
        self.ended: list[str] = []

    def end(self, error: ApiError) -> None:
        self.ended.append(error.code)

    def send(self, event: bytes) -> None:
        received = json.loads(event)
        self.events.append(received)
        assert received["full"] or received["revision"] >= self.revision
        self.revision = received["revision"]
        if received["full"]:
            self.table = {}
        for changed in received["items"]:
            self.table[changed["id"]] = changed["stock"]
        for removed in received["removed"]:
            self.table.pop(removed, None)


class CacheTestCase(SynchronousTestCase):
    """Base class for tests of a cache that follows a scripted inventory."""

    def setUp(self) -> None:
        self.group = ScriptedGroup("it", "inventory", size=2)
        self.clock = self.group.world.clock
        for member in self.group.members:
            member.answer = lambda request: ok()
        self.client = self.group.client()
        self.catalogue = CatalogueCache(self.client)
        self.catalogue.start()
        self.clock.run_for(0.1)
        self.addCleanup(self.client.stop)
        self.addCleanup(self.catalogue.stop)

    def push(
        self,
        revision: int,
        items: Any = (),
        removed: Any = (),
        full: bool = False,
        **more: Any,
    ) -> None:
        source = next(
            member for member in self.group.members if "watch_inventory" in member.calls
        )
        source.push(revision=revision, full=full, items=items, removed=removed, **more)
        self.clock.run_for(0.05)

    def stock(self) -> dict[str, int]:
        return {one.id: one.stock for one in self.catalogue.inventory().items}


class CatalogueTests(CacheTestCase):
    def test_cache_is_empty_and_stale_before_the_first_event(self) -> None:
        self.assertFalse(self.catalogue.ready)
        self.assertTrue(self.catalogue.stale)
        self.assertFalse(self.catalogue.has_item("A"))

    def test_cache_follows_each_event(self) -> None:
        self.push(4, [item("B"), item("A")], full=True)
        self.assertEqual(self.stock(), {"A": 1, "B": 1})
        self.push(6, [item("A", 7)], ["B"])

        self.assertEqual(self.stock(), {"A": 7})
        self.assertEqual(self.catalogue.revision, 6)
        self.assertTrue(self.catalogue.ready)
        self.assertFalse(self.catalogue.stale)

    def test_listeners_are_called_on_changes_until_removed(self) -> None:
        received: list[int] = []
        leave = self.catalogue.listen(
            lambda _: received.append(self.catalogue.revision)
        )
        self.push(4, full=True)
        self.push(4)
        self.push(5, [item("A")])
        leave()
        self.push(6, [item("A", 2)])

        self.assertEqual(received, [4, 5])

    def test_hidden_item_appears_removed_except_to_staff(self) -> None:
        self.push(4, [item("A"), item("B")], full=True)
        self.push(5, [{**item("B"), "hidden": True}])
        hidden = self.catalogue.changes(4, hidden=False)
        staff = self.catalogue.changes(4, hidden=True)
        self.push(6, [item("B")])

        self.assertEqual((hidden.items, hidden.removed), ((), ("B",)))
        self.assertEqual([each.id for each in staff.items], ["B"])
        self.assertEqual([each.id for each in self.catalogue.changes(5).items], ["B"])

    def test_cache_survives_an_outage_and_is_marked_stale(self) -> None:
        self.push(4, [item("A")], full=True)
        for member in self.group.members:
            member.crash()
        self.clock.run_for(1)

        self.assertTrue(self.catalogue.has_item("A"))
        self.assertTrue(self.catalogue.stale)

    def test_replica_without_a_leader_is_abandoned(self) -> None:
        self.push(4, [item("A")], full=True)
        first = next(one for one in self.group.members if one.requests)
        self.push(4, stale=True)
        self.assertTrue(self.catalogue.stale)
        self.push(4, stale=True)
        self.clock.run_for(0.5)

        self.assertIn("cancel", first.calls)
        other = next(one for one in self.group.members if one is not first)
        self.assertEqual(other.calls, ["watch_inventory"])

    def test_only_a_newer_read_replaces_the_cache(self) -> None:
        self.push(4, [item("A")], full=True)
        self.catalogue.advance(Inventory(3, ()))
        self.assertTrue(self.catalogue.has_item("A"))
        self.catalogue.advance(Inventory(9, (Item("B", "b", 1, 1),)))
        self.push(6, [item("A", 5)])

        self.assertEqual(self.stock(), {"B": 1})
        self.assertEqual(self.catalogue.revision, 9)

    def test_recreated_inventory_replaces_the_cache(self) -> None:
        self.push(40, [item("A")], full=True)
        source = next(one for one in self.group.members if one.requests)
        source.requests.clear()
        source.crash()
        self.clock.run_for(0.5)
        self.push(2, [item("B")], full=True)

        self.assertEqual(self.stock(), {"B": 1})
        self.assertEqual(self.catalogue.revision, 2)
        self.assertTrue(self.catalogue.changes(40).full)

    def test_too_many_changes_become_a_full_update(self) -> None:
        self.push(5, [item("A")], full=True)
        gone = [f"i{at}" for at in range(SMALL_CATALOGUE_ITEMS_MAX)]
        self.push(6, removed=gone)
        self.assertEqual(
            len(self.catalogue.changes(5).removed), SMALL_CATALOGUE_ITEMS_MAX
        )

        self.push(7, [item("A", 2)])

        changes = self.catalogue.changes(5)
        self.assertTrue(changes.full)
        self.assertEqual([one.id for one in changes.items], ["A"])


class FeedTests(CacheTestCase):
    """``watch_inventory``, served from the cache."""

    def setUp(self) -> None:
        super().setUp()
        self.feed = CachedCatalogueFeed(
            self.catalogue, self.group.world.host("lb").environment.clock
        )
        self.push(4, [item("A"), item("B")], full=True)
        self.watcher = CatalogueSink()
        self.addCleanup(self.feed.stop)

    def test_new_subscriber_gets_everything_and_then_changes(self) -> None:
        self.feed.subscribe(None, self.watcher)
        self.assertTrue(self.watcher.events[0]["full"])
        self.push(5, [item("A", 8)], ["B"])

        self.assertEqual(self.watcher.events[1]["full"], False)
        self.assertEqual(self.watcher.table, {"A": 8})

    def test_resumed_subscriber_gets_only_the_missing_changes(self) -> None:
        self.push(5, [item("A", 8)])
        self.push(6, [], ["B"])
        self.feed.subscribe(5, self.watcher)

        self.assertEqual(
            self.watcher.events,
            [{"revision": 6, "full": False, "items": [], "removed": ["B"]}],
        )

    def test_unknown_revision_gets_everything(self) -> None:
        for revision in (0, 3, 5, 1000, -1):
            watcher = CatalogueSink()
            self.feed.subscribe(revision, watcher)
            self.assertTrue(watcher.events[0]["full"], revision)

    def test_up_to_date_subscriber_soon_gets_an_empty_event(self) -> None:
        self.feed.subscribe(4, self.watcher)
        self.clock.run_for(1)

        self.assertEqual(
            self.watcher.events,
            [{"revision": 4, "full": False, "items": [], "removed": []}],
        )

    def test_keep_alives_come_every_few_seconds(self) -> None:
        self.feed.subscribe(None, self.watcher)
        received: list[float] = [self.clock.seconds()]
        for _ in range(300):
            self.clock.run_for(0.1)
            if len(self.watcher.events) > len(received):
                received.append(self.clock.seconds())

        gaps = [later - earlier for earlier, later in pairwise(received)]
        self.assertLess(max(gaps), 5)
        self.assertGreater(min(gaps), WATCH_KEEPALIVE_SECONDS / 2)

    def test_keep_alive_is_marked_stale_with_the_cache(self) -> None:
        self.feed.subscribe(None, self.watcher)
        self.push(4, stale=True)
        self.clock.run_for(5)

        self.assertIs(self.watcher.events[-1]["stale"], True)

    def test_slow_subscriber_gets_merged_changes(self) -> None:
        watching = self.feed.subscribe(None, self.watcher)
        self.watcher.writable = False
        for revision in range(5, 20):
            self.push(revision, [item("A", revision)])
        self.push(20, [], ["B"])
        self.assertEqual(len(self.watcher.events), 1)
        self.watcher.writable = True
        watching.wake()

        self.assertEqual(len(self.watcher.events), 2)
        self.assertEqual(self.watcher.table, {"A": 19})

    def test_subscriptions_end_when_the_catalogue_becomes_large(self) -> None:
        slow = CatalogueSink()
        self.feed.subscribe(None, self.watcher)
        self.feed.subscribe(None, slow)
        slow.writable = False
        self.push(5, reload=True)
        self.push(6, [item("A", 8)])
        self.clock.run_for(5)

        for watcher in (self.watcher, slow):
            self.assertEqual((len(watcher.events), watcher.ended), (1, ["too_large"]))

    def test_changes_that_exceed_a_line_are_sent_as_a_full_event(self) -> None:
        watching = self.feed.subscribe(None, self.watcher)
        self.watcher.writable = False
        self.push(5, removed=[f"{at:064}" for at in range(2000)])
        self.push(6, [{**item(f"i{at}"), "name": "n" * 450} for at in range(1900)])
        self.watcher.writable = True
        watching.wake()

        self.assertTrue(self.watcher.events[-1]["full"])
        self.assertEqual(len(self.watcher.table), 1902)

    def test_nothing_is_sent_after_cancel(self) -> None:
        watching = self.feed.subscribe(None, self.watcher)
        watching.cancel()
        self.push(5, [item("A", 8)])
        self.clock.run_for(6)

        self.assertEqual(len(self.watcher.events), 1)


class ConvergenceTests(SynchronousTestCase):
    @given(
        st.lists(
            st.one_of(
                st.tuples(st.just("put"), st.sampled_from("ABCD")),
                st.tuples(st.just("remove"), st.sampled_from("ABCD")),
                st.tuples(st.just("slow"), st.integers(0, 1)),
                st.tuples(st.just("fast"), st.integers(0, 1)),
                st.tuples(st.just("resume"), st.integers(0, 1)),
                st.tuples(st.just("full"), st.just(0)),
            ),
            max_size=40,
        )
    )
    @examples(100)
    def test_every_subscriber_converges_to_the_cache(
        self, steps: list[tuple[str, Any]]
    ) -> None:
        group = ScriptedGroup("it", "inventory", size=1)
        client = group.client()
        catalogue = CatalogueCache(client)
        feed = CachedCatalogueFeed(catalogue, group.world.clock)
        table = {"A": 0}
        catalogue.advance(Inventory(1, items_of(table)))
        watchers = [CatalogueSink(), CatalogueSink()]
        watching = [feed.subscribe(None, watcher) for watcher in watchers]
        for revision, (action, target) in enumerate(steps, start=2):
            if action == "put":
                table[target] = revision
                push(catalogue, revision, [item(target, revision)], [])
            elif action == "remove" and table.pop(target, None) is not None:
                push(catalogue, revision, [], [target])
            elif action == "full":
                catalogue.advance(Inventory(revision, items_of(table)))
            elif action in {"slow", "fast"}:
                watchers[target].writable = action == "fast"
                watching[target].wake()
            elif action == "resume":
                watching[target].cancel()
                watching[target] = feed.subscribe(
                    watchers[target].revision, watchers[target]
                )
        for watcher, subscription in zip(watchers, watching, strict=True):
            watcher.writable = True
            subscription.wake()
            self.assertEqual(watcher.table, table)
        feed.stop()
        client.stop()


def items_of(table: dict[str, int]) -> tuple[Item, ...]:
    return tuple(Item(name, f"item {name}", 10, table[name]) for name in sorted(table))


def push(
    catalogue: CatalogueCache, revision: int, items: list[Any], removed: list[str]
) -> None:
    changed = tuple(Item(**one) for one in items)
    catalogue.apply(InventoryEvent(revision, False, changed, tuple(removed)))
