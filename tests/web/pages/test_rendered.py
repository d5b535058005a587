"""Rendered pages are reused, but never after their data has changed."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.settings.model import Settings
from cartnet.web.pages.rendered import (
    RENDERED_PAGES_BYTES_MAX,
    PageInputs,
    RenderedPages,
)
from cartnet.web.pages.static_files import StaticFile
from cartnet.web.pages.templates import Templates
from tests.web.pages.shop_fixture import PagesTestCase


class ReuseTests(PagesTestCase):
    def test_unchanged_page_is_rendered_once(self) -> None:
        self.put("lamp")
        first = self.get("/items/lamp")
        self.patch(Templates, "render", lambda *_, **__: self.fail("rendered again"))

        self.assertEqual(self.get("/items/lamp"), first)

    def test_every_change_shows_at_once(self) -> None:
        """A page follows its item, its description and the item's other variants."""
        self.put_variant("S", "Red", description="Soft cotton")
        self.assertIn(b"Soft cotton", self.get("/items/S-Red"))

        self.call("change_item", item="S-Red", description="Fine linen")
        self.assertIn(b"Fine linen", self.get("/items/S-Red"))
        self.call("change_item", item="S-Red", description="")
        self.assertNotIn(b"Fine linen", self.get("/items/S-Red"))
        self.call("change_item", item="S-Red", price=4321)
        self.assertIn(b"43.21", self.get("/items/S-Red"))
        self.put_variant("XXL", "Red")
        self.assertIn(b"XXL", self.get("/items/S-Red"))

    def test_each_host_gets_its_own_page(self) -> None:
        """One visitor's Host header never reaches the page of another."""
        self.put("lamp")
        other = self.console.request("GET", "/items/lamp", Host="other.example")

        self.assertIn(b"other.example", other.body)
        self.assertNotIn(b"other.example", self.get("/items/lamp"))


class RenderedPagesTests(SynchronousTestCase):
    inputs = PageInputs(Settings(), (b"{}",))

    def test_settings_are_an_input(self) -> None:
        pages = RenderedPages()
        pages.put(b"/", self.inputs, StaticFile.rendered(b"page"))

        renamed = self.inputs._replace(shop=Settings(name="Renamed"))
        self.assertIsNone(pages.get(b"/", renamed))

    def test_least_recently_served_page_is_evicted(self) -> None:
        pages = RenderedPages()
        file = StaticFile(bytes(RENDERED_PAGES_BYTES_MAX * 2 // 5), None, {}, "")
        for address in (b"/a", b"/b", b"/b"):
            pages.put(address, self.inputs, file)
        self.assertIs(pages.get(b"/a", self.inputs), file)

        pages.put(b"/c", self.inputs, file)

        kept = [each for each in (b"/a", b"/b", b"/c") if pages.get(each, self.inputs)]
        self.assertEqual(kept, [b"/a", b"/c"])
