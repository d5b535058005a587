"""Shipping methods that serve only some regions."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.validation import apply_changes
from tests.shop.pricing.samples import LAMP

SHOP = Settings(
    shipping_methods=(
        ShippingMethod(
            "ground",
            "Ground",
            500,
            ("US",),
            excluded_regions=("US-HI", "US-AK", "US-GU"),
        ),
        ShippingMethod("air", "Air", 900, ("US", "CA"), regions=("US-HI",)),
        ShippingMethod(
            "letter", "Letter", 100, ("US",), max_weight_grams=1, regions=("US-GU",)
        ),
        ShippingMethod("world", "World", 2000, ("*",), excluded_regions=("AU-TAS",)),
        ShippingMethod("shop", "Pickup", 0, pickup=True),
    )
)
GROUND = {"id": "ground", "name": "Ground", "price": 500, "countries": ["US"]}


@pytest.mark.parametrize(
    ("choice", "outcome"),
    [
        (Choice("US", "OH"), "ground"),
        (Choice("US", "HI"), "air"),
        (Choice("CA"), "air"),
        (Choice("AU", "VIC"), "world"),
        (Choice("AU", "TAS"), "region_not_served"),
        (Choice("US", "AK"), "region_not_served"),
        (Choice("US", "AK", "world"), "region_not_served"),
        (Choice("US", "AK", "shop"), "shop"),
        (Choice("US", None, "shop"), "shop"),
        (Choice("US", "GU"), "too_heavy"),
        (Choice("US", "HI", "ground"), "shipping_method_unavailable"),
        (Choice("US"), "estimate: region_missing"),
        (Choice("US", None, "ground"), "estimate: region_missing"),
    ],
)
def test_region_decides_the_method(choice, outcome):
    prices = quote([(LAMP, 1)], SHOP, choice)

    if isinstance(prices, Declined):
        assert prices.reason == outcome
    elif prices.missing:
        assert f"estimate: {prices.missing.reason}" == outcome
    else:
        assert prices.shipping.chosen.id == outcome


def test_default_method_is_an_estimate_while_the_region_may_allow_a_cheaper_one():
    express = ShippingMethod("express", "Express", 3000, ("US",))
    shop = Settings(shipping_methods=(*SHOP.shipping_methods, express))

    prices = quote([(LAMP, 1)], shop, Choice("US"))

    assert (prices.shipping.cost, prices.missing) == (3000, Declined("region_missing"))


def saved(**fields):
    changes = {"shipping_methods": [GROUND | fields]}
    return apply_changes(SHOP, changes, has_stripe=False).shipping_methods[0]


def test_regions_are_normalised_and_kept_by_the_id_of_their_method():
    assert saved() == SHOP.shipping_methods[0]
    assert saved(id="other").excluded_regions == ()
    assert saved(excluded_regions=[]).excluded_regions == ()
    assert saved(regions=["us-Ohio", "US-oh"]).regions == ("US-OH",)


@pytest.mark.parametrize("region", ["US-XX", "XX-HI", "DE-BY", "US- "])
def test_unknown_region_is_refused(region):
    with pytest.raises(ApiError) as raised:
        saved(regions=[region])

    assert raised.value.details == {"field": "shipping_methods.0.regions"}
