"""A change of currency never moves the decimal point of the shop's own prices."""

import pytest

from cartnet.base.errors import ApiError

TEA = {"item": "tea", "name": "Tea", "price": 1250, "stock": 1}
PARCEL = {"id": "parcel", "name": "Parcel", "price": 590, "countries": ["CH"]}


@pytest.mark.parametrize(
    "changes",
    [{"currency": "JPY"}, {"currency": "KWD", "decimals": 3}, {"decimals": 0}],
)
def test_products_keep_their_decimals(market, changes):
    market.change_settings(currency="CHF")
    market.ask("put_item", market.operator, **TEA)

    with pytest.raises(ApiError, match="export and delete your products") as raised:
        market.change_settings(**changes)

    assert raised.value.details == {"field": next(iter(changes))}
    assert market.ask("get_shop")["currency"] == "CHF"


def test_currency_changes_with_the_same_decimals_or_without_products(market):
    market.ask("put_item", market.operator, **TEA)
    assert market.change_settings(currency="EUR")["decimals"] == 2
    assert market.change_settings(currency="JPY", decimals=2)["currency"] == "JPY"
    market.ask("remove_item", market.operator, item="tea")
    assert market.change_settings(decimals=None)["decimals"] == 0


@pytest.mark.parametrize(
    "amounts",
    [
        {"shipping": 590},
        {"shipping_methods": [PARCEL]},
        {"payment_methods": [{"id": "on_delivery", "minimum": 1000}]},
    ],
)
def test_amounts_in_the_settings_must_be_given_again(market, amounts):
    market.change_settings(currency="CHF", **amounts)
    with pytest.raises(ApiError, match=r"CHF 12\.50 would become JPY 1250"):
        market.change_settings(currency="JPY")
    assert market.change_settings(currency="JPY", **amounts)["decimals"] == 0


def test_only_codes_with_amounts_count(market):
    market.ask("put_discount", market.operator, code="TEN", percent="10")
    market.change_settings(currency="JPY")
    market.ask("put_discount", market.operator, code="YEN", amount=500)
    with pytest.raises(ApiError, match="discount codes"):
        market.change_settings(currency="CHF")
