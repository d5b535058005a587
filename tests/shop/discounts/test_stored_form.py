"""Tests of codes whose stored form differs from the text that staff typed."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.discounts.calls import normalise_code
from cartnet.shop.discounts.commands import PutDiscount
from tests.shop.market import Market

UNUSABLE = {
    "too long": "ß" * 40,
    "with a space": "A\N{DIAERESIS}B",
    "in lower case": "5\N{SQUARE KG}",
    "longest": "\N{ARABIC LIGATURE SALLALLAHOU ALAYHE WASALLAM}" * 40,
}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def listed(market):
    discounts = market.ask("list_discounts", market.operator)["discounts"]
    return [each["code"] for each in discounts]


def store_unchecked(market, typed):
    """Store a code as release 0.6.0 did."""
    command = PutDiscount(None, None, normalise_code(typed), amount=1, by="operator")
    market.wait(market.groups["it"].members["it0"].propose(command))


@pytest.mark.parametrize("typed", UNUSABLE.values(), ids=UNUSABLE)
def test_code_is_refused_if_it_could_not_be_typed_as_it_is_listed(market, typed):
    with pytest.raises(ApiError) as raised:
        market.ask("put_discount", market.operator, code=typed, amount=1)

    assert raised.value.code == "bad_request"
    assert listed(market) == []


def test_code_may_grow_up_to_the_limit(market):
    market.ask("put_discount", market.operator, code="ß" * 20, amount=1)

    assert listed(market) == ["S" * 40]


@pytest.mark.parametrize("as_listed", [True, False])
@pytest.mark.parametrize("typed", UNUSABLE.values(), ids=UNUSABLE)
def test_code_of_an_earlier_release_can_be_removed(market, typed, as_listed):
    store_unchecked(market, typed)
    (stored,) = listed(market)

    market.ask("remove_discount", market.operator, code=stored if as_listed else typed)

    assert listed(market) == []


def test_removal_prefers_the_code_that_matches_exactly(market):
    store_unchecked(market, "5\N{SQUARE KG}")
    store_unchecked(market, "5kg")

    market.ask("remove_discount", market.operator, code="5kg")

    assert listed(market) == ["5KG"]
