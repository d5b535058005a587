"""Pages are served from the cache under a lease, and are never a second out of date."""

import gzip
from random import Random
from typing import Any

import pytest
from twisted.internet.defer import Deferred

from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue import view
from cartnet.shop.search.indexer import Indexer
from cartnet.web.pages.lease import PAGE_LEASE_SECONDS, PAGE_LEASE_WAIT_SECONDS_MAX
from cartnet.web.pages.templates import Templates
from cartnet.web.site.request_queue import HTTP_ACTIVE_REQUESTS_MAX
from tests.web.pages.documents import Document
from tests.web.pages.page_cache_fixture import CachingTestCase

pytestmark = pytest.mark.full

STAFF = "cartnet_session=s1.token; cartnet_device=s1.token"


class LeaseTests(CachingTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.put("lamp", category="Light", stock=50)

    def test_hit_equals_miss(self) -> None:
        """A cached page has the same headers, compression and validation."""
        wire = self.console.connect(secure=True)
        miss = wire.request("GET", "/", Accept_Encoding="gzip")
        self.console.calls.broken = True

        hit = wire.request("GET", "/?utm_source=mail", Accept_Encoding="gzip")
        head = wire.request("HEAD", "/", Accept_Encoding="gzip")
        tag = miss.headers["etag"]
        same = wire.request("GET", "/", Accept_Encoding="gzip", If_None_Match=tag)
        plain = wire.request("GET", "/", Connection="close")

        varying = {"date": "", "x-request-id": ""}
        for each in (hit, head):
            self.assertEqual(each.headers.keys(), miss.headers.keys())
            self.assertEqual(each.headers | varying, miss.headers | varying)
        self.assertEqual((hit.body, same.status), (miss.body, 304))
        self.assertEqual(plain.body, gzip.decompress(miss.body))
        self.assertEqual(plain.headers["connection"], "close")
        self.assertFalse(wire.is_open)
        metrics = self.console.request("GET", "/metrics", Host="localhost").body
        self.assertRegex(metrics, rb'route="/",status="200"} 3')

    def test_only_low_stock_outdates_pages(self) -> None:
        self.get("/")
        for stock, is_read in ((6, False), (5, True), (0, True), (9, True), (8, False)):
            self.set_stock("lamp", stock)
            self.console.clock.advance(PAGE_LEASE_SECONDS)
            self.assertEqual(bool(self.calls_for("/")), is_read, stock)

    def test_pages_share_responses(self) -> None:
        self.put("bulb", category="Light")
        self.get("/items/lamp")

        self.assertEqual(self.calls_for("/items/bulb"), ["get_item"])

    def test_concurrent_misses_share_a_rendering(self) -> None:
        self.console.calls.holds = "find_items"
        wires = [self.console.connect() for _ in range(3)]
        for wire in wires:
            wire.send("GET", "/")
        renderings = [b"only one"]
        self.patch(Templates, "render", lambda *_, **__: renderings.pop())

        self.console.calls.release()

        self.assertEqual({each.read_response().body for each in wires}, {b"only one"})
        calls = [each.call for each in self.console.calls.requests]
        self.assertEqual(calls.count("find_items"), 1)

    def test_change_through_this_server_shows_at_once(self) -> None:
        token = f"Bearer {self.console.operator()}"
        self.get("/items/lamp")

        self.console.api("PATCH", "/inventory/lamp", {"price": 77}, Authorization=token)

        self.assertIn(b"0.77", self.get("/items/lamp"))

    def test_feed_ends_the_lease(self) -> None:
        self.get("/")
        self.call("change_item", item="lamp", price=77)

        self.console.refresh_catalogue()

        self.assertIn(b"0.77", self.get("/"))

    def test_reload_shows_a_change_at_once(self) -> None:
        self.get("/")
        self.call("change_item", item="lamp", price=77)

        guest = self.console.request("GET", "/", Cookie="cartnet_session=s1.token")
        reloaded = self.console.request("GET", "/", Cache_Control="max-age=0")

        self.assertNotIn(b"0.77", guest.body)
        self.assertIn(b"0.77", reloaded.body)

    def test_page_from_a_lagging_index_is_not_cached(self) -> None:
        async def is_current(*_: object, **__: object) -> bool:
            return False

        self.console.clock.advance(2)
        self.patch(Indexer, "catch_up", is_current)
        for url in ("/", "/items/lamp"):
            self.get(url)
            self.assertIn("find_items", self.calls_for(url))

    def test_page_without_its_related_products_is_not_cached(self) -> None:
        self.console.calls.holds = "find_items"
        wire = self.console.connect()
        wire.send("GET", "/items/lamp")
        self.put("bulb", category="Light")
        self.console.clock.advance(0.25)
        self.assertNotIn(b"bulb", wire.read_response().body)
        self.console.calls.holds = None
        self.console.calls.release()
        self.console.clock.advance(10)

        self.assertIn(b"bulb", self.get("/items/lamp"))

    def test_refused_poll(self) -> None:
        self.poll_error = "bad_request"
        self.get("/")

        self.assertIn("find_items", self.calls_for("/"))

    def test_silent_leader_delays_only_the_first_page(self) -> None:
        self.get("/")
        self.console.clock.advance(PAGE_LEASE_SECONDS)
        self.patch(self.console.inventory, "call", lambda *_, **__: Deferred())
        wire = self.console.connect()
        wire.send("GET", "/")
        self.assertFalse(wire.has_response)

        self.console.clock.advance(PAGE_LEASE_WAIT_SECONDS_MAX)

        self.assertEqual(wire.read_response().status, 200)
        self.assertIn("find_items", self.calls_for("/"))

    def test_outage_does_not_bring_back_a_hidden_item(self) -> None:
        self.put("bulb", category="Light")
        self.console.refresh_catalogue()
        for url in ("/", "/items/lamp"):
            self.get(url)
        self.start_outage("get_item", "find_items")
        self.get("/items/bulb")  # This comes from get_items.
        self.hide_in_feed("lamp")

        self.assertEqual(self.page("/").cards, ["bulb"])
        self.assertEqual(self.console.request("GET", "/items/lamp").status, 503)
        self.hide_in_feed("bulb")
        self.start_outage("get_items")
        self.assertEqual(self.console.request("GET", "/items/bulb").status, 503)

    def test_lagging_replica_does_not_bring_back_a_hidden_item(self) -> None:
        """The leader has died before its followers learned of its last commit."""
        self.put("bulb", category="Light")
        self.hide_in_feed("lamp")
        self.start_outage()

        self.assertEqual(self.page("/").cards, ["bulb"])
        self.assertNotIn(b"lamp", self.get("/items/bulb"))
        self.assertEqual(self.console.request("GET", "/items/lamp").status, 404)

    def test_lagging_feed_does_not_hide_a_new_item(self) -> None:
        self.console.refresh_catalogue()
        self.put("bulb")
        self.start_outage()

        self.assertEqual(self.page("/").cards, ["bulb", "lamp"])

    def test_page_from_a_lagging_replica_is_marked_as_stale(self) -> None:
        revision = self.call("get_inventory")["revision"]
        self.patch(view, "shown_at", lambda _: revision + 1)

        for _ in range(2):
            self.assertIn(b"data-stale", self.get("/"))

    def test_late_related_products_end_the_pause(self) -> None:
        """Item pages would otherwise stay out of the cache when it is needed most."""
        self.put("bulb", category="Light")
        self.console.calls.holds = "find_items"
        self.console.connect().send("GET", "/items/lamp")
        self.console.clock.advance(0.25)
        self.console.calls.holds = None
        self.console.calls.release()

        self.assertIn(b"bulb", self.get("/items/lamp"))


class RushTests(CachingTestCase):
    """Pages do not share a queue with calls."""

    def setUp(self) -> None:
        super().setUp()
        self.put("lamp")
        self.get("/items/lamp")
        self.console.clock.advance(PAGE_LEASE_SECONDS)

    def fill_queue(self, url: str, call: str) -> None:
        self.console.calls.holds = call
        self.addCleanup(self.console.calls.release)
        for _ in range(2 * HTTP_ACTIVE_REQUESTS_MAX):
            self.console.connect().send("GET", url)

    def is_answered(self, method: str, url: str) -> bool:
        wire = self.console.connect()
        wire.send(method, url)
        return wire.has_response

    def test_lapsed_lease_is_renewed_while_calls_wait(self) -> None:
        self.fill_queue("/api/v1/inventory", "get_inventory")

        self.assertTrue(self.is_answered("GET", "/items/lamp"))
        self.assertTrue(self.is_answered("GET", "/search?q=new"))

    def test_outdated_page_is_rendered_while_calls_wait(self) -> None:
        self.call("change_item", item="lamp", price=77)
        self.fill_queue("/api/v1/inventory", "get_inventory")

        self.assertTrue(self.is_answered("GET", "/items/lamp"))
        self.assertIn(b"0.77", self.get("/items/lamp"))

    def test_outdated_pages_take_no_place_from_a_checkout(self) -> None:
        self.set_stock("lamp", 0)
        self.fill_queue("/items/lamp", "get_item")

        self.assertFalse(self.is_answered("GET", "/items/lamp"))
        self.assertTrue(self.is_answered("POST", "/api/v1/checkout"))


class SlowPollTests(CachingTestCase):
    """A page needs a lease while a poll is already in flight."""

    def start_poll(self, seconds: float) -> None:
        """Start a renewal, whose reply does not know of the lamp's new price."""
        self.put("lamp")
        self.console.refresh_catalogue()
        self.get("/")
        self.console.clock.advance(PAGE_LEASE_SECONDS - 0.125)
        self.poll_seconds = seconds
        self.get("/")
        self.poll_seconds = 0.125
        self.call("change_item", item="lamp", price=77)
        self.console.clock.advance(seconds - 0.125)

    def assert_waits_for_next_poll(self, **headers: Any) -> None:
        wire = self.console.connect()
        wire.send("GET", "/", **headers)
        self.console.clock.pump([0.125, 0.125])
        self.assertIn(b"0.77", wire.read_response().body)

    def test_its_lease_is_enough(self) -> None:
        self.start_poll(0.375)
        wire = self.console.connect()
        wire.send("GET", "/")
        self.assertFalse(wire.has_response)

        self.console.clock.advance(0.125)

        self.assertTrue(wire.has_response)

    def test_reload_needs_a_later_poll(self) -> None:
        self.start_poll(0.375)
        self.assert_waits_for_next_poll(Cache_Control="max-age=0")

    def test_revoked_lease_is_not_used(self) -> None:
        self.start_poll(0.375)
        self.console.refresh_catalogue()
        self.assert_waits_for_next_poll()

    def test_lease_that_has_run_out_is_not_used(self) -> None:
        self.start_poll(PAGE_LEASE_SECONDS)
        self.assert_waits_for_next_poll()


class RateLimitTests(CachingTestCase):
    config = ShopConfig(address_limit=(("all", 2), ("find_items", 1)))

    def test_hit_counts_as_one_call(self) -> None:
        self.put("lamp")
        addresses = ["192.0.2.1"] * 3 + ["192.0.2.2"]

        responses = [
            self.console.request("GET", "/items/lamp", address=a) for a in addresses
        ]

        self.assertEqual([each.status for each in responses], [200, 200, 429, 200])

    def test_limited_visitor_does_not_evict_a_page(self) -> None:
        for item in ("lamp", "bulb"):
            self.put(item, category="Light")
        for has_related in (True, False):
            response = self.console.request("GET", "/items/lamp", address="192.0.2.1")
            self.assertEqual(b"bulb" in response.body, has_related)
        self.patch(Templates, "render", lambda *_, **__: self.fail("rendered again"))

        self.assertIn(b"bulb", self.get("/items/lamp"))


class ModelTests(CachingTestCase):
    """A guest sees a state from the last second, and staff see the latest one.

    The harness has no feed of settings, so only the polls can deliver them.
    """

    seed = 1
    urls = ("/", "/?in_stock=1", "/items/a")

    def setUp(self) -> None:
        super().setUp()
        self.random = Random(self.seed)
        self.version = 0
        self.items = {i: {"price": 100, "stock": 9, "hidden": False} for i in "abc"}
        for item, fields in self.items.items():
            self.put(item, **fields)

    def expected(self) -> dict[str, object]:
        """Return the settings' version, and the offers that each address shows."""
        offers = {
            item: (f"€{each['price'] / 100:.2f}", min(each["stock"], 6))
            for item, each in self.items.items()
            if not each["hidden"]
        }
        return {
            "settings": self.version,
            "/": offers,
            "/?in_stock=1": {item: each for item, each in offers.items() if each[1]},
            "/items/a": {item: each for item, each in offers.items() if item == "a"},
        }

    def shown(self, url: str, **headers: Any) -> dict[str, object]:
        wire = self.console.connect()
        wire.send("GET", url, **headers)
        while not wire.has_response:
            self.console.clock.advance(0.05)
        page = Document(wire.read_response().body)
        items = page.cards or page.values("article[@data-item]", "data-item")
        prices = page.texts("ul[@id='items']/li/p") or page.texts("p[@id='item-price']")
        stock = page.values("span[@data-stock]", "data-stock")
        levels = [6 if each == "untracked" else int(each) for each in stock]
        return {
            "settings": int(page.root.attrib["data-settings"]),
            url: dict(zip(items, zip(prices, levels, strict=True), strict=True)),
        }

    def change_something(self, step: int) -> None:
        random = self.random
        item, action = random.choice("abc"), random.randrange(18)
        fields = self.items[item]
        if action == 0:
            fields["price"] = random.randrange(100, 999)
            self.call("change_item", item=item, price=fields["price"])
        elif action == 1:
            fields["hidden"] = not fields["hidden"]
            self.call("change_item", item=item, hidden=fields["hidden"])
        elif action in (2, 3, 4):
            fields["stock"] = random.choice((0, 1, 5, 6, 7, 20, 30))
            self.set_stock(item, fields["stock"])
        elif action == 5:
            settings = {"name": f"Shop {step}", "currency": "EUR"}
            self.call("change_settings", expected_version=self.version, **settings)
            self.version += 1
        elif action == 6:
            fields["price"] += 1
            batch, row = f"{step:032}", {"item": item, "price": fields["price"]}
            self.call("stage_items", batch=batch, part=0, items=[row])
            self.call("import_items", batch=batch, parts=1)
        elif action == 7:
            self.poll_error = random.choice((None, None, None, "unavailable"))
        elif action == 8:
            self.poll_seconds = random.choice((0, 0, 0.1, 0.2))
        elif action == 9:
            self.console.refresh_catalogue()

    def test_random_changes(self) -> None:
        random, clock = self.random, self.console.clock
        past: list[tuple[float, dict[str, object]]] = []
        hits, settings_due_at = 0, 0.0
        for step in range(150):
            past.append((clock.seconds(), self.expected()))
            self.change_something(step)
            clock.advance(random.choice((0.06, 0.06, 0.1, 0.3, 0.8)))
            url, now = random.choice(self.urls), clock.seconds()
            is_staff = random.random() < 0.2
            allowed = [state for until, state in past if until > now - 1]
            allowed = [self.expected(), *([] if is_staff else allowed)]
            self.console.calls.requests.clear()

            shown = self.shown(url, **({"Cookie": STAFF} if is_staff else {}))

            hits += not self.console.calls.requests
            if self.poll_error:
                settings_due_at = now + 3  # The polls resume after a pause.
            for key in shown if now > settings_due_at else (url,):
                self.assertIn(shown[key], [state[key] for state in allowed], step)
        self.assertGreater(hits, 5)


@pytest.mark.full
@pytest.mark.parametrize("seed", range(2, 10))
def test_model_with_more_seeds(seed: int) -> None:
    case = ModelTests("test_random_changes")
    case.seed = seed
    case.debug()
