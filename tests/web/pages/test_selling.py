"""Pre-orders, text boxes and the order of option values in the server's pages."""

import pytest

from cartnet.web.pages import storefront
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

DATE = "p[@class='preorder-date']"
VALUES = "a[@class='option']/span[@dir]"


class SellingTests(PagesTestCase):
    def test_preorder_shows_its_date_until_it_is_sold_out(self) -> None:
        for stock, badge, dates, availability in (
            (3, "Pre-order", ["Expected to ship on March 5, 2099"], "PreOrder"),
            (0, "Sold out", [], "OutOfStock"),
        ):
            self.put("cup", stock=stock, preorder_date="2099-03-05")
            for page in (self.page("/"), self.page("/items/cup")):
                self.assertEqual(page.texts("span[@data-stock]"), [badge])
                self.assertEqual(page.texts(DATE), dates)
            offer = page.structured_data["Product"]["offers"]
            self.assertEqual(
                offer["availability"], f"https://schema.org/{availability}"
            )

    def test_date_and_box_belong_to_one_variant(self) -> None:
        field = {"label": "<b>Who's it for?", "max_length": 5, "required": True}
        self.put_variant("S", "Red", preorder_date="2099-03-05", text_field=field)
        self.put_variant("M", "Red")

        self.assertEqual(self.page("/items/S-Red").texts("label"), [field["label"]])
        other = self.page("/items/M-Red")
        self.assertEqual(other.texts(DATE) + other.texts("label"), [])
        # The box shows before the choice, so that customers discover it.
        unchosen = self.page("/items/S-Red?choose")
        self.assertEqual(unchosen.texts(DATE), [])
        self.assertEqual(unchosen.texts("label"), [field["label"]])

    def test_preorders_do_not_count_as_a_products_stock(self) -> None:
        self.put_variant("S", "Red", stock=2, preorder_date="2099-03-05")
        self.put_variant("M", "Red", stock=3)

        unchosen = self.page("/items/S-Red?choose")

        self.assertEqual(unchosen.texts("span[@data-stock]"), ["Only 3 left"])

    def test_values_keep_the_owners_order(self) -> None:
        self.put_variant("M", "Red", variant_position=1)
        self.put_variant("M", "Blue", variant_position=2)
        self.put_variant("S", "Blue", variant_position=4)
        with_gap = self.page("/items/M-Red").texts(VALUES)
        self.put_variant("S", "Red", variant_position=3)
        complete = self.page("/items/M-Red").texts(VALUES)

        self.assertEqual(with_gap, ["S", "M", "Red", "Blue"])
        self.assertEqual(complete, ["M", "S", "Red", "Blue"])


class OverdueTests(PagesTestCase):
    caches_pages = True

    def test_cached_pages_stop_promising_a_day_that_has_passed(self) -> None:
        self.put("cup", preorder_date="2099-03-05")
        for today, text in (
            ("2099-03-05", "Expected to ship on March 5, 2099"),
            ("2099-03-06", "Delayed, was expected on March 5, 2099"),
        ):
            self.patch(storefront, "date_at", lambda *_, today=today: today)
            for path in ("/", "/items/cup") * 2:
                self.assertEqual(self.page(path).texts(DATE), [text])
