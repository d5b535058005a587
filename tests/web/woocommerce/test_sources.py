"""An order's source in WooCommerce's ``meta_data``."""

import pytest

from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard

PREFIX = "_wc_order_attribution_"
NEWSLETTER = "utm_source=news&utm_medium=email&utm_campaign=spring"


class SourceTests(OrdersTestCase):
    """Order 4 came from a newsletter."""

    def setUp(self):
        super().setUp()
        saved = self.call("change_settings", expected_version=1, statistics="all")
        self.console.shop.tell_shard(saved)
        self.buy("mug", arrival={"query": NEWSLETTER})

    def entries(self, number):
        return self.wc("GET", f"orders/{number}").json["meta_data"]

    def source(self, number):
        return {
            each["key"].removeprefix(PREFIX): each["value"]
            for each in self.entries(number)
            if each["key"].startswith(PREFIX)
        }

    def test_tags(self):
        tags = {"utm_source": "news", "utm_medium": "email", "utm_campaign": "spring"}
        self.assertEqual(self.source(4), {"source_type": "utm", **tags})

    def test_order_without_a_source(self):
        self.assertEqual(self.source(1), {})

    def test_types(self):
        cases = (
            ({}, "typein (direct)"),
            ({"referrer": "https://www.google.de"}, "organic google organic"),
            ({"referrer": "https://blog.example"}, "referral blog.example referral"),
        )
        self.check_arrivals(cases)

    def test_tagged_link_is_no_referral(self):
        cases = (
            ({"query": "gad_source="}, "utm google cpc"),
            ({"query": "utm_source=flyer"}, "utm flyer"),
        )
        self.check_arrivals(cases)

    def check_arrivals(self, cases):
        keys = "source_type", "utm_source", "utm_medium"
        for number, (arrival, values) in enumerate(cases, 5):
            self.buy("mug", arrival=arrival)
            expected = dict(zip(keys, values.split(), strict=False))
            self.assertEqual(self.source(number), expected)

    def test_ids_are_unique_and_stay(self):
        before = self.entries(4)
        self.write(4, meta_data=[{"key": "erp", "value": 1}])

        after = self.entries(4)
        self.assertEqual([each for each in after if each["key"] != "erp"], before)
        self.assertEqual(len({each["id"] for each in after}), len(before) + 1)

    def test_writing_the_entries_back_stores_no_copy(self):
        self.write(4, meta_data=[*self.entries(4), {"key": "erp", "value": 1}])

        self.assertEqual(self.stored(4)["meta"], {"erp": "1"})

    def test_apps_own_entry_wins(self):
        self.write(4, meta_data=[{"key": f"{PREFIX}utm_source", "value": "fair"}])

        keys = [each["key"] for each in self.entries(4)]
        self.assertEqual(len(keys), len(set(keys)))
        self.assertEqual(self.source(4)["utm_source"], "fair")

    def test_app_can_return_to_the_shops_value(self):
        for value in ("fair", "news"):
            self.write(4, meta_data=[{"key": f"{PREFIX}utm_source", "value": value}])

        self.assertEqual(self.source(4)["utm_source"], "news")
        self.assertNotIn("news", str(self.stored(4).get("meta")))
