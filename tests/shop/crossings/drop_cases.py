"""A drop with choices, a sale and a pre-order date, on both engines."""

import pytest

from tests.shop.crossings.shop import BUYER, DAY, EMAIL, HOUR, bags
from tests.shop.orders.packing_cases import check_fields
from tests.shop.preorders.workshop import refusal


class Launches:
    """Subclasses provide the fixture ``shop``."""

    @pytest.fixture
    def order(self, shop):
        """The café's unpaid order of two bags, placed just after the opening."""
        shop.announce_launch()
        for grind in ("Fine", "Whole"):
            shop.ask("add_to_cart", shop.cafe, item="kenya", quantity=1, text=grind)
        too_early = refusal(shop.ask, "checkout", shop.cafe, **BUYER)
        assert too_early == ("conflict", "not_yet_available")
        shop.skip(HOUR)
        return shop.ask("checkout", shop.cafe, expected_total=2 * 1500 + 490, **BUYER)

    def test_order_keeps_its_price_and_choices_until_the_goods_ship(self, shop, order):
        [request] = shop.mails(order)
        for part in ("€34.90", "Grind: Fine", "expected on March 1, 2099"):
            assert part in request

        shop.skip(DAY)
        assert shop.ask("get_item", item="kenya")["price"] == 2000
        shop.pay(order)
        assert refusal(shop.ship, order) == ("conflict", "held")
        shop.receive("kenya")
        parcel = shop.ship(order)

        check_fields(parcel)
        assert parcel["lines"][0]["texts"] == bags("kenya", Fine=1, Whole=1)["texts"]
        assert (shop.books(order), shop.stocks()) == ([("invoice", 3490)], (8, 10))

    def test_exchanged_bag_is_refunded_at_its_sale_price(self, shop, order):
        shop.skip(DAY)
        shop.receive("kenya")
        shop.ship(shop.pay(order))
        free = shop.exchange(order, "kenya", bags("peru", Filter=1))
        assert shop.ship(free)["lines"][0]["choice_label"] == "Grind"
        assert shop.stocks() == (9, 9)

        returned = [{"item": "kenya", "quantity": 1}]
        shop.refund(order, lines=returned, exchange=free["id"], restock=True)

        assert shop.books(order) == [("invoice", 3490), ("credit_note", 1500)]
        assert (shop.get(free)["delivery"], shop.stocks()) == ("returned", (9, 10))

    def test_waiting_buyer_is_erased_only_after_the_shipment(self, shop, order):
        shop.pay(order)
        shop.skip(100 * DAY)
        assert shop.delete_cafe() == [order["id"]]
        shop.receive("kenya")
        shop.ship(order)

        assert shop.delete_cafe() == []

        seen = shop.ask("get_order", shop.pia, order=order["id"])
        assert not {"contact", "address", "texts"} & {*seen, *seen["lines"][0]}
        assert shop.tables_with("Quill", EMAIL) == {"documents"}
