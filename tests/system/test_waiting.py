"""A process says that it waits for the process which runs the inventory."""

from pathlib import Path

from tests.system.clusters import temporary_cluster


def test_missing_second_process(tmp_path: Path) -> None:
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 1}) as cluster:
        cluster.start("first", "--role", "balancer", "--role", "shard")
        line = (
            "waiting for the inventory: no replica can be reached"
            f" (it0 at {cluster.addresses['it0']}: not running)"
        )
        cluster.wait_for_error("first", line)
        assert line in (cluster.folder / "logs" / "cartnet.log").read_text()

        cluster.start("second", "--role", "inventory", "--admin", "none")
        cluster.wait_for_error("first", "no longer waiting for the inventory")
