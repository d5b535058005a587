"""Staff can enter orders once no process of 0.8.0 can misread them."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    OLD_TOTAL,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
    sell,
)
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

SALE = {
    "lines": [{"item": "A", "quantity": 1, "price": 500}],
    "paid": {"by": "cash"},
    "handed_over": True,
    "expected_total": 525,
}


def begin_upgrade(cluster):
    """Replace the first host, and return the operator's session."""
    open_old_shop(cluster, BEFORE_V10)
    replace(cluster, 0)
    return as_operator(cluster, change_item={"item": "A", "price": 1000})


def enter_through(balancer, session):
    with RetryingClient("", [balancer]) as staff:
        order = staff.call("create_order", SALE, session=session, key="sale")
    assert (order["payment"]["amount"], len(order["documents"])) == (525, 1)
    return order["id"]


def test_replicas_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        session = begin_upgrade(cluster)
        with LineClient(cluster.balancers[0]) as line:
            with pytest.raises(ErrorResponse, match="still being upgraded"):
                line.call("create_order", SALE, session=session, key="sale")
            try:
                quoted = line.call("quote_order", SALE, session=session)["total"]
            except ErrorResponse as error:  # An old host leads the inventory.
                quoted = error.code
            assert quoted in (525, "unavailable")
        sell(cluster, OLD_TOTAL)
        replace(cluster, 1)
        replace(cluster, 2)

        assert len({enter_through(each, session) for each in cluster.balancers}) == 1

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_first_order_on_postgresql_shuts_out_an_old_process(tmp_path, server):
    engine = server.database("rolling_staff_orders")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        session = begin_upgrade(cluster)
        as_operator(cluster, quote_order=SALE)
        sell(cluster, OLD_TOTAL)
        with LineClient(cluster.balancers[1]) as old:
            guest = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=guest)

            order = enter_through(cluster.balancers[0], session)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=guest)
        replace(cluster, 1)
        assert enter_through(cluster.balancers[1], session) == order
        cluster.stop()
