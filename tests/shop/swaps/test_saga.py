"""A swap happens once, whatever fails, and other changes to its order wait for it."""

from functools import partial

import pytest

from tests.shop.refusals import code_of, reason_of
from tests.shop.swaps.shop import kinds, quantities, units

pytestmark = pytest.mark.standard

LEADERS = {"s1": "s1r0", "it": "it0"}

STEPS = ["s1", "it", "s1"]
"""The group that applies each of a swap's three commands."""


def assert_swapped_once(shop, order):
    assert quantities(shop.get(order)) == shop.sold() == {"M": 1, "L": 1}
    assert kinds(shop.get(order)).count("swapped") == 1
    assert not shop.pending_swaps()


def test_a_retry_swaps_once(shop):
    order = shop.paid({"M": 2})

    assert shop.swap(order, key="k")["lines"] == shop.swap(order, key="k")["lines"]
    assert_swapped_once(shop, order)


def test_a_retry_of_a_refused_swap_is_refused_again(shop):
    order = shop.paid({"M": 2})
    shop.staff("change_item", item="L", stock=0)
    assert code_of(shop.swap, order, key="k") == "out_of_stock"
    shop.put("L")

    assert code_of(shop.swap, order, key="k") == "out_of_stock"

    shop.swap(order, key="another")
    assert_swapped_once(shop, order)


def test_a_key_belongs_to_its_arguments(shop):
    order = shop.swap(shop.paid({"M": 2}), key="k")

    assert code_of(shop.swap, order, units(to="XL"), key="k") == "conflict"
    assert_swapped_once(shop, order)


@pytest.mark.parametrize("is_applied", [True, False])
@pytest.mark.parametrize("step", range(3))
@pytest.mark.parametrize("victim", LEADERS)
def test_a_leader_is_lost_at_each_step(shop, victim, step, is_applied):
    """The step's command is applied without anyone hearing of it, or it is lost."""
    order = shop.paid({"M": 2})
    shop.run(3)
    for name in LEADERS:
        shop.groups[name].holds = True
    shop.start("swap_items", key="k", order=order["id"], swaps=[units()])
    for name in STEPS[:step]:
        shop.groups[name].commit()
    group = shop.groups[STEPS[step]]
    assert len(group.waiting) == 1

    shop.groups[victim].elect(None)
    group.answers_lost = int(is_applied)
    group.commit() if is_applied else group.lose()
    for name in LEADERS:
        shop.groups[name].holds = False
    shop.groups[victim].elect(LEADERS[victim])
    shop.run(10)

    assert not shop.pending_swaps()
    assert shop.sold() == quantities(shop.get(order))
    shop.swap(order, key="k")
    assert_swapped_once(shop, order)


def test_the_scan_finishes_every_swap_whose_handler_heard_nothing(shop):
    order = shop.paid({"M": 2})
    for number in (1, 2):
        shop.run(5)
        shop.groups["s1"].answers_lost = 1
        shop.start("swap_items", key=f"k{number}", order=order["id"], swaps=[units()])
        assert shop.pending_swaps()

        shop.run(1.5)  # The handler is still waiting, so nothing has been retried.

        assert quantities(shop.get(order))["L"] == number


def test_no_order_is_frozen_while_the_inventory_is_down(shop):
    order = shop.swap(shop.paid({"M": 2}), key="done")
    shop.groups["it"].elect(None)

    def swap_in_shard(key):
        args = {"order": order["id"], "swaps": [units()], "by": "operator"}
        call = shop.shards["s1"].call("swap_items", args, key=key, resend=True)
        return shop.wait(call)

    assert code_of(swap_in_shard, "new") == "unavailable"
    assert not shop.pending_swaps()
    assert swap_in_shard("done")


# --- Races ---------------------------------------------------------------------------

ONE_M = [{"item": "M", "quantity": 1}]


@pytest.mark.parametrize(
    ("call", "args", "changes", "sold"),
    [
        ("ship_order", {}, ["shipped"], {"L": 1}),
        ("mark_order", {"delivery": "packed"}, ["packed"], {"L": 1}),
        ("cancel_order", {}, ["cancelled"], {}),
        ("refund_order", {"lines": ONE_M, "restock": True}, [], {"L": 1}),
        ("swap_items", {"swaps": [units(to="XL")]}, [], {"L": 1}),
        ("swap_items", {"swaps": [units("L", to="XL")]}, ["swapped"], {"XL": 1}),
    ],
)
def test_a_change_waits_for_a_pending_swap(shop, call, args, changes, sold):
    order = shop.paid()
    shop.begin_swap(order)
    change = partial(shop.staff, call, key="other", order=order["id"], **args)

    assert code_of(change) == "unavailable"
    shop.resume()
    if changes:
        change()
    else:
        assert code_of(change) in ("not_found", "conflict")

    assert kinds(shop.get(order)) == ["paid", "swapped", *changes]
    assert shop.sold() == sold


def test_the_customer_cannot_take_a_pending_swaps_old_item_to_the_cart(shop):
    order = shop.buy(units={"M": 1})
    shop.begin_swap(order)
    move = partial(shop.ask, "cancel_order", shop.ada, order=order["id"], to_cart=True)

    assert code_of(move) == "unavailable"
    shop.resume()
    move()

    assert [each["item"] for each in shop.ask("get_cart", shop.ada)["items"]] == ["L"]
    assert shop.sold() == {}


def test_a_payment_passes_a_pending_swap_and_its_invoice_is_replaced(shop):
    order = shop.buy(units={"M": 1})
    shop.begin_swap(order)

    assert shop.pay(order)["status"] == "placed"
    shop.resume()

    assert (shop.get(order)["status"], shop.sold()) == ("placed", {"L": 1})
    assert [d["lines"][0]["item"] for d in shop.documents(order)] == ["M", "M", "L"]


def test_expiry_waits_for_a_pending_swap(shop):
    order = shop.buy(units={"M": 1})
    shop.begin_swap(order)

    shop.clock.advance(15 * 86_400)
    shop.run(3)
    assert shop.pending_swaps()
    shop.resume()
    shop.skip(5)

    assert (kinds(shop.get(order)), shop.sold()) == (["swapped", "cancelled"], {})


def test_erasure_waits_for_a_pending_swap(shop):
    order = shop.paid()
    shop.skip(91 * 86_400)
    shop.begin_swap(order)

    assert code_of(shop.delete_ada) == "conflict"
    shop.resume()


def test_a_buyer_who_is_first_gets_the_last_unit(shop):
    order = shop.paid()
    shop.staff("change_item", item="L", stock=1)
    shop.begin_swap(order)
    shop.groups["it"].holds = False

    shop.buy(shop.bob, {"L": 1})
    shop.resume()

    assert code_of(shop.swap, order, key="pending") == "out_of_stock"
    assert (shop.stock("M"), shop.stock("L")) == (19, 0)
    assert shop.staff("ship_order", order=order["id"])["lines"] == order["lines"]


def test_an_order_that_the_inventory_has_lost_is_not_frozen(shop):
    order = shop.paid()
    cursor = shop.groups["it"].members["it0"].cursor
    cursor.execute("UPDATE takings SET order_index = order_index + 1000")

    assert reason_of(shop.swap, order) == "stock_record_missing"
    assert shop.staff("ship_order", order=order["id"])["delivery"] == "shipped"
