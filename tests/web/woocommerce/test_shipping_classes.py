"""Apps see surcharges as shipping, and list, read and write shipping classes."""

import msgspec

from tests.web.woocommerce.orders_fixture import OrdersTestCase
from tests.web.woocommerce.product_fixture import ProductTestCase

FREIGHT = {
    "id": "freight",
    "name": "Freight",
    "price": 595,
    "countries": ["*"],
    "surcharges": [{"class": "Bulky", "amount": 1190, "per_unit": True}],
}


class OrderTests(OrdersTestCase):
    def test_shipping_includes_surcharges(self):
        version = self.call("get_settings")["version"]
        saved = self.call(
            "change_settings", expected_version=version, shipping_methods=[FREIGHT]
        )
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))
        self.put("sofa", shipping_class="Bulky")
        self.buy("sofa", "sofa")

        order = self.wc("GET", "orders/4").json

        (line,) = order["shipping_lines"]
        assert (order["shipping_total"], order["shipping_tax"]) == ("25.00", "4.75")
        assert (line["total"], line["total_tax"]) == ("25.00", "4.75")
        assert order["fee_lines"] == []


class ProductTests(ProductTestCase):
    def setUp(self):
        super().setUp()
        version = self.call("get_settings")["version"]
        saved = self.call(
            "change_settings", expected_version=version, shipping_methods=[FREIGHT]
        )
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))

    def classes(self, *skus):
        return [self.stored(sku).get("shipping_class") for sku in skus]

    def shirt(self, method="GET", **fields):
        path = f"products/{self.find('SH-S')['parent_id']}"
        return self.wc(method, path, fields or None).json

    def test_classes_of_items_and_of_methods_are_listed(self):
        self.call("change_item", item="Mug", shipping_class="Glass & China")
        bulky, glass = self.wc("GET", "products/shipping_classes").json
        assert (bulky["name"], bulky["slug"]) == ("Bulky", "bulky")
        mug = self.find("Mug")
        assert mug["shipping_class"] == glass["slug"] == "glass-china"
        path = f"products/shipping_classes/{mug['shipping_class_id']}"
        assert self.wc("GET", path).json == glass
        for query in ("slug=glass-china", "search=CHINA", f"exclude={bulky['id']}"):
            assert self.wc("GET", f"products/shipping_classes?{query}").json == [glass]
        assert self.wc("GET", "products/shipping_classes/1").status == 404

    def test_slug_selects_the_class_that_a_method_charges_for(self):
        self.call("change_item", item="Mug", shipping_class="bulky")
        sofa = {"sku": "sofa", "name": "Sofa", "regular_price": "500"}
        created = self.wc("POST", "products", sofa | {"shipping_class": "bulky"})
        assert created.json["shipping_class"] == "bulky"
        assert self.classes("sofa") == ["Bulky"]
        assert self.ignored() == ""

    def test_class_without_rules_is_stored_and_reported(self):
        self.call("change_item", item="SH-S", shipping_class="Glass & China")
        for slug, name in ("glass-china", "Glass & China"), ("light", "light"):
            assert self.write("Mug", shipping_class=slug).status == 200
            assert self.classes("Mug") == [name]
        assert "until a shipping method names it" in self.ignored()
        for wrong in (["bulky"], 7, " ", "x" * 500):
            assert self.write("Mug", shipping_class=wrong).status == 400

    def test_empty_value_keeps_the_class_of_staff(self):
        for sku in "Mug", "SH-S":
            self.call("change_item", item=sku, shipping_class="Bulky", lead_days=10)
            for fields in (
                self.find(sku) | {"stock_quantity": 9},
                {"shipping_class": "", "shipping_class_id": 0},
            ):
                assert self.write(sku, **fields).status == 200
                item = self.stored(sku)
                assert (item["shipping_class"], item["lead_days"]) == ("Bulky", 10)
            assert item["stock"] == 9
        assert "shipping_class" in self.ignored()

    def test_empty_value_clears_only_the_apps_own_class(self):
        path, empty = f"products/{self.find('Mug')['id']}", {"shipping_class": ""}
        self.write("Mug", shipping_class="bulky")
        self.wc("PUT", path, empty, key=self.create_key("other"))
        assert self.classes("Mug") == ["Bulky"]
        self.wc("PUT", path, empty)
        assert self.classes("Mug") == [None]

        self.write("Mug", shipping_class="bulky")
        for name in "Light", "Bulky":
            self.call("change_item", item="Mug", shipping_class=name)
        self.wc("PUT", path, empty)
        assert self.classes("Mug") == ["Bulky"]

    def test_variations_inherit_the_class_of_their_product(self):
        self.write("SH-M", shipping_class="bulky")
        assert self.shirt()["shipping_class"] == ""
        assert self.shirt("PUT", shipping_class="bulky")["shipping_class"] == "bulky"
        self.write("SH-S", shipping_class="")
        assert self.classes("SH-S", "SH-M") == ["Bulky", "Bulky"]
        self.shirt("PUT", shipping_class="")
        assert self.classes("SH-S", "SH-M") == [None, None]
