"""Tests of ``set_next_order_number``, through a balancer."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.orders.calls import NEXT_ORDER_NUMBER_MAX
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def set_next(market, number, **args):
    return market.ask("set_next_order_number", market.operator, number=number, **args)


def refusal(market, number, **args):
    with pytest.raises(ApiError) as caught:
        set_next(market, number, **args)
    return caught.value


@pytest.mark.parametrize("number", [1, 1001, NEXT_ORDER_NUMBER_MAX])
def test_all_shards_count_on_from_the_number(market, number):
    sessions = [market.log_in("s1", "ada"), market.log_in("s2", "bob")]

    assert set_next(market, number) == {}

    assert [market.order(each)["number"] for each in sessions] == [number, number + 1]


def test_number_only_moves_upwards(market):
    ada = market.log_in("s1", "ada")
    set_next(market, 500)
    assert refusal(market, 499).details == {"lowest": 500}
    market.order(ada)

    error = refusal(market, 500)

    assert (error.code, error.details) == ("conflict", {"lowest": 501})
    assert set_next(market, 501) == {}
    assert market.order(ada)["number"] == 501


def test_retry_succeeds_and_repeats_no_number(market):
    ada = market.log_in("s1", "ada")
    set_next(market, 500, key="k")
    market.order(ada)

    assert set_next(market, 500, key="k") == {}

    assert refusal(market, 900, key="k").code == "conflict"
    assert market.order(ada)["number"] == 501


@pytest.mark.parametrize("number", [0, -1, NEXT_ORDER_NUMBER_MAX + 1, "7", 7.5])
def test_number_must_be_in_range(market, number):
    assert refusal(market, number).code == "bad_request"
