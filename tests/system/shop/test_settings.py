"""Saved settings reach every process, and outlast restarts and a differing file."""

from urllib.request import urlopen

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.line_clients import LineClient
from tests.system.web import api

FILE = "[shop]\nname = File\ncurrency = CHF\n"
WARNING = "[shop] name, currency: ignored"


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    groups, engine = {"lb": 2, "s1": 1, "it": 3}, ""
    if request.param == "postgresql":
        groups = {"lb": 2}
        engine = request.getfixturevalue("server").database(tmp_path.name)
    with temporary_cluster(
        tmp_path / "cluster", groups, engine=engine, console=True, extra=FILE
    ) as cluster:
        cluster.warnings.append(r"warning  .*: ignored, because the saved .*\n")
        yield cluster


def save(cluster, **changes):
    with cluster.operator() as operator:
        version = operator.call("get_settings")["version"]
        return operator.call(
            "change_settings", {"expected_version": version, **changes}
        )


def name_at(balancer):
    with LineClient(balancer) as line:
        return line.call("get_shop")["name"]


def shop_page(cluster):
    with urlopen(
        f"http://127.0.0.1:{cluster.console_port}/", timeout=CONDITION_SECONDS_MAX
    ) as response:
        return response.read().decode()


def test_saved_settings_override_the_file(cluster):
    cluster.start_all()
    cluster.wait_until_upgraded()
    assert 'data-shop="File"' in shop_page(cluster)

    save(cluster, name="<Saved>", currency="KWD")

    attributes = 'data-shop="&lt;Saved&gt;" data-decimals="3" data-currency="KWD"'
    eventually(lambda: attributes in shop_page(cluster), "the page has them")
    eventually(lambda: name_at(cluster.balancers[1]) == "<Saved>", "lb1 has them")
    cluster.stop()
    cluster.start_all()
    cluster.wait_for_output("all", WARNING)
    assert api(cluster, "GET", "/shop")["name"] == "<Saved>"
    cluster.stop()
    assert cluster.out("all").count(WARNING) == 2


def test_command_line_imports_and_exports_in_the_saved_currency(cluster):
    cluster.start_all()
    cluster.wait_until_upgraded()
    save(cluster, currency="KWD")
    eventually(lambda: api(cluster, "GET", "/shop")["currency"] == "KWD", "it is KWD")

    # The first price is also valid in the file's currency, but the second is not.
    for text, price in [("1.25", 1250), ("KWD 0.125", 125)]:
        (cluster.folder / "items.csv").write_text(
            f"id,name,price,stock\nT,Tea,{text},1"
        )
        imported = cluster.tool("import-catalog", "items.csv")
        assert imported.returncode == 0, imported.stderr
        (item,) = api(cluster, "GET", "/inventory")["items"]
        assert item["price"] == price
    assert '"Tea","0.125"' in cluster.tool("export-catalog").stdout


def test_changed_currency_in_an_overridden_file_is_not_called_a_change(cluster):
    cluster.start_all()
    cluster.wait_until_upgraded()
    save(cluster)
    cluster.stop()

    cluster.configure(extra="[shop]\ncurrency = JPY\n")
    cluster.start_all()

    cluster.wait_for_output("all", "[shop] currency: ignored")
    assert save(cluster)["currency"] == "CHF"
    assert "the currency has changed" not in cluster.out("all")
