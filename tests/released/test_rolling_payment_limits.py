"""No process of 0.8.0 sells beside a payment method's limit, which it would ignore."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    GROUND,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

PICKUP = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
CASH = {"id": "on_delivery", "shipping_methods": ["pickup"]}
LIMIT = {"expected_version": 2, "payment_methods": [CASH]}


def open_half_upgraded_shop(cluster):
    """Open a shop with 0.8.0, replace its first host, and return a staff session."""
    open_old_shop(cluster, BEFORE_V10)
    methods = {"expected_version": 1, "shipping_methods": [GROUND, PICKUP]}
    as_operator(cluster, change_settings=methods)
    replace(cluster, 0)
    return as_operator(cluster)


def assert_limited(cluster):
    with RetryingClient("", cluster.balancers[-1:]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        with pytest.raises(ErrorResponse, match="not available for this order"):
            guest.call("checkout", CHECKOUT)
        order = guest.call("checkout", {**CHECKOUT, "shipping_method": "pickup"})
    assert order["status"] == "placed"


def test_replicas_refuse_the_limit_until_the_last_host_is_new(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        session = open_half_upgraded_shop(cluster)
        replace(cluster, 1)
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="unavailable"),
        ):
            line.call("change_settings", LIMIT, session=session)
        replace(cluster, 2)
        as_operator(cluster, change_settings=LIMIT)
        assert_limited(cluster)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


def test_the_limit_shuts_out_an_old_process_on_postgresql(tmp_path, server):
    engine = server.database("rolling_limits")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        open_half_upgraded_shop(cluster)
        with LineClient(cluster.balancers[1]) as old:
            session = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=session)
            as_operator(cluster, change_settings=LIMIT)
            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=session)
        replace(cluster, 1)
        assert_limited(cluster)
        cluster.stop()
