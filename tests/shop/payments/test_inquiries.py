"""A full refund is sent during a bank's inquiry, because it ends the inquiry."""

import pytest

from tests.shop.payments.steps import SEND, bank, to_pack

pytestmark = pytest.mark.full


@pytest.fixture
def paid(shop, paid):
    bank(shop, "dispute", paid[1], None, "warning_needs_response")
    return paid


def last_alert(shop, order):
    return str(shop.messages(order, to_owner=True)[-1].blocks)


@pytest.mark.standard
def test_a_cancellation_is_refunded(shop, paid):
    order, payment = paid
    assert to_pack(shop) == []
    assert "without a dispute fee" in last_alert(shop, order)

    shop.staff("cancel_order", order=order)
    shop.run(3)

    assert shop.account.refunded(payment) == 1000
    assert "We will refund" in str(shop.messages(order)[1].blocks)
    bank(shop, "update_dispute", payment, "warning_closed")
    assert (shop.refunds(order), shop.due()) == ([(1000, "done")], [])
    assert "You keep" not in last_alert(shop, order)


def test_partial_refunds_wait_until_they_add_up(shop, paid):
    order, _ = paid
    shop.refund(order, 300)
    shop.run(3)
    assert SEND not in shop.stripe.requests

    shop.refund(order, 700)
    shop.run(3)

    assert shop.refunds(order) == [(300, "done"), (700, "done")]


@pytest.mark.parametrize("news", ["escalated", "second dispute"])
def test_a_chargeback_stops_the_refund_even_without_a_webhook(shop, paid, news):
    order, payment = paid
    if news == "escalated":
        shop.account.update_dispute(payment, "under_review")
    else:
        shop.account.dispute(payment, 100)

    shop.staff("cancel_order", order=order)
    shop.run(3)

    assert SEND not in shop.stripe.requests
    assert "Do not send the customer any money" in last_alert(shop, order)


def test_nothing_is_sent_if_stripe_calls_the_payment_unrefundable(shop):
    order, payment = shop.paid_order()
    dispute = shop.account.dispute(payment, status="warning_needs_response")
    dispute["is_charge_refundable"] = False

    shop.staff("cancel_order", order=order)
    shop.job.on_elected()
    shop.run(3)

    assert shop.get(order)["refunds"][0]["disputed"]
    assert SEND not in shop.stripe.requests


@pytest.mark.parametrize(("result", "status"), [("won", "due"), ("lost", "done")])
def test_an_escalation_stops_the_refund_under_way(shop, paid, result, status):
    order, payment = paid
    shop.account.refund_status = "pending"
    shop.staff("cancel_order", order=order)
    shop.run(3)
    assert shop.account.refunded(payment) == 1000

    bank(shop, "update_dispute", payment, "needs_response")
    assert (shop.refunds(order), shop.due()) == ([(1000, "pending")], [])
    bank(shop, "update_dispute", payment, result)

    assert (shop.refunds(order), shop.account.refunded(payment)) == (
        [(1000, status)],
        0,
    )


def test_an_escalation_after_the_refund_names_it_as_evidence(shop, paid):
    order, payment = paid
    shop.staff("cancel_order", order=order)
    shop.run(3)

    bank(shop, "update_dispute", payment, "needs_response")

    assert "already refunded €10.00" in last_alert(shop, order)


def test_staff_are_not_told_to_pay_a_failed_refund(shop, paid):
    order, _ = paid
    shop.staff("cancel_order", order=order)
    shop.run(3)

    bank(shop, "fail_refund", *shop.account.refunds)

    assert (shop.refunds(order), shop.due()) == ([(1000, "pending")], [])
