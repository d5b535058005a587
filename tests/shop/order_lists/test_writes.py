"""The calls for programs that repeat their writes, and know orders by number."""

import pytest
from msgspec.structs import replace

from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.refunds.commands import UpdateDispute, UpdateShippingHold
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import refusal

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def test_parcels_are_added_once_and_the_order_ships_once(shop):
    own = shop.pay(shop.buy())["id"]
    for tracking, complete in 2 * [("A", False), ("B", True), ("C", True)]:
        order = shop.staff(
            "ship_order", order=own, tracking=tracking, complete=complete
        )

    kinds = [each["what"] for each in order["changes"]]
    assert kinds == ["paid", "tracked", "shipped", "tracked"]
    assert order["tracking_numbers"] == ["A", "B", "C"]


def test_number_that_staff_typed_differently_is_not_another_parcel(shop):
    own = shop.pay(shop.buy())["id"]
    marked = shop.staff("mark_order", order=own, delivery="shipped", tracking="1z 99")
    order = shop.staff("ship_order", order=own, tracking="1Z99")
    assert order["changes"] == marked["changes"]


def test_repeat_does_not_bring_back_a_corrected_number(shop):
    own = shop.pay(shop.buy())["id"]
    shop.staff("ship_order", order=own, tracking="A")
    shop.staff("mark_order", order=own, delivery="shipped", tracking="B")
    assert refusal(shop.staff, "ship_order", order=own, tracking="A")[0] == "conflict"


def test_orders_that_must_not_leave_are_refused(shop):
    orders = [shop.pay(shop.buy()) for _ in range(3)]
    ids, log = [each["id"] for each in orders], shop.groups["s1"].members["s1r0"]
    shop.refund(orders[0], amount=orders[0]["total"])
    shop.staff("cancel_order", order=ids[1])
    shop.staff("mark_order", order=ids[2], delivery="returned")
    for command in UpdateDispute("", "du", 1, "open"), UpdateShippingHold("", True):
        order = shop.buy()
        pay = ConfirmPayment(
            None, None, order["id"], order["total"], "p", "s", "stripe"
        )
        shop.wait(log.propose(pay))
        shop.wait(log.propose(replace(command, order=order["id"])))
        ids.append(order["id"])

    for own in [*ids, shop.buy()["id"]]:
        assert refusal(shop.staff, "ship_order", order=own)[0] == "conflict"


def test_programs_leave_room_to_note_and_ship(shop):
    own = shop.pay(shop.buy())["id"]

    def flood(call, field, **args):
        for count in range(100):
            shop.staff(call, order=own, **{field: str(count)}, **args)

    assert refusal(flood, "ship_order", "tracking", complete=False)[0] == "too_large"
    assert refusal(flood, "annotate_order", "internal_note")[0] == "too_large"
    shop.staff("note_order", order=own, internal_note="Odd")
    assert shop.staff("ship_order", order=own)["delivery"] == "shipped"


def test_metadata_is_bounded_private_and_erased(shop):
    own = shop.pay(shop.buy())["id"]

    def write(*meta):
        return shop.staff("annotate_order", order=own, meta=meta)

    assert write(("a", "1"), ("b", '"Ada"')) == write(("a", "1"))
    assert write(("a", "null"))["meta"] == {"b": '"Ada"'}
    assert refusal(write, ("a", "{"))[0] == "bad_request"
    large = [(str(key), f'"{"x" * 490}"') for key in range(9)]
    assert refusal(write, *large)[0] == "too_large"
    assert "meta" not in shop.ask("get_order", shop.ada, order=own)
    shop.staff("ship_order", order=own)
    shop.ask("delete_account", shop.ada, password="correct horse")
    assert "meta" not in shop.staff("get_order", order=own)
    assert refusal(write, ("b", '"Ada"'))[0] == "conflict"


def test_orders_are_found_by_number_and_shipping_method(shop):
    shop.buy()
    shop.buy(shop.bob, shipping_method="pickup")
    shop.buy()

    def found(**filters):
        return {o["number"] for o in shop.staff("find_orders", **filters)["orders"]}

    assert found(numbers=[1, 2, 10115]) == {1, 2}
    assert found(shipping_method="pickup") == {2}
    assert found(shipping_method="Pickup") == found(shipping_method="pick") == set()
