"""An item's page is right and prompt while the search index takes in a large change."""

from typing import Any

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CommitImport,
    StagedItem,
)
from cartnet.shop.search import indexer
from cartnet.shop.search.sqlite_index import SqliteIndex
from tests.web.http_harness import HttpConnection
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

SHIRT = "/items/S-Red"


def variants_on(page: Document) -> list[str]:
    variants = page.structured_data["ProductGroup"]["hasVariant"]
    return sorted(each["sku"] for each in variants)


def related_on(page: Document) -> list[str]:
    return sorted(page.values("li[@data-item]", "data-item"))


class LaggingIndexTests(PagesTestCase):
    """The index writes nothing until a test calls :meth:`release_index`."""

    caches_pages = True

    def setUp(self) -> None:
        super().setUp()
        self.patch(indexer, "INDEX_QUICK_CHANGES_MAX", 2)
        menu = [{"label": "Men", "path": "/categories/Men"}]
        self.call("change_settings", expected_version=0, currency="EUR", menu=menu)
        for size in "SM":
            self.put_variant(size, "Red", price=1000, category="Men")
        self.put("cap", price=600, category="Men")
        self.get(SHIRT)
        self.console.clock.pump([0.5] * 4)
        self._released: Deferred[None] = Deferred()
        write = SqliteIndex.write

        async def write_later(index: SqliteIndex, job: Any) -> Any:
            if not self._released.called:
                await self._released
            return await write(index, job)

        self.patch(SqliteIndex, "write", write_later)

    def release_index(self) -> None:
        self._released.callback(None)

    def import_items(self, *items: StagedItem) -> None:
        inventory = self.console.shop.inventory
        assert inventory.leader is not None
        for command in (
            BeginImport(None, None, "batch", False),
            AddImportItems(None, None, "batch", 0, items),
            CommitImport(None, None, "batch", len(items)),
        ):
            self.successResultOf(inventory.members[inventory.leader].propose(command))

    def reload(self, url: str) -> HttpConnection:
        wire = self.console.connect()
        wire.send("GET", url, Cache_Control="max-age=0", Connection="close")
        return wire

    def read_at_once(self, url: str) -> Document:
        wire = self.reload(url)
        self.assertFalse(wire.is_open, "the page waits")
        return Document(wire.read_response().body)

    def read_after_waiting(self, url: str) -> Document:
        wire = self.reload(url)
        self.assertTrue(wire.is_open, "the page does not wait")
        self.release_index()
        self.console.clock.pump([0.05] * 4)
        return Document(wire.read_response().body)

    def test_a_sale_shows_at_once_on_the_item_and_its_related_products(self) -> None:
        self.call("put_sale", sale="half", percent="50")

        page = self.read_at_once(SHIRT)

        self.assertIn("Sale price €5.00", page.texts("p[@id='item-price']")[0])
        self.assertIn("Sale price €3.00", page.texts("li[@data-item]/p")[0])
        self.assertEqual(variants_on(page), ["M-Red", "S-Red"])

    def test_a_related_product_has_the_price_of_its_cheapest_variant(self) -> None:
        self.import_items(StagedItem("S-Red", "S", 3000, 1))

        page = self.read_at_once("/items/cap")

        self.assertEqual(page.texts("li[@data-item]/p")[0], "from €10.00")

    def test_a_related_product_is_not_sold_out_while_a_variant_has_stock(self) -> None:
        self.import_items(StagedItem("S-Red", "S", 1000, 0))

        self.assertEqual(related_on(self.read_at_once("/items/cap")), ["M-Red"])

    def test_a_related_product_loses_a_variant_that_moved(self) -> None:
        self.import_items(StagedItem("M-Red", "M", 1, 1, group="Vest"))

        self.assertEqual(related_on(self.read_at_once("/items/cap")), ["S-Red"])

    def test_a_page_from_the_older_index_is_not_kept(self) -> None:
        self.import_items(StagedItem("hat", "Hat", 900, 1, category="Men"))
        self.assertEqual(related_on(self.read_at_once(SHIRT)), ["cap"])

        self.release_index()
        self.console.clock.pump([0.5] * 4)

        self.assertEqual(related_on(self.page(SHIRT)), ["cap", "hat"])

    def test_an_imported_variant_is_waited_for(self) -> None:
        options = {"Size": "L", "Colour": "Red"}
        self.import_items(
            StagedItem("L-Red", "L", 1, 1, group="Shirt", options=options)
        )

        page = self.read_after_waiting(SHIRT)

        self.assertEqual(variants_on(page), ["L-Red", "M-Red", "S-Red"])

    def test_a_variant_that_moved_to_another_product_is_not_offered(self) -> None:
        self.import_items(StagedItem("M-Red", "M", 1, 1, group="Vest"))

        page = self.read_after_waiting(SHIRT)

        self.assertNotIn("ProductGroup", page.structured_data)

    def test_a_list_waits_for_imported_products(self) -> None:
        self.import_items(StagedItem("hat", "Hat", 900, 1, category="Men"))

        self.assertIn("hat", self.read_after_waiting("/categories/Men").cards)

    def test_may_lag_also_applies_to_options_and_pictures(self) -> None:
        self.import_items(StagedItem("hat", "Hat", 900, 1, category="Men"))
        started_at = self.console.clock.seconds()

        found = self.call("find_items", may_lag=True, with_options=True)
        listed = self.call("list_categories", may_lag=True, pictures=True)

        self.assertTrue(found["option_values"] and listed["categories"])
        self.assertEqual(self.console.clock.seconds(), started_at)

    def test_a_small_change_is_waited_for(self) -> None:
        self.put("hat", category="Men")

        self.assertIn("hat", related_on(self.read_after_waiting(SHIRT)))
