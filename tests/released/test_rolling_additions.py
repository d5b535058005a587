"""Additions and restocking exchanges wait until no process of 0.12.0 can write."""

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

UNIT = [{"item": "A", "quantity": 1}]


def buy(cluster, staff):
    guest = ask(cluster, None, "create_guest")["session"]
    ask(cluster, guest, "add_to_cart", "add", **UNIT[0])
    order = ask(cluster, guest, "checkout", "buy", **CHECKOUT)
    payment = {"amount": order["total"], "reference": "r"}
    return ask(cluster, staff, "confirm_payment", order=order["id"], **payment)["id"]


def draft_during_upgrade(cluster):
    """Return a session, and the drafts that follow two orders of the old release."""
    open_old_shop(cluster, BEFORE_V14)
    staff = as_operator(cluster)
    unshipped, shipped = buy(cluster, staff), buy(cluster, staff)
    ask(cluster, staff, "mark_order", order=shipped, delivery="shipped")
    replace(cluster, 0)
    copy = ask(cluster, staff, "get_order_copy", order=unshipped)
    quote = ask(
        cluster, staff, "quote_exchange", order=shipped, returned=UNIT, lines=UNIT
    )
    return staff, {
        "addition": copy["arguments"] | {"ships_with": unshipped},
        "exchange": quote["arguments"] | {"restock_returned": True},
    }


def enter_both(cluster, staff, drafts):
    stock = ask(cluster, staff, "get_item", item="A")["stock"]
    addition, _ = (ask(cluster, staff, "create_order", k, **drafts[k]) for k in drafts)
    original = ask(cluster, staff, "get_order", order=drafts["addition"]["ships_with"])
    assert [each["order"] for each in original["shipping_holds"]] == [addition["id"]]
    assert ask(cluster, staff, "get_item", item="A")["stock"] == stock - 1


def test_replicas_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        staff, drafts = draft_during_upgrade(cluster)
        for key, draft in drafts.items():
            with (
                LineClient(cluster.balancers[0]) as line,
                pytest.raises(ErrorResponse, match="still being upgraded"),
            ):
                line.call("create_order", draft, session=staff, key=key)
        assert len(ask(cluster, staff, "find_orders")["orders"]) == 2
        replace(cluster, 1)
        replace(cluster, 2)

        enter_both(cluster, staff, drafts)

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_old_process_on_postgresql_cannot_restock_a_second_time(tmp_path, server):
    engine = server.database("rolling_additions")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        staff, drafts = draft_during_upgrade(cluster)
        original = {"order": drafts["exchange"]["copied_from"]}
        with LineClient(cluster.balancers[1]) as old:
            enter_both(cluster, staff, drafts)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("cancel_order", original, session=staff)
        replace(cluster, 1)
        cluster.stop()
