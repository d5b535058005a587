"""The largest delivery, and the memory of it in a restored or copied shop."""

from pathlib import Path

import pytest

from cartnet.shop.catalogue.deliveries import DELIVERY_ITEMS_MAX
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 1, "it": 1}


def succeed(cluster: ProcessCluster, *arguments: str) -> None:
    run = cluster.tool(*arguments)
    assert run.returncode == 0, run.stdout + run.stderr


@pytest.mark.full
def test_a_delivery_stays_known_after_a_restore_and_a_copy(tmp_path: Path, server):
    ids = [f"{at:040}x" for at in range(DELIVERY_ITEMS_MAX)]
    rows = "".join(f"{each},Cup {each},3.00,12\n" for each in ids)
    (delivery := tmp_path / "in.csv").write_text(f"SKU,Name,Price,Add stock\n{rows}")
    password = tmp_path / "password"
    backup, database = str(tmp_path / "shop.backup"), server.database("delivered")

    def start_and_deliver(cluster: ProcessCluster, times: int) -> None:
        cluster.start_all()
        cluster.wait_until_upgraded()
        if not password.exists():
            password.write_text(cluster.operator_password())
        url = f"--url=http://127.0.0.1:{cluster.console_port}"
        command = "import-catalog", url, f"--password-file={password}", str(delivery)
        if times:
            assert f"--add-again {times}" in cluster.tool(*command).stderr
        succeed(cluster, *command, f"--add-again={times}", "--create-products")
        operator = RetryingClient("operator", cluster.balancers, password.read_text())
        with operator:
            operator.log_in()
            item = operator.call("get_item", {"item": ids[-1], "all": True})
        assert item["stock"] == 12 * (times + 1)

    with temporary_cluster(tmp_path / "first", GROUPS, console=True) as cluster:
        start_and_deliver(cluster, 0)
        succeed(cluster, "backup", backup)
    with temporary_cluster(tmp_path / "restored", GROUPS, console=True) as cluster:
        succeed(cluster, "restore", backup)
        start_and_deliver(cluster, 1)
        cluster.stop()
        succeed(cluster, "check")
        succeed(cluster, "copy", "--to", database)
    with temporary_cluster(
        tmp_path / "copied",
        {"lb": 1},
        console=True,
        extra="[shard:s1]\n",
        engine=database,
    ) as cluster:
        start_and_deliver(cluster, 2)
