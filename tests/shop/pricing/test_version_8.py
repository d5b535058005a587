"""The rules that format version 8 changed, before and after a group's upgrade."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from tests.shop.market import Market
from tests.shop.pricing.samples import ADDRESS

pytestmark = pytest.mark.standard

PICKUP = {"id": "shop", "name": "Pickup", "price": 0, "pickup": True}


@pytest.fixture
def market():
    """A shop at version 7. The cart has an item for 10.00 with its own rate of 19 %."""
    market = Market(version=versions.V7)
    market.session = market.log_in("s1", "ada")
    market.ask("change_item", market.operator, item="A", price=1000, tax="19")
    market.ask("add_to_cart", market.session, item="A", quantity=1)
    yield market
    market.stop()


def upgrade(market, *groups):
    for name in groups:
        market.groups[name].upgrade(versions.V8)
    market.run(0.2)


def buy(market):
    """Check out at the cart's total, which must also be the quote's."""
    total = market.ask("get_cart", market.session)["total"]
    quoted = market.ask("quote", market.session)
    order = market.ask("checkout", market.session, expected_total=total)
    assert (quoted["total"], quoted["taxes"]) == (total, order["taxes"])
    return order


def reason_for_refusal(market, call, **args):
    with pytest.raises(ApiError) as raised:
        market.ask(call, market.session, **args)
    return raised.value.details["reason"]


@pytest.mark.parametrize(
    ("upgraded", "includes_tax", "total", "tax"),
    [
        (("lb", "s1"), True, 2190, 160),
        (("lb", "s1"), False, 2380, 190),
        (("it",), True, 2190, 350),
        (("it",), False, 2606, 416),
    ],
)
def test_shipping_is_taxed_like_the_items_once_the_inventory_is_upgraded(
    market, upgraded, includes_tax, total, tax
):
    market.change_settings(shipping=1190, prices_include_tax=includes_tax)
    upgrade(market, *upgraded)

    order = market.ask("checkout", market.session)

    assert (order["total"], order["tax"]) == (total, tax)


@pytest.mark.parametrize(
    ("settings", "taxes"),
    [
        ({}, {"19": (1500, 285)}),
        ({"shipping_tax": "none"}, {"19": (1000, 190)}),
        ({"tax": "7"}, {"19": (1000, 190), "7": (2000, 140)}),
    ],
)
def test_shipping_of_a_cart_with_an_item_that_has_no_rate(market, settings, taxes):
    market.change_settings(shipping=1000, prices_include_tax=False, **settings)
    market.ask("add_to_cart", market.session, item="B", quantity=4)  # For 10.00.
    upgrade(market, "it")

    order = buy(market)

    assert {t["rate"]: (t["net"], t["tax"]) for t in order["taxes"]} == taxes


def test_refund_of_the_shipping_returns_its_tax(market):
    market.change_settings(shipping=1190)
    upgrade(market, "it")
    target = {"order": buy(market)["id"], "key": "refund"}

    order = market.ask("refund_order", market.operator, shipping=True, **target)

    assert order["refunds"][0]["taxes"] == [{"rate": "19", "net": 1000, "tax": 190}]


def test_shop_without_deliveries_ignores_the_address_once_upgraded(market):
    market.change_settings(shipping_methods=[PICKUP])
    for call in ("quote", "checkout"):
        assert reason_for_refusal(market, call, address=ADDRESS) == "country_not_served"
    upgrade(market, "it")

    quoted = market.ask("quote", market.session, address={"country": "FR"})
    assert quoted == market.ask("quote", market.session)
    order = market.ask("checkout", market.session, address=ADDRESS)

    assert quoted["shipping_method"] == order["shipping_method"]["id"] == "shop"


def test_shop_without_deliveries_gives_the_true_reason_for_a_refusal(market):
    market.change_settings(shipping_methods=[{**PICKUP, "max_weight_grams": 100}])
    market.ask("change_item", market.operator, item="A", weight_grams=101)
    upgrade(market, "it")

    assert reason_for_refusal(market, "quote", address=ADDRESS) == "too_heavy"
    assert (
        reason_for_refusal(market, "quote", address=ADDRESS, shipping_method="post")
        == "shipping_method_unavailable"
    )


def test_pickup_does_not_replace_a_delivery_that_is_not_possible(market):
    parcel = {"id": "fr", "name": "Parcel", "price": 500, "countries": ["FR"]}
    market.change_settings(shipping_methods=[parcel, PICKUP])
    upgrade(market, "it")

    assert reason_for_refusal(market, "quote", address=ADDRESS) == "country_not_served"
