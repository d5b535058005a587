"""Stripe's payments are never taken for a payment that staff have recorded."""

from twisted.internet.defer import Deferred

from cartnet.shop.payments.records import Payment
from tests.shop.staff_orders.entries import draft, enter


def test_late_card_payment_is_refunded_although_staff_typed_its_id(shop):
    order = shop.order(shop.ada, contact={"email": "ada@example.org"})
    shop.staff("cancel_order", order=order["id"])
    paid = {"by": "card", "reference": "pi_1"}
    enter(shop, draft(shop, order)["arguments"], paid=paid, expected_total=1000)

    late = Payment(order["id"], "pi_1", 1000, "EUR", "stripe", livemode=True)
    shop.wait(Deferred.fromCoroutine(shop.router.stripe._records.accept(late)))

    assert "matched_by" not in shop.get(order["id"])["payment"]
    assert shop.due() == [order["id"]]
    assert shop.mails(order["id"])[-1] == "Your payment for order 1 arrived too late"
