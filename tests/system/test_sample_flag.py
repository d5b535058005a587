"""``twistd -n cartnet --role all --sample`` fills a new shop, and no other."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.system import failpoint
from tests.system.clusters import ProcessCluster
from tests.system.customers import RetryingClient
from tests.system.sample_shop import (
    LOADED,
    assert_is_sample_shop,
    contents,
    small_cluster,
    start_with_sample,
)


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    with small_cluster(tmp_path / "shop") as cluster:
        yield cluster


def assert_restart_changes_nothing(cluster: ProcessCluster, reason: str) -> None:
    before = contents(cluster)
    cluster.stop()
    printed = start_with_sample(cluster)
    assert f"nothing was added, because this shop has {reason}" in printed
    assert contents(cluster) == before


@pytest.mark.standard
def test_a_new_shop_is_filled_once(cluster: ProcessCluster) -> None:
    assert LOADED in start_with_sample(cluster)
    assert_is_sample_shop(cluster)
    assert_restart_changes_nothing(cluster, "saved settings")


def test_replicas_in_their_own_processes(cluster: ProcessCluster) -> None:
    assert LOADED in start_with_sample(cluster, "--processes")
    assert_is_sample_shop(cluster)


def test_removed_samples_stay_removed(cluster: ProcessCluster) -> None:
    start_with_sample(cluster)
    assert cluster.tool("sample", "--remove").returncode == 0
    assert_restart_changes_nothing(cluster, "saved settings")


@pytest.mark.parametrize(
    "change", [{"name": "Honey"}, {"hidden": True}], ids=["renamed", "hidden"]
)
def test_changed_products_stay(cluster: ProcessCluster, change: dict[str, Any]) -> None:
    cluster.start_all()
    with cluster.operator() as operator:
        operator.call("change_item", {"item": "A", **change})
    assert_restart_changes_nothing(cluster, "a changed catalogue")


def test_edited_samples_stay(cluster: ProcessCluster) -> None:
    """A sample that the owner has made her own is not put into the sample sale."""
    cluster.start_all()
    assert cluster.tool("sample").returncode == 0
    with cluster.operator() as operator:
        operator.call("change_item", {"item": "sample-teapot", "price": 9900})
    assert_restart_changes_nothing(cluster, "a changed catalogue")


def test_a_shop_with_an_order_stays(cluster: ProcessCluster) -> None:
    cluster.start_all()
    with RetryingClient("ann", cluster.balancers) as ann:
        ann.sign_up()
        ann.call("add_to_cart", {"item": "A", "quantity": 1})
        ann.call("checkout", {"expected_total": 100}, key="first")
    assert_restart_changes_nothing(cluster, "orders")


def test_a_shop_that_expects_data_stays(cluster: ProcessCluster) -> None:
    cluster.start_all()
    cluster.expect_data()
    assert_restart_changes_nothing(cluster, "[cluster] expect_data")


@pytest.mark.parametrize(
    "step",
    [
        "cartnet.web.files.catalogue:CatalogueFileHandlers.import_own_file",
        "cartnet.web.files.sample.handlers:CHANGE_ITEM",
        "cartnet.web.files.sample.trial_shop:save_settings",
    ],
    ids=["before the import", "after the import", "before the settings"],
)
def test_the_next_start_finishes_the_filling(
    cluster: ProcessCluster, step: str
) -> None:
    cluster.start("all", "--role", "all", "--sample", wrapper=failpoint.wrapper(step))
    failpoint.arm(cluster, "all", after_calls=0)
    cluster.wait_until_killed("all")
    assert LOADED in start_with_sample(cluster)
    assert_is_sample_shop(cluster)


def test_stopping_during_the_filling(cluster: ProcessCluster) -> None:
    cluster.start("all", "--role", "all", "--sample")
    cluster.wait_for_output("all", "loading the sample shop")
    cluster.stop()
    start_with_sample(cluster)
    assert_is_sample_shop(cluster)
