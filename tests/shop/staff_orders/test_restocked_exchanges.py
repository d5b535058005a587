"""Only an exchange restocks its returned units, and it does so once."""

import pytest

from tests.shop.refusals import code_of, refusal
from tests.shop.staff_orders.entries import (
    MUG,
    PHONE_ORDER,
    cancel,
    enter,
    reread,
    token,
)

CUP = {"item": "cup", "quantity": 1}


@pytest.fixture
def shipped(shop):
    """Return an order for two mugs, which has used up the code ONCE."""
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
    shop.staff("put_discount", code="ONCE", percent="10", uses=1)
    order = shop.pay(shop.buy(units={"mug": 2}, discount_code="ONCE"))
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def exchange(shop, order, units=1, **changes):
    lists = {
        "returned": [{**MUG, "quantity": units}],
        "lines": [{**CUP, "quantity": units}],
    }
    quote = shop.staff("quote_exchange", order=order["id"], **lists)
    return enter(shop, quote["arguments"], **changes)


def mugs_out(shop):
    return 10_000 - shop.stock("mug")


def code_uses(shop):
    [code] = shop.staff("list_discounts")["discounts"]
    return code.get("used", 0)


def refund_both(shop, order):
    shop.refund(order, lines=[{**MUG, "quantity": 2}], restock=True)


def test_returned_units_are_restocked_and_recorded(shop, shipped):
    free = exchange(shop, shipped, restock_returned=True)

    assert (mugs_out(shop), shop.stock("cup")) == (1, 8)
    assert free["staff_entry"]["restock_returned"]
    assert reread(shop, shipped)["copies"][0]["restock_returned"]


@pytest.mark.parametrize("undo", [cancel, refund_both])
@pytest.mark.parametrize(
    ("argument", "units", "still_out"), [(False, 1, 2), (None, 1, 1), (True, 2, 0)]
)
def test_undoing_the_original_restocks_only_the_rest(
    shop, shipped, undo, argument, units, still_out
):
    exchange(shop, shipped, units, restock_returned=argument)
    assert (mugs_out(shop), code_uses(shop)) == (still_out, 1)

    undo(shop, shipped)

    assert (mugs_out(shop), code_uses(shop)) == (int(argument is False), 0)


def test_retry_restocks_nothing_more(shop, shipped):
    units = {"returned": [MUG], "lines": [CUP]}
    draft = shop.staff("quote_exchange", order=shipped["id"], **units)["arguments"]
    arguments = draft | {"restock_returned": True, "key": "k"}
    shop.groups["it"].answers_lost = 1
    assert code_of(enter, shop, arguments) == "timeout"
    shop.run(6)

    enter(shop, arguments)

    assert (mugs_out(shop), shop.stock("cup")) == (1, 8)


def test_rejected_exchange_restocks_nothing(shop, shipped):
    shop.staff("change_item", item="cup", stock=0)

    assert code_of(exchange, shop, shipped, restock_returned=True) == "out_of_stock"
    assert mugs_out(shop) == 2


def test_cancelled_exchange_leaves_the_returned_units_in_stock(shop, shipped):
    cancel(shop, exchange(shop, shipped, restock_returned=True))

    assert (mugs_out(shop), shop.stock("cup")) == (1, 9)


def test_right_orders_is_enough(shop, shipped):
    link = {"copied_from": shipped["id"], "returned": [MUG], "restock_returned": True}

    enter(shop, PHONE_ORDER | link, token(shop, "desk", "orders"), lines=[CUP])

    assert mugs_out(shop) == 1


def test_argument_needs_returned_units(shop):
    refused = refusal(enter, shop, PHONE_ORDER, restock_returned=True)

    assert refused == ("bad_request", "restock_returned")
