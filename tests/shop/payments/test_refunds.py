"""Stripe pays each refund once, and the order shows what Stripe has paid."""

import random

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from tests.fake_stripe.account import DAY

pytestmark = pytest.mark.standard


@pytest.fixture
def paid(shop):
    return shop.paid_order()


def only_refund(shop):
    (refund,) = shop.account.refunds
    return refund


def test_refunds_and_a_cancellation_go_back_to_the_card(shop, paid):
    order, payment = paid
    shop.job.on_elected()

    shop.refund(order, 300)
    shop.staff("cancel_order", order=order)
    shop.run(2)

    assert shop.refunds(order) == [(300, "done"), (700, "done")]
    assert shop.account.refunded(payment) == 1000


def test_a_new_leader_does_not_repeat_a_refund_after_its_key_has_expired(shop, paid):
    order, payment = paid
    shop.refund(order, 300)
    shop.stripe.lost_responses = 2
    with pytest.raises(ApiError, match="Stripe cannot be reached"):
        shop.wait(Deferred.fromCoroutine(shop.router.stripe.refunds.send(order)))
    shop.account.events.clear()
    assert shop.refunds(order) == [(300, "pending")]
    assert shop.account.refunded(payment) == 300

    shop.skip(2 * DAY)
    shop.job.on_elected()
    shop.run(2)

    assert shop.refunds(order) == [(300, "done")]
    assert shop.account.refunded(payment) == 300


def test_two_leaders_that_both_miss_a_refund_send_it_once(shop, paid, monkeypatch):
    order, payment = paid
    shop.refund(order, 300)
    shop.stripe.lost_responses = 2
    monkeypatch.setattr(shop.stripe, "_page", lambda path, *_: _empty_list(path))

    shop.job.on_elected()
    shop.run(3)

    assert shop.stripe.requests.count("POST /v1/refunds") == 3
    assert shop.refunds(order) == [(300, "done")]
    assert shop.account.refunded(payment) == 300


def _empty_list(path):
    return {"object": "list", "url": path, "data": [], "has_more": False}


def test_a_pending_refund_is_followed_without_webhooks(shop, paid):
    order, _ = paid
    shop.account.refund_status = "pending"
    shop.job.on_elected()
    shop.refund(order, 300)
    shop.run(5)
    assert shop.refunds(order) == [(300, "pending")]

    shop.account.finish_refund(only_refund(shop))
    shop.skip(30)

    assert shop.refunds(order) == [(300, "done")]


def test_a_refund_that_fails_later_is_due_until_it_is_paid_otherwise(shop, paid):
    order, payment = paid
    shop.job.on_elected()
    shop.refund(order, 300)
    shop.run(2)

    shop.account.fail_refund(only_refund(shop))
    shop.deliver(*reversed(shop.account.events))
    shop.run(5)
    (refund,) = shop.get(order)["refunds"]
    assert (refund["status"], refund["failure"]) == ("due", "expired_or_canceled_card")
    assert shop.account.refunded(payment) == 0

    shop.account.refund(payment, 300)
    shop.deliver(*shop.account.events)
    assert shop.refunds(order) == [(300, "done")]


def test_dashboard_refund_is_deducted_from_one_that_no_longer_fits(shop, paid):
    order, payment = paid
    shop.refund(order, 800)
    shop.account.refund(payment, 500)

    shop.job.on_elected()
    shop.run(2)

    assert shop.refunds(order) == [(300, "done"), (500, "done")]


@pytest.mark.parametrize(("delivery", "stock"), [("open", 1_000), ("packed", 999)])
def test_a_full_refund_in_the_dashboard_cancels_an_unshipped_order(
    shop, paid, delivery, stock
):
    order, payment = paid
    shop.staff("mark_order", order=order, delivery=delivery)
    shop.account.refund(payment, 400)
    shop.deliver()
    assert shop.get(order)["status"] == "placed"

    shop.account.refund(payment, 600)
    shop.deliver(*shop.account.events)
    shop.run(3)

    assert shop.staff("find_orders", status="placed")["orders"] == []
    assert shop.refunds(order) == [(400, "done"), (600, "done")]
    assert (shop.get(order)["payment"]["refund"], shop.due()) == ("done", [])
    assert shop.stock() == stock


@pytest.mark.parametrize(("restock", "stock"), [(True, 1_000), (False, 999)])
def test_the_dashboard_restocks_only_the_unrefunded_units(shop, restock, stock):
    shop.ask("add_to_cart", shop.ada, item="A", quantity=2)
    order, payment = shop.paid_order()
    lines = [{"item": "A", "quantity": 1}]
    shop.staff("refund_order", order=order, lines=lines, restock=restock, key="k")
    shop.run(3)

    shop.account.refund(payment, 2000)
    shop.deliver(*shop.account.events)
    shop.run(3)

    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", stock)


def test_the_dashboard_restocks_nothing_once_a_parcel_has_left(shop, paid):
    order, payment = paid
    shop.staff("ship_order", order=order, tracking="A", complete=False)

    shop.account.refund(payment, 1000)
    shop.deliver(*shop.account.events)
    shop.run(3)

    assert (shop.get(order)["status"], shop.stock()) == ("cancelled", 999)


def test_the_mail_about_that_cancellation_promises_no_second_refund(shop):
    order, page = shop.start(contact={"email": "ada@example.org"})
    shop.account.refund(shop.account.pay(page), 1000)
    shop.deliver(*shop.account.events)

    cancelled = msgspec.convert(shop.get(order), Order)
    mail = customer_mail(SettingsCache(ShopConfig()), cancelled)

    assert mail.blocks[1].startswith("We have refunded")


def test_a_full_refund_in_the_dashboard_does_not_return_a_shipped_order(shop, paid):
    order, payment = paid
    shop.staff("mark_order", order=order, delivery="shipped")

    shop.account.refund(payment, 1000)
    shop.deliver()

    assert shop.get(order)["delivery"] == "shipped"
    assert shop.refunds(order) == [(1000, "done")]


def test_a_refund_of_a_payment_that_stripe_does_not_know_is_due(shop, paid):
    order, _ = paid
    shop.account.sessions.clear()
    shop.refund(order, 800)

    shop.job.on_elected()
    shop.run(2)

    assert shop.refunds(order) == [(800, "due")]


def test_an_event_from_another_account_or_mode_is_ignored(shop, paid):
    order, payment = paid
    shop.account.refund(payment, 100)
    shop.account.sessions.clear()

    shop.deliver()

    assert shop.refunds(order) == []


def test_a_dashboard_refund_may_overtake_its_payment(shop):
    order, page = shop.start()
    shop.account.refund(shop.account.pay(page), 250)

    shop.deliver(*reversed(shop.account.events), *shop.account.events)

    assert shop.get(order)["status"] == "placed"
    assert shop.refunds(order) == [(250, "done")]


@pytest.mark.parametrize("status", ["succeeded", "pending"])
def test_a_refund_that_a_restore_forgot_is_not_paid_again(shop, paid, status):
    order, payment = paid
    shop.account.refund_status = status
    forgotten = shop.account.refund(payment, 300, {"cartnet_refund": "999999"})
    shop.account.events.clear()
    shop.refund(order, 300)

    shop.job.on_elected()
    shop.run(3)
    shop.account.finish_refund(forgotten["id"])
    shop.skip(10)

    assert shop.refunds(order) == [(300, "done")]
    assert shop.account.refunded(payment) == 300


def test_a_late_payment_is_settled_by_a_refund_in_the_dashboard(shop):
    order, page = shop.start()
    shop.stripe.is_down = True
    shop.ask("cancel_order", shop.ada, order=order)
    shop.stripe.is_down = False
    payment = shop.account.pay(page)
    shop.deliver()
    assert shop.get(order)["payment"]["refund"] == "due"

    shop.account.refund(payment, 1000)
    shop.deliver()

    assert shop.get(order)["payment"]["refund"] == "done"


def test_amounts_are_converted_in_both_directions(shop):
    shop.staff("remove_item", item="A")
    shop.change(currency="ISK")
    shop.staff("put_item", item="A", name="A", price=1000, stock=1000)
    order, payment = shop.paid_order()
    shop.job.on_elected()

    shop.refund(order, 300)
    shop.run(2)
    shop.account.refund(payment, 20_000)
    shop.deliver()

    assert shop.account.sessions_of(payment)[0]["amount_total"] == 100_000
    assert shop.account.refunded(payment) == 50_000
    assert shop.refunds(order) == [(300, "done"), (200, "done")]


@pytest.mark.parametrize(
    "seed",
    [*range(3), *(pytest.param(n, marks=pytest.mark.full) for n in range(3, 40))],
)
def test_the_order_ends_up_agreeing_with_stripe(shop, paid, seed):
    order, payment = paid
    account, chance = shop.account, random.Random(seed)
    shop.job.on_elected()

    def step():
        refunds = [*account.refunds.values()]
        pending = [each["id"] for each in refunds if each["status"] == "pending"]
        amount = chance.choice([10, 20])
        match chance.randrange(8):
            case 0 if len(shop.refunds(order)) < 15:
                shop.refund(order, amount)
            case 1:
                account.refund(payment, amount)
            case 2 if pending:
                account.finish_refund(chance.choice(pending))
            case 3 if refunds:
                account.fail_refund(chance.choice(refunds)["id"])
            case 4:
                shop.deliver(chance.choice(account.events))
            case 5:
                shop.stripe.lost_responses = 2
            case 6:
                shop.job.on_step_down()
                shop.job.on_elected()

    for _ in range(30):
        account.refund_status = chance.choice(["pending", "succeeded"])
        step()
        shop.run(0.5)
    account.refund_status = "succeeded"
    for refund in [*account.refunds.values()]:
        if refund["status"] == "pending":
            account.finish_refund(refund["id"])
    shop.skip(600)
    shop.skip(600)

    refunds = shop.refunds(order)
    assert {status for _, status in refunds} <= {"done", "due"}
    done = sum(amount for amount, status in refunds if status == "done")
    assert done == account.refunded(payment)
    ours = [
        r["metadata"]["cartnet_refund"]
        for r in account.refunds.values()
        if r["metadata"]
    ]
    assert len(ours) == len(set(ours))
