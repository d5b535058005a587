"""A sale reaches the watchers, carts and cached pages of real processes."""

import time
from urllib.request import urlopen

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient
from tests.system.shop.large_catalogue import import_items, read_until, shows


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 2, "s1": 1, "it": 1}, ""
    if request.param == "postgresql":
        groups = {"lb": 2}
        engine = request.getfixturevalue("server").database(tmp_path.name)
    folder = tmp_path / "cluster"
    with temporary_cluster(folder, groups, engine=engine, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        yield cluster


def test_sale_on_a_large_catalogue(cluster):
    def page_is_reduced():
        url = f"http://127.0.0.1:{cluster.console_port}/items/I9000"
        with urlopen(url, timeout=CONDITION_SECONDS_MAX) as response:
            return b"43.20" in response.read()

    with (
        cluster.operator() as operator,
        RetryingClient("ada", cluster.balancers) as ada,
        LineClient(cluster.balancers[1]) as watcher,
    ):
        ada.sign_up()
        watcher.call("watch_items", {"ids": ["I9000"]})
        import_items(operator, "first", 5400)
        read_until(watcher, shows(price=5400))
        ada.call("add_to_cart", {"item": "I9000", "quantity": 1})
        assert not page_is_reduced()

        sale = {"sale": "s", "percent": "20"}
        operator.call("put_sale", sale | {"starts_at": int(time.time()) + 2})
        read_until(watcher, shows(price=4320))
        eventually(page_is_reduced, "the page shows the sale")
        eventually(lambda: ada.call("get_cart", {})["total"] == 4320, "the cart has it")
        ada.call("checkout", {"expected_total": 4320})

        operator.call("put_sale", sale | {"ends_at": int(time.time()) + 2})
        read_until(watcher, shows(price=5400))
        eventually(lambda: not page_is_reduced(), "the page shows the regular price")
