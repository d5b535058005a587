"""A refund that Stripe may still pay, or that a chargeback has paid, is never due."""

import pytest

from cartnet.base.errors import ApiError
from tests.fake_stripe import errors
from tests.fake_stripe.account import DAY
from tests.fake_stripe.server import LIVE_KEY, TEST_KEY

pytestmark = pytest.mark.standard

SEND = "POST /v1/refunds"


@pytest.fixture
def paid(shop):
    shop.job.on_elected()
    return shop.paid_order()


def only_refund(shop, order):
    (refund,) = shop.get(order)["refunds"]
    return refund


def stuck(shop):
    return [each["order"] for each in shop.staff("get_stripe_status")["stuck_refunds"]]


# --- Chargebacks that the key may not read ---


@pytest.fixture(params=["charge_disputed", "charge_for_pending_refund_disputed"])
def disputed(request, shop, paid):
    """Cancel an order whose payment is disputed before or during its refund."""
    order, payment = paid
    shop.stripe.forbidden.add("GET /v1/disputes")
    shop.account.refund_status = "pending"
    if request.param == "charge_disputed":
        shop.account.dispute(payment)
    shop.staff("cancel_order", order=order)
    shop.run(2)
    if request.param != "charge_disputed":
        shop.account.dispute(payment)
    shop.skip(10)
    shop.account.refund_status = "succeeded"
    return request.param


def test_the_refund_of_a_disputed_payment_is_not_due(shop, paid, disputed):
    order, _ = paid

    refund = only_refund(shop, order)

    assert (refund["status"], refund["failure"]) == ("pending", disputed)
    assert refund["disputed"]
    assert "refund" not in shop.get(order)["payment"]
    assert (shop.due(), stuck(shop)) == ([], [order])
    (seen,) = shop.ask("get_order", shop.ada, order=order)["refunds"]
    assert not {"failure", "disputed"} & seen.keys()


def test_a_disputed_refund_waits_for_staff_to_settle_it(shop, paid, disputed):
    order, payment = paid
    shop.account.win_dispute(payment)
    shop.stripe.requests.clear()
    shop.skip(2 * DAY)
    assert SEND not in shop.stripe.requests

    shop.staff("confirm_refund", order=order, refund=only_refund(shop, order)["id"])

    assert (shop.refunds(order), stuck(shop)) == ([(1000, "done")], [])
    assert shop.account.refunded(payment) == 0


def test_after_a_won_dispute_the_dashboard_pays_the_refund(shop, paid, disputed):
    order, payment = paid
    shop.account.win_dispute(payment)

    shop.account.refund(payment, 1000)
    shop.deliver()

    assert shop.refunds(order) == [(1000, "done")]
    assert "disputed" not in only_refund(shop, order)


def test_a_chargeback_can_undo_a_refund_that_had_succeeded(shop, paid):
    order, _ = paid
    shop.refund(order, 300)
    shop.run(2)

    (sent,) = shop.account.refunds
    shop.account.fail_refund(sent, "charge_for_pending_refund_disputed")
    shop.deliver()

    assert (shop.refunds(order), shop.due()) == ([(300, "pending")], [])


def test_a_later_refund_does_not_send_a_disputed_one_again(shop, paid):
    order, payment = paid
    shop.stripe.forbidden.add("GET /v1/disputes")
    shop.account.dispute(payment)
    shop.refund(order, 300)
    shop.run(2)
    shop.account.win_dispute(payment)
    shop.skip(2 * DAY)

    shop.refund(order, 100)
    shop.run(2)

    assert shop.refunds(order) == [(300, "pending"), (100, "done")]


# --- Server errors ---


@pytest.fixture
def indeterminate(shop, paid):
    shop.stripe.server_errors = 1
    shop.refund(paid[0], 300)
    shop.run(5)


def test_a_server_error_is_shown_and_cannot_be_confirmed(shop, paid, indeterminate):
    order, _ = paid

    refund = only_refund(shop, order)

    assert refund["status"] == "pending"
    assert refund["failure"].startswith("api_error: [req_")
    assert (stuck(shop), shop.due()) == ([order], [])
    with pytest.raises(ApiError, match="Stripe is paying"):
        shop.staff("confirm_refund", order=order, refund=refund["id"])


def test_staff_can_settle_a_refund_that_the_shop_no_longer_sends(
    shop, paid, indeterminate
):
    order, payment = paid
    shop.account.dispute(payment)  # The dashboard can no longer refund it either.
    refund = only_refund(shop, order)["id"]
    shop.skip(DAY - 600)
    with pytest.raises(ApiError, match="Stripe is paying"):
        shop.staff("confirm_refund", order=order, refund=refund)
    shop.skip(600)

    shop.staff("confirm_refund", order=order, refund=refund)

    assert (shop.refunds(order), stuck(shop)) == ([(300, "done")], [])


def test_a_refund_that_stripe_completes_days_later_is_paid_once(
    shop, paid, indeterminate
):
    order, payment = paid
    shop.stripe.is_down = True  # Another error must not hide the first.
    shop.skip(60)
    shop.stripe.is_down = False
    for _ in range(3):
        shop.skip(DAY)

    shop.stripe.reconcile()
    shop.skip(600)

    assert shop.account.refunded(payment) == 300
    assert (shop.refunds(order), stuck(shop)) == ([(300, "done")], [])
    assert "failure" not in only_refund(shop, order)


def test_the_dashboard_pays_a_refund_that_stripe_never_made(shop, paid, indeterminate):
    order, payment = paid

    shop.account.refund(payment, 300)
    shop.deliver()
    shop.skip(2 * DAY)

    assert shop.refunds(order) == [(300, "done")]
    assert shop.account.refunded(payment) == 300


def test_a_refund_is_not_due_if_it_cannot_be_looked_up_after_a_server_error(
    shop, paid, indeterminate
):
    shop.account.sessions.clear()

    shop.skip(600)

    assert shop.refunds(paid[0]) == [(300, "pending")]


def test_one_server_error_does_not_hold_up_the_other_refunds(shop, paid, indeterminate):
    order, _ = paid

    shop.refund(order, 100)
    shop.run(3)

    assert shop.refunds(order) == [(300, "pending"), (100, "done")]


# --- Errors that pass ---


@pytest.mark.parametrize(
    "fault", ["expired", "forbidden", "limited", "failed lookup", "test key"]
)
def test_a_refund_shows_an_error_and_is_sent_once_that_is_over(shop, paid, fault):
    order, payment = paid
    stripe = shop.stripe
    match fault:
        case "expired":
            stripe.expired_keys.add(LIVE_KEY)
        case "forbidden":
            stripe.forbidden.add(SEND)
        case "limited":
            stripe.rejections = [errors.RATE_LIMITED] * 100
        case "failed lookup":
            stripe.rejections = [errors.SERVER_ERROR] * 100
        case "test key":
            shop.use_key(TEST_KEY)
    shop.refund(order, 300)
    shop.run(3)
    refund = only_refund(shop, order)
    assert (refund["status"], stuck(shop)) == ("pending", [order])
    assert "fake" not in refund["failure"], "it quotes the key"
    shop.skip(2 * DAY)

    stripe.expired_keys, stripe.forbidden, stripe.rejections = set(), set(), []
    shop.use_key(LIVE_KEY)
    shop.skip(60)

    assert (shop.refunds(order), stuck(shop)) == ([(300, "done")], [])
    assert shop.account.refunded(payment) == 300


@pytest.mark.parametrize("count", [1, 2])
def test_a_refund_whose_key_is_in_use_is_paid_once(shop, paid, count):
    order, payment = paid
    shop.stripe.conflicts = count

    shop.refund(order, 300)
    shop.run(5)

    assert shop.refunds(order) == [(300, "done")]
    assert shop.account.refunded(payment) == 300
