"""The units that should be on the shelf, and the orders that too few units fill."""

import pytest

from tests.shop.preorders.workshop import DATE, refusal

pytestmark = pytest.mark.standard

HOLDER = "preorder:vase"
ONE = [{"item": "vase", "quantity": 1}]


def expected(shop):
    listed = shop.staff("list_preorders", item="vase")
    return listed.get("expected"), listed.get("expected_on_hand")


def release(shop, on_hand):
    return shop.staff("release_preorders", item="vase", on_hand=on_hand)["released"]


def test_units_that_were_handed_over_are_not_expected_on_the_shelf(shop):
    shop.buy(shop.ann, vase=5), shop.buy(shop.bob, vase=7)
    sale = {"paid": {"by": "cash"}, "expected_total": 3000, "handed_over": True}
    stall = shop.staff("create_order", lines=[{"item": "vase", "quantity": 3}], **sale)
    assert (shop.stock("vase"), expected(shop)) == (35, (47, 47))
    shop.staff("refund_order", order=stall["id"], lines=ONE, restock=True)
    assert expected(shop) == (48, 48)


@pytest.mark.parametrize(
    ("call", "args", "on_hand"),
    [
        ("note_order", {"internal_note": "Still to pack"}, 50),
        ("hold_order", {}, 50),
        ("mark_order", {"delivery": "packed"}, 46),
        ("mark_order", {"delivery": "shipped"}, 46),
        ("cancel_order", {}, 50),
        ("cancel_order", {"restock": False}, 46),
        ("refund_order", {"lines": ONE, "restock": True}, 50),
        ("refund_order", {"lines": ONE, "restock": False}, 49),
        ("refund_order", {"lines": [{"item": "jug", "quantity": 1}]}, 50),
    ],
)
def test_released_order_counts_until_it_is_packed(shop, call, args, on_hand):
    shop.put("jug")
    order, _ = shop.buy(shop.ann, vase=4, jug=1), shop.buy(shop.bob, vase=2)
    shop.staff("release_order", order=order, holder=HOLDER)
    assert expected(shop) == (46, 50)
    shop.staff(call, order=order, **args)
    assert expected(shop)[1] == on_hand


def test_unpaid_orders_count_even_from_before_the_date(shop):
    shop.take_transfers()
    shop.change("vase", preorder_date="")
    shop.buy(shop.ann, vase=4)
    assert expected(shop) == (None, None)
    shop.change("vase", preorder_date=DATE)
    shop.buy(shop.bob, vase=2)
    assert expected(shop) == (46, 50)


def test_similar_ids_are_told_apart(shop):
    for item in "VASE", "vas_", "vase2":
        shop.put(item, preorder_date=DATE)
    shop.buy(shop.ann, vase=1, VASE=2, vas_=3, vase2=4)
    for item in "VASE", "vas_":
        shop.change(item, preorder_date="")
        shop.staff("release_preorders", item=item)
    listed = shop.staff("list_preorders")["items"]
    assert [(it["item"], it["units"]) for it in listed] == [("vase", 1), ("vase2", 4)]


def test_small_delivery_fills_the_oldest_paid_orders(shop):
    shop.take_transfers()
    buyers = [shop.ann, shop.bob] * 3
    units = [1, 2, 9, 2, 2, 1]
    orders = [shop.buy(b, vase=n) for b, n in zip(buyers, units, strict=True)]
    for order, count in zip(orders[1:], units[1:], strict=True):
        shop.staff("confirm_payment", order=order, amount=1000 * count, reference=order)

    assert (release(shop, 0), release(shop, 5), release(shop, 5)) == (0, 3, 0)

    waiting = [bool(shop.holders(each)) for each in orders]
    assert waiting == [True, False, True, False, True, False]
    item = shop.staff("get_item", item="vase")
    assert (item["stock"], item["preorder_date"]) == (33, DATE)
    shop.staff("mark_order", order=orders[1], delivery="packed")
    assert (release(shop, 4), release(shop, 5)) == (0, 1)


def test_small_delivery_needs_every_shard(shop):
    order = shop.buy(shop.ann, vase=1)
    shop.groups["s2"].elect(None)
    assert expected(shop) == (None, None)
    assert refusal(release, shop, 5)[0] == "unavailable"
    assert shop.holders(order) == [HOLDER]
