"""Mails state the delivery time that their order was promised."""

import re

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.shop.order_table.kinds import KINDS
from tests.shop.order_table.shop import BUYER, DELIVERY, PARCEL, TableShop

pytestmark = pytest.mark.standard

USUAL = "Delivery in 2\N{EN DASH}4 working days"
EXTENDED = "Delivery in 12\N{EN DASH}14 working days"
AFTER_PAYING = " after you send the payment"


@pytest.fixture
def shop(request):
    with FakeStripe() as stripe:
        shop = TableShop(stripe, getattr(request, "param", "transfer"))
        yield shop
        shop.stop()


def times(shop, order):
    """Return the line about working days in each of an order's mails, or None."""
    found = [re.search(".*working day.*", mail.text) for mail in shop.messages(order)]
    return [each and each[0] for each in found]


def swap(shop, order, item, to, quantity=2):
    units = {"item": item, "quantity": quantity, "to": to}
    return shop.staff("swap_items", order=order, swaps=[units], any_shipping=True)


def test_an_unpaid_transfer_counts_from_the_payment(shop):
    assert times(shop, shop.check_out("mug")) == [USUAL + AFTER_PAYING]


def test_the_confirmation_states_the_time_and_the_shipment_does_not(shop):
    order = shop.check_out("mug")
    shop.make_shipped(order)

    assert times(shop, order) == [USUAL, None]


@pytest.mark.parametrize("shop", ["on delivery", "card"], indirect=True)
def test_goods_made_to_order_add_their_days(shop):
    order = shop.check_out("sofa")
    shop.make_payable(order)

    assert times(shop, order) == [EXTENDED]


def test_a_preorder_counts_from_its_date(shop):
    (time,) = times(shop, shop.check_out("vase"))

    assert re.fullmatch(f"{USUAL} from .*Mar.* 2099", time)


def test_the_time_does_not_count_from_a_date_that_has_passed(shop):
    shop.staff("change_item", item="vase", preorder_date="2001-03-01")

    assert times(shop, shop.check_out("vase")) == [None]


def test_changing_times_leaves_earlier_orders_alone(shop):
    earlier = shop.check_out("mug")
    shop.change(shipping_methods=[PARCEL | DELIVERY | {"min_days": 7, "max_days": 7}])
    shop.staff("change_item", item="mug", lead_days=2)
    later = shop.check_out("mug")
    for order in earlier, later:
        shop.pay(order)
    shop.staff("resend_confirmation", order=earlier)

    assert times(shop, earlier) == [USUAL, USUAL]
    assert times(shop, later) == ["Delivery in 9 working days"]


def test_a_method_without_days_promises_none(shop):
    shop.change(
        shipping_methods=[{"id": "van", "name": "Van", "price": 1, "countries": ["*"]}]
    )

    order = swap(shop, shop.check_out("mug"), "mug", "sofa")["id"]

    assert times(shop, order) == [None, None]


def test_a_confirmation_that_follows_the_shipment_states_no_time(shop):
    order = shop.check_out("mug")
    shop.make_shipped(order)

    shop.staff("resend_confirmation", order=order)

    assert times(shop, order) == [USUAL, None, None]


def test_a_pickup_states_its_time_until_it_is_ready(shop):
    pickup = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
    shop.change(shipping_methods=[pickup | {"min_days": 1, "max_days": 1}])
    order = shop.check_out("mug")
    shop.pay(order)
    shop.staff("mark_order", order=order, delivery="packed")
    shop.staff("resend_confirmation", order=order)

    assert times(shop, order) == ["Ready to collect in 1 working day", None, None]


@pytest.mark.parametrize("shop", ["on delivery"], indirect=True)
class TestSwaps:
    def test_a_longer_lead_time_extends_the_time_from_then_on(self, shop):
        order = KINDS["swapped for bulky goods"](shop)

        assert times(shop, order) == [USUAL, EXTENDED]

    def test_the_lead_time_ends_with_the_last_unit_that_needs_it(self, shop):
        order = shop.check_out("sofa")

        swap(shop, order, "sofa", "mug", 1)
        swap(shop, order, "sofa", "mug", 1)

        assert times(shop, order) == [EXTENDED, EXTENDED, USUAL]

    def test_the_lead_time_counts_once(self, shop):
        order = shop.check_out("mug")

        swap(shop, order, "mug", "sofa", 1)
        swap(shop, order, "mug", "sofa", 1)

        assert times(shop, order) == [USUAL, EXTENDED, EXTENDED]

    def test_an_item_that_stays_keeps_its_promised_time(self, shop):
        order = shop.check_out("mug")
        shop.staff("change_item", item="mug", lead_days=30)

        swap(shop, order, "mug", "bowl", 1)

        assert times(shop, order) == [USUAL, USUAL]

    def test_an_item_that_stays_counts_even_if_it_is_no_longer_sold(self, shop):
        order = shop.check_out("sofa")
        shop.staff("remove_item", item="sofa")

        swap(shop, order, "sofa", "mug", 1)

        assert times(shop, order) == [EXTENDED, EXTENDED]

    def test_a_new_preorder_counts_from_its_date(self, shop):
        order = shop.check_out("mug")

        swap(shop, order, "mug", "vase")

        assert re.fullmatch(f"{USUAL} from .*Mar.* 2099", times(shop, order)[-1])


def test_an_addition_does_not_promise_an_earlier_day_than_its_original(shop):
    original = shop.check_out("sofa")
    link = {"copied_from": original, "ships_with": original, "notify": True}

    addition = shop.enter({"lines": [{"item": "mug", "quantity": 1}]} | BUYER | link)

    (mail,) = shop.messages(addition)
    assert USUAL in mail.text
    assert "the later of the two times applies" in " ".join(mail.text.split())
    assert times(shop, original) == [EXTENDED + AFTER_PAYING]
