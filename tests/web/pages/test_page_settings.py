"""The settings in a page's script, and ``public_stock`` and ``home_category``."""

import json
from typing import Any
from unittest.mock import Mock

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.settings.cache import SETTINGS_WAIT_SECONDS
from cartnet.web.pages import storefront
from tests.web.pages.documents import Document, crawl
from tests.web.pages.shop_fixture import ORIGIN, PagesTestCase

pytestmark = pytest.mark.standard


class SettingsTests(PagesTestCase):
    def change(self, **settings: object) -> None:
        response = self.console.api(
            "PATCH",
            "/settings",
            {"expected_version": 0, **settings},
            Authorization=f"Bearer {self.console.operator()}",
        )
        self.assertEqual(response.status, 200, response.body)

    def embedded(self, url: str) -> list[Any]:
        page = Document(self.console.request("GET", url).body)
        return [json.loads(each) for each in page.texts("script[@id='shop-settings']")]

    def test_pages_include_the_public_settings(self) -> None:
        """The key order matches the API too, because scripts compare the JSON text."""
        self.assertEqual(self.embedded("/"), [self.console.api("GET", "/shop").json])

        self.change(name="</script><!--<script> \\< &amp; Zoë")

        expected = json.dumps([self.console.api("GET", "/shop").json])
        for url in ("/", "/items/missing"):
            self.assertEqual(json.dumps(self.embedded(url)), expected)

    def address_forms(self) -> list[Any]:
        texts = self.page("/").texts("script[@id='shop-address-form']")
        return [json.loads(each) for each in texts]

    def test_pages_include_the_address_form_of_the_shops_country(self) -> None:
        self.assertEqual(self.address_forms(), [])

        self.change(country="US")

        expected = self.console.api("GET", "/countries/US").json
        self.assertEqual(self.address_forms(), [expected])

    def test_address_form_with_many_regions_is_left_out(self) -> None:
        self.change(country="IT")
        self.assertEqual(self.address_forms(), [])

    def test_large_settings_are_left_out(self) -> None:
        self.patch(storefront, "PAGE_SETTINGS_BYTES_MAX", 100)
        self.assertEqual(self.embedded("/"), [])

    def test_settings_are_left_out_until_they_are_known(self) -> None:
        settings = self.console.settings
        silent_inventory = Mock(call=Mock(return_value=Deferred()))
        settings.start(silent_inventory, self.console.clock)
        self.console.clock.advance(SETTINGS_WAIT_SECONDS)
        self.assertEqual(self.embedded("/"), [])

        settings.is_loading = False

        self.assertEqual(len(self.embedded("/")), 1)

    def test_private_stock(self) -> None:
        """No byte of any page depends on how many units there are."""
        urls = ("/", "/search?q=shirt", "/items/lamp", "/items/S-Red?choose")

        def pages(stock: int) -> list[bytes]:
            self.put("lamp", category="All", stock=stock)
            for size in "SM":
                self.put_variant(size, "Red", category="All", stock=stock)
            return [self.get(url) for url in urls]

        self.assertIn(b"Only 2 left", pages(2)[0])
        self.change(public_stock=False)

        self.assertEqual(pages(2), pages(700))
        self.assertEqual(self.page("/").texts("span[@data-stock]"), ["In stock"] * 2)
        self.put("lamp", stock=0)
        badges = self.page("/items/lamp").texts("article//span[@data-stock]")
        self.assertEqual(badges, ["Sold out"])

    def test_home_category(self) -> None:
        """Everything stays reachable, and an empty category gives way to all."""
        self.put("lamp", category="Light > Desk")
        self.put("sock")
        self.change(home_category="Light  >  Desk")

        home = self.page("/")

        self.assertEqual((home.cards, home.texts("h1")), (["lamp"], ["Desk"]))
        self.assertEqual(home.canonical, f"{ORIGIN}/")
        self.assertEqual(self.page(home.link("All")).cards, ["lamp", "sock"])
        self.assertIn("/items/sock", dict(crawl(self.get)))
        self.put("lamp", category="Light > Desk", stock=0)
        self.assertEqual(self.page("/?in_stock=1").cards, [])
        self.call("change_item", item="lamp", category="Lamps")
        self.assertEqual(self.page("/").cards, ["lamp", "sock"])
