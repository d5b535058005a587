"""A balancer's routes on a large catalogue, with scripted groups."""

from typing import Any, override

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.shop.catalogue import cache, cache_item_feed
from cartnet.web.monitoring.history import TOTAL
from cartnet.web.monitoring.stock_levels import SUMMARY_SECONDS, StockLevels
from tests.replication.client.scripted import error, ok
from tests.shop.api.balancer_fixture import (
    ITEMS,
    REQUEST_TIMEOUT,
    BalancerFixture,
    FakeCaller,
    request_for,
)
from tests.shop.market import Sink

APPLE, BERRY = ITEMS
CART = {
    "version": 1,
    "items": [{"item": "A", "quantity": 2}, {"item": "B", "quantity": 1}],
    "pending": None,
}


class LargeCatalogueTestCase(SynchronousTestCase):
    """Base class for a balancer whose inventory has announced a large catalogue.

    :ivar items: The inventory's items, by id.
    :ivar revision: The revision with which it answers ``get_items``.
    """

    def setUp(self) -> None:
        self.balancer = BalancerFixture()
        self.addCleanup(self.balancer.stop)
        self.clock = self.balancer.world.clock
        self.inventory, self.shard = self.balancer.inventory, self.balancer.shard
        self.ask = self.balancer.ask
        self.items: dict[str, Any] = {"A": APPLE, "B": BERRY}
        self.revision = 5
        self.inventory.answer = self.answer
        self.shard.answer = lambda request: ok(**CART)
        self.balancer.fill_catalogue(5, full=False, items=[], reload=True)

    def answer(self, request: dict[str, Any]) -> dict[str, Any] | None:
        if request["call"] == "get_inventory":
            return error("too_large")
        if request["call"] == "get_items":
            items = [self.items[i] for i in request["args"]["ids"] if i in self.items]
            return ok(revision=self.revision, items=items)
        return ok(revision=self.revision, user="operator", rights=["catalogue"])

    def push(self, items: Any = (), removed: Any = (), **more: Any) -> None:
        """Change items in the inventory, and send the event."""
        self.revision += 1
        self.items |= {item["id"]: item for item in items}
        self.inventory.push(
            revision=self.revision, full=False, items=items, removed=removed, **more
        )
        self.clock.run_for(0.1)

    @property
    def fetched(self) -> list[list[str]]:
        requests = self.inventory.requests
        return [each["args"]["ids"] for each in requests if each["call"] == "get_items"]

    def add(self, item: str = "A") -> Any:
        args = {"item": item, "quantity": 1}
        return self.ask("add_to_cart", args, session="s1.token")

    def error_code(self, call: str, args: Any = None, **fields: Any) -> str:
        with self.assertRaises(ApiError) as caught:
            self.ask(call, args, **fields)
        return str(caught.exception.code)


class CartTests(LargeCatalogueTestCase):
    def test_items_are_fetched_once_and_then_follow_the_feed(self) -> None:
        self.assertEqual(self.add()["total"], 450)
        self.push([{**BERRY, "price": 300}])

        self.assertEqual(self.add()["total"], 500)
        self.assertEqual(self.fetched, [["A"], ["B"]])
        self.assertNotIn("unchecked", self.shard.requests[0]["args"])

    def test_concurrent_misses_share_few_requests(self) -> None:
        self.items |= {f"i{at}": {**APPLE, "id": f"i{at}"} for at in range(100)}
        self.shard.answer = lambda request: ok(version=1, items=[], pending=None)
        requests = [
            request_for("add_to_cart", {"item": item, "quantity": 1}, session="s1.t")
            for item in [*self.items] * 3
        ]
        adds = [self.balancer.router.call(each, FakeCaller()) for each in requests]
        self.clock.run_for(1)

        for add in adds:
            self.successResultOf(add)
        ids = [item for batch in self.fetched for item in batch]
        self.assertEqual(sorted(ids), sorted(self.items))
        self.assertEqual([len(batch) for batch in self.fetched], [50, 50, 2])

    def test_shard_checks_an_unknown_or_hidden_item(self) -> None:
        self.items["H"] = {**APPLE, "id": "H", "hidden": True}
        for item in ("Z", "H"):
            self.add(item)
            self.assertIs(self.shard.requests[-1]["args"]["unchecked"], True)

    def test_nothing_is_fetched_without_a_session(self) -> None:
        code = self.error_code("add_to_cart", {"item": "A", "quantity": 1})

        self.assertEqual((code, self.fetched), ("unauthenticated", []))

    def test_change_succeeds_with_a_stale_cart_if_prices_cannot_be_fetched(
        self,
    ) -> None:
        self.ask("get_items", {"ids": ["A"]}, stale=True)
        self.inventory.crash()
        started = self.clock.seconds()

        cart = self.add()

        self.assertEqual([line["price"] for line in cart["items"]], [100, None])
        self.assertIs(cart["stale"], True)
        self.assertLess(self.clock.seconds() - started, REQUEST_TIMEOUT)

    def test_removed_item_has_no_price_in_a_cart_that_is_not_stale(self) -> None:
        del self.items["B"]
        carts = [self.ask("get_cart", session="s1.token") for _ in range(2)]

        self.assertEqual(
            [(c["total"], "stale" in c) for c in carts], [(200, False)] * 2
        )
        self.assertEqual(len(self.fetched), 1)

    def test_cart_in_a_checkout_error_is_priced(self) -> None:
        self.shard.answer = lambda request: error("cart_changed", cart=CART)

        with self.assertRaises(ApiError) as caught:
            self.ask("checkout", session="s1.token")

        self.assertEqual(caught.exception.details["cart"]["total"], 450)

    def test_leader_is_asked_if_a_replica_is_from_before_the_reload(self) -> None:
        outdated = ok(revision=4, items=[{**APPLE, "price": 1}, BERRY])
        self.inventory.answer = lambda r: outdated if r.get("stale") else self.answer(r)

        self.assertEqual(self.ask("get_cart", session="s1.token")["total"], 450)


class EvictionTests(LargeCatalogueTestCase):
    @override
    def setUp(self) -> None:
        self.patch(cache, "CACHED_ITEMS_MAX", 2)
        self.patch(cache, "CACHED_ABSENCES_MAX", 3)
        super().setUp()

    def test_least_recently_used_item_is_evicted(self) -> None:
        self.items["C"] = {**APPLE, "id": "C"}
        for item in "ABACAB":
            self.ask("get_items", {"ids": [item]}, stale=True)

        self.assertEqual(self.fetched, [["A"], ["B"], ["C"], ["B"]])

    def test_unknown_ids_evict_no_items(self) -> None:
        unknown = [f"x{at}" for at in range(200)]
        self.ask("get_items", {"ids": ["A", "B"]}, stale=True)
        self.ask("get_items", {"ids": unknown}, stale=True)

        self.assertEqual(self.balancer.catalogue.items.keys(), {"A", "B"})
        self.assertEqual(len(self.balancer.catalogue.lookup(unknown)), 3)


class ReadTests(LargeCatalogueTestCase):
    def test_whole_catalogue_is_too_large(self) -> None:
        self.assertEqual(self.error_code("get_inventory"), "too_large")
        self.assertEqual(self.error_code("get_inventory", stale=True), "too_large")
        self.assertEqual(self.error_code("watch_inventory"), "too_large")

    def test_watch_starts_if_the_catalogue_has_just_become_small(self) -> None:
        self.inventory.answer = lambda request: ok(revision=6, items=ITEMS)
        sink = Sink()

        self.ask("watch_inventory", plain=False).subscribe(sink)

        self.assertEqual(sink.events[0]["items"], ITEMS)

    def test_stale_read_is_sorted_and_omits_hidden_and_unknown_items(self) -> None:
        self.items["H"] = {**APPLE, "id": "H", "hidden": True}

        found = self.ask("get_items", {"ids": ["B", "H", "Z", "A", "B"]}, stale=True)

        self.assertEqual(found, {"revision": 5, "items": ITEMS, "stale": True})

    def test_read_fails_rather_than_omit_an_item_that_cannot_be_fetched(self) -> None:
        self.ask("get_items", {"ids": ["A"]}, stale=True)
        self.inventory.crash()

        found = self.ask("get_items", {"ids": ["A"]}, stale=True)

        self.assertEqual(found["items"], [APPLE])
        for call, stale in (("get_items", True), ("watch_items", False)):
            code = self.error_code(call, {"ids": ["A", "B"]}, stale=stale)
            self.assertEqual(code, "unavailable")

    def test_hidden_items_need_the_right(self) -> None:
        for call in ("get_items", "watch_items"):
            code = self.error_code(call, {"ids": ["A"], "all": True})
            self.assertEqual(code, "unauthenticated")

    def test_staff_write_answers_with_the_changed_item(self) -> None:
        changed = self.ask("change_item", {"item": "A", "price": 100}, session="it.t")
        removed = self.ask("remove_item", {"item": "Z"}, session="it.t")

        self.assertEqual(changed, {"revision": 5, "items": [APPLE], "partial": True})
        self.assertEqual(removed, {"revision": 5, "items": [], "partial": True})


class StockSummaryTests(LargeCatalogueTestCase):
    """The users of all stock levels ask the inventory instead of the partial cache."""

    @override
    def answer(self, request: dict[str, Any]) -> dict[str, Any] | None:
        if request["call"] != "get_stock_summary":
            return ok(user="operator", rights=["orders"])
        totals = {"items": 9000, "products": 9000, "hidden": 0, "sold_out": 0}
        return ok(**totals, units=70_000, low=31, lowest=[BERRY, APPLE])

    def test_overview(self) -> None:
        counts = {"to_pack": 0, "unpaid": 0, "refunds_due": 0, "packed": 0}
        counts |= {"on_hold": 0, "owed_on_delivery": 0, "owed_after_shipping": 0}
        for shard in (self.shard, self.balancer.s2.members[0]):
            shard.answer = lambda request: ok(**counts, subtotals=[], next=None)

        low = self.ask("get_overview", session="it.token")["low_stock"]

        self.assertEqual((low["count"], [i["id"] for i in low["items"]]), (31, ["B"]))

    def test_history_keeps_the_last_levels_during_an_outage(self) -> None:
        balancer = self.balancer
        levels = StockLevels(
            balancer.catalogue,
            balancer.clients["it"],
            balancer.environment.clock,
        )
        levels.start()
        self.addCleanup(levels.stop)
        self.clock.run_for(1)
        self.inventory.crash()
        self.clock.run_for(2 * SUMMARY_SECONDS)

        self.assertEqual(levels.read(), {"B": 5, "A": 9, TOTAL: 70_000})


class WatchItemsTests(LargeCatalogueTestCase):
    def watch(self, *ids: str) -> Sink:
        sink = Sink()
        self.ask("watch_items", {"ids": ids}, plain=False).subscribe(sink)
        return sink

    def test_values_are_followed_by_changes_to_the_watched_items(self) -> None:
        sink = self.watch("A", "Z")
        sold, new = {**APPLE, "stock": 8}, {**BERRY, "id": "Z"}
        self.push([{**BERRY, "stock": 1}])
        self.push([sold, new])
        self.push([{**sold, "hidden": True}])
        self.push([{**sold, "hidden": True, "price": 1}])

        self.assertEqual(
            sink.events,
            [
                {"revision": 5, "items": [APPLE], "removed": ["Z"], "closed": False},
                {"revision": 7, "items": [sold, new], "removed": []},
                {"revision": 8, "items": [], "removed": ["A"]},
            ],
        )

    def test_reload_sends_the_items_that_differ(self) -> None:
        sink = self.watch("A", "B")
        self.items["B"] = {**BERRY, "price": 1}
        self.push(reload=True)

        changed = {"revision": 6, "items": [self.items["B"]], "removed": []}
        self.assertEqual(sink.events[1:], [changed])

    def test_keep_alive_has_the_latest_revision_and_reports_an_outage(self) -> None:
        sink = self.watch("A")
        self.push([BERRY])
        self.clock.run_for(4.5)
        self.inventory.crash()
        self.clock.run_for(1)

        empty = {"revision": 6, "items": [], "removed": []}
        self.assertEqual(sink.events[1:], [empty, {**empty, "stale": True}])

    def test_values_that_exceed_a_line_are_split(self) -> None:
        ids = [f"i{at}" for at in range(200)]
        self.items = {i: {**APPLE, "id": i, "pictures": ["p" * 6000]} for i in ids}
        sink = Sink()
        watching = self.ask("watch_items", {"ids": ids}, plain=False)
        watching.subscribe(sink)

        sizes = [len(msgspec.json.encode(event)) for event in sink.events]
        self.assertLess(max(sizes), LINE_BYTES_MAX)
        self.assertEqual([i["id"] for e in sink.events for i in e["items"]], ids)

    def test_number_of_watched_items_is_limited(self) -> None:
        self.patch(cache_item_feed, "WATCHED_ITEMS_MAX", 2)
        self.patch(cache_item_feed, "WATCHED_IDS_MAX", 4)
        self.watch("A", "B")

        self.assertEqual(self.error_code("watch_items", {"ids": ["C"]}), "overloaded")
        self.watch("A", "B")
        self.assertEqual(self.error_code("watch_items", {"ids": ["A"]}), "overloaded")
