"""A shop whose customers cannot pay by card says so, whichever process they use."""

import json
from functools import partial

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.mail import SMALL
from tests.system.owner import listed, owner, start_impatient
from tests.system.probes import request
from tests.system.stripe_shop import EMAIL, open_card_shop, pay_by_http

__all__ = ["owner"]

TITLE, PROBLEM = "card payments are failing", ("stripe", "")


@pytest.fixture
def stripe():
    with FakeStripe() as stripe:
        yield stripe


@pytest.fixture
def cluster(tmp_path, owner, stripe):
    with temporary_cluster(tmp_path / "shop", SMALL, console=True) as cluster:
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://127.0.0.1:{port}\n{owner.ini}{stripe.ini}"
        )
        yield cluster


def pay_by_line(cluster, session, order):
    with LineClient(cluster.balancers[0]) as line:
        try:
            line.call("start_payment", {"order": order}, session=session)
        except ErrorResponse:
            return False
    return True


def fail_until_mailed(owner, pay, orders):
    def try_again():
        assert not any(pay(*each) for each in orders)
        return owner.alerts()

    eventually(try_again, "the first mail", pause=0.2)


def is_shown_to_staff(cluster):
    with cluster.operator() as operator:
        _, body = request(cluster, "/api/v1/payments/stripe", None, operator.session)
    return json.loads(body).get("payments_failing", False)


@pytest.mark.parametrize(
    ("fault", "cause"),
    [("is_unreachable", "Stripe does not respond"), ("is_paused", "Stripe refuses")],
)
def test_nobody_can_pay(cluster, owner, stripe, fault, cause):
    start_impatient(cluster, "all")
    orders = open_card_shop(cluster)
    owner.wait_for_ping()

    setattr(stripe, fault, True)
    fail_until_mailed(owner, partial(pay_by_http, cluster), orders)

    mail = owner.expect_start(TITLE, f"Card payments are failing. {cause}")
    for private in (EMAIL, *(order for _, order in orders)):
        assert private not in mail.body()
    assert listed(cluster) == {PROBLEM}
    assert is_shown_to_staff(cluster)

    setattr(stripe, fault, False)
    assert pay_by_http(cluster, *orders[0])
    owner.expect_end(TITLE)
    assert not listed(cluster)
    assert not is_shown_to_staff(cluster)


@pytest.mark.parametrize("pay", [pay_by_http, pay_by_line])
def test_failures_in_one_of_three_processes(cluster, owner, stripe, pay):
    """The leader, which mails, starts no payments. The web server has no replica."""
    start_impatient(cluster, "lb0", "--replica=lb0", "--admin", "none")
    start_impatient(cluster, "it0", "--replica=it0", "--replica=s1r0", "--admin=none")
    start_impatient(cluster, "web", "--role", "console")
    orders = open_card_shop(cluster)

    stripe.is_paused = True
    fail_until_mailed(owner, partial(pay, cluster), orders)

    owner.expect_start(TITLE, "Stripe refuses to start them")
    assert listed(cluster) == {PROBLEM}
    assert is_shown_to_staff(cluster)
    stripe.is_paused = False
    assert pay(cluster, *orders[0])
    owner.expect_end(TITLE)


def test_refused_key_causes_no_second_mail(cluster, owner, stripe):
    start_impatient(cluster, "all", SECONDS_TO_BEGIN=0)
    orders = open_card_shop(cluster)

    stripe.expired_keys.add(stripe.secret_key)
    fail_until_mailed(owner, partial(pay_by_http, cluster), orders)

    mail = owner.expect_start(TITLE, "secret key has expired")
    assert "status page" not in mail.body()
    stripe.expired_keys.clear()
    assert pay_by_http(cluster, *orders[0])
    owner.expect_end(TITLE)
