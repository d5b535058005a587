"""The read-only resources and the empty lists of WooCommerce's API."""

import msgspec

from cartnet.web.woocommerce.amounts import rate_id
from tests.web.woocommerce.app_fixture import AppTestCase

RATES = [
    {"country": "AT", "rate": "20"},
    {"country": "FR", "rate": "20"},
    {"country": "FR", "rate": "5,5", "class": "reduced"},
]


class ReferenceTests(AppTestCase):
    def save(self, **changes: object) -> None:
        saved = self.call("change_settings", expected_version=0, **changes)
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))

    def test_places_with_one_percentage_share_a_rate(self) -> None:
        self.save(tax_rates=RATES, shipping_tax="standard")

        rates = self.wc("GET", "taxes").json

        self.assertEqual(
            [(r["rate"], r["country"], r["class"], r["shipping"]) for r in rates],
            [("5.5000", "FR", "reduced", False), ("20.0000", "", "standard", True)],
        )
        self.assertEqual(self.wc("GET", "taxes?class=reduced").json, rates[:1])
        self.assertEqual(self.wc("GET", "taxes?offset=1").json, rates[1:])
        self.assertEqual(self.wc("GET", f"taxes/{rate_id('20')}").json, rates[1])
        self.assertEqual(self.wc("GET", "taxes/5").status, 404)
        classes = self.wc("GET", "taxes/classes").json
        self.assertEqual([each["slug"] for each in classes], ["standard", "reduced"])

    def test_flat_tax(self) -> None:
        self.save(tax="8,1")
        self.assertEqual([r["rate"] for r in self.wc("GET", "taxes").json], ["8.1000"])

    def test_settings(self) -> None:
        self.save(country="US", region="CA", timezone="America/Los_Angeles")

        country = self.wc("GET", "settings/general/woocommerce_default_country").json

        self.assertEqual(country["value"], "US:CA")
        self.assertIn(country, self.wc("GET", "settings/general").json)
        index = self.wc("GET", "/wp-json/").json
        self.assertEqual(index["timezone_string"], "America/Los_Angeles")

    def test_tax_settings(self) -> None:
        self.save(tax_rates=RATES, shipping_tax="reduced", prices_include_tax=False)

        options = {o["id"]: o["value"] for o in self.wc("GET", "settings/tax").json}

        self.assertEqual(options["woocommerce_shipping_tax_class"], "reduced")
        one = self.wc("GET", "settings/tax/woocommerce_prices_include_tax").json
        self.assertEqual(one["value"], "no")

    def test_empty_lists_have_paging_headers_and_refuse_writes(self) -> None:
        for path in "customers", "coupons", "products/tags":
            response = self.wc("GET", path)
            self.assertEqual((response.json, response.headers["x-wp-total"]), ([], "0"))
            self.assertIn("link", response.headers)
            self.assertIn(self.wc("POST", path, {}).status, (404, 405))
