"""Codes work beside 0.8.0; once-only codes and a raised order number shut it out."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
    sell,
)
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

CODE = {"code": "HI", "amount": 200}
TOTAL = 1890
NEW_CALLS = {
    "put_discount": {**CODE, "once_per_customer": True},
    "set_next_order_number": {"number": 1000},
}


def buy(balancer):
    with RetryingClient("", [balancer]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        return guest.call("checkout", {**CHECKOUT, "discount_code": "HI"})


def assert_both_apply(cluster):
    # On PostgreSQL, a refused checkout may have used up the number that was set before.
    as_operator(cluster, **NEW_CALLS | {"set_next_order_number": {"number": 2000}})
    assert buy(cluster.balancers[0])["number"] == 2000
    with pytest.raises(ErrorResponse, match="already been used"):
        buy(cluster.balancers[-1])


def test_replicas_refuse_both_until_the_last_host_is_new(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        open_old_shop(cluster, BEFORE_V10)
        for host in range(2):
            replace(cluster, host)
            session = as_operator(cluster, put_discount=CODE)
            sell(cluster, TOTAL, discount_code="HI")
            as_operator(cluster, remove_discount={"code": "HI"})
        with LineClient(cluster.balancers[0]) as line:
            for call, args in NEW_CALLS.items():
                with pytest.raises(ErrorResponse, match="unavailable"):
                    line.call(call, args, session=session)
        replace(cluster, 2)
        assert_both_apply(cluster)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


@pytest.mark.parametrize("first", NEW_CALLS)
def test_each_shuts_out_an_old_process_on_postgresql(tmp_path, server, first):
    engine = server.database(f"rolling_{first}")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        open_old_shop(cluster, BEFORE_V10)
        replace(cluster, 0)
        as_operator(cluster, put_discount=CODE)
        sell(cluster, TOTAL, discount_code="HI")
        with LineClient(cluster.balancers[1]) as old:
            session = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=session)
            as_operator(cluster, **{first: NEW_CALLS[first]})
            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=session)
        replace(cluster, 1)
        assert_both_apply(cluster)
        cluster.stop()
