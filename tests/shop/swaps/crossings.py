"""Tests, for both engines, of swaps together with the shop's other features."""

import pytest

from tests.shop.consent.asking_shop import AskingShop
from tests.shop.refusals import code_of
from tests.shop.swaps.shop import quantities, units

EMAIL = "ada@example.com"
PARCEL = {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]}
DAYS = {"min_days": 2, "max_days": 4}


class FurnitureShop(AskingShop):
    """Also sells a sofa at the mug's price. It is bulky, and takes ten days to make."""

    def __init__(self):
        super().__init__()
        surcharges = [{"class": "Bulky", "amount": 3000}]
        methods = [PARCEL | DAYS | {"surcharges": surcharges}]
        self.change_settings(shipping_methods=methods, statistics="all")
        sofa = {"name": "Sofa", "price": 1990, "stock": 9, "lead_days": 10}
        self.staff("put_item", item="sofa", shipping_class="Bulky", **sofa)

    def swap(self, order, item="mug", to="sofa", **args):
        args |= {"order": order["id"], "swaps": [units(item, 1, to)]}
        key = f"{item} for {to}"
        return self.staff("swap_items", key=key, any_shipping=True, **args)

    def get(self, order):
        return self.staff("get_order", order=order["id"])

    def review(self, order, item):
        link = {"order": order["id"], "access_key": order["access_key"]}
        return self.ask("submit_product_review", **link, item=item, rating=5)


@pytest.mark.usefixtures("true_wall_clock")
class Crossings:
    """A subclass provides the fixture ``shop``, which is a :class:`FurnitureShop`."""

    def test_a_bulky_item_adds_no_surcharge_to_the_new_invoice(self, shop):
        order = shop.pay(shop.place())

        first, _, second = shop.documents(shop.swap(order))

        assert second["total"] == first["total"] == 1990 + 490

    def test_a_surcharge_stays_when_its_item_leaves(self, shop):
        order = shop.buy(units={"sofa": 1})

        assert shop.swap(order, "sofa", "mug")["shipping"] == 490 + 3000

    def test_the_delivery_time_follows_the_items(self, shop):
        order = shop.buy(units={"mug": 1, "book": 1})

        orders = order, shop.swap(order), shop.swap(order, "sofa", "mug")

        assert [each["shipping_method"]["max_days"] for each in orders] == [4, 14, 4]

    def test_only_the_new_item_can_be_reviewed(self, shop):
        order = shop.place()
        shop.ship(shop.pay(shop.swap(order)))

        assert shop.review(order, "sofa")["status"] == "pending"
        assert code_of(shop.review, order, "mug") == "not_found"

    def test_the_request_for_a_review_names_the_new_item(self, shop):
        shop.ship(shop.swap(shop.pay(shop.place())))

        shop.asked_after(3)

        [mail] = shop.mails
        assert mail.blocks[1] == "Sofa"

    def test_the_order_counts_once_for_its_source(self, shop):
        order = shop.place(arrival={"query": "utm_source=news"})

        shop.swap(shop.pay(order))

        [source] = shop.staff("get_sources")["sources"]
        assert (source["name"], source["orders"]) == ("news", 1)

    def test_an_unpaid_order_expires_and_returns_the_new_item(self, shop):
        order = shop.swap(shop.place())

        shop.skip(15 * 86_400)

        assert (shop.get(order)["status"], shop.stock("sofa")) == ("cancelled", 9)

    def test_erasure_removes_the_note_from_the_order_and_the_feed(self, shop):
        order = shop.ship(shop.pay(shop.swap(shop.place(), note="As Ada wished")))

        shop.staff("erase_guest", email=EMAIL)

        shop.run(2)
        shown = str([shop.get(order), shop.staff("list_order_events")])
        assert "Ada" not in shown

    def test_erasure_keeps_the_record_of_the_goods(self, shop):
        order = shop.ship(shop.pay(shop.swap(shop.place())))

        shop.staff("erase_guest", email=EMAIL)

        erased = shop.get(order)
        assert quantities(erased) == {"sofa": 1}
        assert erased["changes"][0]["swaps"] == order["changes"][0]["swaps"]
