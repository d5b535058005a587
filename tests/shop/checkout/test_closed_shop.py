"""A closed shop refuses checkouts, except one that brings the trial link."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.checkout.closing import TRIAL_SECONDS
from tests.shop.market import Market

CONTACT = {"email": "ada@example.com"}


@pytest.fixture
def market():
    market = Market()
    market.change_settings(payment_methods=[{"id": "outside"}])
    yield market
    market.stop()


def fill_cart(market):
    guest = market.ask("create_guest")["session"]
    market.ask("add_to_cart", guest, item="A", quantity=1)
    return guest


def check_out(market, guest, **args):
    return market.ask("checkout", guest, contact=CONTACT, **args)


def assert_closed(call, *args, **options):
    with pytest.raises(ApiError) as raised:
        call(*args, **options)
    error = raised.value
    assert (error.code, error.details) == ("conflict", {"reason": "shop_closed"})


def create_link(market, **args):
    return market.ask("create_trial_link", market.operator, **args)["trial"]


def test_cart_waits_for_the_opening(market):
    guest, stock = fill_cart(market), market.stock()
    market.change_settings(closed=True, announcement="Back on Monday")

    shown = market.ask("get_shop")
    assert (shown["closed"], shown["announcement"]) == (True, "Back on Monday")
    assert_closed(check_out, market, guest, key="first")
    market.ask("add_to_cart", guest, item="A", quantity=1)
    assert market.stock() == stock

    market.change_settings(closed=False)
    assert check_out(market, guest, key="second")["lines"][0]["quantity"] == 2


def test_earlier_order_is_returned_and_paid(market):
    guest = fill_cart(market)
    order = check_out(market, guest, key="once")
    market.change_settings(closed=True)

    assert check_out(market, guest, key="once")["id"] == order["id"]
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    assert (
        market.ask("confirm_payment", market.operator, **payment)["status"] == "placed"
    )


def test_unpaid_order_is_cancelled_but_not_changed(market):
    ada, bob = fill_cart(market), fill_cart(market)
    moved, kept = (check_out(market, guest)["id"] for guest in (ada, bob))
    market.ask("cancel_order", ada, order=moved, to_cart=True)
    market.change_settings(closed=True)

    retried = market.ask("cancel_order", ada, order=moved, to_cart=True)
    assert retried["status"] == "cancelled"
    assert_closed(market.ask, "cancel_order", bob, order=kept, to_cart=True)
    with pytest.raises(ApiError, match="the operator has no cart"):
        market.ask("cancel_order", market.operator, order=kept, to_cart=True)
    assert market.ask("get_order", bob, order=kept)["status"] == "unpaid"
    assert market.ask("cancel_order", bob, order=kept)["status"] == "cancelled"


def test_staff_enter_an_order(market):
    market.change_settings(closed=True)
    lines = [{"item": "A", "quantity": 1}]
    total = market.ask("quote_order", market.operator, lines=lines)["total"]
    args = {"lines": lines, "expected_total": total, "contact": CONTACT, "key": "k"}

    assert market.ask("create_order", market.operator, **args)["status"] == "unpaid"


def test_link_places_one_order(market):
    market.change_settings(closed=True)
    trial, ada, bob = create_link(market, key="k"), fill_cart(market), fill_cart(market)

    assert_closed(check_out, market, ada, trial="guessed")
    with pytest.raises(ApiError, match="total"):  # A refusal does not use the link.
        check_out(market, ada, trial=trial, expected_total=1)
    order = check_out(market, ada, trial=trial, key="once")
    assert check_out(market, ada, trial=trial, key="once")["id"] == order["id"]
    assert check_out(market, ada, key="once")["id"] == order["id"]
    assert create_link(market, key="k") == trial
    assert_closed(check_out, market, bob, trial=trial)


def test_link_ends(market):
    market.change_settings(closed=True)
    replaced, expiring = create_link(market), create_link(market)
    assert_closed(check_out, market, fill_cart(market), trial=replaced)

    market.clock.advance(TRIAL_SECONDS + 1)
    market.change_settings(closed=True)
    assert_closed(check_out, market, fill_cart(market), trial=expiring)
