"""An order cannot be shipped while Stripe's dashboard is refunding all of it."""

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe.account import DAY
from tests.fake_stripe.server import LIVE_KEY, TEST_KEY
from tests.shop.payments.steps import bank, documents, start_refund, to_pack

pytestmark = pytest.mark.full


@pytest.mark.standard
@pytest.mark.parametrize("delivery", ["packed", "shipped"])
def test_the_order_waits_and_is_cancelled_when_the_refund_succeeds(
    shop, paid, delivery
):
    order, payment = paid
    refund = start_refund(shop, payment)
    shop.deliver(*shop.account.events)

    assert (to_pack(shop), documents(shop, order)) == ([], ["invoice"])
    with pytest.raises(ApiError) as caught:
        shop.staff("mark_order", order=order, delivery=delivery)
    assert caught.value.details == {"reason": "refunding"}

    bank(shop, "finish_refund", refund)

    found = shop.get(order)
    assert [c["what"] for c in found["changes"]] == ["paid", "refunding", "cancelled"]
    assert "refunding" not in found


def test_a_failure_releases_the_order_even_if_its_event_is_gone(shop, paid):
    order, payment = paid
    refund = start_refund(shop, payment)
    assert shop.get(order)["refunding"]

    shop.account.fail_refund(refund)
    shop.account.events.clear()
    shop.skip(DAY)

    assert (to_pack(shop), shop.refunds(order)) == ([order], [])
    shop.staff("mark_order", order=order, delivery="shipped")


def test_partial_refunds_hold_the_order_once_they_add_up(shop, paid):
    order, payment = paid
    shop.refund(order, 300)
    shop.run(3)
    first = start_refund(shop, payment, 200)
    assert to_pack(shop) == [order]

    start_refund(shop, payment, 500)
    assert to_pack(shop) == []
    bank(shop, "finish_refund", first)
    assert to_pack(shop) == []


def test_a_shipped_order_is_not_held(shop, paid):
    order, payment = paid
    shop.staff("mark_order", order=order, delivery="shipped")

    start_refund(shop, payment)

    assert "refunding" not in shop.get(order)


@pytest.mark.standard
def test_staff_cannot_refund_it_a_second_time_meanwhile(shop, paid):
    order, payment = paid
    start_refund(shop, payment)
    shop.deliver(*shop.account.events)

    with pytest.raises(ApiError) as caught:
        shop.refund(order, 300)

    assert caught.value.details == {"reason": "refunding"}
    assert shop.refunds(order) == []


def test_cancelling_meanwhile_refunds_nothing_twice(shop, paid):
    order, payment = paid
    refund = start_refund(shop, payment)
    shop.staff("cancel_order", order=order)
    shop.run(3)

    bank(shop, "finish_refund", refund)

    assert (shop.refunds(order), [*shop.account.refunds]) == (
        [(1000, "done")],
        [refund],
    )


def test_the_hold_of_a_test_payment_ends_when_the_shop_goes_live(shop):
    shop.use_key(TEST_KEY)
    order, payment = shop.paid_order()
    start_refund(shop, payment)
    assert to_pack(shop) == []

    shop.use_key(LIVE_KEY)
    shop.job.on_elected()
    shop.run(5)

    assert to_pack(shop) == [order]
