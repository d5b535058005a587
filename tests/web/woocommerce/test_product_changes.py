"""An app's change of a product takes effect, is refused, or is listed as ignored."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.web.woocommerce import product_variations
from cartnet.web.woocommerce.wire import AppRequest
from tests.web.woocommerce.product_fixture import ProductTestCase

pytestmark = pytest.mark.full

UPLOADED = "0" * 32 + ".png"
A, B, C = (f"https://pictures.example/{name}.jpg" for name in "abc")


def images(*urls):
    return [{"src": url} for url in urls]


class StockTests(ProductTestCase):
    def test_unmanaged_and_out_of_stock_means_tracked_with_none_left(self):
        sold_out = {"manage_stock": False, "stock_status": "outofstock"}
        self.add("gone", 1, stock=0)
        self.add("endless", 1, track_stock=False)
        self.wc(
            "POST",
            "products",
            {"sku": "new", "name": "N", "regular_price": 1} | sold_out,
        )
        for sku in ("gone", "endless", "Mug", "SH-S", "new"):
            for more in ({}, {"stock_quantity": 0}):
                body = self.write(sku, **sold_out, **more).json
                assert (body["manage_stock"], body["stock_quantity"]) == (True, 0), sku
        body = self.write("gone", manage_stock=False, stock_status="instock").json
        assert (body["manage_stock"], body["stock_status"]) == (False, "instock")
        assert self.ignored() == ""

    def test_stock_fields_without_effect_are_listed(self):
        self.add("gone", 1, stock=0)
        self.add("endless", 1, track_stock=False)
        restocked = self.find("gone") | {"stock_quantity": 2}
        assert self.write("gone", **restocked).json["stock_status"] == "instock"
        self.write("gone", stock_quantity=0)
        assert self.ignored() == ""
        for sku, name, value in [
            ("gone", "stock_status", "instock"),
            ("endless", "stock_quantity", 3),
            ("Mug", "inventory_delta", -1),
        ]:
            before = self.stored(sku)
            assert self.write(sku, **{name: value}).status == 200
            assert self.stored(sku) == before
            assert name in self.ignored()


class OldCopyTests(ProductTestCase):
    def edit(self, **fields):
        self.console.clock.advance(2)
        self.call("change_item", item="Mug", **fields)
        return self.find("Mug")

    def test_an_old_copy_does_not_restore_its_price(self):
        copies = [self.find("Mug"), *(self.edit(price=p) for p in (1200, 900, 800))]
        self.edit(price=1500)
        for copy in copies:
            assert self.write("Mug", **copy | {"name": "Cup"}).status == 409
        assert self.write("Mug", **copies[0] | {"sale_price": "7"}).status == 409
        assert self.write("Mug", **copies[0] | {"regular_price": 10}).status == 409
        assert (
            self.write("Mug", **copies[0] | {"date_modified_gmt": None}).status == 409
        )
        assert (self.stored("Mug")["price"], self.stored("Mug")["name"]) == (
            1500,
            "Mug",
        )

    def test_an_old_copy_does_not_end_or_revive_a_reduction(self):
        plain, reduced = self.find("Mug"), self.edit(price=800, compare_at_price=1000)
        assert self.write("Mug", **plain).status == 409
        self.edit(price=1000, compare_at_price=0)
        assert self.write("Mug", **reduced).status == 409

    def test_a_dated_sale_hides_no_earlier_price(self):
        self.staff("PUT", "/sales/s", {"percent": "20"})
        copy = self.find("Mug")
        self.edit(price=1200)
        assert self.write("Mug", **copy).status == 409

    def test_a_price_that_the_app_chose_is_accepted(self):
        old = self.find("Mug")
        newer = self.edit(price=1200)
        self.edit(stock=9)
        unset = {"date_modified_gmt": "0001-01-01T00:00:00"}
        for copy, price in [(newer, 10), (old, 13), (old, 13), (unset, 10), ({}, 12)]:
            self.console.clock.advance(2)
            body = self.write("Mug", **copy | {"regular_price": str(price)}).json
            assert body["price"] == f"{price}.00"


class VariationTests(ProductTestCase):
    def setUp(self):
        super().setUp()
        self.add("SH-L", 2100, group="Shirt", options={"Size": "L"})
        self.path = f"products/{self.find('SH-S')['parent_id']}"

    def shown_after(self, *statuses):
        for status in statuses:
            assert self.wc("PUT", self.path, {"status": status}).status == 200
        return "".join(s for s in "SML" if not self.stored(f"SH-{s}").get("hidden"))

    def test_publishing_shows_only_what_the_draft_hid(self):
        self.call("change_item", item="SH-M", hidden=True)
        assert self.shown_after("draft", "pending", "private") == ""
        self.write("SH-S", **self.find("SH-S"))
        assert self.shown_after("publish") == self.shown_after("publish") == "SL"
        self.call("change_item", item="SH-M", hidden=False)
        self.call("change_item", item="SH-L", hidden=True)
        assert self.shown_after("draft", "publish") == "SM"
        assert self.ignored() == ""

    def test_a_variation_can_be_withdrawn_during_a_draft(self):
        self.shown_after("draft")
        self.write("SH-S", status="private")
        assert self.shown_after("publish") == "ML"

    def test_a_product_that_staff_hid_is_published_whole(self):
        for size in "SML":
            self.call("change_item", item=f"SH-{size}", hidden=True)
        assert self.shown_after("draft", "publish") == "SML"

    def test_publishing_revives_nothing_if_the_app_hid_each_variation(self):
        for size in "SML":
            self.write(f"SH-{size}", status="private")
        assert self.shown_after("publish") == ""
        assert "publish" in self.ignored()

    def test_repeating_an_interrupted_change_of_status_finishes_it(self):
        self.call("change_item", item="SH-L", hidden=True)
        send, sent = AppRequest.send, []

        async def fail_second(request, call):
            sent.append(call)
            if len(sent) == 2:
                raise ApiError("timeout", "The leader has failed.")
            return await send(request, call)

        self.patch(product_variations, "ITEM_IDS_MAX", 1)
        self.patch(AppRequest, "send", fail_second)
        for status, shown in (("draft", ""), ("publish", "SM")):
            sent.clear()
            assert self.wc("PUT", self.path, {"status": status}).status == 503
            assert self.shown_after(status) == shown

    def test_a_products_pictures_follow_each_variations_own(self):
        self.wc("PUT", self.path, {"images": images(A)})
        self.wc("PUT", self.path, {"images": images(B)})
        assert self.stored("SH-L")["pictures"] == [B]
        for own in (A, C, ""):
            self.write("SH-S", image={"id": 0, "src": own})
        assert self.stored("SH-S")["pictures"] == [C, B]
        for _ in range(2):
            self.wc("PUT", self.path, {"images": images(A)})
            pictures = [self.stored(f"SH-{size}")["pictures"] for size in "SML"]
            assert pictures == [[C, A], [A], [A]]


class DetailTests(ProductTestCase):
    def setUp(self):
        super().setUp()
        rates = [{"country": "DE", "rate": "19"}]
        rates += [{"country": "DE", "rate": "7", "class": "reduced"}]
        saved = self.call("change_settings", expected_version=0, tax_rates=rates)
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))
        listed = self.wc("GET", "products/categories").json
        self.home, self.cups = ({"id": each["id"]} for each in listed)

    def test_tax_class(self):
        for name, stored in [
            ("reduced", "reduced"),
            ("standard", None),
            ("reduced-rate", "reduced"),
        ]:
            assert self.write("Mug", tax_class=name).status == 200
            assert self.stored("Mug").get("tax_class") == stored
        for name in ("zero-rate", ["reduced"]):
            assert self.write("Mug", tax_class=name).status == 400
        assert self.ignored() == ""
        self.add("own", 1, tax="5")
        self.write("own", tax_class="reduced")
        assert "own tax rate" in self.ignored()

    def test_only_the_app_that_set_a_tax_class_can_empty_it(self):
        new = {"sku": "T", "name": "T", "regular_price": 1, "tax_class": "reduced"}
        path = f"products/{self.wc('POST', 'products', new).json['id']}"
        self.call("change_item", item="T", price=5, tax_class="reduced")
        other = self.create_key("pim")
        for name in ("reduced", ""):
            assert self.wc("PUT", path, {"tax_class": name}, other).json["tax_class"]
        assert self.write("T", tax_class=None).json["tax_class"] == "reduced"
        assert self.write("T", tax_class="").status == 200
        assert "tax_class" not in self.stored("T")

    def test_tax_class_that_staff_have_set_again_stays(self):
        self.write("Mug", tax_class="reduced")
        for name in ("standard", "reduced"):
            self.call("change_items", items=[{"ids": ["Mug"], "tax_class": name}])
        assert self.write("Mug", tax_class="").json["tax_class"] == "reduced"

    def test_an_old_copy_does_not_empty_the_tax_class(self):
        copy = self.find("Mug")
        self.console.clock.advance(2)
        self.write("Mug", tax_class="reduced")
        assert self.write("Mug", **copy).status == 409

    def test_emptying_the_tax_class_of_a_variable_product(self):
        def write(name):
            self.wc("PUT", path, {"tax_class": name})
            return [self.find(sku)["tax_class"] for sku in ("SH-S", "SH-M")]

        path = f"products/{self.find('SH-S')['parent_id']}"
        write("reduced")
        assert write("") == ["", ""]
        for sku in ("SH-S", "SH-M"):
            self.write(sku, tax_class="reduced")
            assert "reduced" in write("")
            assert self.write(sku, tax_class="").json["tax_class"] == ""
        self.call("change_item", item="SH-S", tax_class="reduced")
        write("reduced")
        assert write("") == ["reduced", "reduced"]

    def test_categories(self):
        def write(*categories):
            assert self.write("Mug", categories=categories).status == 200
            stored = self.stored("Mug")
            return [stored["category"], *stored.get("extra_categories", ())]

        assert write(self.home, self.cups) == ["Home > Cups", "Home"]
        assert write(self.home) == ["Home"]
        # Cups is empty now, and no longer listed.
        assert write(self.cups, self.cups) == ["Home > Cups"]

    def test_pictures_are_linked_unless_the_shop_has_them(self):
        self.add("Mug", 1000, picture=UPLOADED)
        copy = "1" * 32 + ".jpg"
        self.call("use_picture_copy", url=B, picture=copy, items=["Mug"])
        written = self.find("Mug")["images"] + images(A, B, f"{A}?ä b")
        assert self.write("Mug", images=written).status == 200
        assert self.stored("Mug")["pictures"] == [UPLOADED, A, copy, f"{A}?%C3%A4%20b"]
        for wrong in ([{"id": 7}], [A], images("javascript:0"), images("a.png"), A):
            assert self.write("Mug", images=wrong).status == 400
        assert self.ignored() == ""
        self.write("Mug", images=[{"src": "http://pictures.example/a", "alt": "Mug"}])
        assert "http://" in self.ignored()
        assert "alt" in self.ignored()

    def test_an_old_copy_does_not_restore_them(self):
        self.write("Mug", tax_class="reduced", images=images(A))
        for name, edit in [
            ("tax_class", {"tax_class": "standard"}),
            ("categories", {"category": "Home"}),
            ("images", {"pictures": [UPLOADED]}),
        ]:
            copy = self.find("Mug")
            self.console.clock.advance(2)
            self.call("change_item", item="Mug", **edit)
            edited = self.stored("Mug")
            assert self.write("Mug", **copy | {"stock_quantity": 1}).status == 409
            assert self.stored("Mug") == edited
            assert (
                self.write("Mug", **self.find("Mug") | {name: copy[name]}).status == 200
            )
            assert self.find("Mug")[name] == copy[name]

    def test_an_old_copy_does_not_spread_one_variations_tax_class(self):
        self.write("SH-M", tax_class="reduced")
        path = f"products/{self.find('SH-S')['parent_id']}"
        copy = self.wc("GET", path).json
        self.console.clock.advance(2)
        self.call("change_item", item="SH-M", stock=0)
        assert self.wc("PUT", path, copy | {"name": "Top"}).status == 409
        assert "tax_class" not in self.stored("SH-S")

    def test_an_old_copy_may_link_to_a_picture_that_was_copied_since(self):
        copy = self.write("Mug", images=images(A)).json
        self.console.clock.advance(2)
        self.call("use_picture_copy", url=A, picture=UPLOADED, items=["Mug"])
        assert self.write("Mug", **copy | {"stock_quantity": 1}).status == 200
        assert self.stored("Mug")["picture"] == UPLOADED

    def test_new_and_variable_products_take_all_three(self):
        fields = {
            "tax_class": "reduced",
            "categories": [self.home],
            "images": images(A),
        }
        self.wc(
            "POST", "products", {"sku": "T", "name": "T", "regular_price": 1} | fields
        )
        self.wc("PUT", f"products/{self.find('SH-S')['parent_id']}", fields)
        for item in [self.stored(sku) for sku in ("T", "SH-S", "SH-M")]:
            assert (item["tax_class"], item["category"]) == ("reduced", "Home")
            assert item["picture"] == A
        assert self.ignored() == ""

    def test_empty_and_unsupported_fields_change_nothing_and_are_listed(self):
        self.call("change_item", item="Mug", tax_class="reduced", pictures=[A])
        before = self.stored("Mug")
        fields = {
            "tax_class": "",
            "categories": [],
            "images": [],
            "sku": "",
            "tags": [{"id": 1}],
            "featured": True,
            "dimensions": {"width": "2"},
            "sale_price": "11",
            "description": 5,
        }
        assert self.write("Mug", **fields).status == 200
        assert self.write("Mug", price="3").status == 200
        assert self.stored("Mug") == before
        listed = self.ignored()
        assert [name for name in (*fields, "price") if f" {name} " not in listed] == []

    def test_writing_back_an_unchanged_product_changes_and_lists_nothing(self):
        rich = {"tax_class": "gone", "tax": "5", "extra_categories": ["Z", "A > B"]}
        rich |= {"pictures": [UPLOADED, "http://old.example/a"], "weight_grams": 5}
        self.add("rich", 500, compare_at_price=900, **rich)
        self.add("SH-L", 1, group="Shirt", option="L", hidden=True, **rich)
        self.add("cap", 1, group="Cap", stock=0)
        self.add("endless", 1, track_stock=False, hidden=True)
        self.add("gone", 1, stock=0)
        products = self.wc("GET", "products?per_page=99").json
        products += [self.find(sku) for sku in ("SH-S", "SH-L", "cap")]
        before = self.staff("GET", "/inventory").json["revision"]
        self.console.clock.advance(2)
        for body in products:
            assert self.wc("PUT", f"products/{body['id']}", body).json == body
        assert self.staff("GET", "/inventory").json["revision"] == before
        assert self.ignored() == ""
