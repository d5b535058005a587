"""Shipping classes and lead times in the product feed."""

import pytest

from cartnet.config.shop import ShopConfig
from tests.web.feeds.reader import parse
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

PARCEL = {"id": "parcel", "name": "Parcel", "price": 590, "countries": ["DE"]}
PICKUP = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
NO_PIANOS = PARCEL | {"excluded_classes": ["Piano"]}


class ShippingTests(PagesTestCase):
    config = ShopConfig(currency="EUR", url="https://shop.example")
    caches_pages = True

    def feed(self, *methods):
        settings = {"currency": "EUR", "shipping_methods": list(methods)}
        self.call("change_settings", expected_version=0, **settings)
        self.console.clock.advance(1)
        self.page("/")  # The web server fetches the new settings.
        self.assertEqual(self.console.settings.current.version, 1)
        wire = self.console.connect()
        wire.send("GET", "/feeds/google.xml")
        self.console.clock.advance(0)
        return parse(wire.open_response().read())

    def test_class_and_lead_time(self):
        self.put("sofa", shipping_class="Big & <heavy>", lead_days=15)
        entry = self.feed(PARCEL)["sofa"]
        names = ("g:shipping_label", "g:min_handling_time", "g:max_handling_time")
        self.assertEqual([entry[name] for name in names], ["Big & <heavy>", "15", "15"])

    def test_pickup_only_item_is_left_out_and_reported(self):
        self.put("piano", shipping_class="Piano")
        self.put("mug")
        self.assertEqual(list(self.feed(NO_PIANOS, PICKUP)), ["mug"])

        token = f"Bearer {self._session}"
        report = self.console.api("GET", "/feed-report", Authorization=token).json
        self.assertEqual(report["items"], 1)
        self.assertEqual(list(report["problems"]["pickup_only"]["examples"]), ["piano"])

    def test_one_delivery_is_enough(self):
        self.put("piano", shipping_class="Piano")
        freight = PARCEL | {"id": "freight", "required_classes": ["Piano"]}
        self.assertIn("piano", self.feed(NO_PIANOS, freight))

    def test_weight_leaves_nothing_out(self):
        self.put("anvil", weight_grams=50_000)
        self.assertIn("anvil", self.feed(PARCEL | {"max_weight_grams": 1000}))

    def test_shop_without_deliveries_keeps_its_items(self):
        self.put("piano", shipping_class="Piano")
        self.assertIn("piano", self.feed(PICKUP))

    def test_item_without_shipping_is_kept(self):
        self.put("lesson", requires_shipping=False)
        self.assertIn("lesson", self.feed(PARCEL | {"required_classes": ["Piano"]}))
