"""Only shops that this release creates limit the notice of a sale by default."""

from __future__ import annotations

import time

import pytest

from tests.released import BEFORE_V11
from tests.released.rolling_shop import OPERATOR, PASSWORD, replace, start
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 3, "s1": 3, "it": 3}, ""
    if request.param == "postgresql":
        server = request.getfixturevalue("server")
        groups, engine = {"lb": 3}, server.database(request.node.originalname)
    with temporary_cluster(
        tmp_path / "cluster", groups, engine=engine, extra=OPERATOR
    ) as cluster:
        yield cluster


def staff(cluster, call, host=0, **args):
    with RetryingClient("operator", [cluster.balancers[host]], PASSWORD) as operator:
        operator.log_in()
        return operator.call(call, args)


def open_shop(cluster, *, is_old):
    for host in range(3):
        start(cluster, host, is_old=is_old, release=BEFORE_V11)
    cluster.wait_until_serving()


def check_notice(cluster, default):
    saves = [{"prior_prices": True}, {"sale_notice_days": 5}, {"name": "Other"}]
    days = [staff(cluster, "list_sales").get("notice_days")]
    for version, changes in enumerate(saves):
        staff(cluster, "change_settings", expected_version=version, **changes)
        days.append(staff(cluster, "list_sales").get("notice_days"))
    assert days == [default, default, 5, 5]


def reduce_in_two_calls(cluster, item, host):
    staff(cluster, "change_item", item=item, price=80)
    lowered_at = time.time()
    eventually(lambda: time.time() > lowered_at + 1, "the next second")
    staff(cluster, "change_item", host, item=item, compare_at_price=1000)


def test_new_shop(cluster):
    open_shop(cluster, is_old=False)
    check_notice(cluster, 2)


def test_upgraded_shop_without_settings(cluster):
    """Its replicas also switch together to the rule for a late compare-at price."""
    open_shop(cluster, is_old=True)
    replace(cluster, 0)
    reduce_in_two_calls(cluster, "A", host=2)
    replace(cluster, 1)
    replace(cluster, 2)
    cluster.wait_until_upgraded()
    reduce_in_two_calls(cluster, "B", host=2)

    check_notice(cluster, None)

    prior = [staff(cluster, "get_item", item=each)["prior_price"] for each in "AB"]
    assert prior == [80, 250]
    cluster.stop()
    assert not list(cluster.folder.glob("db/*.set-aside-*"))
