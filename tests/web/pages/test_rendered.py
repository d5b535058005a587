"""Rendered pages are reused, but never after their data has changed."""

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.web.http.lru import SegmentedLru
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

    @pytest.mark.full
    def test_each_host_gets_its_own_page(self) -> None:
        """One visitor's Host header never reaches the page of another."""
        self.put("lamp")
        other = self.console.request("GET", "/items/lamp", Host="other.example")

        self.assertIn(b"other.example", other.body)
        self.assertNotIn(b"other.example", self.get("/items/lamp"))


class SegmentedLruTests(SynchronousTestCase):
    def test_new_keys_do_not_evict_used_ones(self) -> None:
        cache: SegmentedLru[int] = SegmentedLru(100_000)
        cache.put(b"used", 1, 10_000)
        cache.get(b"used")
        cache.put(b"used", 2, 20_000)
        keys = [b"%d" % n for n in range(100)]

        for key in keys:
            cache.put(key, 3, 10_000)

        self.assertEqual(cache.get(b"used"), 2)
        self.assertEqual([key for key in keys if cache.get(key)], keys[-7:])
