"""A payment that takes days keeps its order's stock, and is never made twice."""

import json

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.customers.deletion import OPEN_ORDER_SECONDS_MAX
from cartnet.shop.payments.clearing import PAYMENT_FAILURES_MAX
from tests.fake_stripe.account import DAY
from tests.fake_stripe.server import TEST_KEY

pytestmark = pytest.mark.full


@pytest.fixture
def shop(shop):
    shop.change(stripe_methods="dashboard")
    shop.job.on_elected()
    return shop


@pytest.fixture
def debit(shop):
    """Return an order whose payment is clearing, and its page."""
    order, page = shop.start(contact={"email": "ada@example.org"})
    shop.account.pay(page, "sepa_debit")
    shop.deliver()
    return order, page


def history(shop, order):
    return [change["what"] for change in shop.get(order)["changes"]]


def days_left(shop, order):
    return round((shop.get(order)["pay_by"] - shop.account.now()) / DAY)


def test_the_page_offers_the_dashboards_methods_but_no_partial_payment(shop):
    order, page = shop.start()
    offered = shop.account.session(page)["payment_method_types"]
    assert {"card", "paypal", "sepa_debit"} <= set(offered)
    assert "customer_balance" not in offered

    shop.account.pay(page, "paypal")
    shop.deliver()

    assert history(shop, order) == ["paid"]


def test_an_order_keeps_the_methods_that_its_label_promised(shop):
    order = shop.order(shop.ada)
    shop.change(stripe_methods="cards")

    old = shop.ask("start_payment", shop.ada, order=order["id"])["url"]
    new, page = shop.start()

    assert order["payment_method"]["dashboard"]
    assert "paypal" in shop.account.session(old)["payment_method_types"]
    assert "dashboard" not in shop.get(new)["payment_method"]
    assert shop.account.session(page)["payment_method_types"] == ["card"]


@pytest.mark.parametrize("method", ["sepa_debit", "multibanco"])
def test_an_order_waits_for_days_and_needs_no_webhook(shop, method):
    order, page = shop.start()
    shop.account.pay(page, method)
    shop.skip(600)
    assert (shop.get(order)["clearing"], days_left(shop, order)) == (True, 21)
    shop.skip(7 * DAY)
    assert (shop.get(order)["status"], shop.stock()) == ("unpaid", 999)

    shop.account.clear(page)
    shop.skip(600)

    assert history(shop, order) == ["clearing", "paid"]
    assert "clearing" not in shop.get(order)


@pytest.mark.parametrize(
    ("call", "reason"), [("start_payment", "not_payable"), ("cancel_order", "clearing")]
)
def test_the_customer_can_neither_pay_again_nor_cancel(shop, call, reason):
    order, page = shop.start()
    shop.account.pay(page, "sepa_debit")  # The shop has not heard of it yet.

    with pytest.raises(ApiError) as caught:
        shop.ask(call, shop.ada, order=order)

    assert caught.value.details["reason"] == reason
    assert (shop.get(order)["status"], len(shop.account.sessions)) == ("unpaid", 1)


@pytest.mark.standard
def test_after_a_failure_the_customer_pays_again(shop, debit):
    order, page = debit
    shop.skip(5 * DAY)
    shop.account.fail(page)
    shop.deliver()
    assert ("clearing" in shop.get(order), days_left(shop, order)) == (False, 3)

    second = shop.ask("start_payment", shop.ada, order=order)["url"]
    shop.deliver(*shop.account.events)  # The old session's events must not close it.
    shop.account.pay(second)
    shop.deliver()

    assert history(shop, order) == ["clearing", "payment_failed", "paid"]


def test_an_order_lapses_three_days_after_a_failure_that_no_webhook_reported(shop):
    order, page = shop.start()
    shop.account.pay(page, "sepa_debit")
    shop.account.fail(page)
    shop.skip(600)
    assert history(shop, order) == ["clearing", "payment_failed"]

    shop.skip(3 * DAY)

    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", 1000)


def test_failing_debits_cannot_hold_the_stock_for_ever(shop):
    order = shop.order(shop.ada)["id"]

    for _ in range(PAYMENT_FAILURES_MAX):
        page = shop.ask("start_payment", shop.ada, order=order)["url"]
        shop.account.pay(page, "sepa_debit")
        shop.account.fail(page)
        shop.deliver()
        shop.run(3)

    assert shop.get(order)["status"] == "cancelled"


@pytest.mark.parametrize("ending", ["staff", "deadline"])
def test_money_that_clears_after_a_cancellation_is_due(shop, debit, ending):
    order, page = debit
    if ending == "staff":
        shop.staff("cancel_order", order=order)
    shop.skip(22 * DAY)
    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", 1000)

    shop.account.clear(page)
    shop.account.events.clear()
    shop.skip(DAY)

    assert shop.due() == [order]


@pytest.mark.parametrize("ending", ["failure", "silence"])
def test_an_account_stays_while_a_cancelled_orders_debit_may_arrive(
    shop, debit, ending
):
    order, page = debit
    shop.staff("cancel_order", order=order)
    with pytest.raises(ApiError) as caught:
        shop.ask("delete_account", shop.ada, password="correct horse")
    assert caught.value.details["orders"] == [order]

    if ending == "failure":
        shop.account.fail(page)
        shop.deliver()
    else:
        shop.skip(OPEN_ORDER_SECONDS_MAX + DAY)
        account = {"username": "ada", "password": "correct horse"}
        response = shop.wait(shop.clients["s1"].call("login", account, resend=True))
        shop.ada = json.loads(bytes(response))["session"]
    shop.ask("delete_account", shop.ada, password="correct horse")


def test_a_debit_for_an_order_that_was_paid_otherwise_is_unmatched(shop, debit):
    order, page = debit
    shop.staff("confirm_payment", order=order, amount=1000, reference="cash")

    shop.account.clear(page)
    shop.deliver()

    assert [reason for *_, reason in shop.unmatched()] == ["already_paid"]


def test_the_owner_learns_that_a_debit_which_staff_trusted_has_failed(shop, debit):
    order, page = debit
    shop.staff("confirm_payment", order=order, amount=1000, reference="early")

    shop.account.fail(page)
    shop.deliver()

    assert shop.get(order)["status"] == "placed"
    assert shop.mails(order, to_owner=True)[-1].endswith("has failed")


def test_the_customer_is_mailed_at_each_step(shop, debit):
    order, page = debit
    shop.account.fail(page)
    shop.deliver()

    number = shop.get(order)["number"]
    assert shop.mails(order) == [
        f"We are waiting for your payment for order {number}",
        f"Your payment for order {number} has failed",
    ]
    assert shop.mails(order, to_owner=True) == []


def test_a_key_that_may_not_read_payments_holds_the_stock_and_warns(shop):
    shop.stripe.forbidden.add("GET /v1/payment_intents")
    (problem,) = shop.staff("get_stripe_status")["problems"]
    assert "may not read PaymentIntents" in problem
    order, page = shop.start()
    shop.account.pay(page, "sepa_debit")
    assert shop.ask("check_payment", shop.ada, order=order)["clearing"]
    shop.account.fail(page)
    shop.skip(DAY)
    assert history(shop, order) == ["clearing"]

    shop.stripe.forbidden.clear()
    shop.skip(600)

    assert history(shop, order) == ["clearing", "payment_failed"]
    assert shop.staff("get_stripe_status")["problems"] == []


def test_a_debit_in_another_account_is_not_declared_failed(shop, debit):
    shop.use_key(TEST_KEY)

    shop.skip(DAY)

    assert shop.get(debit[0])["clearing"]


def test_a_day_of_clearing_takes_few_requests(shop, debit):
    for _ in range(20):
        shop.skip(6 * 3600)
    shop.stripe.requests.clear()

    for _ in range(24):
        shop.skip(3600)

    assert 3 <= sum("payment_intents" in each for each in shop.stripe.requests) <= 8
