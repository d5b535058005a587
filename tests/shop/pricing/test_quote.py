"""Tests of the choice of shipping and tax rates, and of the released flat terms."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.catalogue.results import Item
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.order_prices import flat_settings
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice, Tax
from tests.shop.pricing.samples import BOOK, LAMP, SHOP

COURSE = Item("course", "Course", 11_900, 9, requires_shipping=False)


@given(
    lines=st.lists(
        st.tuples(
            st.integers(0, 90_000_000),
            st.integers(1, 1_000),
            st.none() | st.integers(0, 9_999),
        ),
        min_size=1,
        max_size=5,
    ),
    shipping=st.none() | st.integers(0, 5_000),
    free_from=st.none() | st.integers(0, 10**9),
    tax=st.none() | st.integers(0, 9_999),
)
def test_flat_terms_give_the_amounts_of_release_0_5(lines, shipping, free_from, tax):
    """Replicas on both releases apply the same entries, so no cent may differ."""
    subtotal = sum(price * quantity for price, quantity, _ in lines)
    is_free = shipping is not None and free_from is not None and subtotal >= free_from
    cost = 0 if is_free else shipping
    gross = {} if tax is None else {tax: cost or 0}
    for price, quantity, own in lines:
        if (rate := tax if own is None else own) is not None:
            gross[rate] = gross.get(rate, 0) + price * quantity
    taxes = [
        (amount * rate + (10_000 + rate) // 2) // (10_000 + rate)
        for rate, amount in gross.items()
    ]
    items = [
        (
            Item("x", "X", price, 1, tax=None if own is None else f"{own / 100:.2f}"),
            count,
        )
        for price, count, own in lines
    ]

    prices = quote(items, flat_settings(shipping, free_from, tax), version=versions.V7)

    assert (prices.total, prices.shipping.cost) == (subtotal + (cost or 0), cost)
    assert prices.tax == (sum(taxes) if taxes else None)


@pytest.mark.parametrize(
    ("lamps", "choice", "options", "chosen", "cost"),
    [
        (1, Choice("DE"), ["parcel", "letter", "shop"], "letter", 190),
        (2, Choice("DE"), ["parcel", "shop"], "parcel", 590),
        (1, Choice("DE", None, "parcel"), ["parcel", "letter", "shop"], "parcel", 590),
        (4, Choice("NZ"), ["world", "shop"], "world", 1_990),
        (5, Choice("NZ"), ["world", "shop"], "world", 0),
        (9, Choice(shipping_method="shop"), ["shop"], "shop", 0),
    ],
)
def test_shipping_depends_on_country_weight_and_value(
    lamps, choice, options, chosen, cost
):
    prices = quote([(LAMP, lamps)], SHOP, choice)

    assert [option.id for option in prices.shipping.options] == options
    assert (prices.shipping.chosen.id, prices.shipping.cost) == (chosen, cost)
    assert prices.missing is None


@pytest.mark.parametrize(
    ("lamps", "choice", "reason"),
    [
        (4, Choice("DE"), "too_heavy"),
        (2, Choice("DE", None, "letter"), "shipping_method_unavailable"),
        (1, Choice("DE", None, "drone"), "shipping_method_unavailable"),
        (1, Choice("NZ"), "country_not_served"),
        (1, Choice("NZ", None, "parcel"), "country_not_served"),
    ],
)
def test_cart_that_cannot_be_delivered_is_declined(lamps, choice, reason):
    domestic = replace(SHOP, shipping_methods=SHOP.shipping_methods[:2])

    assert quote([(LAMP, lamps)], domestic, choice) == Declined(reason)


@pytest.mark.parametrize(
    ("choice", "rates"),
    [
        (Choice("DE"), ["7"]),
        (Choice("DK"), ["25"]),  # The class has no rate there.
        (Choice("ES", "M"), ["4"]),
        (Choice("ES", "GC"), ["0"]),  # The region's rates replace the country's.
        (Choice("NZ"), []),
        (Choice("NZ", None, "shop"), ["7"]),  # A pickup is taxed at the shop.
    ],
)
def test_tax_rate_depends_on_place_and_class(choice, rates):
    assert [tax.rate for tax in quote([(BOOK, 1)], SHOP, choice).taxes] == rates


def test_own_rate_overrides_the_class_wherever_the_shop_charges_tax():
    lines = [(replace(BOOK, tax="5.50"), 1)]

    assert quote(lines, SHOP, Choice("DE")).taxes[0].rate == "5.5"
    assert quote(lines, SHOP, Choice("NZ")).taxes == ()


@pytest.mark.parametrize(
    ("shipping_tax", "taxes"),
    [
        ("goods", [Tax("7", 2_421, 169)]),
        ("standard", [Tax("19", 496, 94), Tax("7", 1_869, 131)]),
        ("none", [Tax("7", 1_869, 131)]),
    ],
)
def test_tax_on_shipping_follows_the_setting(shipping_tax, taxes):
    settings = replace(SHOP, shipping_tax=shipping_tax)

    prices = quote([(BOOK, 1)], settings, Choice("DE", None, "parcel"))

    assert (prices.total, list(prices.taxes)) == (2_590, taxes)


def test_goods_that_are_not_shipped_cost_no_shipping_and_do_not_tax_it():
    alone = quote([(COURSE, 1)], SHOP, Choice("DE"))
    mixed = quote([(COURSE, 1), (BOOK, 1)], SHOP, Choice("DE", None, "parcel"))

    assert (alone.total, alone.shipping.cost) == (11_900, None)
    assert mixed.taxes == (Tax("19", 10_000, 1_900), Tax("7", 2_421, 169))


@pytest.mark.parametrize(
    ("item", "settings", "choice", "missing"),
    [
        (BOOK, replace(SHOP, tax_rates=()), Choice(), "address_missing"),
        (BOOK, SHOP, Choice(shipping_method="parcel"), "address_missing"),
        (COURSE, SHOP, Choice(), "address_missing"),
        (COURSE, replace(SHOP, tax_rates=()), Choice(), None),
        (BOOK, SHOP, Choice("ES"), "region_missing"),
    ],
)
def test_total_is_an_estimate_while_the_place_matters_and_is_unknown(
    item, settings, choice, missing
):
    assert quote([(item, 1)], settings, choice).missing == (
        missing and Declined(missing)
    )


def test_free_shipping_adds_no_empty_tax_rate():
    settings = replace(SHOP, shipping_tax="standard")

    prices = quote([(BOOK, 1)], settings, Choice(shipping_method="shop"))

    assert [tax.rate for tax in prices.taxes] == ["7"]


def test_shop_that_only_offers_a_pickup_needs_no_choice():
    prices = quote(
        [(BOOK, 1)], replace(SHOP, shipping_methods=SHOP.shipping_methods[3:])
    )

    assert (prices.shipping.chosen.id, prices.missing) == ("shop", None)
