"""Tests of checkouts under saved settings, in the two state machines."""

import pytest
from msgspec.structs import replace

from cartnet.base.limits import CART_LINES_MAX, PRICE_MAX, QUANTITY_MAX
from cartnet.config.shop import Terms
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout import messages
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.orders.commands import ExpireOrder, ExtendPayment
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.order_prices import price_order
from cartnet.shop.pricing.results import Choice, Tax
from tests.shop.log_fixture import START
from tests.shop.sales import GERMANY, STOCK, Sales

DAY = 24 * 3600


def test_order_keeps_its_terms_when_the_settings_change():
    sales = Sales()
    order = sales.buy({"book": 1})

    sales.save(replace(GERMANY, name="Other", currency="CHF", tax_rates=()))

    assert sales.order(order.id) == order
    assert (order.seller.name, order.currency) == ("Buchladen", "EUR")
    assert (order.total, order.tax, order.taxes) == (2590, 169, (Tax("7", 2421, 169),))


def test_saved_settings_replace_the_terms_that_a_shard_sends():
    sales = Sales()
    begun = sales.begin({"book": 1}, payment_method="on_delivery")
    file_terms = Terms(payment_seconds=60, shipping=1, tax=5000)

    decision = sales.inventory.do(
        messages.allocate_command("feed", begun, 0, file_terms)
    )
    order = sales.shard.do(messages.finish_command(begun, decision, file_terms))

    assert (order.total, order.status) == (2590, "placed")


@pytest.mark.parametrize("country", ["DE", "FR"])
def test_repeated_request_gets_the_same_decision_after_the_settings_change(country):
    sales = Sales()
    begun = sales.begin({"book": 1}, country=country)
    first = sales.decide(begun)

    sales.save(replace(GERMANY, shipping_methods=()))

    assert sales.decide(begun) == first


def test_changed_settings_never_change_the_total_that_the_customer_saw():
    sales = Sales()
    sales.save(replace(GERMANY, prices_include_tax=False))

    rejection = sales.buy({"book": 1}, expected_total=2590)

    assert (rejection.code, rejection.details["total"]) == ("price_changed", 2771)
    assert sales.stock("book") == STOCK


@pytest.mark.parametrize(
    ("choice", "field", "reason"),
    [
        ({"country": None}, "address", "address_missing"),
        ({"country": "FR"}, "address.country", "country_not_served"),
        ({"payment_method": "outside"}, "payment_method", "payment_method_unavailable"),
    ],
)
def test_declined_checkout_takes_no_stock_and_is_remembered(choice, field, reason):
    sales = Sales()

    rejection = sales.buy({"book": 1}, key="k", **choice)

    assert rejection.details == {"field": field, "reason": reason}
    assert sales.begin({"book": 1}, key="k", **choice) == rejection
    assert sales.stock("book") == STOCK


def test_key_cannot_be_reused_with_other_choices():
    sales = Sales()
    sales.buy({"book": 1}, key="k")

    assert sales.begin({"book": 1}, key="k", country="NZ").code == "conflict"


@pytest.mark.parametrize(
    ("method", "status", "pay_by"),
    [
        (None, "unpaid", START + 14 * DAY),
        ("stripe", "unpaid", START + 1800),
        ("on_delivery", "placed", None),
    ],
)
def test_payment_method_decides_the_time_to_pay(method, status, pay_by):
    order = Sales().buy({"mug": 1}, payment_method=method)

    assert (order.status, order.pay_by) == (status, pay_by)


def test_tiny_total_cannot_go_by_card_and_a_free_order_needs_no_payment():
    sales = Sales(replace(GERMANY, shipping_methods=()))
    sales.inventory.do(PutDiscount(None, None, "MOST", amount=990))
    sales.inventory.do(PutDiscount(None, None, "ALL", percent="100"))

    tiny = sales.buy({"mug": 1}, payment_method="stripe", discount_code="MOST")
    free = sales.buy({"mug": 1}, payment_method="stripe", discount_code="ALL")

    assert (tiny.details["reason"], tiny.details["minimum"]) == ("payment_minimum", 50)
    assert (free.total, free.status, free.payment_method) == (0, "placed", None)


def test_extended_order_expires_at_its_new_deadline():
    sales = Sales()
    order = sales.buy({"mug": 1}, payment_method="stripe")

    def extend(pay_by):
        return sales.change(ExtendPayment(None, None, order.id, pay_by, "boss"))

    assert extend(order.pay_by - 1).code == "conflict"
    assert extend(START + 400 * DAY).code == "conflict"
    assert extend(START + DAY).pay_by == START + DAY
    sales.wait(DAY - 1)
    assert sales.change(ExpireOrder(order.id)).status == "unpaid"
    sales.wait(1)
    assert sales.change(ExpireOrder(order.id)).status == "cancelled"
    assert extend(START + 2 * DAY).code == "conflict"


def test_total_that_a_browser_cannot_represent_is_declined():
    sales = Sales()
    book = sales.inventory.read(lambda tables: tables.get(ItemRow, "book"))
    lines = [(replace(book, price=PRICE_MAX), QUANTITY_MAX)] * CART_LINES_MAX
    on_top = replace(GERMANY, version=1, prices_include_tax=False)

    priced = sales.inventory.read(
        lambda tables: price_order(tables, START, lines, on_top, Choice("DE"))
    )

    assert priced == Declined("total_too_large")
