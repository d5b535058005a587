"""An item's own sale, from the API call to the product feed."""

from datetime import UTC, datetime

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.web.feeds import routes
from tests.shop.memory import EPOCH
from tests.web.feeds.reader import parse
from tests.web.woocommerce.app_fixture import AppTestCase

pytestmark = pytest.mark.standard


class ItemSaleTests(AppTestCase):
    config = ShopConfig(name="Lumen", currency="EUR", url="https://shop.example")

    def setUp(self):
        super().setUp()
        self.patch(routes, "FEED_SECONDS", 0)
        now = EPOCH + int(self.console.clock.seconds())
        self.sale = {"price": 7317, "starts_at": now + 10, "ends_at": now + 130}
        self.put("tent", price=20000, scheduled_sale=self.sale)

    def get(self, path):
        wire = self.console.connect()
        wire.send("GET", path)
        self.console.clock.advance(0)
        return wire.open_response().read()

    def entry(self):
        return parse(self.get("/feeds/google.xml"))["tent"]

    def notice(self, days):
        version = self.call("get_settings")["version"]
        self.call("change_settings", expected_version=version, sale_notice_days=days)

    def test_running_sale_has_its_end(self):
        self.call(
            "change_item", item="tent", scheduled_sale=self.sale | {"starts_at": 0}
        )
        entry = self.entry()
        assert (entry["g:price"], entry["g:sale_price"]) == ("200.00 EUR", "73.17 EUR")
        end = datetime.fromtimestamp(self.sale["ends_at"], UTC)
        assert entry["g:sale_price_effective_date"].endswith(f"/{end:%Y-%m-%dT%H:%MZ}")

    def test_the_cache_ends_with_a_drop_and_with_a_sale(self):
        self.patch(routes, "FEED_SECONDS", 300)
        begun = self.sale | {"starts_at": 0}
        drop = self.sale["starts_at"]
        self.call("change_item", item="tent", scheduled_sale=begun, available_from=drop)
        assert self.entry()["g:availability"] == "out_of_stock"

        self.console.clock.advance(10)
        self.call("change_item", item="tent", available_from=0)
        assert self.entry()["g:availability"] == "in_stock"

        self.console.clock.advance(120)
        self.call("change_item", item="tent", scheduled_sale={})
        assert "g:sale_price" not in self.entry()

    def test_only_staff_see_it_before_its_notice(self):
        self.notice(0)
        for path in (
            "/api/v1/items/tent",
            "/api/v1/inventory",
            "/api/v1/lookup?ids=tent",
        ):
            assert b"20000" in (text := self.get(path))
            assert b"7317" not in text
        assert "g:sale_price" not in self.entry()
        assert (
            self.call("get_item", item="tent", all=True)["scheduled_sale"] == self.sale
        )
        listed = self.call("list_items")
        assert listed["has_scheduled_sales"]
        assert listed["items"][-1]["scheduled_sale"] == self.sale
        self.notice(1)
        assert self.entry()["g:sale_price"] == "73.17 EUR"

    def test_invalid_sales_are_refused(self):
        for sale in (
            {"ends_at": 5},
            {"price": 5, "starts_at": 9, "ends_at": 9},
            {"price": 5, "ends_at": 2**50},
        ):
            body = {"scheduled_sale": sale}
            assert self.staff("PATCH", "/inventory/tent", body).status == 400
