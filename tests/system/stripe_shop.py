"""A real shop that takes cards through the fake Stripe."""

import http.client
from contextlib import closing
from urllib.parse import urlsplit

import pytest

from tests.fake_stripe.server import WEBHOOK_SECRET, FakeStripe
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.probes import request

OPERATOR = "the operator's password"
EMAIL = "private@example.org"


@pytest.fixture
def stripe():
    with FakeStripe() as stripe:
        yield stripe


def configure(cluster, stripe):
    """Connect a cluster to Stripe, with the secrets in its environment."""
    url = f"http://127.0.0.1:{cluster.console_port}"
    listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
    cluster.configure(
        extra=f"[console]\nlisten = {listen}\n[shop]\nurl = {url}\n"
        f"[operator]\npassword = {OPERATOR}\n[stripe]\napi_base = {stripe.url}\n"
    )
    cluster.environment = {
        "STRIPE_SECRET_KEY": stripe.secret_key,
        "STRIPE_WEBHOOK_SECRET": WEBHOOK_SECRET,
    }
    return url


class StripeShop:
    """The operator and one customer of a shop that takes cards."""

    def __init__(self, cluster, **settings):
        self.operator = RetryingClient("operator", cluster.balancers, OPERATOR)
        self.ada = RetryingClient("ada", cluster.balancers)
        self.operator.log_in()
        self.ada.sign_up()
        settings |= {"currency": "EUR", "payment_methods": [{"id": "stripe"}]}
        self.operator.call("change_settings", {"expected_version": 0, **settings})

    def close(self):
        self.operator.close()
        self.ada.close()

    def checkout(self):
        self.ada.call("add_to_cart", {"item": "B", "quantity": 1})
        return self.ada.call("checkout")["id"]

    def page_of(self, order):
        return self.ada.call("start_payment", {"order": order})["url"]

    def get(self, order):
        return self.operator.call("get_order", {"order": order})

    def refund(self, order, amount):
        self.operator.call("refund_order", {"order": order, "amount": amount})

    def wait_for_refunds(self, order, *wanted):
        def refunds():
            found = self.get(order).get("refunds", ())
            return tuple((each["amount"], each["status"]) for each in found)

        eventually(lambda: refunds() == wanted, f"the refunds are {wanted}")

    def wait_for_status(self, order, status):
        eventually(lambda: self.get(order)["status"] == status, status, pause=0.1)

    def unmatched(self):
        payments = self.operator.call("list_unmatched_payments")["payments"]
        return [(each["reference"], each["reason"]) for each in payments]


def open_card_shop(cluster):
    """Turn on card payments, and return the unpaid orders of three guests."""
    for name in cluster.processes:
        cluster.wait_for_output(name, "serving after")
    with cluster.operator() as operator:
        settings = {"currency": "EUR", "payment_methods": [{"id": "stripe"}]}
        operator.call("change_settings", {"expected_version": 0, **settings})
    return [_place_order(cluster) for _ in range(3)]


def _place_order(cluster):
    with RetryingClient("guest", cluster.balancers) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "B", "quantity": 1})
        choices = {"contact": {"email": EMAIL}, "payment_method": "stripe"}
        return guest.session, guest.call("checkout", choices)["id"]


def pay_by_http(cluster, session, order):
    """Return whether the customer gets Stripe's page."""
    return request(cluster, f"/api/v1/orders/{order}/pay", {}, session)[0] == 200


def press_pay(page):
    """Submit the form on Stripe's page, and return where it leads."""
    parts = urlsplit(page)
    with closing(
        http.client.HTTPConnection(parts.netloc, timeout=CONDITION_SECONDS_MAX)
    ) as connection:
        connection.request("POST", parts.path)
        return connection.getresponse().getheader("Location")
