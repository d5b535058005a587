"""A drop on real processes, of which the inventory's leader dies around the opening."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse

ITEMS = [f"vase{number}" for number in range(200)]
"""More items than one log entry opens."""


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 1, "s1": 1, "it": 3}, ""
    if request.param == "postgresql":
        groups = {"lb": 1}
        engine = request.getfixturevalue("server").database(tmp_path.name)
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        cluster.start_each()
        cluster.wait_until_upgraded()
        yield cluster


def set_opening(operator, opening, **args):
    fields = {"name": "Vase", "price": 900, "stock": 1}
    items = [{"ids": ITEMS, "available_from": opening, **fields}]
    operator.call("change_items", {"items": items, **args})


def are_all_open(operator):
    items = operator.call("get_items", {"ids": ITEMS})["items"]
    return not any("available_from" in item for item in items)


def check_out(customer):
    """Return the order, or None if it is too early."""
    try:
        return customer.call("checkout")
    except ErrorResponse as error:
        if error.details.get("reason") != "not_yet_available":
            raise
        return None


def test_nothing_sells_early_and_every_item_opens(cluster):
    leader = cluster.wait_for_leader("it") if "it" in cluster.groups else "lb0"
    with (
        cluster.operator() as operator,
        RetryingClient("ada", cluster.balancers) as ada,
        ThreadPoolExecutor() as thread,
    ):
        set_opening(operator, int(time.time()) + 3600, add=ITEMS)
        ada.sign_up()
        ada.call("add_to_cart", {"item": ITEMS[0], "quantity": 1})
        assert check_out(ada) is None
        set_opening(operator, opening := int(time.time()) + 3)
        order = thread.submit(eventually, lambda: check_out(ada), "the order", 0.05)

        eventually(lambda: time.time() >= opening - 0.02, "the opening is near", 0.002)
        cluster.kill(leader)
        cluster.start_replica(leader)

        assert order.result()["placed_at"] >= opening
        eventually(lambda: are_all_open(operator), "all items are open")
        assert operator.item(ITEMS[0])["stock"] == 0


def test_another_process_on_postgresql_opens_the_items(server, tmp_path):
    engine = server.database(tmp_path.name)
    with temporary_cluster(tmp_path / "cluster", {"lb": 2}, engine=engine) as cluster:
        cluster.start_replica("lb0")
        cluster.wait_for_output("lb0", "serving after")
        with cluster.operator() as operator:
            # Only the leader opens items, so this shows that the first process leads.
            set_opening(operator, int(time.time()), add=ITEMS)
            eventually(lambda: are_all_open(operator), "the first process leads")
            cluster.start_replica("lb1")
            cluster.wait_for_output("lb1", "serving after")
            set_opening(operator, int(time.time()) + 3600)

            cluster.kill("lb0")
            set_opening(operator, opening := int(time.time()) + 1)

            eventually(lambda: are_all_open(operator), "all items are open")
            assert time.time() >= opening
