"""Pages are served from the cache under a lease, and are never a second out of date."""

from __future__ import annotations

import gzip
from random import Random
from typing import Any

import msgspec
from twisted.internet.defer import Deferred, fail

from cartnet.base.errors import ApiError, Code
from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue.cache import InventoryEvent
from cartnet.shop.catalogue.results import Item
from cartnet.shop.search.indexer import Indexer
from cartnet.web.pages.lease import PAGE_LEASE_SECONDS, PAGE_LEASE_WAIT_SECONDS_MAX
from cartnet.web.pages.templates import Templates
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

STAFF = "cartnet_session=s1.token; cartnet_device=s1.token"


class CachingTestCase(PagesTestCase):
    """Changes made with ``call`` bypass the web server, like those through another."""

    caches_pages = True
    poll_error: Code | None = None

    def setUp(self) -> None:
        super().setUp()
        send = self.console.inventory.call

        def call(name: str, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
            if name == "get_page_revision" and self.poll_error:
                return fail(ApiError(self.poll_error, "no lease"))
            return send(name, *args, **options)

        self.patch(self.console.inventory, "call", call)

    def set_stock(self, item: str, stock: int) -> None:
        """Change only an item's stock, as a sale does."""
        args = {"item": item, "stock": stock}
        self.successResultOf(self.console.shop.call("set_stock", args, resend=False))

    def calls_for(self, url: str) -> list[str]:
        self.console.calls.requests.clear()
        self.get(url)
        return [each.call for each in self.console.calls.requests]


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

    def test_older_inventory(self) -> None:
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
        catalogue, hidden = self.console.catalogue, Item("lamp", "", 1, 1, hidden=True)
        catalogue.apply(InventoryEvent(catalogue.revision + 1, False, (hidden,), ()))
        self.poll_error = "unavailable"
        self.patch(
            self.console.calls, "call", lambda *_: fail(ApiError("unavailable", "down"))
        )
        self.console.clock.advance(1)

        self.assertEqual(self.page("/").cards, ["bulb"])
        self.assertEqual(self.console.request("GET", "/items/lamp").status, 503)


class RateLimitTests(CachingTestCase):
    config = ShopConfig(address_limit=(("all", 2),))

    def test_hit_counts_as_one_call(self) -> None:
        addresses = ["192.0.2.1"] * 3 + ["192.0.2.2"]

        responses = [self.console.request("GET", "/", address=a) for a in addresses]

        self.assertEqual([each.status for each in responses], [200, 200, 429, 200])


class ModelTests(CachingTestCase):
    """A guest sees a state from the last second, and staff see the latest one."""

    def test_random_changes(self) -> None:
        random, clock = Random(1), self.console.clock
        items = {name: {"price": 100, "stock": 9, "hidden": False} for name in "abc"}
        for item, fields in items.items():
            self.put(item, **fields)
        version = 0

        def expected() -> dict[str, object]:
            """Return the settings' version and the cards that each address shows."""
            cards = {
                item: (f"€{each['price'] / 100:.2f}", min(each["stock"], 6))
                for item, each in items.items()
                if not each["hidden"]
            }
            in_stock = {item: card for item, card in cards.items() if card[1]}
            return {"/": (version, cards), "/?in_stock=1": (version, in_stock)}

        def shown(url: str, **headers: Any) -> object:
            body = self.console.request("GET", url, **headers).body
            page = Document(body)
            stock = page.values("span[@data-stock]", "data-stock")
            levels = [6 if each == "untracked" else int(each) for each in stock]
            prices = page.texts("ul[@id='items']/li/p")
            cards = dict(zip(page.cards, zip(prices, levels, strict=True), strict=True))
            return int(body.partition(b'data-settings="')[2].split(b'"')[0]), cards

        past: list[tuple[float, dict[str, object]]] = []
        hits = 0
        for _ in range(150):
            past.append((clock.seconds(), expected()))
            item, action = random.choice("abc"), random.randrange(14)
            if action == 0:
                items[item]["price"] = random.randrange(100, 999)
                self.call("change_item", item=item, price=items[item]["price"])
            elif action == 1:
                items[item]["hidden"] = not items[item]["hidden"]
                self.call("change_item", item=item, hidden=items[item]["hidden"])
            elif action in (2, 3, 4):
                items[item]["stock"] = random.choice((0, 1, 5, 6, 7, 20, 30))
                self.set_stock(item, items[item]["stock"])
            elif action == 5 and not self.poll_error:
                self.call(
                    "change_settings",
                    expected_version=version,
                    name=item,
                    currency="EUR",
                )
                version += 1
                self.get_as_staff()  # The harness has no feed of settings.
            elif action == 6:
                items[item]["price"] += 1
                batch = f"{len(past):032}"
                row = {"item": item, "price": items[item]["price"]}
                self.call("stage_items", batch=batch, part=0, items=[row])
                self.call("import_items", batch=batch, parts=1)
            elif action == 7:
                self.poll_error = random.choice((None, None, None, "unavailable"))
            clock.advance(random.choice((0.06, 0.1, 0.3, 0.8)))
            url, now = random.choice(("/", "/?in_stock=1")), clock.seconds()
            allowed = [state[url] for until, state in past if until > now - 1]
            self.console.calls.requests.clear()
            self.assertIn(shown(url), [*allowed, expected()[url]])
            hits += not self.console.calls.requests
            if random.random() < 0.2:
                self.assertEqual(shown(url, Cookie=STAFF), expected()[url])
        self.assertGreater(hits, 10)

    def get_as_staff(self) -> None:
        self.console.clock.advance(1)
        self.console.request("GET", "/withdraw", Cookie=STAFF)
