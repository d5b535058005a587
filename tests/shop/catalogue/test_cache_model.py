"""Seeded interleavings of changes, feed events, fetches, reloads and failovers.

The model is an inventory that remembers every revision of its catalogue. Its feed and
its replicas lag by random amounts, and its responses arrive in random order.
"""

from collections import Counter
from collections.abc import Callable, Mapping
from random import Random
from typing import Any, cast

import msgspec
import pytest
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue import cache_tracker
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.cache_item_feed import ItemFeed, ItemsEvent
from cartnet.shop.catalogue.cache_tracker import FETCHES_IN_FLIGHT_MAX, ItemTracker
from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.catalogue.encoded import raw

pytestmark = pytest.mark.standard

IDS = [f"i{at}" for at in range(12)]
SMALL_ITEMS_MAX = 5
CAPACITY = 4


class InventoryModel:
    """An inventory group, with the interface of its client.

    :ivar history: The catalogue at each revision.
    :ivar reloads: The revisions at which too much changed to list it.
    :ivar fetches: The requests that have no response yet.
    """

    def __init__(self, random: Random) -> None:
        self.random = random
        self.history: list[dict[str, Item]] = [{}]
        self.reloads = [0]
        self.fetches: list[tuple[list[str], int, Deferred[msgspec.Raw]]] = []
        self.sent: int | None = None
        self.replace_all()

    @property
    def latest(self) -> int:
        return len(self.history) - 1

    def new_item(self, item: str) -> Item:
        random = self.random
        return Item(item, item, 1, len(self.history), hidden=random.random() < 0.2)

    def change(self) -> None:
        table, item = dict(self.history[-1]), self.random.choice(IDS)
        was_small = len(table) <= SMALL_ITEMS_MAX
        if self.random.random() < 0.2:
            table.pop(item, None)
        else:
            table[item] = self.new_item(item)
        self.history.append(table)
        if was_small != (len(table) <= SMALL_ITEMS_MAX):
            self.reloads.append(self.latest)

    def replace_all(self) -> None:
        ids = self.random.sample(IDS, self.random.randint(4, len(IDS)))
        self.history.append({item: self.new_item(item) for item in ids})
        self.reloads.append(self.latest)

    def watch(
        self,
        call: str,
        resume: Callable[[], dict[str, Any]],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None],
    ) -> InventoryModel:
        self.resume, self.on_event, self.on_state = resume, on_event, on_state
        self.sent = resume().get("from_revision")
        return self

    def fail_over(self) -> None:
        self.on_state(False)
        self.sent = self.resume().get("from_revision")

    def send_event(self, *, lag: bool = True) -> None:
        since = self.sent
        at = self.random.randint(since or 1, self.latest) if lag else self.latest
        self.sent, table = at, self.history[at]
        event: dict[str, Any] = {"full": False, "items": [], "removed": []}
        if since is not None and not any(since < each <= at for each in self.reloads):
            changed = [
                item
                for item in IDS
                if any(t.get(item) != table.get(item) for t in self.history[since:at])
            ]
            event["items"] = [table[item] for item in changed if item in table]
            event["removed"] = [item for item in changed if item not in table]
        elif len(table) <= SMALL_ITEMS_MAX:
            event |= {"full": True, "items": list(table.values())}
        else:
            event["reload"] = True
        self.on_event(raw(revision=at, **event))

    def call(
        self, call: str, args: dict[str, Any], *, stale: bool, **_: object
    ) -> Deferred[msgspec.Raw]:
        assert call == "get_items"
        requested = {item for ids, _, _ in self.fetches for item in ids}
        assert requested.isdisjoint(args["ids"]), "fetches are coalesced"
        assert len(self.fetches) < FETCHES_IN_FLIGHT_MAX
        oldest = max(1, self.latest - 6) if stale else self.latest
        response: Deferred[msgspec.Raw] = Deferred()
        self.fetches.append((args["ids"], oldest, response))
        return response

    def respond(self, *, fail: bool = False) -> None:
        ids, oldest, response = self.fetches.pop(
            self.random.randrange(len(self.fetches))
        )
        if fail:
            response.errback(ApiError("unavailable", "no replica responds"))
            return
        at = self.random.randint(oldest, self.latest)
        table = self.history[at]
        response.callback(raw(revision=at, items=[table[i] for i in ids if i in table]))

    def had(self, item: str, since: int, *, hidden: bool = True) -> list[Item | None]:
        """Return an item's values from a revision on, as a viewer sees them."""
        values = [table.get(item) for table in self.history[since:]]
        return [v if v and (hidden or not v.hidden) else None for v in values]


class Watcher:
    """A client of ``watch_items`` that checks each event against the model."""

    def __init__(self, inventory: InventoryModel, feed: ItemFeed) -> None:
        self.inventory = inventory
        self.ids = inventory.random.sample(IDS, inventory.random.randint(1, 6))
        self.hidden = inventory.random.random() < 0.5
        self.writable = True
        self.table: dict[str, Item | None] = {}
        self.revision = 0
        self.problems: list[str] = []
        self.subscription = feed.subscribe(self.ids, self, hidden=self.hidden)

    def send(self, event: bytes) -> None:
        # An exception here could end up in a Deferred, so problems are collected.
        decoded = msgspec.json.decode(event, type=ItemsEvent)
        self.table |= dict.fromkeys(decoded.removed)
        self.table |= {item.id: item for item in decoded.items}
        if not self.writable or decoded.revision < self.revision:
            self.problems.append(f"unexpected {decoded}")
        if self.table.keys() != set(self.ids):
            self.problems.append(f"incomplete {decoded}")
        self.revision = decoded.revision
        for item, value in self.table.items():
            if value not in self.inventory.had(item, self.revision, hidden=self.hidden):
                self.problems.append(f"{value} is outdated at {self.revision}")

    def end(self, error: ApiError) -> None:
        self.problems.append(error.message)


class Run:
    """One seeded run of a balancer's cache against the model."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.clock = Clock()
        self.inventory = InventoryModel(self.random)
        client, clock = cast("Any", self.inventory), cast("Any", self.clock)
        self.cache = CatalogueCache(client, CAPACITY)
        self.tracker = ItemTracker(self.cache, client, clock)
        self.feed = ItemFeed(
            self.tracker, SettingsCache(ShopConfig()), clock, clock.seconds
        )
        self.watchers: list[Watcher] = []
        self.problems: list[str] = []
        self.loads: Counter[str] = Counter()
        self.cache.start()

    def step(self) -> None:
        inventory, random = self.inventory, self.random
        watcher = random.choice(self.watchers) if self.watchers else None
        match random.choices(
            ("change", "event", "respond", "load", "watch", "slow", "wait", "fault"),
            (6, 5, 6, 4, 2, 1, 6, 2),
        )[0]:
            case "change":
                inventory.change()
            case "event":
                inventory.send_event()
            case "respond" if inventory.fetches:
                inventory.respond(fail=random.random() < 0.1)
            case "load":
                self.load(random.sample(IDS, random.randint(1, 6)))
            case "watch" if watcher and len(self.watchers) > 2:
                watcher.subscription.cancel()
                self.problems += watcher.problems
                self.watchers.remove(watcher)
            case "watch":
                self.watchers.append(Watcher(inventory, self.feed))
            case "slow" if watcher:
                watcher.writable = not watcher.writable
                watcher.subscription.wake()
            case "wait":
                self.clock.advance(random.choice((0, 0, 0, 0.3, 1)))
            case "fault":
                random.choice((inventory.replace_all, inventory.fail_over))()
        self.check_cache()

    def load(self, ids: list[str]) -> None:
        def check(found: Mapping[str, Item | None]) -> None:
            self.loads["whole" if len(found) == len(ids) else "partial"] += 1
            for item, value in found.items():
                assert value in self.inventory.had(item, self.cache.revision)

        loading = self.tracker.load(ids, self.clock.seconds() + 3)
        done = Deferred.fromCoroutine(loading).addCallback(check)
        done.addErrback(lambda failure: self.problems.append(str(failure)))

    def check_cache(self) -> None:
        cache = self.cache
        if cache.complete:
            assert dict(cache.items) == self.inventory.history[cache.revision]
        else:
            assert len(cache.items) <= CAPACITY
        for item, value in cache.lookup(self.random.sample(IDS, len(IDS))).items():
            assert value in self.inventory.had(item, cache.revision)

    def settle(self) -> None:
        """Deliver everything, and check that every watcher has the latest values."""
        for watcher in self.watchers:
            watcher.writable = True
        self.inventory.send_event(lag=False)
        for _ in range(10):
            while self.inventory.fetches:
                self.inventory.respond()
            self.clock.advance(0.5)
        latest = self.inventory.latest
        for watcher in self.watchers:
            assert watcher.problems == []
            assert watcher.revision == latest
            assert watcher.table == {
                item: self.inventory.had(item, latest, hidden=watcher.hidden)[0]
                for item in watcher.ids
            }
        assert self.problems == []


@pytest.mark.parametrize(
    "seeds",
    [range(60), pytest.param(range(60, 600), marks=pytest.mark.full)],
    ids=["few", "many"],
)
def test_no_value_is_older_than_its_revision(
    seeds: range, monkeypatch: pytest.MonkeyPatch
) -> None:
    loads: Counter[str] = Counter()
    for seed in seeds:
        # A run has up to 3 watchers, so this merges all, some or no stock changes.
        monkeypatch.setattr(cache_tracker, "IMMEDIATE_WATCHERS_MAX", seed % 4)
        run = Run(seed)
        try:
            for _ in range(200):
                run.step()
            run.settle()
            run.feed.stop()
            assert (run.tracker.values, run.tracker.interest_size) == ({}, 0)
            assert run.clock.getDelayedCalls() == []
        except AssertionError as error:
            raise AssertionError(f"seed {seed}") from error
        loads += run.loads
    assert loads["whole"] > loads["partial"] > 0
