"""Shipping classes and surcharges in staff's orders, refunds and the books."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.orders import rules as orders
from tests.shop.refusals import reason_of
from tests.shop.staff_orders.entries import (
    MUG,
    PHONE_ORDER,
    cancel,
    draft,
    enter,
    token,
)

pytestmark = pytest.mark.standard

PARCEL = {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]}
FREIGHT = {"id": "freight", "name": "Freight", "price": 2380, "countries": ["*"]}
NO_BULKY = {"excluded_classes": ["Bulky"]}
SURCHARGE = {"surcharges": [{"class": "Bulky", "amount": 1190}]}
MISMATCHES = [(NO_BULKY, "not_shippable"), (SURCHARGE, "surcharge_differs")]
SOFA = {"item": "sofa", "quantity": 1}
BOOK = {"item": "book", "quantity": 1}


def make_bulky(shop, item, *methods):
    shop.staff("change_item", item=item, shipping_class="Bulky")
    shop.change_settings(shipping_methods=methods or [PARCEL | NO_BULKY, FREIGHT])


def shipping_of(order):
    return order["shipping_method"]["id"], order["shipping"]


@pytest.fixture
def original(shop):
    """A paid order for one mug, by parcel."""
    return shop.pay(shop.buy(units={"mug": 1}))


def quote_exchange(shop, order, line):
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    return shop.staff("quote_exchange", order=order["id"], returned=[MUG], lines=[line])


def test_a_method_without_a_price_must_fit(shop):
    make_bulky(shop, "mug")

    reason = reason_of(enter, shop, PHONE_ORDER, shipping_method="parcel")

    assert reason == "shipping_method_unavailable"


def test_a_price_replaces_the_surcharge_too(shop):
    make_bulky(shop, "mug", PARCEL | SURCHARGE)

    order = enter(shop, PHONE_ORDER, shipping_method="parcel", shipping_price=100)

    assert shipping_of(order) == ("parcel", 100)


def test_a_copy_with_its_amounts_keeps_a_method_that_no_longer_fits(shop, original):
    make_bulky(shop, "mug")

    copy = enter(shop, draft(shop, original)["arguments"])

    assert shipping_of(copy) == ("parcel", 490)


def test_a_successor_takes_over_the_payment_despite_a_new_surcharge(shop, original):
    cancel(shop, original)
    make_bulky(shop, "mug", PARCEL | SURCHARGE)

    successor = enter(shop, draft(shop, original)["arguments"])

    assert successor["payment"]["amount"] == successor["total"] == original["total"]


@pytest.mark.parametrize(
    ("bulky", "expected"), [("mug", ("freight", 2380)), ("book", ("parcel", 490))]
)
def test_a_copy_at_todays_prices_gets_a_method_that_fits(
    shop, original, bulky, expected
):
    make_bulky(shop, bulky)
    packer = token(shop, "packer", "orders")

    copy = enter(shop, draft(shop, original, packer)["arguments"], packer)

    assert shipping_of(copy) == expected


def test_a_copy_at_todays_prices_keeps_a_dearer_method_that_fits(shop):
    make_bulky(shop, "book")
    original = shop.buy(units={"mug": 1}, shipping_method="freight")

    arguments = draft(shop, original, token(shop, "packer", "orders"))["arguments"]

    assert arguments["shipping_method"] == "freight"


def offer_sofa(shop, rules):
    shop.staff("put_item", item="sofa", name="Sofa", price=1990, stock=9)
    make_bulky(shop, "sofa", PARCEL | rules, FREIGHT)


def addition(order, line, **more):
    ids = {"copied_from": order["id"], "ships_with": order["id"]}
    return PHONE_ORDER | ids | {"lines": [line], "shipping_price": 0, **more}


@pytest.mark.parametrize(("rules", "reason"), MISMATCHES)
def test_an_even_exchange_keeps_an_unfit_method_only_if_staff_accept(
    shop, original, rules, reason
):
    offer_sofa(shop, rules)
    arguments = quote_exchange(shop, original, SOFA)["arguments"]

    assert reason_of(enter, shop, arguments) == reason
    free = enter(shop, arguments, any_shipping=True)

    assert (shipping_of(free), free["total"]) == (("parcel", 0), 0)


def test_an_exchange_without_a_method_is_judged_by_the_one_it_gets(shop, original):
    offer_sofa(shop, SURCHARGE)
    arguments = quote_exchange(shop, original, SOFA)["arguments"]
    del arguments["shipping_method"]

    assert reason_of(enter, shop, arguments) == "surcharge_differs"
    paid = enter(shop, arguments, shipping_price=1190, expected_total=1190)

    assert shipping_of(paid) == ("parcel", 1190)


def test_an_exchange_that_no_method_carries_gets_the_usual_refusal(shop, original):
    offer_sofa(shop, NO_BULKY)
    arguments = quote_exchange(shop, original, SOFA)["arguments"]
    del arguments["shipping_method"]
    shop.change_settings(shipping_methods=[PARCEL | NO_BULKY])

    assert reason_of(enter, shop, arguments) == "not_shippable"


def test_an_addition_to_an_order_without_a_method_is_judged_too(shop):
    shop.staff("change_item", item="book", requires_shipping=False)
    download = shop.pay(shop.buy(units={"book": 1}))
    offer_sofa(shop, SURCHARGE)

    assert reason_of(enter, shop, addition(download, SOFA)) == "surcharge_differs"


def test_an_exchange_is_judged_by_its_own_method(shop, original):
    offer_sofa(shop, NO_BULKY)
    arguments = quote_exchange(shop, original, SOFA)["arguments"]

    free = enter(shop, arguments, shipping_method="freight")

    assert shipping_of(free) == ("freight", 0)


def test_an_exchange_for_units_with_the_same_surcharge_is_free(shop, surcharged):
    free = enter(shop, quote_exchange(shop, surcharged, MUG)["arguments"])

    assert shipping_of(free) == ("parcel", 0)


@pytest.mark.parametrize(("rules", "reason"), MISMATCHES)
def test_an_addition_joins_an_unfit_parcel_only_if_staff_accept(
    shop, original, rules, reason
):
    offer_sofa(shop, rules)
    arguments = addition(original, SOFA, shipping_method="parcel")

    assert reason_of(enter, shop, arguments) == reason

    assert shipping_of(enter(shop, arguments, any_shipping=True)) == ("parcel", 0)


def test_an_addition_is_judged_by_the_first_orders_method(shop, original):
    offer_sofa(shop, NO_BULKY)
    arguments = addition(original, SOFA, shipping_method="freight")

    assert reason_of(enter, shop, arguments, shipping_price=None) == "not_shippable"


def test_an_additions_surcharge_is_charged_once(shop, original):
    offer_sofa(shop, SURCHARGE)
    arguments = addition(original, SOFA, shipping_method="parcel")

    assert enter(shop, arguments, shipping_price=1190)["shipping"] == 1190
    assert enter(shop, arguments)["shipping"] == 0


def test_earlier_additions_add_their_weight_but_not_to_their_own_retry(shop, original):
    shop.staff("change_item", item="mug", weight_grams=400)
    shop.change_settings(shipping_methods=[PARCEL | {"max_weight_grams": 1000}])
    arguments = addition(original, MUG)
    first = enter(shop, arguments, key="once")

    assert enter(shop, arguments, key="once")["id"] == first["id"]
    assert reason_of(enter, shop, arguments) == "not_shippable"
    cancel(shop, first)
    assert enter(shop, arguments)["id"] != first["id"]


def test_a_shipped_order_is_reported_before_an_unfit_method(shop, original):
    offer_sofa(shop, NO_BULKY)
    shop.staff("mark_order", order=original["id"], delivery="shipped")

    assert reason_of(enter, shop, addition(original, SOFA)) == "shipped"


def test_the_shard_checks_an_order_without_any_shipping(shop, original):
    offer_sofa(shop, NO_BULKY)
    args = addition(original, SOFA, shipping_method="parcel", by="operator")
    find = partial(orders.by_id, order=original["id"])
    [shard] = [
        each for name, each in shop.shards.items() if shop.groups[name].query(find)
    ]

    with pytest.raises(ApiError, match="send any_shipping"):
        shop.wait(shard.call("create_order", args, key="k", resend=True))


def test_an_uneven_exchange_gets_a_method_that_fits(shop, original):
    make_bulky(shop, "book")

    order = enter(shop, quote_exchange(shop, original, BOOK)["arguments"])

    assert shipping_of(order) == ("freight", 2380)


@pytest.fixture
def surcharged(shop):
    """A paid order for one mug, whose shipping is free but for a surcharge of 11.90."""
    make_bulky(shop, "mug", PARCEL | SURCHARGE | {"free_from": 1000})
    return shop.pay(shop.buy(units={"mug": 1}))


def taxes(shop):
    shop.run(1.1)
    return [
        (r["rate"], r["net"], r["tax"]) for r in shop.staff("get_tax_report")["rows"]
    ]


def test_a_surcharge_is_taxed_as_shipping(shop, surcharged):
    assert taxes(shop) == [("19", 1672 + 1000, 318 + 190)]


def test_refunding_the_shipping_credits_the_surcharge_that_was_paid(shop, surcharged):
    shop.change_settings(shipping_methods=[PARCEL | {"surcharges": []}])

    shop.refund(surcharged, shipping=True)

    assert [each["total"] for each in shop.documents(surcharged)] == [3180, 1190]
    assert taxes(shop) == [("19", 1672, 318)]
