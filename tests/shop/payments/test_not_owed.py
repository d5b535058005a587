"""Staff can close a refund that a lost dispute has left due, without paying it."""

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe.account import DAY
from tests.shop.payments.steps import bank, mark

pytestmark = pytest.mark.full


@pytest.mark.parametrize("cause", ["late win", "exchange rate"])
def test_nothing_is_paid_and_the_customer_hears_of_no_refund(shop, paid, cause):
    order, payment = paid
    bank(shop, "dispute", payment, 1000 if cause == "late win" else 970, "lost")
    shop.staff("cancel_order", order=order)
    shop.run(6)
    if cause == "late win":
        bank(shop, "win_dispute", payment)
    assert shop.due() == [order]
    assert "Mark as not owed" in str(shop.messages(order, to_owner=True)[-1].blocks)
    mails = shop.mails(order)

    marked = mark(shop, order)
    shop.deliver(*shop.account.events)
    shop.skip(DAY)

    assert marked["refunds"][0]["not_owed"]
    assert "refund" not in marked["payment"]
    assert mark(shop, order) == marked
    assert (shop.due(), shop.account.refunds, shop.mails(order)) == ([], {}, mails)
    seen = shop.ask("get_order", shop.ada, order=order)
    amounts = [each["amount"] for each in seen.get("refunds", ())]
    assert amounts == ([] if cause == "late win" else [970])
    assert "refund" not in seen["payment"]
    assert not {"refund_due", "refund_not_owed"} & {c["what"] for c in seen["changes"]}


@pytest.mark.parametrize("case", ["failed", "settled", "paid in cash"])
def test_other_refunds_cannot_be_marked(shop, paid, case):
    order, payment = paid
    if case == "settled":
        bank(shop, "dispute", payment, None, "lost")
    elif case == "paid in cash":
        order, _ = shop.start()
        shop.staff("confirm_payment", order=order, amount=1000, reference="cash")
    shop.staff("cancel_order", order=order)
    shop.run(3)
    if case == "failed":
        bank(shop, "fail_refund", *shop.account.refunds)

    with pytest.raises(ApiError, match="after a lost dispute"):
        mark(shop, order)
    with pytest.raises(ApiError, match="needs the refund's id"):
        shop.staff("confirm_refund", order=order, not_owed=True)


def test_a_payment_through_stripe_cannot_be_moved_either(shop, paid):
    order, _ = paid
    shop.staff("cancel_order", order=order)
    shop.run(3)
    bank(shop, "fail_refund", *shop.account.refunds)
    assert shop.due() == [order]

    own = shop.get(order)["number"]  # Any other number would have to be a paid order.
    with pytest.raises(ApiError, match="through Stripe cannot be moved"):
        shop.staff("move_payment", order=order, to=own)
