"""A swap keeps the order's shipping, so staff must accept items that do not suit it."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.swaps.shop import quantities, units

pytestmark = pytest.mark.standard

LETTER = {"id": "letter", "name": "Letter", "price": 190, "countries": ["*"]}
SURCHARGE = {"class": "bulky", "amount": 4900}


@pytest.mark.parametrize(
    ("rules", "details"),
    [
        ({"excluded_classes": ["bulky"]}, {"reason": "not_shippable"}),
        ({"max_weight_grams": 500}, {"reason": "not_shippable"}),
        (
            {"surcharges": [SURCHARGE]},
            {"reason": "surcharge_differs", "surcharge": 4900},
        ),
    ],
)
def test_a_sofa_goes_into_a_letter_only_if_staff_accept_that(shop, rules, details):
    shop.put("sofa", shipping_class="bulky", weight_grams=40_000)
    shop.change_settings(shipping_methods=[LETTER | rules])
    order = shop.paid()

    with pytest.raises(ApiError) as refusal:
        shop.swap(order, units(to="sofa"))

    assert (refusal.value.code, refusal.value.details) == ("conflict", details)
    assert quantities(shop.swap(order)) == {"L": 1}
    accepted = shop.swap(order, units("L", to="sofa"), any_shipping=True)
    assert quantities(accepted) == {"sofa": 1}


def test_a_retry_is_not_judged_by_the_lines_that_it_has_swapped(shop):
    shop.put("L", weight_grams=400)
    shop.change_settings(shipping_methods=[LETTER | {"max_weight_grams": 500}])
    order = shop.paid({"M": 2})
    swapped = shop.swap(order, key="once")

    assert shop.swap(order, key="once") == swapped


def test_the_shard_checks_a_swap_without_any_shipping(shop):
    shop.put("sofa", shipping_class="bulky")
    shop.change_settings(shipping_methods=[LETTER | {"excluded_classes": ["bulky"]}])
    order = shop.paid()
    args = {"order": order["id"], "swaps": [units(to="sofa")], "by": "operator"}

    with pytest.raises(ApiError, match="send any_shipping"):
        shop.wait(shop.shards["s1"].call("swap_items", args, key="k", resend=True))
