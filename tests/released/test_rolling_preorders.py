"""Plain orders work beside 0.9.0, and engraved pre-orders once it is gone."""

from __future__ import annotations

from functools import partial

import pytest

from tests.released import BEFORE_V11
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
)
from tests.shop.preorders.workshop import DATE, FIELD, texts
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

LINE = {"item": "A", "quantity": 1}


def upgrade_and_sell(cluster):
    def ask(session, call, key=None, host=0, **args):
        with RetryingClient("", [cluster.balancers[host]]) as client:
            return client.call(call, args, session=session, key=key)

    open_old_shop(cluster, BEFORE_V11)
    session = ask(None, "create_guest")["session"]
    staff, guest = partial(ask, as_operator(cluster)), partial(ask, session)
    guest("merge_cart", "old", items=[LINE])
    hosts = len(cluster.balancers)
    for host in range(hosts - 1):
        replace(cluster, host)
        assert guest("merge_cart", "old", items=[LINE])["items"][0]["quantity"] == 1
        guest("checkout", f"buy{host}", **CHECKOUT)
        guest("add_to_cart", f"add{host}", host=-1, **LINE)
        listed = staff("list_preorders")
        assert listed["items"] == []
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="text"),
        ):
            line.call(
                "merge_cart", {"items": [LINE | {"texts": texts(a=1)}]}, session=session
            )
    replace(cluster, hosts - 1)

    fields = {"ids": ["A"], "preorder_date": DATE, "text_field": FIELD}
    staff("change_items", "offer", items=[fields])
    guest("set_cart_texts", "name", item="A", texts=texts(Zoë=1))
    guest("add_to_cart", "more", host=-1, text="花子", **LINE)
    order = guest("checkout", "preorder", **CHECKOUT)
    assert order["lines"][0]["texts"] == texts(Zoë=1, 花子=1)
    assert staff("list_preorders", item="A")["orders"][0]["id"] == order["id"]
    staff("change_items", "arrive", items=[{"ids": ["A"], "preorder_date": ""}])
    staff("release_preorders", item="A")
    assert "held_by" not in staff("get_order", order=order["id"])


def test_replicas(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        upgrade_and_sell(cluster)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_postgresql(tmp_path, server):
    engine = server.database("rolling_preorders")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        upgrade_and_sell(cluster)
