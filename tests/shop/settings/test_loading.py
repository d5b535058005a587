"""A customer is not misled by the file's settings while the saved ones are loading."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.market import Market


@pytest.fixture
def market(monkeypatch):
    """Provide a shop whose processes get no answer when they ask for the settings."""
    market = Market()
    market.session = market.log_in("s1", "ada")
    market.ask("add_to_cart", market.session, item="A", quantity=1)
    market.settings.stop()
    market.settings.is_loading = True
    monkeypatch.setattr(market.settings, "_is_reading", True)
    market.run(2)
    yield market
    market.stop()


def test_cart_is_marked_as_stale(market):
    assert market.ask("get_cart", market.session).get("stale")


def test_nothing_is_ordered(market):
    stock = market.stock()

    with pytest.raises(ApiError) as caught:
        market.ask("checkout", market.session)

    assert (caught.value.code, market.stock()) == ("unavailable", stock)


def test_checkout_asks_again_and_waits_for_the_answer(market):
    market.settings._is_reading = False

    assert market.ask("checkout", market.session)
    assert not market.settings.is_loading


def test_retry_gets_its_order(market):
    market.settings.is_loading = False
    order = market.ask("checkout", market.session, key="k")
    market.settings.is_loading = True

    assert market.ask("checkout", market.session, key="k") == order
