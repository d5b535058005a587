"""Swaps wait until no process of 0.12.0 can write, and then work on its orders."""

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
from tests.system.line_clients import ErrorResponse, LineClient


def begin_upgrade(cluster):
    """Return a session, and the arguments that swap an order of the old release."""
    open_old_shop(cluster, BEFORE_V14)
    staff = as_operator(cluster)
    for item in "M", "L":
        ask(cluster, staff, "put_item", item=item, name=item, price=1999, stock=10)
    guest = ask(cluster, None, "create_guest")["session"]
    ask(cluster, guest, "add_to_cart", "add", item="M", quantity=2)
    order = ask(cluster, guest, "checkout", "buy", **CHECKOUT)
    payment = {"amount": order["total"], "reference": "r"}
    ask(cluster, staff, "confirm_payment", order=order["id"], **payment)
    replace(cluster, 0)
    swaps = [{"item": "M", "quantity": 1, "to": "L"}]
    return staff, {"order": order["id"], "swaps": swaps}


def stock(cluster, staff):
    return [ask(cluster, staff, "get_item", item=item)["stock"] for item in "ML"]


def test_replicas_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        staff, swap = begin_upgrade(cluster)
        assert stock(cluster, staff) == [8, 10]  # This waits for the first balancer.
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="still being upgraded"),
        ):
            line.call("swap_items", swap, session=staff, key="k")
        assert stock(cluster, staff) == [8, 10]
        replace(cluster, 1)
        replace(cluster, 2)

        ask(cluster, staff, "swap_items", "k", **swap)

        assert stock(cluster, staff) == [9, 9]
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_old_process_on_postgresql_cannot_restock_the_old_item(tmp_path, server):
    engine = server.database("rolling_swaps")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        staff, swap = begin_upgrade(cluster)
        order = {"order": swap["order"]}
        with LineClient(cluster.balancers[1]) as old:
            ask(cluster, staff, "swap_items", "k", **swap)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("cancel_order", order, session=staff)
        replace(cluster, 1)

        ask(cluster, staff, "cancel_order", **order)

        assert stock(cluster, staff) == [10, 10]
        cluster.stop()
