"""Shipping methods that depend on the goods' classes, and delivery times."""

import pytest
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.catalogue.results import Item
from cartnet.shop.discounts.results import Discount
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Breakdown, Choice, ShippingOption, StaffChoice
from cartnet.shop.settings.entries import ShippingMethod, Surcharge
from cartnet.shop.settings.model import Settings

CARD = Item("card", "Card", 300, 9, shipping_class="Flat")
MUG = Item("mug", "Mug", 1_200, 9, weight_grams=400)
VASE = Item("vase", "Vase", 4_000, 9, shipping_class="Glass", lead_days=3)
RUG = Item("rug", "Rug", 9_000, 9, shipping_class="Long")
SOFA = Item("sofa", "Sofa", 90_000, 9, shipping_class="Bulky", lead_days=20)
PIANO = Item("piano", "Piano", 300_000, 9, shipping_class="Piano")
TUNING = replace(PIANO, id="tuning", price=900, requires_shipping=False, lead_days=90)

LETTER = ShippingMethod("letter", "Letter", 190, ("DE", "AT"), only_classes=("Flat",))
PARCEL = ShippingMethod(
    *("parcel", "Parcel", 590, ("DE", "*")),
    free_from=5_000,
    max_weight_grams=2_000,
    excluded_classes=("Bulky", "Piano"),
    surcharges=(
        Surcharge("Glass", 200),
        Surcharge("Glass", 30, per_unit=True),
        Surcharge("Long", 700),
        Surcharge("Long", 1, per_unit=True),
    ),
    min_days=2,
    max_days=4,
)
FREIGHT = ShippingMethod(
    *("freight", "Freight", 4_900, ("DE",)),
    required_classes=("Bulky",),
    excluded_classes=("Piano", "Glass"),
)
PICKUP = ShippingMethod("shop", "Pickup", 0, pickup=True, min_days=1, max_days=1)
SHOP = Settings(shipping_methods=(LETTER, PARCEL, FREIGHT, PICKUP))
GERMANY = Choice("DE")


def one_of_each(*items):
    return [(item, 1) for item in items]


def by_staff(method, price):
    return Choice("DE", None, method, staff=StaffChoice((), price, True, None, False))


@pytest.mark.parametrize(
    ("items", "offered", "chosen"),
    [
        ([CARD], ["letter", "parcel", "shop"], "letter"),
        ([CARD, TUNING], ["letter", "parcel", "shop"], "letter"),
        ([CARD, MUG], ["parcel", "shop"], "parcel"),
        ([CARD, MUG, SOFA], ["freight", "shop"], "freight"),
    ],
)
def test_classes_decide_the_methods(items, offered, chosen):
    shipping = quote(one_of_each(*items), SHOP, GERMANY).shipping

    assert [each.id for each in shipping.options] == offered
    assert shipping.chosen.id == chosen


@pytest.mark.parametrize(
    ("lines", "choice", "expected"),
    [
        (one_of_each(CARD, PIANO), GERMANY, Declined("not_shippable", item="piano")),
        (one_of_each(MUG, VASE, SOFA), GERMANY, Declined("not_shippable", item="vase")),
        (one_of_each(SOFA), Choice("FR"), Declined("not_shippable", item="sofa")),
        # The letter names Austria, so the parcel's * does not stand for it.
        (one_of_each(CARD, MUG), Choice("AT"), Declined("not_shippable", item="mug")),
        ([(MUG, 6)], GERMANY, Declined("too_heavy")),
        (
            one_of_each(SOFA),
            Choice("DE", None, "parcel"),
            Declined("shipping_method_unavailable"),
        ),
    ],
)
def test_refusal_gives_its_reason_and_the_item(lines, choice, expected):
    assert quote(lines, SHOP, choice) == expected


def test_goods_that_no_delivery_accepts_can_be_collected():
    assert quote([(PIANO, 1)], SHOP, Choice("DE", None, "shop")).total == PIANO.price


def test_quote_without_an_address_is_not_declined():
    assert quote([(PIANO, 1)], SHOP).missing == Declined("address_missing")


def test_highest_surcharge_counts_once_and_those_per_unit_add_up():
    shop = Settings(shipping_methods=(replace(PARCEL, free_from=None),))

    prices = quote([(VASE, 3), (RUG, 2)], shop, GERMANY)

    assert prices.shipping.cost == 590 + 700 + 3 * 30 + 2 * 1


@pytest.mark.parametrize(
    ("quantity", "code"), [(2, None), (1, Discount("POST", free_shipping=True))]
)
def test_surcharge_survives_free_shipping(quantity, code):
    prices = quote([(VASE, quantity)], SHOP, GERMANY, code)

    assert prices.shipping.cost == 200 + quantity * 30


def test_staff_who_set_method_and_price_pass_class_rules_and_surcharges():
    shipping = quote(one_of_each(SOFA, RUG), SHOP, by_staff("parcel", 5)).shipping

    assert (shipping.chosen.id, shipping.cost) == ("parcel", 5)
    assert "letter" not in [each.id for each in shipping.options]


@pytest.mark.parametrize(
    ("lines", "choice"),
    [
        ([(PIANO, 1)], by_staff("parcel", None)),
        ([(PIANO, 1)], by_staff(None, 5)),
        ([(MUG, 6)], by_staff("parcel", 5)),
    ],
)
def test_staff_meet_the_other_limits(lines, choice):
    assert isinstance(quote(lines, SHOP, choice), Declined)


def test_options_with_days_include_the_longest_lead_time_of_shipped_goods():
    bench = replace(MUG, lead_days=2)

    options = quote(one_of_each(bench, VASE, TUNING), SHOP, GERMANY).shipping.options

    days = [(each.min_days, each.max_days, each.lead_days) for each in options]
    assert days == [(5, 7, 3), (4, 4, 3)]


def test_method_without_days_promises_no_time():
    chosen = quote([(SOFA, 1)], SHOP, GERMANY).shipping.chosen

    assert chosen == ShippingOption("freight", "Freight", 4_900)


def test_another_lead_time_replaces_the_earlier_one():
    option = quote([(VASE, 1)], SHOP, GERMANY).shipping.chosen

    shorter = option.with_lead_days(1)
    assert (shorter.min_days, shorter.max_days, shorter.lead_days) == (3, 5, 1)
    assert option.with_lead_days(5) == replace(
        option, min_days=7, max_days=9, lead_days=5
    )


def test_older_shard_stores_no_days():
    option = quote([(VASE, 1)], SHOP, GERMANY).shipping.chosen
    breakdown = Breakdown((), shipping_method=option)

    assert breakdown.in_format(versions.V14) == breakdown
    stored = breakdown.in_format(versions.V13).shipping_method
    assert stored == ShippingOption("parcel", "Parcel", option.price)
