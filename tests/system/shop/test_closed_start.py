"""Only a new shop whose configuration asks for it starts closed, on both engines."""

import shutil

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse

CLOSED = "[shop]\nstart_closed = yes\n"


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 1, "s1": 1, "it": 1}, ""
    if request.param == "postgresql":
        groups = {"lb": 1}
        engine = request.getfixturevalue("server").database(tmp_path.name)
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        yield cluster


def start(cluster, extra):
    """Start or restart the shop, and return the ids of its items."""
    if cluster.processes:
        cluster.stop()
    cluster.configure(extra=extra)
    cluster.start_all()
    with cluster.operator() as operator:
        return [item["id"] for item in operator.call("list_items")["items"]]


def buy(cluster, name):
    with cluster.operator() as operator:
        operator.call("put_item", {"item": "T", "name": "Tea", "price": 5, "stock": 9})
    with RetryingClient(name, cluster.balancers) as customer:
        customer.sign_up()
        customer.call("add_to_cart", {"item": "T", "quantity": 1})
        return customer.call("checkout")


def assert_closed(cluster, name):
    with pytest.raises(ErrorResponse, match="This shop is closed"):
        buy(cluster, name)


def open_shop(cluster):
    with cluster.operator() as operator:
        change = {"expected_version": 0, "closed": False}
        with pytest.raises(ErrorResponse, match="no payment method"):
            operator.call("change_settings", change)
        operator.call("change_settings", {**change, "payment": "none"})


def test_closed_start_outlasts_the_key(cluster):
    assert start(cluster, CLOSED) == []
    assert_closed(cluster, "ada")

    start(cluster, "")
    assert_closed(cluster, "bob")
    open_shop(cluster)
    assert buy(cluster, "cyd")["total"] == 5


def test_key_leaves_an_existing_shop_open(cluster):
    assert start(cluster, "") == ["A", "B", "C"]
    assert start(cluster, CLOSED) == ["A", "B", "C"]
    assert buy(cluster, "ada")["total"] == 5


@pytest.mark.parametrize("cluster", ["replicas"], indirect=True)
def test_shop_without_its_data_folder_sells_nothing(cluster):
    start(cluster, CLOSED)
    open_shop(cluster)
    assert buy(cluster, "ada")["number"] == 1
    cluster.stop()
    shutil.rmtree(cluster.folder / "db")

    assert start(cluster, CLOSED) == []
    assert_closed(cluster, "bob")
