"""The shop's pages while the inventory does not answer, and under a rate limit."""

import pytest
from twisted.internet.defer import Deferred, fail
from twisted.internet.task import Clock

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.web.pages.catalogue import (
    PAGE_WAIT_SECONDS_MAX,
    RECENT_RESULT_SECONDS_MAX,
    RECENT_RESULT_WAIT_SECONDS,
    RECENT_RESULTS_BYTES_MAX,
    RecentResults,
)
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.full


class OutageTests(PagesTestCase):
    """Recent results stand in for current ones."""

    def start_outage(self) -> None:
        error = ApiError("unavailable", "the inventory is down")
        self.patch(self.console.calls, "call", lambda *_: fail(error))

    def test_recent_pages_survive(self) -> None:
        """Pages that were shown before are still served, and marked as stale."""
        self.put("lamp", category="Light")
        self.put_variant("S", "Red")
        self.put_variant("M", "Red")
        urls = ("/", "/categories/Light", "/search?q=lamp", "/items/S-Red?choose")
        before = [self.page(url) for url in urls]
        self.start_outage()

        for url, fresh in zip(urls, before, strict=True):
            stale = self.page(url)
            self.assertEqual(stale.values("a", "href"), fresh.values("a", "href"))
            self.assertEqual(fresh.values("div[@data-stale]", "id"), [])
            self.assertEqual(stale.values("div[@data-stale]", "id"), ["content"])

    def test_other_pages_are_unavailable(self) -> None:
        """Other pages have status 503, but still load the scripts for the cart."""
        self.put("gone")
        self.get("/items/gone")
        self.call("remove_item", item="gone")
        self.assertEqual(self.console.request("GET", "/items/gone").status, 404)
        self.start_outage()

        for url in ("/", "/items/gone", "/categories/Light", "/sitemap.xml"):
            response = self.console.request("GET", url, If_None_Match="*")
            self.assertEqual(response.status, 503, url)
            self.assertEqual(response.headers["retry-after"], "30")
            self.assertEqual(response.headers["cache-control"], "no-store")
        home = Document(self.console.request("GET", "/").body)
        self.assertIn("/js/shop/bundle.js", home.values("script", "src")[-1])
        self.assertNotIn("robots", home.meta)

    def test_silent_inventory(self) -> None:
        """A page waits once for all its calls, and briefly if it has recent results."""
        self.put("lamp", category="Light")
        self.get("/categories/Light")
        self.patch(self.console.calls, "call", lambda *_: Deferred())
        for url, seconds, status in (
            ("/categories/Light", RECENT_RESULT_WAIT_SECONDS, 200),
            ("/items/lamp", PAGE_WAIT_SECONDS_MAX, 503),
        ):
            wire = self.console.connect()
            wire.send("GET", url)
            self.assertFalse(wire.has_response)
            self.console.clock.advance(seconds)
            self.assertEqual(wire.read_response().status, status)

    def test_item_from_the_cache(self) -> None:
        """An item that no page has shown yet comes from the process's item cache."""
        self.put("lamp")
        self.console.refresh_catalogue()
        self.console.calls.holds = "get_item"
        wire = self.console.connect()
        wire.send("GET", "/items/lamp")
        self.console.clock.advance(PAGE_WAIT_SECONDS_MAX)

        page = Document(wire.read_response().body)

        self.assertEqual(page.chosen_item, "lamp")
        self.assertEqual(page.values("div[@data-stale]", "id"), ["content"])

    def test_slow_inventory(self) -> None:
        """A response that is too late for its own page is used for the next one."""
        self.put("old")
        self.get("/")
        self.put("new")
        self.console.calls.holds = "find_items"
        for cards in (["old"], ["new", "old"]):
            wire = self.console.connect()
            wire.send("GET", "/")
            self.console.clock.advance(RECENT_RESULT_WAIT_SECONDS)
            self.assertEqual(Document(wire.read_response().body).cards, cards)
            self.console.calls.release()

    def test_item_without_search(self) -> None:
        """An item can be bought while only the search index is unavailable."""
        self.put_variant("S", "Red")
        self.put_variant("M", "Red")
        self.console.calls.holds = "find_items"
        wire = self.console.connect()
        wire.send("GET", "/items/S-Red")
        self.console.clock.advance(PAGE_WAIT_SECONDS_MAX)

        page = Document(wire.read_response().body)

        self.assertEqual(page.chosen_item, "S-Red")
        self.assertEqual(page.texts("h1"), ["Shirt, S / Red"])

    def test_recent_results_are_bounded(self) -> None:
        """Results are dropped when they are too old, or to make room."""
        clock = Clock()
        recent, large = RecentResults(clock), b"x" * (RECENT_RESULTS_BYTES_MAX // 3)
        for key in (b"a", b"b", b"a", b"c"):
            recent.put(key, large)

        self.assertEqual(
            [recent.get(k) for k in (b"a", b"b", b"c")], [large, None, large]
        )
        clock.advance(RECENT_RESULT_SECONDS_MAX + 1)
        self.assertIsNone(recent.get(b"c"))


class UnknownDecimalsTests(PagesTestCase):
    """A currency whose decimals depend on the release that created the shop."""

    config = ShopConfig(currency="RWF", decimals=None)

    def test_decimals_are_never_guessed(self) -> None:
        """Pages use the inventory's decimals, and name none until they have them."""
        self.put("lamp", price=1250)
        self.console.calls.holds = "get_shop"
        wire = self.console.connect()
        wire.send("GET", "/")
        self.console.clock.advance(PAGE_WAIT_SECONDS_MAX)
        self.assertNotIn(
            "data-decimals", Document(wire.read_response().body).root.attrib
        )
        self.console.calls.holds = None

        page = self.page("/items/lamp")

        decimals = self.console.api("GET", "/shop").json["decimals"]
        self.assertEqual(page.root.get("data-decimals"), str(decimals))
        price = {0: "RWF\xa01,250", 2: "RWF\xa012.50"}[decimals]
        self.assertEqual(page.texts("p[@id='item-price']"), [price])


class RateLimitTests(PagesTestCase):
    """Pages under ``[shop] address_limit``."""

    config = ShopConfig(address_limit=(("all", 2),))

    def test_page_counts_as_one_call(self) -> None:
        """A page counts once however many calls it makes, and then gets 429."""
        responses = [
            self.console.request("GET", "/", address="192.0.2.1") for _ in "123"
        ]

        self.assertEqual([each.status for each in responses], [200, 200, 429])
        self.assertIn("retry-after", responses[2].headers)

    def test_missing_category_counts_as_one_call(self) -> None:
        responses = [
            self.console.request("GET", f"/categories/{name}", address="192.0.2.1")
            for name in "XYZ"
        ]

        self.assertEqual([each.status for each in responses], [404, 404, 429])
