"""A shop with ``start_closed`` sells nothing until its owner has decided on payment."""

from dataclasses import replace

import pytest

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.settings.commands import StartClosed
from tests.shop.market import Market

CLOSED = ShopConfig(start_closed=True)


@pytest.fixture
def start(request):
    def start(config=CLOSED):
        market = Market(config)
        request.addfinalizer(market.stop)
        return market

    return start


def buy(market, **args):
    market.ask("put_item", market.operator, item="tea", name="Tea", price=5, stock=9)
    guest = market.ask("create_guest")["session"]
    return market.order(guest, "tea", contact={"email": "ada@example.com"}, **args)


def assert_closed(market):
    with pytest.raises(ApiError) as raised:
        buy(market)
    assert raised.value.details == {"reason": "shop_closed"}


def test_new_shop_is_closed_and_empty(start):
    market = start()

    assert market.ask("get_inventory")["items"] == []
    settings = market.ask("get_settings", market.operator)
    assert (settings["version"], settings["closed"]) == (0, True)
    assert market.ask("get_shop")["closed"]
    assert_closed(market)


def test_trial_link_works_before_the_first_save(start):
    market = start()
    trial = market.ask("create_trial_link", market.operator)["trial"]
    assert buy(market, trial=trial)["total"] == 5


@pytest.mark.parametrize("closed", [False, None])
def test_shop_does_not_open_without_a_decision_on_payment(start, closed):
    market = start()
    for earlier in ({}, {"name": "Teas", "payment": "none"}):
        if earlier:
            assert market.change_settings(**earlier)["closed"]
        with pytest.raises(ApiError, match="no payment method") as raised:
            market.change_settings(closed=closed)
        assert raised.value.details == {"field": "payment_methods"}
        assert_closed(market)


@pytest.mark.parametrize(
    ("config", "changes"),
    [
        (CLOSED, {"payment_methods": [{"id": "outside"}]}),
        (CLOSED, {"payment": "none"}),
        (replace(CLOSED, terms=Terms(payment_seconds=600)), {}),
    ],
)
def test_shop_opens_with_a_method_or_the_choice_of_none(start, config, changes):
    market = start(config)
    market.change_settings(closed=False, **changes)
    assert buy(market)["total"] == 5


def test_the_choice_of_no_payment_lasts(start):
    market = start()
    market.change_settings(closed=False, payment="none")
    market.change_settings(closed=True)
    assert not market.change_settings(closed=False)["closed"]


def test_only_a_shop_that_has_not_been_open_awaits_its_opening(start):
    market = start()
    assert market.ask("get_settings", market.operator)["awaits_opening"]
    assert market.change_settings(name="Teas")["awaits_opening"]
    assert not market.change_settings(closed=False, payment="none")["awaits_opening"]
    assert not market.change_settings(closed=True)["awaits_opening"]
    assert not market.change_settings(awaits_opening=True)["awaits_opening"]


def test_existing_shop_stays_open(start):
    market = start(ShopConfig())
    market.wait(market.groups["it"].members["it0"].propose(StartClosed()))
    market.run(1)

    assert not market.ask("get_shop")["closed"]
    assert market.stock("A") == 100
    assert buy(market)["total"] == 5


def test_open_shop_loses_its_last_payment_method_only_by_choice(start):
    market = start(ShopConfig())
    market.change_settings(payment_methods=[{"id": "on_delivery"}])
    with pytest.raises(ApiError, match="without a payment method"):
        market.change_settings(payment_methods=[])
    assert not market.change_settings(payment_methods=[], payment="none")["closed"]


@pytest.mark.parametrize("closes_first", [True, False])
def test_shop_that_lost_its_last_method_while_closed_reopens_only_by_choice(
    start, closes_first
):
    market = start(ShopConfig())
    market.change_settings(payment_methods=[{"id": "on_delivery"}], closed=closes_first)
    market.change_settings(payment_methods=[], payment="none", closed=True)
    assert not market.change_settings(name="Teas")["awaits_opening"]

    with pytest.raises(ApiError, match="no payment method"):
        market.change_settings(closed=False)

    assert_closed(market)
    assert not market.change_settings(closed=False, payment="none")["closed"]


def test_closed_shop_that_lost_the_files_way_to_pay_needs_the_choice(start):
    market = start(ShopConfig(terms=Terms(payment_seconds=600)))
    market.change_settings(closed=True, payment="none")

    with pytest.raises(ApiError, match="no payment method"):
        market.change_settings(closed=False)


def test_shop_that_never_had_a_method_reopens_freely(start):
    market = start(ShopConfig())
    market.change_settings(closed=True)
    assert not market.change_settings(closed=False)["closed"]
