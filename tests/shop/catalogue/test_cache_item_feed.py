"""``watch_items`` merges the stock changes of an item that many clients watch."""

from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace
from twisted.internet.task import Clock

from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.cache_item_feed import ItemFeed, ItemsEvent
from cartnet.shop.catalogue.cache_tracker import (
    IMMEDIATE_WATCHERS_MAX,
    Interest,
    ItemTracker,
)
from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.catalogue.encoded import raw

LAMP, MUG = Item("lamp", "Lamp", 900, 40), Item("mug", "Mug", 400, 7)


class Watcher:
    writable = True

    def __init__(self):
        self.event_count = 0
        self.items = {}
        self.time = None

    def send(self, data):
        event = msgspec.json.decode(data, type=ItemsEvent)
        self.event_count += 1
        self.time = event.time
        self.items |= {item.id: item for item in event.items}
        self.items |= dict.fromkeys(event.removed)


class CachedCatalogue:
    def __init__(self):
        self.clock, inventory = Clock(), Mock()
        self.cache = CatalogueCache(inventory)
        self.tracker = ItemTracker(self.cache, inventory, self.clock)
        self.settings = SettingsCache(ShopConfig())
        self.feed = ItemFeed(
            self.tracker,
            self.settings,
            self.clock,
            lambda: 1000.5 + self.clock.seconds(),
        )
        self.cache.start()
        self._on_event = inventory.watch.call_args.args[2]
        self._on_event(raw(revision=1, full=True, items=[LAMP, MUG], removed=[]))

    def change(self, *items, removed=()):
        revision = self.cache.revision + 1
        self._on_event(raw(revision=revision, full=False, items=items, removed=removed))

    def watch(self, count, *ids):
        watchers = [Watcher() for _ in range(count)]
        for watcher in watchers:
            self.feed.subscribe(ids, watcher)
        return watchers


def test_a_crowd_gets_few_events_and_is_at_most_half_a_second_behind():
    """The stock changes 40 times in 5 s."""
    shop = CachedCatalogue()
    crowd = shop.watch(1_000, "lamp")

    for stock in reversed(range(40)):
        shop.change(replace(LAMP, stock=stock))
        assert all(each.items["lamp"].stock <= stock + 4 for each in crowd)
        shop.clock.advance(0.125)

    assert {each.items["lamp"].stock for each in crowd} == {0}
    assert sum(each.event_count - 1 for each in crowd) == 10_000


def test_only_the_watchers_of_a_drop_get_the_time():
    shop = CachedCatalogue()
    (waiting,), (other,) = shop.watch(1, "lamp"), shop.watch(1, "mug")

    shop.change(replace(LAMP, available_from=2000))
    assert waiting.time == 1000
    shop.clock.advance(5)

    assert (waiting.time, other.time) == (1005, None)


def test_a_few_watchers_see_the_stock_at_once():
    """Neither carts nor the watchers of other items count towards the limit."""
    shop = CachedCatalogue()
    shop.watch(100, "lamp")
    shop.tracker.add(Interest(["mug"], Mock(), ignore_stock=True))
    few = shop.watch(IMMEDIATE_WATCHERS_MAX, "mug", "lamp")

    shop.change(replace(MUG, stock=6), replace(LAMP, stock=39))

    # An event with the new revision must include the lamp's change.
    assert {(e.items["mug"].stock, e.items["lamp"].stock) for e in few} == {(6, 39)}


@pytest.mark.parametrize("lamp", [replace(LAMP, price=500, stock=1), None])
def test_a_crowd_sees_other_changes_at_once(lamp):
    shop = CachedCatalogue()
    crowd = shop.watch(100, "lamp")

    if lamp:
        shop.change(lamp)
    else:
        shop.change(removed=["lamp"])

    assert all(each.items == {"lamp": lamp} for each in crowd)
