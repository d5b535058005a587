"""Orders stay findable while 0.8.0 places, corrects and erases them."""

from __future__ import annotations

from contextlib import closing

import psycopg
import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    PASSWORD,
    as_operator,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient


@pytest.fixture
def engine(request):
    if request.param == "replicas":
        return ""
    return request.getfixturevalue("server").database(request.node.originalname)


@pytest.fixture
def cluster(engine, tmp_path):
    """A shop whose first host is new, and whose other two run 0.8.0."""
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        cluster.configure(extra=OPERATOR)
        open_old_shop(cluster, BEFORE_V10)
        replace(cluster, 0)
        yield cluster


def staff(cluster, host, call, **args):
    with RetryingClient("operator", [cluster.balancers[host]], PASSWORD) as operator:
        operator.log_in()
        return operator.call(call, args)


def sell(cluster, email):
    """Place an order through 0.8.0, and return its id."""
    with RetryingClient("", [cluster.balancers[2]]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        return guest.call("checkout", {**CHECKOUT, "contact": {"email": email}})["id"]


def find(cluster, **filters):
    return [
        each["id"] for each in staff(cluster, 0, "find_orders", **filters)["orders"]
    ]


def index(cluster):
    """Index all orders, by listing the buyers through the new host."""
    assert not staff(cluster, 0, "find_buyers").get("incomplete")


def refusal_of_buyers(cluster):
    """Return the error of ``find_buyers``, which a retrying client would outwait."""
    session = as_operator(cluster)
    with (
        closing(LineClient(cluster.balancers[0])) as line,
        pytest.raises(ErrorResponse) as refusal,
    ):
        line.call("find_buyers", {}, session=session)
    return refusal.value


def buyers(cluster):
    found = staff(cluster, 0, "find_buyers")["buyers"]
    return [(each["email"], each["orders"]) for each in found]


@pytest.mark.parametrize("engine", ["replicas"], indirect=True)
def test_guests_data_is_found_at_each_step(cluster):
    order = sell(cluster, "Own@x.org")
    sell(cluster, "not.own@x.org")
    for host in (1, 2):
        exported = staff(cluster, 0, "export_guest", email="own@x.org")["orders"]
        assert [each["id"] for each in exported] == [order]
        assert refusal_of_buyers(cluster).details == {"upgrading": True}
        replace(cluster, host)

    assert find(cluster, buyer="own@x.org") == [order]
    cluster.wait_until_upgraded()
    index(cluster)
    assert find(cluster, text="own@x.org", exact=True) == [order]
    assert buyers(cluster) == [("not.own@x.org", 1), ("own@x.org", 1)]


@pytest.mark.parametrize("engine", ["postgresql"], indirect=True)
def test_index_follows_the_old_releases_writes(cluster, engine):
    def stored():
        with psycopg.connect(engine) as connection:
            return connection.execute("SELECT buyer_email FROM s1.orders").fetchall()

    order = sell(cluster, "Old@x.org")
    assert find(cluster, buyer="old@x.org") == [order]
    index(cluster)
    assert stored() == [("old@x.org",)]
    assert buyers(cluster) == [("old@x.org", 1)]

    staff(cluster, 2, "correct_order", order=order, contact={"email": "new@x.org"})
    staff(cluster, 2, "ship_order", order=order, tracking="T1")
    for _ in ("before indexing", "after indexing"):
        assert find(cluster, buyer="old@x.org") == []
        assert find(cluster, buyer="new@x.org") == [order]
        assert find(cluster, text="t1", exact=True) == [order]
        index(cluster)
    assert stored() == [("new@x.org",)]
    assert buyers(cluster) == [("new@x.org", 1)]

    assert staff(cluster, 2, "erase_guest", email="new@x.org") == {"erased": 1}
    assert find(cluster, buyer="new@x.org") == []
    for host in (1, 2):
        replace(cluster, host)
    eventually(lambda: stored() == [(None,)], "the job clears the address")


@pytest.mark.parametrize("engine", ["postgresql"], indirect=True)
def test_buyer_whom_the_old_release_erases_is_not_listed(cluster):
    order = sell(cluster, "gone@x.org")
    sell(cluster, "Kept@x.org")
    sell(cluster, "kept@x.org")
    staff(cluster, 2, "ship_order", order=order)
    assert buyers(cluster) == [("kept@x.org", 2), ("gone@x.org", 1)]

    staff(cluster, 2, "erase_guest", email="gone@x.org")

    assert buyers(cluster) == [("kept@x.org", 2)]
