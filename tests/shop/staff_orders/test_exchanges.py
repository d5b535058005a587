"""An even exchange is a free order, and each unit is exchanged at most once."""

import pytest

from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import MUG, cancel, draft, enter, link, reread

CUP = {"item": "cup", "quantity": 1}


@pytest.fixture
def shipped(shop):
    """Return an order for two mugs at a discount. A cup costs as much as a mug."""
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
    shop.staff("put_discount", code="TEN", percent="10")
    order = shop.pay(shop.buy(units={"mug": 2}, discount_code="TEN"))
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def quote(shop, order, new=CUP):
    return shop.staff("quote_exchange", order=order["id"], returned=[MUG], lines=[new])


def test_even_exchange_moves_no_money(shop, shipped):
    quoted = quote(shop, shipped)

    exchange = enter(shop, quoted["arguments"])

    assert quoted["is_even"]
    assert (exchange["total"], exchange["status"]) == (0, "placed")
    assert exchange["address"] == shipped["address"]
    original = reread(shop, shipped)
    assert "payment" not in exchange
    assert "refunds" not in original
    assert [each["returned"] for each in original["copies"]] == [[MUG]]
    assert (shop.stock("cup"), shop.stock("mug")) == (8, 9_999)


def test_todays_prices_decide(shop, shipped):
    shop.staff("change_item", item="mug", price=2500)
    uneven = quote(shop, shipped)
    assert (uneven["returned_value"], uneven["new_value"]) == (2500, 1990)
    assert enter(shop, uneven["arguments"])["total"] == 1990 + 490

    shop.staff("change_item", item="cup", price=2500)
    assert quote(shop, shipped)["is_even"]


@pytest.mark.parametrize("tax", [{"tax_class": "reduced"}, {"tax": "7"}])
def test_equal_price_with_another_tax_is_uneven(shop, shipped, tax):
    shop.staff("change_item", item="cup", **tax)

    assert not quote(shop, shipped)["is_even"]


def test_removed_item_can_be_returned_but_not_ordered(shop, shipped):
    shop.staff("remove_item", item="mug")

    assert quote(shop, shipped)["is_even"]
    assert code_of(quote, shop, shipped, MUG) == "not_found"


def test_refunded_and_exchanged_units_are_gone(shop, shipped):
    arguments = quote(shop, shipped)["arguments"]
    shop.refund(shipped, lines=[MUG])
    first = enter(shop, arguments)

    assert reason_of(quote, shop, shipped) == "too_many_returned"
    assert reason_of(enter, shop, arguments) == "too_many_returned"
    cancel(shop, first)
    assert draft(shop, first)["cannot_replace"]["reason"] == "is_exchange"
    assert "price" not in draft(shop, first)["arguments"]["lines"][0], "it is not free"
    assert enter(shop, arguments)["total"] == 0


def test_buyer_must_have_the_goods(shop, shipped):
    arguments = quote(shop, shipped)["arguments"]
    cancel(shop, shipped)

    assert reason_of(enter, shop, arguments) == "not_shipped"
    assert reason_of(quote, shop, shop.pay(shop.buy())) == "not_shipped"


def test_second_exchange_must_be_even(shop, shipped):
    free = enter(shop, quote(shop, shipped, MUG)["arguments"])
    shop.staff("mark_order", order=free["id"], delivery="shipped")

    assert quote(shop, free)["is_even"]
    assert reason_of(quote, shop, free, {**CUP, "quantity": 2}) == "is_exchange"


def test_quote_says_what_the_returned_units_were_sold_for(shop, shipped):
    assert quote(shop, shipped)["sold_value"] == 1990 - 199

    shop.staff("change_item", item="mug", price=1791)
    assert "sold_value" not in quote(shop, shipped)


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_copy_can_leave_out_refunded_units(shop, shipped, is_cancelled):
    assert "refunded" not in draft(shop, shipped)
    shop.refund(shipped, lines=[MUG])
    if is_cancelled:
        cancel(shop, shipped)

    copy = draft(shop, shipped)

    assert copy["refunded"] == [MUG]
    assert copy["arguments"]["lines"][0]["quantity"] == 2
    assert copy["unrefunded_lines"] == [{**MUG, "price": 1990, "discount": 199}]


def test_cancellation_alone_leaves_out_nothing(shop, shipped):
    assert "refunded" not in draft(shop, cancel(shop, shipped))


def test_customer_sees_which_orders_belong_to_an_exchange(shop, shipped):
    def view(order):
        return shop.ask("view_order", **link(shop, order))

    free = enter(shop, quote(shop, shipped)["arguments"])

    assert view(free)["exchange_for"] == shipped["number"]
    assert view(shipped)["exchanged_in"] == [free["number"]]
    assert "exchange_for" not in view(shipped)
    cancel(shop, free)
    assert "exchanged_in" not in view(shipped)
