"""Card payments with real processes, on both engines, against the fake Stripe."""

import math
import random
from contextlib import closing

import pytest

from tests.fake_stripe.server import LIVE_KEY, TEST_KEY, WEBHOOK_SECRET
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.stripe_shop import StripeShop, configure, press_pay, stripe

__all__ = ["stripe"]

ENGINES = ["replicas", "postgresql"]
SMALL = {"lb": 1, "s1": 1, "it": 1}


@pytest.fixture(params=ENGINES)
def engine(request, tmp_path):
    if request.param == "replicas":
        return ""
    return request.getfixturevalue("server").database(tmp_path.name)


@pytest.mark.parametrize(
    "engine",
    [pytest.param("replicas", marks=pytest.mark.standard), "postgresql"],
    indirect=True,
)
def test_pay_refund_and_pay_twice(tmp_path, stripe, engine):
    groups = {"lb": 1} if engine else SMALL
    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        stripe.shop_url = url = configure(cluster, stripe)
        stripe.account.has_managed_payments = True
        cluster.start_all()
        with closing(StripeShop(cluster)) as shop:
            order = shop.checkout()
            page = shop.page_of(order)
            assert press_pay(page) == f"{url}/#/orders/{order}?paid=1"
            shop.wait_for_status(order, "placed")
            event = stripe.account.events[0]
            assert stripe.post_event(url, event) == 204
            assert stripe.post_event(url, event, secret="whsec_other") == 400

            shop.refund(order, 100)
            shop.wait_for_refunds(order, (100, "done"))
            stripe.account.fail_refund(*stripe.account.refunds)
            shop.wait_for_refunds(order, (100, "due"))

            # Staff record a cash payment, which must end the session.
            other = shop.checkout()
            session = stripe.account.session(shop.page_of(other))
            cash = {"order": other, "amount": shop.get(other)["total"]}
            shop.operator.call("confirm_payment", {**cash, "reference": "cash"})
            eventually(lambda: session["status"] == "expired", "the session has ended")

            second = stripe.account.create_session(session)["id"]
            payment = stripe.account.pay(second)
            assert eventually(shop.unmatched, "it is due") == [
                (payment, "already_paid")
            ]
            stripe.account.refund(payment, cash["amount"])
            eventually(lambda: not shop.unmatched(), "nothing is due")
        cluster.stop()
        assert LIVE_KEY not in cluster.logs()
        assert WEBHOOK_SECRET not in cluster.logs()


def test_a_test_payment_after_the_switch_to_a_live_key(tmp_path, stripe, engine):
    groups = {"lb": 1} if engine else SMALL
    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        cluster.warnings.append(r"warning  Stripe is in test mode.*\n")
        stripe.secret_key = TEST_KEY
        stripe.shop_url = configure(cluster, stripe)
        cluster.start_all()
        with closing(StripeShop(cluster)) as shop:
            trial = shop.checkout()
            press_pay(shop.page_of(trial))
            shop.wait_for_status(trial, "placed")
        cluster.stop()
        assert "Stripe is in test mode" in cluster.out("all")

        stripe.secret_key = LIVE_KEY
        configure(cluster, stripe)
        cluster.start_all()
        with closing(shop):
            shop.refund(trial, 100)
            shop.wait_for_refunds(trial, (100, "done"))
            assert shop.get(trial)["payment"]["test"]

            order = shop.checkout()
            payment = stripe.account.pay(shop.page_of(order))
            shop.wait_for_status(order, "placed")
            stripe.server_errors = 1
            shop.refund(order, 100)
            eventually(
                lambda: shop.operator.call("get_stripe_status")["stuck_refunds"],
                "the refund is stuck",
            )
            stripe.reconcile()
            shop.wait_for_refunds(order, (100, "done"))
            stripe.account.refund(payment, shop.get(order)["total"] - 100)
            shop.wait_for_status(order, "cancelled")


def test_leaders_die_while_webhooks_are_lost_and_shuffled(tmp_path, stripe, engine):
    groups = {"lb": 3} if engine else {"lb": 1, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        url = configure(cluster, stripe)
        if engine:  # One process creates the tables before the others start.
            cluster.start_all()
            cluster.stop()
        cluster.start("console", "--role", "console", "--admin", "none")
        cluster.start_each()
        cluster.wait_for_output("console", "serving after")
        with closing(StripeShop(cluster, payment_minutes=1)) as shop:
            abandoned = shop.checkout()
            abandoned_page = shop.page_of(abandoned)
            orders = [shop.checkout() for _ in range(6)]
            payments = [stripe.account.pay(shop.page_of(order)) for order in orders]
            for event in stripe.account.events[:3]:
                assert stripe.post_event(url, event) == 204

            # Stripe pays these refunds, but the leader dies before it learns that.
            stripe.is_down = True
            for order in orders[:3]:
                shop.refund(order, 100)
            victims = ["lb0", "lb1"] if engine else [*map(cluster.leader, ("it", "s1"))]
            stripe.lost_responses, stripe.is_down = math.inf, False
            eventually(lambda: stripe.account.refunds, "Stripe has made a refund")
            cluster.kill(*victims)
            stripe.lost_responses = 3

            events = 2 * stripe.account.events[:4] + stripe.account.events[6:]
            random.Random(1).shuffle(events)
            for event in events:
                eventually(lambda e=event: stripe.post_event(url, e) == 204, "accepted")
            for order in orders:
                shop.wait_for_status(order, "placed")
            for order in orders[:3]:
                shop.wait_for_refunds(order, (100, "done"))
            shop.wait_for_status(abandoned, "cancelled")

            refunded = [stripe.account.refunded(payment) for payment in payments]
            assert refunded == [100, 100, 100, 0, 0, 0]
            assert stripe.account.session(abandoned_page)["status"] == "expired"
            assert shop.unmatched() == []


def test_a_silent_stripe_delays_neither_sales_nor_a_stop(tmp_path, stripe):
    with temporary_cluster(tmp_path / "shop", SMALL) as cluster:
        configure(cluster, stripe)
        cluster.start_all()
        with closing(StripeShop(cluster)) as shop:
            order = shop.checkout()
            shop.page_of(order)

            with stripe.account.lock:  # Every request to the API now waits.
                cancelled = shop.ada.call("cancel_order", {"order": order})
                assert cancelled["status"] == "cancelled"
                assert shop.get(shop.checkout())["status"] == "unpaid"
                cluster.stop()


def test_a_restored_shop_finds_the_money_that_it_forgot(tmp_path, stripe):
    backup = str(tmp_path / "backup")
    with temporary_cluster(tmp_path / "before", SMALL) as before:
        url = configure(before, stripe)
        before.start_all()
        with closing(StripeShop(before)) as shop:
            kept = shop.checkout()
            assert before.tool("backup", backup).returncode == 0
            stripe.shop_url = url
            lost = shop.checkout()
            payments = [stripe.account.pay(shop.page_of(o)) for o in (kept, lost)]
            shop.wait_for_status(lost, "placed")
            shop.refund(kept, 100)
            shop.wait_for_refunds(kept, (100, "done"))
        stripe.shop_url = None
        before.stop()

    with temporary_cluster(tmp_path / "after", SMALL, ports=ports_of(before)) as after:
        configure(after, stripe)
        assert after.tool("restore", backup).returncode == 0
        after.start_all()
        with closing(shop):
            shop.operator.log_in()
            shop.wait_for_refunds(kept, (100, "done"))
            assert shop.get(kept)["payment"]["reference"] == payments[0]
            due = eventually(shop.unmatched, "the lost order's payment is due")
            assert due == [(payments[1], "unknown_order")]


def ports_of(cluster):
    return sorted([*cluster.ports, cluster.console_port])


@pytest.mark.usefixtures("cold_starts")
def test_a_start_without_the_key_or_the_library_says_what_is_missing(tmp_path, stripe):
    with temporary_cluster(tmp_path / "shop", SMALL) as cluster:
        configure(cluster, stripe)
        (tmp_path / "stripe.py").write_text("raise ImportError('not installed')")
        cluster.environment["PYTHONPATH"] = str(tmp_path)
        assert "pip install '.[stripe]'" in cluster.failed_start()

        cluster.environment = {"STRIPE_SECRET_KEY": ""}
        assert "[stripe] needs secret_key" in cluster.failed_start()
