"""A shop with tax and shipping, whose hosts are replaced one by one."""

from __future__ import annotations

from tests.released import BEFORE_V9, source
from tests.system.customers import RetryingClient

PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"
GROUND = {"id": "ground", "name": "Ground", "countries": ["US"], "price": 800}
SETTINGS = {
    "expected_version": 0,
    "country": "US",
    "region": "OH",
    "currency": "USD",
    "ask": [],
    "prices_include_tax": False,
    "tax_rates": [{"country": "US", "region": "OH", "class": "standard", "rate": "5"}],
    "shipping_methods": [GROUND],
    "payment_methods": [{"id": "on_delivery"}],
}
ADDRESS = {
    "name": "A customer",
    "line1": "1 High Street",
    "city": "Columbus",
    "region": "OH",
    "postcode": "43215",
    "country": "US",
}
CHECKOUT = {"address": ADDRESS, "contact": {"email": "guest@example.org"}}
OLD_TOTAL = 1890
"""An item for 10.00 and shipping for 8.00, plus 5 %."""


def start(cluster, host, *, is_old=False, release=BEFORE_V9):
    cluster.environment = {"PYTHONPATH": str(source(release))} if is_old else {}
    options = [f"--replica={cluster.members(group)[host]}" for group in cluster.groups]
    cluster.start(f"host{host}", *options, "--admin", "none")


def replace(cluster, host):
    cluster.stop(f"host{host}")
    start(cluster, host)
    cluster.wait_until_serving()


def ask(cluster, session, call, key=None, host=0, **args):
    """Make a call on one host, and retry it after transient errors."""
    with RetryingClient("", [cluster.balancers[host]]) as client:
        return client.call(call, args, session=session, key=key)


def as_operator(cluster, **calls):
    """Make some calls on the first host, and return the operator's session."""
    with RetryingClient("operator", cluster.balancers[:1], PASSWORD) as operator:
        operator.log_in()
        for name, args in calls.items():
            operator.call(name, args)
        return operator.session


def open_old_shop(cluster, release=BEFORE_V9):
    for host in range(len(cluster.balancers)):
        start(cluster, host, is_old=True, release=release)
    cluster.wait_until_serving()
    item = {"item": "A", "price": 1200}
    as_operator(cluster, change_settings=SETTINGS, change_item=item)


def sell(cluster, total, **choices):
    """Check that the quote and the order have one total on every host."""
    for balancer in cluster.balancers:
        with RetryingClient("", [balancer]) as guest:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})
            quote = guest.call("quote", {"address": ADDRESS, **choices})
            order = guest.call("checkout", {**CHECKOUT, **choices})
            assert quote["total"] == order["total"] == total
