"""Test payments are marked, and nobody is told to refund them in real money."""

import csv
from zoneinfo import ZoneInfo

import msgspec
import pytest

from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.files.order_rows import OrderCsvFormat
from tests.fake_stripe.server import LIVE_KEY, TEST_KEY
from tests.shop.payments.card_shop import URL

pytestmark = pytest.mark.standard

LOCAL_URL = "http://127.0.0.1:8080"


@pytest.fixture(autouse=True)
def _test_mode(shop):
    shop.use_key(TEST_KEY)
    shop.job.on_elected()


def test_the_mark_outlasts_the_key(shop):
    trial, _ = shop.paid_order()
    assert shop.staff("get_stripe_status")["mode"] == "test"

    shop.use_key(LIVE_KEY)
    real, _ = shop.paid_order()

    assert shop.staff("get_stripe_status")["mode"] == "live"
    assert shop.get(trial)["payment"]["test"] is True
    assert "test" not in shop.get(real)["payment"]


def test_a_live_payment_makes_a_trial_order_real(shop):
    shop.use_key(LIVE_KEY)
    shop.ask("add_to_cart", shop.ada, item="A", quantity=1)
    trial = shop.staff("create_trial_link")["trial"]
    order = shop.ask("checkout", shop.ada, trial=trial)
    assert order["test"]

    shop.account.pay(shop.ask("start_payment", shop.ada, order=order["id"])["url"])
    shop.deliver()

    assert "test" not in shop.get(order["id"])
    assert shop.staff("get_takings")["methods"][0]["received"] == order["total"]


@pytest.mark.parametrize(
    ("key", "paid_at", "refunded_at", "status"),
    [
        (LIVE_KEY, URL, LOCAL_URL, "pending"),
        (LIVE_KEY, URL, "http://[::1]:8080", "pending"),
        (LIVE_KEY, URL, "https://new-domain.example", "done"),
        (LIVE_KEY, LOCAL_URL, "http://localhost:8081", "done"),
        (TEST_KEY, URL, LOCAL_URL, "done"),
    ],
)
def test_a_local_copy_refunds_no_payment_of_the_public_shop(
    shop, key, paid_at, refunded_at, status
):
    shop.use_key(key)
    shop.use_url(paid_at)
    order, _ = shop.paid_order()
    shop.use_url(refunded_at)

    shop.refund(order, 300)
    shop.run(3)

    assert (shop.refunds(order), shop.due()) == ([(300, status)], [])
    failure = shop.get(order)["refunds"][0].get("failure", "")
    assert ("[shop] url" in failure) == (status == "pending")

    shop.use_url(paid_at)
    shop.skip(60)
    assert shop.refunds(order) == [(300, "done")]


def test_takings_count_only_real_money(shop):
    shop.paid_order()
    assert shop.staff("get_takings") == {"methods": [], "best_sellers": []}

    shop.use_key(LIVE_KEY)
    real, _ = shop.paid_order()
    shop.staff("cancel_order", order=real)
    shop.run(6)
    by_hand, _ = shop.start()
    shop.staff("confirm_payment", order=by_hand, amount=1000, reference="cash")

    assert [
        (each["method"], each["received"], each["refunded"])
        for each in shop.staff("get_takings")["methods"]
    ] == [("other", 1000, 0), ("stripe", 1000, 1000)]


def test_a_payment_is_marked_even_if_the_shop_has_forgotten_its_session(shop):
    _, page = shop.start()
    order = shop.order(shop.ada)["id"]
    session = shop.account.session(page)
    metadata = session["metadata"] | {"cartnet_order": order}

    shop.account.pay(
        shop.account.create_session(session | {"metadata": metadata})["id"]
    )
    shop.deliver()

    assert shop.get(order)["payment"]["test"] is True


def test_a_refund_goes_through_stripe_and_is_not_due_if_it_fails(shop):
    order, payment = shop.paid_order()
    shop.refund(order, 300)
    shop.run(2)
    assert shop.account.refunded(payment) == 300

    shop.account.fail_refund(*shop.account.refunds)
    shop.deliver()

    assert (shop.refunds(order), shop.due()) == ([(300, "done")], [])


def test_nothing_is_due_or_pending_after_the_switch_to_a_live_key(shop):
    order, _ = shop.paid_order()
    shop.account.refund_status = "pending"
    shop.refund(order, 300)
    shop.run(2)
    shop.use_key(LIVE_KEY)

    shop.staff("cancel_order", order=order)
    shop.skip(10)

    assert (shop.refunds(order), shop.due()) == ([(300, "done"), (700, "done")], [])


def test_a_payment_for_a_cancelled_order_is_not_due(shop):
    order, page = shop.start()
    shop.stripe.is_down = True
    shop.ask("cancel_order", shop.ada, order=order)
    shop.stripe.is_down = False

    shop.account.pay(page)
    shop.deliver()

    assert (shop.get(order)["payment"]["refund"], shop.due()) == ("done", [])


def test_a_second_payment_is_not_due(shop):
    order, page = shop.start()
    shop.staff("confirm_payment", order=order, amount=1000, reference="cash")

    payment = shop.account.pay(page)
    shop.deliver()
    assert shop.unmatched() == []
    assert "test" not in shop.get(order)["payment"]

    shop.account.refund(payment, 1000)
    shop.deliver()  # It would fail if the shop insisted on resolving the payment.


def test_the_owners_mail_and_the_export_say_so(shop):
    order = msgspec.convert(shop.get(shop.paid_order()[0]), Order)

    mail = owner_mail(SettingsCache(ShopConfig()), "owner@example.org", order)
    exported = OrderCsvFormat(",", ".", ZoneInfo("UTC")).rows([order], with_header=True)

    assert "Test payment" in mail.blocks[0]
    (row,) = csv.DictReader(exported.decode().splitlines())
    assert row["Test payment"] == "yes"
