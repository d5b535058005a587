"""An engraved pre-order, as apps and the exported files show it."""

import pytest

from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard

DATE, TEXT = "2027-03-31", "=<b>Zoë</b> & 李"


class PreorderTests(OrdersTestCase):
    def setUp(self):
        super().setUp()
        self.put("ring", stock=10, preorder_date=DATE, text_field={"label": "Name"})
        shop, args = self.console.shop, {"item": "ring", "quantity": 2, "text": TEXT}
        sent = shop.send(shop.shard.leader, "add_to_cart", args, session=self._customer)
        self.successResultOf(sent)
        self.buy("ring")
        self.write(4, self.bank, set_paid=True)

    def test_apps_and_files_show_the_label_of_a_choice(self):
        self.put("bag", stock=10, text_field={"label": "A & B", "choices": ["Fine"]})
        shop, args = self.console.shop, {"item": "bag", "quantity": 2, "text": "Fine"}
        sent = shop.send(shop.shard.leader, "add_to_cart", args, session=self._customer)
        self.successResultOf(sent)
        self.buy("bag")

        (entry,) = self.wc("GET", "orders/5").json["line_items"][0]["meta_data"]

        self.assertEqual((entry["key"], entry["value"]), ("A & B 1 (2 of 3)", "Fine"))
        self.assertEqual(entry["display_key"], "A &amp; B 1 (2 of 3)")
        orders = self.staff("GET", "/orders.csv").body.decode()
        self.assertIn('(bag) [2 \u00d7 A & B: ""Fine""]', orders)

    def test_apps_see_the_order_but_cannot_release_it(self):
        order = self.wc("GET", "orders/4").json
        (text,) = order["line_items"][0]["meta_data"]
        meta = {each["key"]: each["value"] for each in order["meta_data"]}

        self.assertIsNotNone(order["date_paid"])
        self.assertEqual(meta["preorder_date"], DATE)
        self.assertEqual((text["key"], text["value"]), ("Text 1 (2 of 3)", TEXT))
        self.assertNotIn("<", text["display_value"])
        holder = self.create_key("fraud", holds=True)
        self.assertEqual(self.write(4, holder, **order), "on-hold")
        self.assertEqual(self.write(4, status="processing"), "on-hold")
        self.assertEqual(self.write(4, status="completed"), 409)
        self.assertEqual(self.stored(4)["held_by"], ["preorder:ring"])
        self.assertIn("put on hold by the pre-order of ring", str(self.stored(4)))

    def test_apps_cannot_change_the_stock(self):
        (ring,) = self.wc("GET", "products?sku=ring").json
        for body, expected in (
            (ring, (7, "onbackorder")),
            ({"stock_quantity": 10, "stock_status": "instock"}, (7, "onbackorder")),
            ({"manage_stock": False}, (7, "onbackorder")),
            ({"stock_quantity": 0}, (7, "onbackorder")),
        ):
            now = self.wc("PUT", f"products/{ring['id']}", body).json
            self.assertEqual((now["stock_quantity"], now["stock_status"]), expected)
        self.assertIn("stock of a pre-order was ignored", self.ignored())

    def test_files(self):
        orders = self.staff("GET", "/orders.csv").body.decode()
        labels = self.staff("GET", "/shipments.csv?orders=2,4").body.decode()

        self.assertIn(f'(ring) [2 \u00d7 ""{TEXT}""]', orders)
        self.assertEqual((labels.count('\n"2"'), labels.count('\n"4"')), (1, 0))


class StatusTests(OrdersTestCase):
    def listed(self, path):
        return [each.get("sku", each["id"]) for each in self.wc("GET", path).json]

    def assert_status(self, number, status):
        self.assertEqual(self.wc("GET", f"orders/{number}").json["status"], status)
        for each in ("pending", "on-hold"):
            is_listed = number in self.listed(f"orders?status={each}")
            self.assertEqual(is_listed, each == status)

    def test_unpaid_preorder_has_the_status_of_any_unpaid_order(self):
        self.put("ring", stock=10, preorder_date=DATE)
        version = self.call("get_settings")["version"]
        methods = [{"id": "outside"}]
        self.call("change_settings", expected_version=version, payment_methods=methods)
        self.buy("ring")
        self.assert_status(4, "pending")
        self.assertEqual(self.write(4, status="pending"), "pending")
        self.assertEqual(self.stored(4)["changes"], [])

        holder = self.create_key("fraud", holds=True)
        self.write(4, holder, status="on-hold")
        self.assert_status(4, "on-hold")
        self.write(4, holder, status="pending")
        self.assert_status(4, "pending")

        self.write(4, self.bank, set_paid=True)
        self.assert_status(4, "on-hold")

    def test_filter_onbackorder_lists_the_products_with_that_status(self):
        self.put("ring", stock=10, preorder_date=DATE)
        self.put("gone", stock=0, preorder_date=DATE)
        for sku, group, price, more in (
            ("cap-s", "Cap", 100, {"preorder_date": DATE}),
            ("cap-l", "Cap", 200, {}),
            ("hat-s", "Hat", 100, {}),
            ("hat-l", "Hat", 200, {"preorder_date": DATE}),
            ("bag-s", "Bag", 100, {"stock": 0}),
            ("bag-m", "Bag", 100, {"hidden": True}),
            ("bag-l", "Bag", 200, {"preorder_date": DATE}),
            ("box-s", "Box", 100, {"preorder_date": DATE}),
            ("box-l", "Box", 200, {"stock": 0, "track_stock": False}),
        ):
            self.put(sku, price=price, group=group, option=sku, **{"stock": 5, **more})

        found = self.wc("GET", "products?stock_status=onbackorder").json

        products = self.wc("GET", "products?per_page=100").json
        awaited = [each for each in products if each["stock_status"] == "onbackorder"]
        self.assertEqual((found, len(found)), (awaited, 2))
        statuses = {each["name"]: each["stock_status"] for each in products}
        self.assertEqual(
            [statuses[name] for name in ("Cap", "Hat", "Box", "Bag")],
            ["instock", "instock", "instock", "onbackorder"],
        )
        (hat,) = [each["id"] for each in products if each["name"] == "Hat"]
        variations = f"products/{hat}/variations?stock_status=onbackorder"
        self.assertEqual(self.listed(variations), ["hat-l"])
        self.assertIn("ring", self.listed("products?stock_status=instock"))
