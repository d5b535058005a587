"""An order is charged at most once, and no card payment goes unnoticed."""

import copy
import re

import pytest
from stripe.params.checkout import SessionCreateParams

from cartnet.base.errors import ApiError
from cartnet.shop.payments.stripe import objects, tasks
from tests.fake_stripe.account import DAY
from tests.fake_stripe.errors import RequestError
from tests.shop.payments.card_shop import URL

pytestmark = pytest.mark.standard

DEADLINE = 30 * 60


def refusal(shop, call, session=None, **args):
    with pytest.raises(ApiError) as caught:
        shop.ask(call, session, **args)
    return caught.value.code, caught.value.details.get("reason")


def stray_session(shop, page, amount=1000, currency="eur", **metadata):
    """Return the id of a session that is like another, but unknown to the shop."""
    params = copy.deepcopy(shop.account.session(page))
    params["line_items"][0]["price_data"] |= {"unit_amount": amount}
    params["line_items"][0]["price_data"] |= {"currency": currency}
    params["metadata"] |= metadata
    return shop.account.create_session(params)["id"]


def test_the_session_asks_for_the_total_and_holds_no_secret(shop):
    order, page = shop.start(contact={"email": "ada@example.org"})

    session = shop.account.session(page)

    assert (session["amount_total"], session["currency"]) == (1000, "eur")
    assert session["allowed_payment_method_types"] == ["card"]
    assert session["customer_email"] == "ada@example.org"
    assert session["success_url"] == f"{URL}/#/orders/{order}?paid=1"
    key = shop.ask("get_order", shop.ada, order=order)["access_key"]
    assert key not in str(session)


@pytest.mark.parametrize(
    ("language", "locale"), [("de-CH", "de"), ("fr-CA", "fr-CA"), ("is", "auto")]
)
def test_the_page_has_the_closest_language_that_stripe_offers(shop, language, locale):
    shop.change(language=language)
    _, page = shop.start()
    assert shop.account.session(page)["locale"] == locale


def test_stripes_own_library_lists_every_locale_that_we_send():
    annotation = str(SessionCreateParams.__annotations__["locale"])
    listed = set(re.findall(r"'([\w-]+)'", annotation))
    assert {"auto", *objects._LOCALES} - listed == set()


def test_an_address_that_stripe_rejects_does_not_prevent_payment(shop):
    _, page = shop.start(contact={"email": "ada@bücher.example"})

    assert "customer_email" not in shop.account.session(page)


@pytest.mark.parametrize("minutes", [1, 30, 120, 20_000])
def test_a_session_lasts_as_long_as_stripe_allows_for_the_deadline(shop, minutes):
    shop.change(payment_minutes=minutes)

    order, page = shop.start()

    latest = shop.account.now() + 22 * 3600
    wanted = min(shop.get(order)["pay_by"], latest)
    assert shop.account.session(page)["expires_at"] >= wanted


def test_the_return_from_stripe_proves_nothing(shop):
    order, page = shop.start()
    assert shop.ask("check_payment", shop.ada, order=order)["status"] == "unpaid"

    payment = shop.account.pay(page)

    checked = shop.ask("check_payment", shop.ada, order=order)
    assert checked["status"] == "placed"
    paid = {"reference": payment, "amount": 1000, "provider": "stripe"}
    assert checked["payment"] == paid


@pytest.mark.parametrize("call", ["start_payment", "check_payment"])
def test_only_the_customer_or_the_private_link_may_pay(shop, call):
    order = shop.order(shop.ada)
    args = {"order": order["id"]}

    assert refusal(shop, call, **args)[0] == "unauthenticated"
    assert refusal(shop, call, shop.log_in("s1", "bob"), **args)[0] == "not_found"
    wrong = order["access_key"][::-1]
    assert refusal(shop, call, access_key=wrong, **args)[0] == "not_found"
    assert shop.stripe.requests == []
    assert shop.ask(call, access_key=order["access_key"], **args)


def test_an_order_has_one_open_session_and_none_once_it_is_paid(shop):
    order, page = shop.start()
    shop.skip(600)
    assert shop.ask("start_payment", shop.ada, order=order)["url"] == page

    shop.account.pay(page)

    refused = refusal(shop, "start_payment", shop.ada, order=order)
    assert refused == ("conflict", "not_payable")
    assert shop.get(order)["status"] == "placed"
    assert len(shop.account.sessions) == 1


@pytest.mark.parametrize("is_default", [True, False])
def test_managed_payments_is_turned_off(shop, is_default):
    shop.account.has_managed_payments = is_default

    order, _ = shop.paid_order()

    assert shop.get(order)["status"] == "placed"


@pytest.mark.parametrize("fault", ["lost_responses", "conflicts"])
def test_the_librarys_retry_creates_no_second_session(shop, fault):
    setattr(shop.stripe, fault, 1)

    shop.start()

    assert shop.stripe.requests == ["POST /v1/checkout/sessions"] * 2
    assert len(shop.account.sessions) == 1


@pytest.mark.parametrize(
    ("fault", "count"), [("server_errors", 1), ("lost_responses", 2), ("conflicts", 2)]
)
def test_after_a_failure_the_next_attempt_works_and_reveals_one_page(
    shop, fault, count
):
    order = shop.order(shop.ada)["id"]
    setattr(shop.stripe, fault, count)
    refused = refusal(shop, "start_payment", shop.ada, order=order)
    assert refused == ("unavailable", "stripe_unavailable")

    page = shop.ask("start_payment", shop.ada, order=order)["url"]
    shop.stripe.reconcile()

    assert shop.ask("start_payment", shop.ada, order=order)["url"] == page
    shop.account.pay(page)
    assert shop.ask("check_payment", shop.ada, order=order)["status"] == "placed"


def test_an_expired_session_is_replaced_while_there_is_time(shop):
    order, first = shop.start()
    shop.staff("extend_payment", order=order, pay_by=shop.get(order)["pay_by"] + DAY)
    shop.skip(3600)

    second = shop.ask("start_payment", shop.ada, order=order)["url"]

    assert shop.account.session(first)["status"] == "expired"
    assert shop.account.session(second)["status"] == "open"


def test_other_payment_methods_and_refused_amounts_get_no_session(shop):
    methods = [{"id": "stripe"}, {"id": "bank_transfer", "days": 7}]
    shop.change(payment_methods=[{**each, "instructions": "IBAN"} for each in methods])
    shop.staff("put_item", item="A", name="A", price=60_000_000, stock=9)
    by_bank = shop.order(shop.ada, payment_method="bank_transfer")["id"]
    shop.ask("add_to_cart", shop.ada, item="A", quantity=1)
    too_dear = shop.order(shop.ada, payment_method="stripe")["id"]

    assert refusal(shop, "start_payment", shop.ada, order=by_bank)[1] == "not_payable"
    refused = refusal(shop, "start_payment", shop.ada, order=too_dear)
    assert refused == ("conflict", "stripe_refused")


# --- Deadlines and cancellations ---


def test_the_session_ends_before_the_order_lapses(shop):
    shop.job.on_elected()
    order, page = shop.start()
    shop.skip(DEADLINE - 20)
    assert shop.account.session(page)["status"] == "open"

    shop.skip(20)

    assert shop.account.session(page)["status"] == "expired"
    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", 1000)


def test_a_last_second_payment_places_the_order_without_a_webhook(shop):
    shop.job.on_elected()
    order, page = shop.start()
    shop.skip(DEADLINE - 10)
    shop.account.pay(page)

    shop.skip(10)

    assert (shop.get(order)["status"], shop.stock()) == ("placed", 999)


def test_an_outage_holds_the_stock_for_an_hour_and_later_money_is_due(shop):
    shop.job.on_elected()
    order, page = shop.start()
    shop.stripe.is_down = True
    shop.account.pay(page)

    shop.skip(DEADLINE + 3500)
    assert shop.get(order)["status"] == "unpaid"
    shop.skip(100)
    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", 1000)

    shop.stripe.is_down = False
    shop.skip(60)
    assert shop.get(order)["payment"]["refund"] == "due"


def test_the_job_backs_off_while_stripe_is_down(shop):
    shop.start()
    shop.stripe.is_down = True
    shop.clock.advance(DEADLINE)
    shop.job.on_elected()

    shop.run(120)

    # The library sends each request twice.
    assert 8 < sum("expire" in each for each in shop.stripe.requests) < 24


def test_orders_that_keep_failing_do_not_block_the_others(shop, monkeypatch):
    monkeypatch.setattr(tasks, "TASKS_PER_PAGE", 2)
    started = [shop.start() for _ in range(5)]
    for _, page in started[:3]:
        session = shop.account.session(page)
        session["amount_total"] = {"not": "a number"}
        shop.account.pay(page)
    shop.job.on_elected()

    shop.skip(DEADLINE)

    statuses = [shop.get(order)["status"] for order, _ in started]
    assert statuses == ["unpaid"] * 3 + ["cancelled"] * 2
    assert any("log_failure" in event for event in shop.job_log)
    shop.job_log.clear()
    shop.account.events.clear()  # The imitation would report the wrong amounts.
    shop.stripe.violations.clear()


def test_a_cancellation_ends_the_session_first(shop):
    order, page = shop.start()

    assert shop.ask("cancel_order", shop.ada, order=order)["status"] == "cancelled"

    with pytest.raises(RequestError, match="expired"):
        shop.account.pay(page)


def test_a_stranger_cannot_end_a_session(shop):
    order, page = shop.start()

    refused = refusal(shop, "cancel_order", shop.log_in("s1", "bob"), order=order)

    assert refused[0] == "not_found"
    assert shop.account.session(page)["status"] == "open"


def test_a_customer_who_has_just_paid_cannot_cancel_but_staff_can(shop):
    (first, page), (second, other_page) = shop.start(), shop.start()
    shop.account.pay(page)
    shop.account.pay(other_page)

    assert refusal(shop, "cancel_order", shop.ada, order=first)[0] == "conflict"
    shop.staff("cancel_order", order=second)

    assert shop.get(first)["status"] == "placed"
    assert shop.refunds(second) == [(1000, "pending")]


def test_an_order_can_be_cancelled_during_an_outage(shop):
    shop.job.on_elected()
    order, page = shop.start()
    shop.stripe.is_down = True

    assert shop.ask("cancel_order", shop.ada, order=order)["status"] == "cancelled"

    shop.stripe.is_down = False
    shop.skip(60)
    assert shop.account.session(page)["status"] == "expired"


def test_a_session_of_another_account_does_not_hold_the_order(shop):
    order, _ = shop.start()
    shop.account.sessions.clear()
    shop.job.on_elected()

    shop.skip(DEADLINE)

    assert shop.get(order)["status"] == "cancelled"


# --- Events ---


def test_a_repeated_event_changes_nothing(shop):
    order, _ = shop.paid_order()
    before, requests = shop.get(order), len(shop.stripe.requests)

    shop.deliver()

    assert before["status"] == "placed"
    assert (shop.get(order), shop.unmatched()) == (before, [])
    assert len(shop.stripe.requests) == requests


def test_an_event_is_only_a_hint(shop):
    order, page = shop.start()
    claimed = shop.account.session(page) | {"payment_status": "paid"}
    event = {"object": "event", "type": "checkout.session.completed"}

    shop.deliver(event | {"data": {"object": claimed}})

    assert shop.get(order)["status"] == "unpaid"


def test_the_job_finds_payments_whose_webhook_was_lost(shop):
    shop.stripe.page_size_max = 2
    started = [shop.start() for _ in range(4)]
    for _, page in started[:3]:
        shop.account.pay(page)

    shop.job.on_elected()
    shop.run(1)
    assert [shop.get(order)["status"] for order, _ in started[:3]] == ["placed"] * 3

    shop.account.pay(started[3][1])
    shop.skip(600)
    assert shop.get(started[3][0])["status"] == "placed"


@pytest.mark.parametrize(
    ("changes", "amount", "reason"),
    [
        ({"amount": 999}, 999, "wrong_amount"),
        ({"currency": "usd"}, 1000, "wrong_amount"),
        ({"cartnet_order": "0123456789abcdef-7"}, 1000, "unknown_order"),
    ],
)
def test_a_payment_that_does_not_fit_its_order_is_due(shop, changes, amount, reason):
    order, page = shop.start()

    payment = shop.account.pay(stray_session(shop, page, **changes))
    shop.deliver()
    shop.deliver()

    assert shop.get(order)["status"] == "unpaid"
    assert shop.unmatched() == [(payment, amount, reason)]


def test_a_second_payment_is_due_until_it_is_refunded_in_the_dashboard(shop):
    order, page = shop.start()
    shop.staff("confirm_payment", order=order, amount=1000, reference="cash")
    payment = shop.account.pay(page)
    shop.deliver()
    shop.account.refund(payment, 400)
    shop.deliver()
    assert shop.unmatched() == [(payment, 1000, "already_paid")]

    shop.account.refund(payment, 600)
    shop.deliver(*reversed(shop.account.events))

    assert (shop.unmatched(), shop.refunds(order)) == ([], [])


def test_a_payment_by_other_means_ends_the_session(shop):
    shop.job.on_elected()
    order, page = shop.start()

    shop.staff("confirm_payment", order=order, amount=1000, reference="cash")
    shop.run(2)

    assert shop.account.session(page)["status"] == "expired"


def test_other_shops_on_the_same_account_are_ignored(shop):
    order, page = shop.start()
    other = stray_session(shop, page, cartnet_shop="https://staging.example")
    foreign = stray_session(shop, page)
    shop.account.session(foreign)["metadata"] = {}

    for session in (other, foreign):
        shop.account.refund(shop.account.pay(session), 100)
    shop.deliver(*shop.account.events)

    assert (shop.get(order)["status"], shop.unmatched()) == ("unpaid", [])
