"""Tests of discount codes in the state machines."""

import pytest

from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.discounts import rules
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.orders.commands import CancelOrder, ConfirmPayment, ExpireOrder
from cartnet.shop.refunds.commands import RefundOrder
from tests.shop.log_fixture import START
from tests.shop.sales import STOCK, Sales


def shop_with_code(**terms):
    sales = Sales()
    sales.inventory.do(PutDiscount(None, None, "SPRING", percent="10", **terms))
    return sales


@pytest.mark.parametrize(
    ("terms", "reason"),
    [
        ({"starts_at": START + 1}, "code_not_started"),
        ({"ends_at": START}, "code_expired"),
        ({"minimum": 2001}, "code_minimum"),
        ({"starts_at": START, "ends_at": START + 1, "minimum": 2000}, None),
    ],
)
def test_code_applies_only_within_its_terms(terms, reason):
    sales = shop_with_code(**terms)

    result = sales.buy({"book": 1}, discount_code="SPRING")

    if reason is None:
        assert (result.discount, result.total, sales.used("SPRING")) == (200, 2390, 1)
    else:
        assert result.details["reason"] == reason
        assert (sales.stock("book"), sales.used("SPRING")) == (STOCK, 0)


def test_repeated_and_refused_requests_use_nothing():
    sales = shop_with_code(uses=1)
    sales.buy({"book": 1}, discount_code="SPRING", expected_total=1)
    sales.buy({"book": STOCK + 1}, discount_code="SPRING")
    begun = sales.begin({"book": 1}, discount_code="SPRING")

    assert sales.decide(begun) == sales.decide(begun)
    assert sales.used("SPRING") == 1


def test_used_up_code_is_refused_until_an_order_lapses():
    sales = shop_with_code(uses=1)
    first = sales.buy({"book": 1}, discount_code="SPRING")

    refused = sales.buy({"book": 1}, discount_code="SPRING")
    sales.wait(first.pay_by - START)
    sales.change(ExpireOrder(first.id))

    assert refused.details["reason"] == "code_used_up"
    assert sales.buy({"book": 1}, discount_code="SPRING").discount == 200


@pytest.mark.parametrize(("restock", "used"), [(True, 0), (False, 1)])
def test_use_is_returned_with_the_last_unit(restock, used):
    sales = shop_with_code(uses=1)
    order = sales.buy({"book": 2}, discount_code="SPRING")
    sales.change(ConfirmPayment(None, None, order.id, order.total, "r", "boss"))
    one = (RequestedLine("book", 1),)

    sales.change(RefundOrder(None, "k", order.id, one, by="boss"))
    assert sales.used("SPRING") == 1
    sales.change(CancelOrder(None, None, order.id, restock, by="boss"))
    assert sales.used("SPRING") == used


def test_past_uses_count_after_a_code_is_removed_and_put_again():
    sales = shop_with_code(uses=1)
    sales.buy({"book": 1}, discount_code="SPRING")

    sales.inventory.do(RemoveDiscount(None, None, "SPRING"))
    unknown = sales.buy({"book": 1}, discount_code="SPRING")
    again = sales.inventory.do(PutDiscount(None, None, "SPRING", amount=1, uses=2))

    assert unknown.details["reason"] == "code_unknown"
    assert again.used == 1


def test_retry_does_not_undo_a_later_change():
    sales = Sales()
    first = PutDiscount(None, "k", "SPRING", amount=1, by="boss")
    sales.inventory.do(first)
    sales.inventory.do(PutDiscount(None, "l", "SPRING", amount=2, by="boss"))

    assert sales.inventory.do(first).amount == 2


def test_number_of_codes_is_limited(monkeypatch):
    monkeypatch.setattr(rules, "DISCOUNTS_MAX", 1)
    sales = shop_with_code()

    assert (
        sales.inventory.do(PutDiscount(None, None, "B", amount=1)).code == "too_large"
    )
    assert sales.inventory.do(PutDiscount(None, None, "SPRING", amount=1)).amount == 1
