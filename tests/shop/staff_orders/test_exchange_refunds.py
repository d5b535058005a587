"""Refunds and cancellations restock only the units that no exchange has taken back."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.staff_orders.calls import FINISH_PAYMENT_MOVES
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, cancel, draft, enter, link, reread

pytestmark = pytest.mark.standard

CUP = {"item": "cup", "quantity": 1}


def mugs(quantity):
    return {**MUG, "quantity": quantity}


def sell(shop, **args):
    """Ship three mugs."""
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=10_000)
    order = shop.pay(shop.buy(units={"mug": 3}, **args))
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def quote(shop, order, units=1):
    lists = {"returned": [mugs(units)], "lines": [{**CUP, "quantity": units}]}
    return shop.staff("quote_exchange", order=order["id"], **lists)


def exchange(shop, order, units=1, **changes):
    return enter(shop, quote(shop, order, units)["arguments"], **changes)


def out(shop):
    """Return the numbers of mugs and cups that are not in stock."""
    return 10_000 - shop.stock("mug"), 10_000 - shop.stock("cup")


def problems(shop):
    found = shop.staff("find_orders", exchange_problem=True)["orders"]
    return [each["exchange_problem"]["reason"] for each in found]


def counts(shop, order):
    [count] = reread(shop, order)["unit_counts"]
    exchanged = sum(each["quantity"] for each in count["exchanged"])
    return count["sold"], exchanged, count["owed"]


def test_refund_of_an_exchanged_unit_restocks_it_once_and_ends_the_exchange(shop):
    order = sell(shop)
    free = exchange(shop, order)
    assert (out(shop), counts(shop, order)) == ((2, 1), (2, 1, 0))

    refunded = shop.refund(order, lines=[MUG], exchange=free["id"])

    assert [each["amount"] for each in refunded["refunds"]] == [1990]
    assert reread(shop, free)["status"] == "cancelled"
    assert (out(shop), counts(shop, order), problems(shop)) == ((2, 0), (2, 0, 0), [])
    assert "unit_counts" not in shop.ask("view_order", **link(shop, order))


def test_part_of_an_exchange_is_on_hold_until_its_goods_are_refunded_too(shop):
    order = sell(shop)
    free = exchange(shop, order, 2)

    shop.refund(order, lines=[MUG], exchange=free["id"])

    assert reread(shop, free)["exchange_problem"]["units"] == [MUG]
    assert code_of(shop.staff, "ship_order", order=free["id"]) == "conflict"
    shop.refund(free, lines=[CUP])
    assert (out(shop), problems(shop)) == ((1, 1), [])
    assert shop.staff("ship_order", order=free["id"])["delivery"] == "shipped"


def test_free_order_that_holds_money_is_left_to_staff(shop):
    order = sell(shop)
    free = shop.pay(exchange(shop, order, shipping_price=490, expected_total=490))

    shop.refund(order, lines=[MUG], exchange=free["id"])

    assert "refunds" not in reread(shop, free)
    assert problems(shop) == ["original_refunded"]
    cancel(shop, free)
    assert (out(shop), problems(shop)) == ((2, 0), [])


@pytest.mark.parametrize("fault", ["too many", "cancelled", "another", "repeated"])
def test_exchange_must_still_have_the_units(shop, fault):
    order = sell(shop)
    named, lines = exchange(shop, order)["id"], [mugs(2 if fault == "too many" else 1)]
    if fault == "cancelled":
        cancel(shop, {"id": named})
    elif fault == "another":
        order = shop.pay(shop.buy())
    elif fault == "repeated":
        shop.refund(order, lines=lines, exchange=named)

    with pytest.raises(ApiError) as refused:
        shop.refund(order, lines=lines, exchange=named)

    assert refused.value.details["reason"] == "not_exchanged"


def test_exchange_needs_lines(shop):
    order = sell(shop)
    free = exchange(shop, order)

    assert code_of(shop.refund, order, amount=1, exchange=free["id"]) == "bad_request"


def test_retry_refunds_once_and_finishes_the_exchange(shop):
    order = sell(shop)
    free = exchange(shop, order)
    args = {"order": order["id"], "lines": [MUG], "key": "k"}
    shop.groups["s1"].answers_lost = 1
    assert code_of(shop.staff, "refund_order", **args, exchange=free["id"]) == "timeout"
    assert reread(shop, free)["status"] == "placed"

    refunded = shop.staff("refund_order", **args, exchange=free["id"])

    assert (len(refunded["refunds"]), out(shop)) == (1, (2, 0))
    assert code_of(shop.staff, "refund_order", **args) == "conflict"


def test_next_leader_ends_an_interrupted_exchange(shop):
    order = sell(shop)
    free = exchange(shop, order)
    shop.groups["s1"].answers_lost = 1
    assert code_of(shop.refund, order, lines=[MUG], exchange=free["id"]) == "timeout"

    shop.groups["s1"].elect("s1r0")
    shop.wait(shop.clients["s1"].call(FINISH_PAYMENT_MOVES.name, {}, resend=True))

    assert (reread(shop, free)["status"], out(shop)) == ("cancelled", (2, 0))


def test_units_stay_owed_after_staff_accept_the_missing_refund(shop):
    order = sell(shop)
    free = cancel(shop, exchange(shop, order))
    meta = [["exchange_settled", '"refund_missing"']]
    shop.staff("annotate_order", order=free["id"], meta=meta)

    shop.refund(order, lines=[mugs(2)])

    assert (out(shop), counts(shop, order)) == ((1, 0), (1, 0, 0))


def test_refund_beyond_the_sold_units_restocks_only_those(shop):
    order = sell(shop)
    free = exchange(shop, order, restock_returned=False)

    shop.refund(order, lines=[mugs(3)])

    assert (out(shop), problems(shop)) == ((1, 1), ["original_refunded"])
    cancel(shop, free)
    assert (out(shop), problems(shop)) == ((1, 0), [])


def test_payment_of_a_returned_order_can_still_move(shop):
    order = sell(shop)
    exchange(shop, order, restock_returned=False)

    cancel(shop, order)

    assert out(shop) == (1, 1)
    enter(shop, draft(shop, order)["arguments"])
    assert reread(shop, order)["payment"]["refund"] == "done"


def test_refund_and_cancellation_wait_for_a_pending_exchange(shop):
    order = sell(shop)
    arguments = quote(shop, order)["arguments"] | {"any_shipping": True}
    shop.groups["it"].holds = True
    assert code_of(enter, shop, arguments) == "timeout"

    assert code_of(shop.refund, order, lines=[mugs(3)]) == "unavailable"
    assert code_of(cancel, shop, order) == "unavailable"

    shop.groups["it"].holds = False
    shop.groups["it"].commit()
    shop.run(6)
    cancel(shop, order)
    assert out(shop) == (0, 1)


def test_refund_from_before_the_upgrade_has_settled_its_debt():
    shop = Bookshop(version=versions.V14)
    order = sell(shop)
    cancel(shop, exchange(shop, order, restock_returned=True))
    shop.refund(order, lines=[MUG], restock=False)

    upgrade(shop)

    assert (counts(shop, order), problems(shop)) == ((2, 0, 0), [])
    cancel(shop, order)
    assert out(shop) == (0, 0)
    shop.stop()


def dismiss_debt(shop, free):
    meta = [["exchange_settled", '"refund_missing"']]
    shop.staff("annotate_order", order=free["id"], meta=meta)


def upgrade(shop):
    for group in shop.groups.values():
        group.upgrade(versions.V15)


@pytest.mark.parametrize("is_undone_before", [True, False])
@pytest.mark.parametrize("restock_returned", [True, False])
def test_old_refund_has_settled_a_later_debt_that_staff_dismiss(
    restock_returned, is_undone_before
):
    """Either the exchange or the refund has restocked the one returned mug."""
    shop = Bookshop(version=versions.V14)
    order = sell(shop)
    free = exchange(shop, order, restock_returned=restock_returned)
    shop.refund(order, lines=[MUG], restock=not restock_returned)
    if not is_undone_before:
        upgrade(shop)
    cancel(shop, free)
    assert problems(shop) == ["refund_missing"]
    dismiss_debt(shop, free)
    if is_undone_before:
        upgrade(shop)

    assert (counts(shop, order), out(shop)) == ((2, 0, 0), (2, 0))
    shop.refund(order, lines=[MUG])
    assert out(shop) == (1, 0)
    cancel(shop, order)
    assert out(shop) == (0, 0)
    shop.stop()


def test_refund_from_before_an_exchange_settles_none_of_its_debt():
    shop = Bookshop(version=versions.V14)
    order = sell(shop)
    shop.refund(order, lines=[MUG], restock=False)
    dismiss_debt(shop, cancel(shop, exchange(shop, order, restock_returned=True)))
    upgrade(shop)

    assert counts(shop, order) == (1, 0, 1)
    cancel(shop, order)
    assert out(shop) == (1, 0)
    shop.stop()


def count_uncertain(shop, order):
    [count] = reread(shop, order)["unit_counts"]
    return count["uncertain"]


def test_old_refund_beside_an_exchange_leaves_a_unit_uncertain():
    """It was either for the exchanged mug, or for a damaged one."""
    shop = Bookshop(version=versions.V14)
    order = sell(shop)
    exchange(shop, order, restock_returned=True)
    shop.refund(order, lines=[MUG], restock=False)
    upgrade(shop)

    assert (counts(shop, order), count_uncertain(shop, order)) == ((1, 1, 0), 1)
    shop.refund(order, lines=[MUG])
    assert (counts(shop, order), count_uncertain(shop, order)) == ((0, 1, 0), 1)
    shop.refund(order, lines=[MUG])
    assert out(shop) == (1, 1)
    shop.stop()


@pytest.mark.parametrize("steps", ["RXU", "XUR", "URX", "XRCU"])
def test_other_refunds_leave_no_unit_uncertain(steps):
    """The steps are a refund, an exchange, its cancellation and the upgrade."""
    shop = Bookshop(version=versions.V14)
    order, free = sell(shop), None
    for step in steps:
        if step == "R":
            shop.refund(order, lines=[MUG], restock=False)
        elif step == "X":
            free = exchange(shop, order, restock_returned=True)
        elif step == "C":
            cancel(shop, free)
        else:
            upgrade(shop)

    assert count_uncertain(shop, order) == 0
    shop.stop()


def test_quote_offers_only_the_methods_that_serve_the_address(shop):
    order = sell(shop)
    methods = [
        {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]},
        {"id": "home", "name": "Home", "price": 390, "countries": ["DE"]},
        {"id": "france", "name": "France", "price": 990, "countries": ["FR"]},
        {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True},
    ]
    shop.change_settings(shipping_methods=methods)

    offer = quote(shop, order)

    assert offer["shipping_methods"] == ["home", "pickup"]
    assert enter(shop, offer["arguments"])["shipping_method"]["id"] == "home"
