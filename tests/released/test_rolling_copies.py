"""Plain copies work beside 0.9.0, and successors once it cannot misread them."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V11
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient


def ask(cluster, host, session, call, key=None, **args):
    with RetryingClient("", [cluster.balancers[host]]) as client:
        return client.call(call, args, session=session, key=key)


def copy_during_upgrade(cluster):
    """Copy an order of the old release. Return the session, and a successor's draft."""
    open_old_shop(cluster, BEFORE_V11)
    staff = as_operator(cluster)
    guest = ask(cluster, 0, None, "create_guest")["session"]
    ask(cluster, 0, guest, "add_to_cart", "add", item="A", quantity=1)
    placed = ask(cluster, 0, guest, "checkout", "buy", **CHECKOUT)
    order, total = placed["id"], placed["total"]
    replace(cluster, 0)

    plain = ask(cluster, 0, staff, "get_order_copy", order=order)["arguments"]
    copy = ask(cluster, 0, staff, "create_order", "plain", **plain)

    assert ask(cluster, 1, staff, "create_order", "plain", **plain)["id"] == copy["id"]
    assert ask(cluster, 1, staff, "cancel_order", order=copy["id"])["total"] == total
    ask(cluster, 1, staff, "cancel_order", order=order)
    ask(cluster, 0, staff, "confirm_payment", order=order, amount=total, reference="r")
    return staff, ask(cluster, 0, staff, "get_order_copy", order=order)["arguments"]


def succeed(cluster, staff, draft):
    successor = ask(cluster, 0, staff, "create_order", "successor", **draft)
    original = ask(cluster, 0, staff, "get_order", order=draft["copied_from"])
    assert original["copies"][-1]["id"] == successor["id"]


def test_replicas_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        staff, draft = copy_during_upgrade(cluster)
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="still being upgraded"),
        ):
            line.call("create_order", draft, session=staff, key="successor")
        replace(cluster, 1)
        replace(cluster, 2)

        succeed(cluster, staff, draft)

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_old_process_on_postgresql_cannot_refund_a_moved_payment(tmp_path, server):
    engine = server.database("rolling_copies")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        staff, draft = copy_during_upgrade(cluster)
        refund = {"order": draft["copied_from"]}
        with LineClient(cluster.balancers[1]) as old:
            succeed(cluster, staff, draft)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("confirm_refund", refund, session=staff)
        replace(cluster, 1)
        cluster.stop()
