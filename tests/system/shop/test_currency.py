"""A change of currency rewrites no order."""

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

ENGINES = ["replicas", "postgresql"]


@pytest.fixture(params=ENGINES)
def cluster(request, tmp_path):
    groups, engine = {"lb": 1, "s1": 1, "it": 1}, ""
    if request.param == "postgresql":
        groups = {"lb": 1}
        engine = request.getfixturevalue("server").database(tmp_path.name)
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        cluster.warnings.append(r"warning  the currency has changed.*\n")
        yield cluster


def start(cluster, currency):
    """Start or restart the shop with a currency."""
    if cluster.processes:
        cluster.stop()
    cluster.configure(extra=f"[shop]\ncurrency = {currency}\n")
    cluster.start_all()
    cluster.wait_until_upgraded()


def buy(cluster, name):
    with RetryingClient(name, cluster.balancers) as customer:
        customer.sign_up()
        customer.call("add_to_cart", {"item": "B", "quantity": 1})
        return customer.call("checkout")["id"]


def currency_of(cluster, order):
    with cluster.operator() as operator:
        found = operator.call("get_order", {"order": order})
    return found.get("currency"), found.get("decimals")


def decimals_of_shop(cluster):
    with cluster.operator() as operator:
        return operator.call("get_shop")["decimals"]


def test_orders_keep_their_currency(cluster):
    start(cluster, "CHF")
    order = buy(cluster, "ada")
    assert "warning" not in cluster.out("all")

    start(cluster, "JPY")

    cluster.wait_for_output("all", "that cost CHF 12.50 now costs JPY 1250")
    assert currency_of(cluster, order) == ("CHF", 2)
    assert currency_of(cluster, buy(cluster, "cyd")) == ("JPY", 0)


def test_the_file_cannot_move_the_decimal_point_of_own_prices(cluster):
    cluster.warnings.append(r"warning  .*\[shop\] currency.*\n")
    start(cluster, "CHF")
    with cluster.operator() as operator:
        operator.call("change_item", {"item": "B", "price": 1250})

    start(cluster, "JPY")

    cluster.wait_for_output("all", "CHF 12.50 would become JPY 1250")
    eventually(lambda: decimals_of_shop(cluster) == 2, "the shop keeps its decimals")
    assert currency_of(cluster, buy(cluster, "cyd")) == ("CHF", 2)


def test_orders_get_the_first_currency_that_is_named(cluster):
    cluster.start_all()
    order = buy(cluster, "ada")

    start(cluster, "CHF")

    eventually(lambda: currency_of(cluster, order) == ("CHF", 2), "it is in CHF")
    assert "warning" not in cluster.out("all")


def test_new_shops_get_iso_decimals(cluster):
    start(cluster, "RWF")
    buy(cluster, "ada")

    start(cluster, "RWF")

    assert decimals_of_shop(cluster) == 0
    assert currency_of(cluster, buy(cluster, "bob")) == ("RWF", 0)
    exported = cluster.tool("export-catalog")
    assert '"Item B","250"' in exported.stdout, exported
    assert "warning" not in cluster.out("all")
