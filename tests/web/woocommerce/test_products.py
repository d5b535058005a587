"""Products, variations and categories, as an app reads and writes them."""

from datetime import datetime, timedelta
from functools import partial

import pytest
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.product_ids import job, queries
from cartnet.shop.product_ids.commands import IndexProducts
from cartnet.web.woocommerce import product_variations
from cartnet.web.woocommerce.wire import AppRequest
from tests.web.woocommerce.app_fixture import basic
from tests.web.woocommerce.product_fixture import ProductTestCase

pytestmark = pytest.mark.standard


class SlowIndexTests(ProductTestCase):
    def setUp(self):
        propose = Dispatcher.propose

        async def propose_slowly(dispatcher, command, deadline):
            if isinstance(command, IndexProducts):
                slow = deferLater(self.console.clock, 1)
                await dispatcher.wait_until(deadline, slow, timed_out)
            return await propose(dispatcher, command, deadline)

        timed_out = partial(ApiError, "timeout", "The write timed out.")
        self.patch(Dispatcher, "propose", propose_slowly)
        self.patch(job, "STEP_ITEMS", 1)
        super().setUp()

    def test_first_list_may_take_longer_than_any_one_call(self):
        app = self.console.connect(secure=True)
        app.send("GET", "/wp-json/wc/v3/products", Authorization=basic(self.key))
        self.console.clock.pump([1] * 20)
        response = app.read_response()
        assert (response.status, len(response.json)) == (200, 5)


class ProductTests(ProductTestCase):
    def test_first_list_is_complete_however_many_steps_and_responses_it_takes(self):
        self.patch(job, "STEP_ITEMS", 2)
        self.patch(queries, "ORDERS_PAGE_BYTES_MAX", 1)
        assert self.names("per_page=3") == ["Shirt", "Mug", "Item C"]
        assert self.names("per_page=3&page=2") == ["Item B", "Item A"]
        assert self.names("page=9") == []

    def test_a_group_is_a_variable_product(self):
        small = self.find("sh-s")
        path = f"products/{small['parent_id']}"
        shirt = self.wc("GET", path).json
        assert (shirt["type"], shirt["price"], shirt["sku"]) == (
            "variable",
            "19.00",
            "",
        )
        assert shirt["attributes"][0]["options"] == ["M", "S"]
        assert small["attributes"][0]["option"] == "S"
        listed = self.wc("GET", f"{path}/variations?order=asc").json
        assert [each["id"] for each in listed] == shirt["variations"]
        assert self.wc("GET", f"{path}/variations/{small['id']}").json == small
        assert self.wc("GET", f"{path}/variations/{self.find('A')['id']}").status == 404
        assert self.wc("PUT", path, {"regular_price": "1"}).status == 400
        self.wc("PUT", path, {"name": "Top", "status": "draft"})
        assert self.names("status=private") == ["Top"]

    def test_categories_and_filters(self):
        home, cups = self.wc("GET", "products/categories").json
        assert (cups["name"], cups["parent"], cups["count"]) == ("Cups", home["id"], 1)
        assert self.wc("GET", "products/categories?parent=0").json == [home]
        assert (
            self.names(f"category={home['id']}") == self.names("search=MU") == ["Mug"]
        )
        assert self.names("type=variable") == ["Shirt"]
        assert self.names("type=grouped") == self.names("search=%25") == []
        self.add("a,b", 1)
        assert self.names("sku=a,b") == ["a,b", "Item B", "Item A"]
        for query in ("on_sale=true", "status=trash", "include=-1", "search=%00"):
            assert self.wc("GET", f"products?{query}").status == 400

    def test_a_change_removes_no_product_from_a_window(self):
        start = datetime.fromisoformat(self.find("A")["date_modified_gmt"])
        end = (start + timedelta(seconds=40)).isoformat()
        before = self.names(f"modified_before={end}Z")
        self.console.clock.advance(50)
        bookmark = self.write("A", stock_quantity=1).json["date_modified_gmt"]
        self.add("new", 1)
        assert self.names(f"modified_before={end}Z") == before
        assert self.find(f"A&modified_before={end}Z")["date_modified_gmt"] == end
        later = (datetime.fromisoformat(bookmark) + timedelta(seconds=20)).isoformat()
        assert self.names(f"modified_after={later}Z") == ["new", "Item A"]

    def test_a_sale_shows_only_in_the_price_and_survives_writing_back(self):
        self.staff("PUT", "/sales/s", {"percent": "20"})
        mug, stored = self.find("Mug"), self.stored("Mug")
        prices = [mug[key] for key in ("price", "regular_price", "sale_price")]
        assert (prices, mug["on_sale"]) == (["8.00", "10.00", ""], True)
        assert mug["description"] == "<p>1 &lt; 2</p>\n"
        assert self.write("Mug", **mug).json == mug
        assert self.stored("Mug") == stored
        for fields, expected in [
            ({"sale_price": 8}, (800, 1000)),
            ({"regular_price": "12.5000"}, (800, 1250)),
            ({"sale_price": ""}, (1250, None)),
            ({"sale_price": "0.00"}, (1250, None)),
            ({"sale_price": "13"}, (1250, None)),
        ]:
            assert self.write("Mug", **fields).status == 200
            stored = self.stored("Mug")
            assert (stored["price"], stored.get("compare_at_price")) == expected

    def test_stock(self):
        for fields, expected in [
            ({"stock_quantity": "7.0000"}, 7),
            ({"stock_quantity": -3}, 0),
            ({"manage_stock": "false"}, None),
            ({"manage_stock": True, "stock_quantity": 2}, 2),
        ]:
            assert self.write("SH-S", **fields).json["stock_quantity"] == expected

    def test_entries_of_a_batch_fail_separately(self):
        number, before = self.find("Mug")["id"], self.stored("Mug")
        wrong = [
            *({"regular_price": v} for v in ("", "1,5", "NaN", "1e9", -1, [], 10**14)),
            *({name: ["x"]} for name in ("name", "status", "weight", "sku", "virtual")),
            {"sale_price": "1", "date_on_sale_to": "next Sunday"},
            {"stock_status": "outofstock"},
        ]
        tea = {"sku": "tea", "name": "Tea", "regular_price": "2.5", "weight": "0.25"}
        batch = {
            "create": [tea, tea, {"name": "x"}],
            "update": [{"id": number, **each} for each in wrong],
        }
        done = self.wc("POST", "products/batch", batch).json
        created, *failed = done["create"] + done["update"]
        assert created == self.find("tea")
        assert (created["price"], created["weight"]) == ("2.50", "0.25")
        assert {each["error"]["data"]["status"] for each in failed} == {400}
        assert self.stored("Mug") == before

    def test_a_removed_product_is_not_found(self):
        number = self.find("Mug")["id"]
        self.staff("DELETE", "/inventory/Mug")
        assert self.wc("PUT", f"products/{number}", {"name": "x"}).status == 404
        assert self.wc("GET", "products/categories").json == []

    def test_writing_back_an_old_copy_does_not_restock_sold_units(self):
        old = self.find("Mug") | {"name": "Cup"}
        self.console.clock.advance(2)
        self.call("change_item", item="Mug", stock=3)
        assert self.write("Mug", **old).status == 409
        assert self.stored("Mug")["stock"] == 3
        restocked = self.find("Mug") | {"stock_quantity": 8}
        for _ in range(2):
            self.console.clock.advance(2)
            assert self.write("Mug", **restocked).json["stock_quantity"] == 8
        unset = "0001-01-01T00:00:00"
        assert (
            self.write("Mug", stock_quantity=9, date_modified_gmt=unset).status == 200
        )

    def test_unchanged_lists_may_be_written_back_with_other_keys(self):
        _, cups = (c["id"] for c in self.wc("GET", "products/categories").json)
        assert self.write("Mug", categories=[{"id": cups, "name": None}]).status == 200
        size = {"name": "Size", "option": "S", "position": 0}
        assert self.write("SH-S", attributes=[size]).status == 200
        for wrong in ([{"id": 999}], [{"id": -1}], [cups], [{"x": 1}], "Cups"):
            assert self.write("Mug", categories=wrong).status == 400

    def test_repeating_an_interrupted_rename_reaches_every_variation(self):
        path, send, sent = (
            f"products/{self.find('SH-S')['parent_id']}",
            AppRequest.send,
            [],
        )

        async def fail_second(request, call):
            sent.append(call)
            if len(sent) == 2:
                raise ApiError("timeout", "The leader has failed.")
            return await send(request, call)

        self.patch(product_variations, "ITEM_IDS_MAX", 1)
        self.patch(AppRequest, "send", fail_second)
        assert self.wc("PUT", path, {"name": "Top"}).status == 503
        assert self.wc("PUT", path, {"name": "Top"}).status == 200
        assert {self.stored(sku).get("title") for sku in ("SH-S", "SH-M")} == {"Top"}
