"""Card payments are a problem only if they keep failing for different customers."""

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe.errors import RequestError


def place_orders(shop, names=("ann", "bob", "eve")):
    sessions = {name: shop.log_in("s1", name) for name in dict.fromkeys(names)}
    return [(sessions[name], shop.order(sessions[name])["id"]) for name in names]


def fail_to_pay(shop, orders, pause=31):
    for session, order in orders:
        shop.clock.advance(pause)
        with pytest.raises(ApiError):
            shop.ask("start_payment", session, order=order)


def is_failing(shop):
    return shop.staff("get_stripe_status").get("payments_failing", False)


@pytest.mark.parametrize("fault", ["is_unreachable", "is_down", "is_paused"])
def test_three_customers_are_a_problem_until_one_can_pay(shop, stripe, fault):
    orders = place_orders(shop)
    setattr(stripe, fault, True)

    fail_to_pay(shop, orders[:2] * 2)
    assert not is_failing(shop)
    fail_to_pay(shop, orders[2:])
    assert is_failing(shop)

    setattr(stripe, fault, False)
    session, order = orders[0]
    shop.ask("start_payment", session, order=order)
    assert not is_failing(shop)


def test_problem_ends_in_an_idle_shop(shop, stripe):
    stripe.is_paused = True
    fail_to_pay(shop, place_orders(shop))

    shop.clock.advance(590)
    assert is_failing(shop)
    shop.clock.advance(10)
    assert not is_failing(shop)


def test_short_outage_is_no_problem(shop, stripe):
    stripe.is_down = True
    fail_to_pay(shop, place_orders(shop) * 2, pause=10)

    assert not is_failing(shop)


def test_one_customers_orders_count_once(shop, stripe):
    stripe.is_paused = True
    fail_to_pay(shop, place_orders(shop, ["ann"] * 4))

    assert not is_failing(shop)


def test_success_starts_the_count_again(shop, stripe):
    orders = place_orders(shop)
    stripe.is_paused = True
    fail_to_pay(shop, orders[:2])
    stripe.is_paused = False
    shop.start()

    stripe.is_paused = True
    fail_to_pay(shop, orders[1:] * 2)

    assert not is_failing(shop)


@pytest.mark.parametrize("code", ["amount_too_small", "amount_too_large"])
def test_refused_amounts_do_not_count(shop, stripe, code):
    stripe.rejections = [RequestError("The amount is wrong.", code)] * 3
    fail_to_pay(shop, place_orders(shop))

    assert not is_failing(shop)


def test_orders_that_cannot_be_paid_do_not_count(shop):
    orders = place_orders(shop)
    for session, order in orders:
        shop.ask("cancel_order", session, order=order)

    fail_to_pay(shop, orders)

    assert not is_failing(shop)


def test_rehearsal_has_no_problem(shop, stripe):
    orders = place_orders(shop)
    shop.router.stripe._outside.decide(is_rehearsal=True)
    stripe.is_paused = True

    fail_to_pay(shop, orders)

    assert not is_failing(shop)


def test_customers_who_return_to_their_sessions_count(shop, stripe):
    orders = place_orders(shop)
    for session, order in orders:
        shop.ask("start_payment", session, order=order)
    stripe.is_down = True

    fail_to_pay(shop, orders)

    assert is_failing(shop)


def test_earlier_session_does_not_end_the_problem(shop, stripe):
    order, page = shop.start()
    stripe.is_paused = True
    fail_to_pay(shop, place_orders(shop))

    assert shop.ask("start_payment", shop.ada, order=order)["url"] == page
    assert is_failing(shop)


def test_problem_does_not_quote_stripe(shop, stripe):
    stripe.rejections = [RequestError("ann@example.org is blocked.")] * 3
    fail_to_pay(shop, place_orders(shop))

    text = shop.router.stripe.failures.describe()
    assert text.startswith("Card payments are failing.")
    assert "ann" not in text
