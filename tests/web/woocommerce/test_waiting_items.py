"""An item that waits for its opening, as apps and Google's feed show it."""

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.web.feeds import routes
from tests.web.feeds.reader import parse
from tests.web.woocommerce.app_fixture import AppTestCase

pytestmark = pytest.mark.standard

LATER = 4_000_000_000


class WaitingItemTests(AppTestCase):
    config = ShopConfig(name="Lumen", currency="EUR", url="https://shop.example")

    def setUp(self):
        super().setUp()
        self.put("vase", stock=3, available_from=LATER)

    def product(self, sku):
        [found] = self.wc("GET", f"products?sku={sku}").json
        return found

    def test_apps_see_its_real_stock_and_notice_the_opening(self):
        before = self.product("vase")
        self.assertEqual(
            [before[name] for name in ("purchasable", "status", "stock_quantity")],
            [False, "publish", 3],
        )
        self.console.clock.advance(10)

        self.call("change_item", item="vase", available_from=0)

        after = self.product("vase")
        self.assertTrue(after["purchasable"])
        self.assertGreater(after["date_modified_gmt"], before["date_modified_gmt"])

    def test_an_app_can_neither_open_nor_order_it(self):
        vase = self.product("vase")
        written = vase | {"purchasable": True, "stock_quantity": 4}
        order = {"line_items": [{"product_id": vase["id"], "quantity": 1}]}

        self.assertEqual(self.wc("PUT", f"products/{vase['id']}", written).status, 200)
        self.assertGreaterEqual(self.wc("POST", "orders", order).status, 400)

        stored = self.call("get_item", item="vase")
        self.assertEqual((stored["available_from"], stored["stock"]), (LATER, 4))

    def test_an_app_can_hide_it(self):
        self.wc("PUT", f"products/{self.product('vase')['id']}", {"status": "draft"})

        self.assertEqual(self.product("vase")["status"], "private")

    def test_a_product_waits_only_if_all_its_variants_do(self):
        self.put("S", group="Bowl", option="S", price=100, available_from=LATER)
        self.put("L", group="Bowl", option="L", price=200, available_from=LATER)
        path = f"products/{self.product('S')['parent_id']}"
        self.assertFalse(self.wc("GET", path).json["purchasable"])

        self.call("change_item", item="L", available_from=0)

        self.assertTrue(self.wc("GET", path).json["purchasable"])
        self.wc("PUT", path, {"status": "draft"})
        self.assertEqual([self.product(s)["status"] for s in "SL"], ["private"] * 2)

    def test_google_is_not_invited_to_preorder_it(self):
        self.patch(routes, "FEED_SECONDS", 0)
        self.call("change_item", item="vase", preorder_date="2040-01-01")
        wire = self.console.connect()
        wire.send("GET", "/feeds/google.xml")
        self.console.clock.advance(0)

        entry = parse(wire.open_response().read())["vase"]

        self.assertEqual(entry["g:availability"], "out_of_stock")
        self.assertNotIn("g:availability_date", entry)
