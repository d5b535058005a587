"""A return fee leaves the books once the customer has that money back after all."""

import pytest

from tests.shop.payments.steps import bank

pytestmark = pytest.mark.full


@pytest.fixture
def returned(shop):
    """An invoiced order for 10.00, of which the shop has kept a fee of 3.00."""
    shop.change(address="Marktplatz 2", country="DE")
    shop.staff("start_invoice_series", prefix="R-")
    shop.job.on_elected()
    shop.run(2)
    order, payment = shop.paid_order()
    lines = [{"item": "A", "quantity": 1}]
    shop.staff("refund_order", order=order, lines=lines, fee=300, key="return")
    shop.run(3)
    return order, payment


def credited(shop, order):
    return [abs(each["total"]) for each in shop.get(order)["documents"][1:]]


@pytest.mark.parametrize("is_cancelled_first", [False, True])
@pytest.mark.parametrize(("lost", "fee"), [(1000, 300), (100, 100)])
def test_a_chargeback_takes_the_fee(shop, returned, is_cancelled_first, lost, fee):
    order, payment = returned
    if is_cancelled_first:
        shop.staff("cancel_order", order=order)

    bank(shop, "dispute", payment, lost, "lost")
    shop.staff("cancel_order", order=order)
    shop.run(6)
    shop.deliver(*shop.account.events)

    assert credited(shop, order) == [700, fee]
    assert shop.refunds(order) == [(700, "done"), (fee, "done")]
    assert shop.account.refunded(payment) == 700


def test_the_dashboard_refunds_the_fee_of_a_cancelled_order(shop, returned):
    order, payment = returned
    shop.staff("cancel_order", order=order)

    bank(shop, "refund", payment, 300)

    assert credited(shop, order) == [700, 300]
    assert shop.get(order)["payment"]["refund"] == "done"


def test_the_mail_about_an_inquiry_advises_no_cancellation(shop, returned):
    """A cancellation would keep the fee, and so would not end the inquiry."""
    order, payment = returned

    bank(shop, "dispute", payment, None, "warning_needs_response")

    advice = str(shop.messages(order, to_owner=True)[-1].blocks)
    assert "cancelling" not in advice
    assert "return fee" in advice
