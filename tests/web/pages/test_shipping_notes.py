"""Pages' notes on shipping, their delivery times, and the manufacturer's details."""

from typing import Any

import pytest

from cartnet.web.pages import storefront
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

AT_CHECKOUT = "Shipping is calculated at checkout."
PARCEL = {
    "id": "parcel",
    "name": "Parcel",
    "countries": ["DE"],
    "price": 590,
    "excluded_classes": ["Bulky", "Piano"],
    "min_days": 2,
    "max_days": 4,
}
FREIGHT = {
    "id": "freight",
    "name": "Freight",
    "countries": ["DE"],
    "price": 4900,
    "required_classes": ["Bulky"],
    "min_days": 5,
    "max_days": 10,
}
PICKUP = {"id": "shop", "name": "Shop", "price": 0, "pickup": True}


def days(fewest: int, most: int) -> list[str]:
    return [f"Delivery in {fewest}\N{EN DASH}{most} working days (Germany)"]


class ShippingTestCase(PagesTestCase):
    """A German shop that sends bulky goods by freight, and pianos not at all."""

    caches_pages = True

    def setUp(self) -> None:
        super().setUp()
        self.change(
            country="DE", currency="EUR", shipping_methods=[PARCEL, FREIGHT, PICKUP]
        )

    def change(self, **settings: Any) -> None:
        version = self.call("get_settings")["version"]
        self.call("change_settings", expected_version=version, **settings)

    def get(self, url: str) -> bytes:
        self.console.clock.advance(1)  # The cache learns of changes within a second.
        return super().get(url)

    def note(self, item: str) -> str:
        return self.page(f"/items/{item}").texts("p[@id='item-price-note']")[0]

    def time(self, item: str) -> list[str]:
        return self.page(f"/items/{item}").texts("p[@id='delivery-time']")


class NoteTests(ShippingTestCase):
    """The notes below prices."""

    def test_each_variant_has_its_own_note(self) -> None:
        self.put_variant("S", "Red")
        self.put_variant("L", "Red", shipping_class="Bulky")
        self.put_variant("XL", "Red", shipping_class="Piano")
        self.assertEqual(
            [self.note(each) for each in ("S-Red", "L-Red", "XL-Red", "S-Red?choose")],
            ["Shipping €5.90.", "Shipping €49.00.", "Pickup only.", AT_CHECKOUT],
        )

    def test_unchosen_variants_share_a_note(self) -> None:
        for size in ("S", "L"):
            self.put_variant(size, "Red", shipping_class="Bulky")
        self.assertEqual(self.note("S-Red?choose"), "Shipping €49.00.")

    def test_list_has_only_a_note_that_is_true_for_all(self) -> None:
        self.put("mug")
        self.assertIn("Shipping €5.90.", self.get("/").decode())
        self.put("sofa", shipping_class="Bulky")
        self.assertIn(AT_CHECKOUT, self.get("/").decode())

    def test_card_does_not_speak_for_its_dearer_variants(self) -> None:
        self.put_variant("S", "Red", price=100)
        self.put_variant("L", "Red", price=200, shipping_class="Bulky")
        self.assertIn(AT_CHECKOUT, self.get("/").decode())

    def test_card_does_not_speak_for_its_heavier_variants(self) -> None:
        limited = {"id": "post", "name": "Post", "countries": ["DE"], "price": 590}
        self.change(shipping_methods=[limited | {"max_weight_grams": 2000}, PICKUP])
        self.put_variant("S", "Red", price=100, weight_grams=500)
        self.put_variant("L", "Red", price=200, weight_grams=5000)
        self.assertIn(AT_CHECKOUT, self.get("/").decode())


class DeliveryTimeTests(ShippingTestCase):
    """The delivery time on an item's page."""

    def test_time_is_that_of_the_cheapest_delivery_at_home(self) -> None:
        express = PARCEL | {"id": "fast", "price": 990, "min_days": 1, "max_days": 1}
        abroad = express | {"id": "near", "countries": ["AT"], "price": 1}
        self.change(shipping_methods=[express, abroad, PARCEL, PICKUP])
        self.put("mug")
        self.assertEqual(self.time("mug"), days(2, 4))

    def test_class_and_lead_time_count(self) -> None:
        self.put("sofa", shipping_class="Bulky", lead_days=20)
        self.assertEqual(self.time("sofa"), days(25, 30))

    def test_variants_need_a_common_time(self) -> None:
        self.put_variant("S", "Red")
        self.put_variant("L", "Red")
        self.assertEqual(self.time("S-Red?choose"), days(2, 4))
        self.put_variant("L", "Red", lead_days=1)
        self.assertEqual(self.time("S-Red?choose"), [])

    def test_no_time_for_what_is_not_delivered(self) -> None:
        self.put("gone", stock=0)
        self.put("piano", shipping_class="Piano")
        self.put("course", requires_shipping=False)
        for item in ("gone", "piano", "course"):
            self.assertEqual(self.time(item), [], item)

    def test_no_time_while_the_shop_is_closed(self) -> None:
        self.put("mug")
        self.change(closed=True)
        self.assertEqual(self.time("mug"), [])

    def test_preorder_counts_from_its_date(self) -> None:
        self.put("mug", preorder_date="2099-03-05")
        self.assertIn("working days from March 5, 2099", self.time("mug")[0])

    def test_overdue_preorder_has_no_time(self) -> None:
        self.put("mug", preorder_date="2099-03-05")
        self.patch(storefront, "date_at", lambda *_: "2099-03-06")
        self.assertEqual(self.time("mug"), [])

    def test_pickup_only_item_has_the_time_of_its_pickup(self) -> None:
        yard = PICKUP | {"id": "yard", "min_days": 3, "max_days": 3}
        self.change(shipping_methods=[PARCEL, yard])
        self.put("piano", shipping_class="Piano", lead_days=2)
        self.assertEqual(self.time("piano"), ["Ready to collect in 5 working days"])

    def test_pickup_names_no_country(self) -> None:
        self.change(shipping_methods=[PICKUP | {"min_days": 1, "max_days": 1}])
        self.put("mug")
        self.assertEqual(self.time("mug"), ["Ready to collect in 1 working day"])


class ManufacturerTests(ShippingTestCase):
    """The manufacturer's details on an item's page."""

    def setUp(self) -> None:
        super().setUp()
        entries = [{"text": "Our workshop"}, {"brand": "Acme", "text": "<b>A</b>\nUlm"}]
        self.change(manufacturers=entries)

    def manufacturer(self, item: str) -> list[str]:
        return self.page(f"/items/{item}").texts("section[@id='manufacturer']/p")

    def test_brand_chooses_the_text(self) -> None:
        self.put("own")
        self.put("anvil", brand="ACME")
        self.put("other", brand="Other")
        self.assertEqual(
            [self.manufacturer(item) for item in ("own", "anvil", "other")],
            [["Our workshop"], ["<b>A</b>\nUlm"], []],
        )

    def test_variant_takes_the_brand_of_its_product(self) -> None:
        self.put_variant("S", "Red", brand="Acme")
        self.put_variant("L", "Red")
        self.assertEqual(self.manufacturer("L-Red"), ["<b>A</b>\nUlm"])

    def test_page_has_no_other_entries(self) -> None:
        self.put("anvil", brand="Acme")
        self.assertNotIn(b"Our workshop", self.get("/items/anvil"))

    def test_changed_text_replaces_the_cached_page(self) -> None:
        self.put("own")
        self.manufacturer("own")
        self.change(manufacturers=[{"text": "New workshop"}])
        self.assertEqual(self.manufacturer("own"), ["New workshop"])
