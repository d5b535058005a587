"""Tests of discount codes through a balancer."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.discounts.guess_limit import CODE_GUESSES_PER_MINUTE_MAX
from tests.shop.market import Market
from tests.shop.refusals import error_of


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def shopper(market, name="ada"):
    session = market.log_in("s1", name)
    market.ask("add_to_cart", session, item="B", quantity=2)
    return session


def test_quote_and_checkout_agree_whatever_the_letter_case(market):
    market.ask("put_discount", market.operator, code="Frühling", percent="12,50")
    session = shopper(market)

    quoted = market.ask("quote", session, discount_code=" frühling")
    order = market.ask(
        "checkout", session, discount_code="FRÜHLING", expected_total=quoted["total"]
    )

    assert (quoted["discount"], order["discount"], order["total"]) == (63, 63, 437)
    (listed,) = market.ask("list_discounts", market.operator)["discounts"]
    assert (listed["code"], listed["percent"], listed["used"]) == (
        "FRÜHLING",
        "12.5",
        1,
    )


@pytest.mark.parametrize(
    ("terms", "message"),
    [
        ({}, "exactly one of"),
        ({"percent": "5", "amount": 5}, "exactly one of"),
        ({"percent": "0"}, "more than 0"),
        ({"percent": "100.1"}, "percent must be"),
        ({"percent": 10}, "as a string"),
        ({"amount": 5, "starts_at": 9, "ends_at": 9}, "later than"),
    ],
)
def test_invalid_terms_are_explained(market, terms, message):
    error = error_of(market, "put_discount", market.operator, code="X", **terms)

    assert (error.code, message in error.message) == ("bad_request", True)


def test_guessing_is_limited_for_the_guesser_only(market):
    market.ask("put_discount", market.operator, code="REAL", amount=1)
    guesser, other = shopper(market), shopper(market, "bob")

    for number in range(CODE_GUESSES_PER_MINUTE_MAX):
        call = ("quote", "checkout")[number % 2]
        assert (
            error_of(market, call, guesser, discount_code=f"X{number}").code
            == "not_found"
        )

    assert (
        error_of(market, "quote", guesser, discount_code="REAL").code == "rate_limited"
    )
    assert market.ask("quote", guesser)["total"] == 500
    assert market.ask("quote", other, discount_code="REAL")["total"] == 499
    market.run(61)
    assert market.ask("quote", guesser, discount_code="REAL")["total"] == 499


def test_guessing_is_limited_at_a_shard_too(market):
    args = msgspec.Raw(b'{"discount_code": "X"}')
    request = Request(1, "quote", args, shopper(market))
    codes = []

    for _ in range(CODE_GUESSES_PER_MINUTE_MAX + 1):
        with pytest.raises(ApiError) as raised:
            market.wait(market.calls["s1"].call(request, market.caller))
        codes.append(raised.value.code)

    assert codes[-2:] == ["not_found", "rate_limited"]
