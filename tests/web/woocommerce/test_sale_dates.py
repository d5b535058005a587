"""Apps read and write the dates of a product's sale price."""

from datetime import UTC, datetime

import msgspec

from tests.web.woocommerce.product_fixture import ProductTestCase

DATES = {"date_on_sale_from": "2090-07-01", "date_on_sale_to": "2090-07-02"}
SALE = {
    "price": 333,
    "starts_at": int(datetime(2090, 6, 30, 15, tzinfo=UTC).timestamp()),
    "ends_at": int(datetime(2090, 7, 2, 15, tzinfo=UTC).timestamp()),
}


class SaleDateTests(ProductTestCase):
    def setUp(self):
        super().setUp()
        version = self.call("get_settings")["version"]
        saved = self.call(
            "change_settings", expected_version=version, timezone="Asia/Tokyo"
        )
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))

    def prices(self):
        item = self.stored("Mug")
        return item["price"], item.get("compare_at_price"), item.get("scheduled_sale")

    def test_future_sale_covers_whole_local_days(self):
        mug = self.write("Mug", sale_price="3.33", **DATES).json
        assert self.prices() == (1000, None, SALE)
        assert (mug["price"], mug["sale_price"]) == ("10.00", "3.33")
        assert not mug["on_sale"]
        assert mug["date_on_sale_from"] == "2090-07-01T00:00:00"
        assert mug["date_on_sale_to_gmt"] == "2090-07-02T14:59:59"

        self.write("Mug", **mug | {"regular_price": "12", "stock_quantity": 2})
        assert self.prices() == (1200, None, SALE)
        self.write("Mug", date_on_sale_to_gmt="2090-07-02T15:00:09")
        assert self.prices()[2] == SALE | {"ends_at": SALE["ends_at"] + 10}
        assert self.ignored() == ""

    def test_reduction_gets_and_loses_an_end(self):
        self.write("Mug", sale_price="3.33")
        mug = self.write("Mug", date_on_sale_to="2090-07-02").json
        assert (mug["price"], mug["on_sale"]) == ("3.33", True)
        assert self.prices() == (1000, None, {"price": 333, "ends_at": SALE["ends_at"]})
        self.write("Mug", date_on_sale_to="")
        assert self.prices() == (333, 1000, None)

    def test_past_end_or_empty_price_ends_the_sale(self):
        for fields in {"date_on_sale_to": "2001-01-01"}, {"sale_price": ""}:
            self.write("Mug", sale_price="3.33", date_on_sale_to="9999-12-31")
            assert self.write("Mug", **fields).json["price"] == "10.00"
            assert self.prices() == (1000, None, None)

    def test_undated_price_of_an_ended_sale_is_ignored(self):
        self.write("Mug", sale_price="3.33", date_on_sale_to="2090-07-02")
        self.call("change_item", item="Mug", scheduled_sale={})

        self.write("Mug", regular_price="10", sale_price="3.33", stock_quantity=2)

        assert self.prices() == (1000, None, None)
        assert self.stored("Mug")["stock"] == 2

    def test_new_product_can_have_a_sale(self):
        tea = {"sku": "tea", "name": "Tea", "regular_price": "5", "sale_price": "3.33"}
        assert self.wc("POST", "products", tea | DATES).status == 201
        assert self.stored("tea")["scheduled_sale"] == SALE

    def test_old_copy_cannot_restore_a_cancelled_sale(self):
        self.write("Mug", sale_price="3.33", **DATES)
        copy = self.find("Mug")
        self.console.clock.advance(5)
        self.call("change_item", item="Mug", scheduled_sale={})
        assert self.write("Mug", **copy).status == 409
        assert self.prices() == (1000, None, None)

    def test_invalid_dates_change_nothing(self):
        for fields in (
            DATES,
            {"sale_price": "3", **DATES, "date_on_sale_to": "2090-06-01"},
            {"sale_price": "3", "date_on_sale_from": ["2090-07-01"]},
        ):
            assert self.write("Mug", **fields).status == 400
        assert self.prices() == (1000, None, None)
