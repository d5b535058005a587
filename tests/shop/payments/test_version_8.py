"""At format version 8, Stripe's news has the effects of release 0.7.0."""

from __future__ import annotations

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from tests.shop.payments.card_shop import CardShop
from tests.shop.payments.steps import (
    SEND,
    action,
    bank,
    choose,
    mark,
    start_refund,
    to_pack,
)

pytestmark = pytest.mark.full


@pytest.fixture
def shop(stripe):
    shop = CardShop(stripe, versions.V8)
    yield shop
    assert shop.job_log == []
    shop.stop()


def test_a_pending_refund_holds_nothing(shop, paid):
    order, payment = paid

    start_refund(shop, payment)

    assert to_pack(shop) == [order]


def test_a_voucher_is_clearing(shop):
    order, _ = choose(shop, "oxxo")
    shop.run(3)

    assert (shop.get(order)["clearing"], action(shop, order)) == (True, None)


def test_an_inquiry_holds_a_full_refund(shop, paid):
    order, payment = paid
    bank(shop, "dispute", payment, None, "warning_needs_response")

    shop.staff("cancel_order", order=order)
    shop.run(3)

    assert "inquiry" not in shop.get(order)["disputes"][0]
    assert SEND not in shop.stripe.requests
    with pytest.raises(ApiError, match=r"0\.8\.0"):
        mark(shop, order)
