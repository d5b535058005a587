"""Orders get sources once release 0.12.0 has left a shop, and sell meanwhile."""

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

ARRIVAL = {"query": "utm_source=news"}


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 3, "s1": 3, "it": 3}, ""
    if request.param == "postgresql":
        server = request.getfixturevalue("server")
        groups, engine = {"lb": 3}, server.database("rolling_sources")
    with temporary_cluster(
        tmp_path / "cluster", groups, engine=engine, extra=OPERATOR
    ) as cluster:
        open_old_shop(cluster, BEFORE_V14)
        yield cluster


def fill_cart(cluster):
    guest = ask(cluster, None, "create_guest")["session"]
    ask(cluster, guest, "add_to_cart", "add", item="A", quantity=1)
    return guest


def check_out(cluster, guest, host=0, **args):
    return ask(cluster, guest, "checkout", "buy", host, **CHECKOUT, **args)["id"]


def test_upgrade(cluster):
    first_guest = fill_cart(cluster)
    before = check_out(cluster, first_guest)
    replace(cluster, 0)
    staff = as_operator(cluster)

    def source(order):
        return ask(cluster, staff, "get_order", order=order).get("source")

    # The shop's page recognises this refusal, and repeats the call without `arrival`.
    guest = fill_cart(cluster)
    with (
        LineClient(cluster.balancers[1]) as old,
        pytest.raises(ErrorResponse, match=r"bad_request.*no argument .arrival"),
    ):
        old.call("checkout", {**CHECKOUT, "arrival": ARRIVAL}, session=guest, key="buy")
    during = check_out(cluster, guest, arrival=ARRIVAL)
    assert check_out(cluster, guest, host=1) == during

    replace(cluster, 1)
    replace(cluster, 2)
    cluster.wait_until_upgraded()
    as_operator(cluster, change_settings={"expected_version": 1, "statistics": "all"})

    def buy_with_source():
        order = check_out(cluster, fill_cart(cluster), arrival=ARRIVAL)
        return source(order) == {"name": "news"} and order

    after = eventually(buy_with_source, "the shard has the new setting")
    assert check_out(cluster, first_guest, arrival=ARRIVAL) == before
    assert source(before) is source(during) is None
    ask(cluster, staff, "correct_order", order=after, remove=["source"])
    assert source(after) is None
    cluster.stop()
    assert not list(cluster.folder.glob("db/*.set-aside-*"))
