"""Dated sales, prior prices and further categories on the server's pages."""

import pytest

from cartnet.shop.search.indexer import Indexer
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

LABEL = "Lowest price in the 30 days before the reduction:"


def on_card(price: str) -> str:
    return price.replace(LABEL, "30-day low:")


class SaleTests(PagesTestCase):
    caches_pages = True

    def shown(self) -> tuple[str, str | None]:
        """Return the lamp's price as text, and its former price in the JSON-LD."""
        self.console.clock.pump([0.5] * 4)
        page = self.page("/items/lamp")
        (text,) = page.texts("p[@id='item-price']")
        self.assertEqual(self.page("/").texts("li[@data-item]/p"), [on_card(text)])
        offer = page.structured_data["Product"]["offers"]
        return text, offer.get("priceSpecification", {}).get("price")

    def show_prior_prices(self) -> None:
        self.call(
            "change_settings", expected_version=0, currency="EUR", prior_prices=True
        )

    def test_prior_price_replaces_the_regular_price(self) -> None:
        self.put("lamp", price=800)
        self.assertEqual(self.shown(), ("€8.00", None))
        self.put("lamp", price=1000)
        self.assertEqual(self.shown(), ("€10.00", None))
        self.call("put_sale", sale="half", percent="50")
        self.assertEqual(
            self.shown(), ("Sale price €5.00 Regular price €10.00", "10.00")
        )
        self.show_prior_prices()
        self.assertEqual(self.shown(), (f"Sale price €5.00 {LABEL} €8.00", "8.00"))
        self.call("remove_sale", sale="half")
        self.assertEqual(self.shown(), ("€10.00", None))

    def test_a_price_that_was_never_charged_is_not_struck_through(self) -> None:
        self.put("lamp", price=800, compare_at_price=1000)
        self.show_prior_prices()
        self.assertEqual(self.shown(), ("€8.00", None))

    def test_variants_of_different_prices_show_the_cheapest_reduction(self) -> None:
        self.put_variant("S", "Red", price=1000)
        self.put_variant("L", "Red", price=1500)
        self.call("put_sale", sale="half", percent="50")
        self.show_prior_prices()
        self.console.clock.pump([0.5] * 4)

        text = f"Sale price from €5.00 {LABEL} €10.00"
        home = self.page("/")
        self.assertEqual(home.texts("li[@data-item]/p"), [on_card(text)])
        page = self.page(f"/items/{home.cards[0]}?choose")
        self.assertEqual(page.texts("p[@id='item-price']"), [text])

    def test_variants_show_the_sale_before_the_index_has_it(self) -> None:
        async def lag(*_: object, **__: object) -> bool:
            return False

        for size in "SM":
            self.put_variant(size, "Red", price=1000)
        self.console.api("GET", "/search")
        self.patch(Indexer, "catch_up", lag)
        self.call("put_sale", sale="half", percent="50")

        (shirt,) = self.console.api("GET", "/search").json["items"]
        self.assertEqual((shirt["price"], shirt["price_max"]), (500, 500))

    def test_an_item_is_listed_in_each_category_but_has_one_breadcrumb(self) -> None:
        self.put("shirt", category="Men", extra_categories=["Women >  Tops", "Men"])

        for path in ("Men", "Women", "Women/Tops"):
            self.assertEqual(self.page(f"/categories/{path}").cards, ["shirt"])
        trail = self.page("/items/shirt").structured_data["BreadcrumbList"]
        self.assertEqual(trail["itemListElement"][-2]["name"], "Men")
