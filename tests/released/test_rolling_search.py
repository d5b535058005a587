"""Search keeps answering while an older release's index gains new columns."""

from __future__ import annotations

import sqlite3
from contextlib import closing

import pytest

from cartnet import __version__
from tests.released import BEFORE_V10, BEFORE_V12, BEFORE_V13
from tests.released.rolling_shop import (
    OPERATOR,
    PASSWORD,
    open_old_shop,
    replace,
    start,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request, tmp_path):
    engine, groups = "", {"lb": 3, "s1": 3, "it": 3}
    if request.param == "postgresql":
        server = request.getfixturevalue("server")
        engine, groups = server.database(request.node.originalname), {"lb": 3}
    with temporary_cluster(tmp_path / "cluster", groups, engine=engine) as cluster:
        cluster.configure(extra=OPERATOR)
        yield cluster


def change(cluster, host, **args):
    with RetryingClient("operator", [cluster.balancers[host]], PASSWORD) as operator:
        operator.log_in()
        operator.call("change_item", args)


def find(cluster, host, **args):
    with closing(LineClient(cluster.balancers[host])) as line:
        return "".join(each["id"] for each in line.call("find_items", args)["items"])


def expect(cluster, host, ids, **args):
    eventually(lambda: find(cluster, host, **args) == ids, f"{args} finds {ids}")


def new_output(cluster, host):
    return cluster.out(f"host{host}").partition(f"cartnet {__version__},")[2]


def upgrade(cluster, host):
    replace(cluster, host)
    eventually(lambda: "serving after" in new_output(cluster, host), "the host serves")


def test_the_index_is_upgraded_in_place(cluster):
    open_old_shop(cluster, BEFORE_V10)
    change(cluster, 2, item="B", compare_at_price=300, category="Garden")
    expect(cluster, 2, "B", category="Garden")

    for host, item in enumerate("AC"):
        upgrade(cluster, host)
        assert find(cluster, host, sort="featured") == "ABC"
        with closing(LineClient(cluster.balancers[host])) as line:
            assert line.call("list_categories", {"pictures": True})["categories"]
        # On PostgreSQL, this search makes 0.8.0 write the item to the shared index.
        change(cluster, 2, item=item, compare_at_price=5_000, brand=f"Make{item}")
        expect(cluster, 2, item, text=f"Make{item}")
    upgrade(cluster, 2)

    expect(cluster, 0, "ABC", reduced=True)
    cluster.wait_until_upgraded()
    change(cluster, 0, item="C", position=1)
    expect(cluster, 1, "CAB", sort="featured")
    assert "rebuilding the search index" not in cluster.logs()


def test_filters_find_the_items_that_an_older_release_indexed(cluster):
    open_old_shop(cluster, BEFORE_V12)
    change(cluster, 2, item="A", options={"Size": "M"}, brand="Make")
    expect(cluster, 2, "A", text="Make")

    upgrade(cluster, 0)
    assert find(cluster, 0, with_options=True) == "ABC"
    expect(cluster, 0, "A", options=["Size:M"])
    change(cluster, 2, item="B", options={"Size": "M"}, brand="Make")
    expect(cluster, 2, "AB", text="Make")

    expect(cluster, 0, "AB", options=["Size:M"])
    assert "rebuilding the search index" not in cluster.logs()


def test_chosen_filters_are_listed_beside_a_release_without_aliases(cluster):
    open_old_shop(cluster, BEFORE_V13)
    change(cluster, 2, item="A", options={"Size": "M"})

    for host in range(2):
        upgrade(cluster, host)
        args = {"options": ["Size:M"], "with_options": True, "option_names": ["Size"]}
        expect(cluster, host, "A", **args)
        with closing(LineClient(cluster.balancers[host])) as line:
            for _ in range(6):  # Any replica may answer.
                found = line.call("find_items", args)["option_values"]
                assert found == [{"name": "Size", "values": ["M"]}]
    assert "rebuilding the search index" not in cluster.logs()


@pytest.mark.parametrize("cluster", ["replicas"], indirect=True)
def test_the_sample_shop_is_set_up_beside_the_old_release(cluster):
    for host in range(3):
        start(cluster, host, is_old=True, release=BEFORE_V10)
    cluster.wait_until_serving()
    cluster.environment = {}
    listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
    cluster.start("web", "--role=console", f"--console={listen}", "--admin=none")
    cluster.wait_for_output("web", "serving after")

    url = f"http://127.0.0.1:{cluster.console_port}"
    result = cluster.tool("sample", "--shop", "--url", url)

    assert (result.returncode, result.stderr) == (0, "")
    with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
        operator.log_in()
        settings = operator.call("get_settings")
        assert (settings["version"], settings["name"]) == (1, "Alder & Clay")
        assert settings["logo"]
        assert "menu" not in settings


@pytest.mark.parametrize("cluster", ["replicas"], indirect=True)
def test_a_host_that_rolls_back_rebuilds_its_index(cluster):
    open_old_shop(cluster, BEFORE_V10)
    upgrade(cluster, 0)
    with closing(sqlite3.connect(cluster.folder / "db/it0.search.db")) as index:
        query = "SELECT 1 FROM sqlite_master WHERE name = 'search_reduced'"
        eventually(lambda: index.execute(query).fetchall(), "the index is upgraded")
    cluster.stop("host0")
    for path in (cluster.folder / "db").glob("*.db*"):
        if path.name.partition(".db")[0] in ("lb0", "s1r0", "it0"):
            path.unlink()
    assert (cluster.folder / "db/it0.search.db").exists()
    start(cluster, 0, is_old=True, release=BEFORE_V10)
    cluster.wait_until_serving()

    change(cluster, 0, item="B", brand="Make")

    expect(cluster, 0, "B", text="Make")
    log = cluster.folder / "logs/it0.log"
    eventually(
        lambda: "index is ready" in log.read_text().partition("has 15 columns")[2],
        "it has noticed the new columns, and rebuilt the index",
    )
