"""The fake Stripe takes the requests that the manual has its readers make by hand."""

from tests.fake_stripe.responses import find_faults
from tests.fake_stripe.server import LIVE_KEY


def test_a_refund_needs_neither_an_idempotency_key_nor_an_amount(shop, stripe):
    order, payment = shop.paid_order()

    def post(form):
        return stripe.respond(LIVE_KEY, "POST /v1/refunds", form, None).status

    assert post("amount=300") == 400
    for amount in ("&amount=300", "&amount=300", ""):
        assert post(f"payment_intent={payment}{amount}") == 200
        shop.deliver()

    assert shop.refunds(order) == [(300, "done"), (300, "done"), (400, "done")]
    assert post(f"payment_intent={payment}") == 400


def test_the_check_of_answers_finds_each_kind_of_fault(shop):
    _, payment = shop.paid_order()
    refund = shop.account.refund(payment, 300)
    assert list(find_faults(refund)) == []

    wrong = {**refund, "amount": "300", "pending_reason": "bored", "colour": "red"}
    del wrong["created"]

    assert sorted(find_faults(wrong)) == [
        "refund.amount cannot be '300'",
        "refund.colour is unknown",
        "refund.created is missing",
        "refund.pending_reason cannot be 'bored'",
    ]
