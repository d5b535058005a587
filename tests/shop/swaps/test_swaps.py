"""A swap changes an order's goods, and nothing about its money."""

import pytest

from cartnet.base.limits import ORDER_CHANGES_MAX, ORDER_SWAPS_MAX
from tests.shop.refusals import code_of, error_of, reason_of
from tests.shop.staff_orders.entries import token
from tests.shop.swaps.shop import kinds, quantities, units

pytestmark = pytest.mark.standard

CHANGED = ("lines", "state", "changes", "documents", "at_checkout", "shipping_holds")


def unchanged_part(order):
    return {name: value for name, value in order.items() if name not in CHANGED}


def slots(order):
    return {line["item"]: line["slot"] for line in order["lines"]}


def test_only_the_goods_change(shop):
    shop.staff("put_discount", code="TEN", percent="10")
    order = shop.paid({"M": 1, "book": 1}, discount_code="TEN")

    swapped = shop.swap(order, note="As you asked")

    assert unchanged_part(swapped) == unchanged_part(order)
    assert swapped["state"] == order["state"] | {"to_ship": {"L": 1, "book": 1}}
    shirt, book = order["lines"]
    assert swapped["lines"] == [
        shirt | {"item": "L", "name": "Shirt L", "slot": 500},
        book | {"slot": 1},
    ]
    assert shop.sold() == {"L": 1}


def test_the_customer_sees_what_was_swapped(shop):
    order = shop.swap(shop.paid(), note="As you asked")

    change = shop.ask("get_order", shop.ada, order=order["id"])["changes"][-1]

    assert (change["what"], change["by"]) == ("swapped", "staff")
    assert change["note"] == "As you asked"
    assert change["swaps"] == [units(name="Shirt M", to_name="Shirt L")]


def test_staff_do_not_get_the_private_link(shop):
    assert "access_key" not in shop.swap(shop.paid())


def test_one_item_goes_to_two_others(shop):
    order = shop.swap(shop.paid({"M": 3}), units(), units(to="XL"))

    assert quantities(order) == shop.sold() == {"M": 1, "L": 1, "XL": 1}


def test_units_join_the_line_of_their_new_item(shop):
    order = shop.swap(shop.paid({"M": 1, "L": 2}))

    assert quantities(order) == shop.sold() == {"L": 3}


def test_all_swaps_of_a_call_succeed_or_none(shop):
    shop.staff("change_item", item="XL", stock=0)
    order = shop.paid({"M": 2})

    args = {"order": order["id"], "swaps": [units(), units(to="XL")], "key": "k"}
    error = error_of(shop, "swap_items", shop.operator, **args)

    assert error.code == "out_of_stock"
    assert error.details == {"shortages": [{"item": "XL", "wanted": 1, "stock": 0}]}
    assert shop.get(order)["lines"] == order["lines"]
    assert (shop.stock("M"), shop.stock("L")) == (18, 20)


def test_a_packed_order_has_to_be_packed_again(shop):
    order = shop.staff("mark_order", order=shop.paid()["id"], delivery="packed")

    assert shop.swap(order)["delivery"] == "open"


def test_an_unpaid_order_keeps_its_deadline(shop):
    order = shop.buy(units={"M": 1})

    assert shop.swap(order)["pay_by"] == order["pay_by"]


def test_no_slot_is_used_twice(shop):
    order = shop.paid({"S": 1, "M": 2})

    assert slots(shop.swap(order)) == {"S": 0, "M": 1, "L": 500}
    assert slots(shop.swap(order, units("L", to="S"))) == {"S": 0, "M": 1}
    assert slots(shop.swap(order, units("S", 2, "L"))) == {"L": 501, "M": 1}


def test_at_checkout_describes_the_lines_before_the_first_swap(shop):
    order = shop.paid({"S": 1, "M": 2})
    shop.swap(order)

    last = shop.swap(order, units(to="XL"))

    assert last["at_checkout"] == {"lines": 2, "preorder": False, "tax_rates": ["19"]}


def test_the_feed_keeps_the_lines_of_earlier_events(shop):
    def read_feed():
        shop.run(2)
        events = shop.staff("list_order_events")["events"]
        return [(e["order"]["lines"], e["order"]["changes"]) for e in events]

    order = shop.paid({"M": 3, "book": 1})
    feeds = [read_feed()]
    for swap in units(), units(quantity=2, to="XL"), units("L", to="XL"):
        shop.swap(order, swap)
        feeds.append(read_feed())

    assert [len(feed) for feed in feeds] == [2, 3, 4, 5]
    assert all(feed == feeds[-1][: len(feed)] for feed in feeds)


def test_a_repeated_payment_returns_the_lines_that_were_paid_for(shop):
    order = shop.paid()
    shop.swap(order)

    assert shop.pay(order)["lines"] == order["lines"]


def test_the_new_item_finds_the_order_and_the_old_one_does_not(shop):
    def find(text):
        found = shop.staff("find_orders", text=text, exact=True)["orders"]
        return [each["id"] for each in found]

    def index():
        shop.run(2)
        shop.wait(shop.shards["s1"].call("index_orders", {}, resend=True))

    order = shop.paid()
    index()
    shop.swap(order)
    index()

    assert (find("L"), find("bank"), find("M")) == ([order["id"]], [order["id"]], [])


# --- Refusals ------------------------------------------------------------------------


def ship_and_reopen(shop, order):
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    shop.staff("mark_order", order=order["id"], delivery="open")


def hold_as_app(shop, order):
    shop.ask("hold_order", token(shop, "printer", "orders"), order=order["id"])


def erase(shop, order):
    shop.skip(91 * 86_400)
    shop.delete_ada()


OBSTACLES = {
    "cancelled": lambda shop, order: shop.staff("cancel_order", order=order["id"]),
    "shipped": ship_and_reopen,
    "held": hold_as_app,
    "has_refunds": lambda shop, order: shop.refund(order, amount=100),
    "erased": erase,
    "price_differs": lambda shop, _: shop.put("L", price=2199),
    "tax_differs": lambda shop, _: shop.put("L", tax_class="reduced"),
    "shipping_differs": lambda shop, _: shop.put("L", requires_shipping=False),
}


@pytest.mark.parametrize("reason", OBSTACLES)
def test_obstacle(shop, reason):
    order = shop.paid()
    OBSTACLES[reason](shop, order)
    sold = shop.sold()

    assert reason_of(shop.swap, order) == reason

    assert (quantities(shop.get(order)), shop.sold()) == ({"M": 1}, sold)
    assert "swapped" not in kinds(shop.get(order))


def test_the_callers_own_hold_is_no_obstacle_and_stays(shop):
    order = shop.staff("hold_order", order=shop.paid()["id"])

    assert shop.swap(order)["held_by"] == ["operator"]


def test_the_order_must_have_the_item(shop):
    assert code_of(shop.swap, shop.paid(), units("S")) == "not_found"


@pytest.mark.parametrize(
    "swaps", [[units(quantity=3)], [units(quantity=2), units(to="XL")]]
)
def test_the_order_must_have_enough_units(shop, swaps):
    assert reason_of(shop.swap, shop.paid({"M": 2}), *swaps) == "too_many_units"


def test_no_item_is_both_old_and_new(shop):
    order = shop.paid({"M": 1, "L": 1})

    assert code_of(shop.swap, order, units(), units("L", to="XL")) == "bad_request"


def test_an_unknown_order_is_not_found(shop):
    assert code_of(shop.swap, {"id": shop.paid()["id"] + "0"}) == "not_found"


def test_lines_with_different_prices_do_not_merge(shop):
    shop.put("L", price=2199)
    order = shop.paid({"M": 1, "L": 1})

    assert reason_of(shop.swap, order, any_price=True) == "line_exists"


def test_another_price_needs_the_right_payments(shop):
    order, packer = shop.paid(), token(shop, "packer", "orders")

    assert code_of(shop.swap, order, any_price=True, session=packer) == "forbidden"


def test_another_price_changes_no_amount(shop):
    shop.put("L", price=2199)
    order = shop.paid()

    swapped = shop.swap(order, any_price=True)

    assert (swapped["lines"][0]["price"], swapped["total"]) == (1999, order["total"])


def test_customers_cannot_swap(shop):
    assert code_of(shop.swap, shop.paid(), session=shop.ada) == "forbidden"


def test_a_swap_needs_a_key(shop):
    args = {"order": shop.paid()["id"], "swaps": [units()]}

    assert code_of(shop.staff, "swap_items", **args) == "bad_request"


def test_only_successful_swaps_count_towards_the_limit(shop):
    order = shop.paid({"M": 10})
    assert code_of(shop.swap, order, units(to="unknown")) == "out_of_stock"
    for _ in range(ORDER_SWAPS_MAX):
        shop.swap(order)

    assert code_of(shop.swap, order) == "too_large"


def test_an_order_at_its_limit_of_changes_is_not_swapped(shop):
    order = shop.paid()
    for _ in range(ORDER_CHANGES_MAX - len(order["changes"])):
        shop.staff("mark_order", order=order["id"], delivery="packed", note="Again")

    assert code_of(shop.swap, order) == "too_large"
    assert shop.sold() == {"M": 1}
