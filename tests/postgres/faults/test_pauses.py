"""A paused process makes requests late, but does not make them fail (L9)."""

from tests.postgres.processes import process
from tests.system.clusters import temporary_cluster
from tests.system.pauses import TIMING, check_pauses


def test_one_process(tmp_path, engine):
    with process(tmp_path, engine, TIMING) as shop:
        check_pauses(shop, "all", with_web=True)


def test_one_of_three_hosts(tmp_path, engine):
    """All customers buy one item, so the paused host often holds that item's lock."""
    folder = tmp_path / "shop"
    with temporary_cluster(folder, {"lb": 3}, engine=engine, extra=TIMING) as shop:
        for name in shop.addresses:
            shop.start_replica(name)
            shop.wait_for_output(name, "serving after")

        check_pauses(shop, "lb0", with_web=False)
