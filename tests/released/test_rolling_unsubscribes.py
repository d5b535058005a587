"""Unsubscribing voids the consents that release 0.12.0 stored, once it has left."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V14
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    ask,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import ErrorResponse, LineClient

ADDRESS = {"email": CHECKOUT["contact"]["email"]}


def buy(cluster):
    guest = ask(cluster, None, "create_guest")["session"]
    ask(cluster, guest, "add_to_cart", "add", item="A", quantity=1)
    choices = {**CHECKOUT, "marketing_consent": "Yes"}
    return ask(cluster, guest, "checkout", "buy", **choices)["id"]


def has_consent(cluster, staff, order):
    return "marketing_consent" in ask(cluster, staff, "get_order", order=order)


def begin_upgrade(cluster):
    """Return a session of staff, and orders with consent from the old release."""
    open_old_shop(cluster, BEFORE_V14)
    orders = [buy(cluster) for _ in range(4)]
    replace(cluster, 0)
    staff = as_operator(cluster)
    assert ask(cluster, staff, "list_unsubscribes")["unsubscribes"] == []
    return staff, orders


def unsubscribe(cluster, staff, orders):
    ask(cluster, staff, "unsubscribe_customer", **ADDRESS)
    eventually(
        lambda: not any(has_consent(cluster, staff, each) for each in orders),
        "no order has consent",
    )
    assert has_consent(cluster, staff, buy(cluster))


def test_replicas_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        staff, orders = begin_upgrade(cluster)
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="still being upgraded"),
        ):
            line.call("unsubscribe_customer", ADDRESS, session=staff)
        replace(cluster, 1)
        replace(cluster, 2)
        cluster.wait_until_upgraded()

        unsubscribe(cluster, staff, orders)

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


def test_postgresql_shuts_out_the_old_release(tmp_path, server):
    engine = server.database("rolling_unsubscribes")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        staff, orders = begin_upgrade(cluster)

        unsubscribe(cluster, staff, orders)

        # The old release would neither check the record nor erase it.
        with (
            LineClient(cluster.balancers[1]) as old,
            pytest.raises(ErrorResponse, match="unavailable"),
        ):
            old.call("change_item", {"item": "A", "price": 1}, session=staff)
