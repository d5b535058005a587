"""The previous release is replaced host by host, while orders are sold and shipped."""

from pathlib import Path

import pytest

from cartnet.base.versions import OLDEST_SERVED
from tests.postgres.server import Server
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    database_minimums,
    replace_host,
    replica_minimums,
)
from tests.released.rollout import SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually


def test_replicas(tmp_path: Path) -> None:
    """A rolling upgrade works with old leaders and then with new ones."""
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=SETTINGS) as cluster:
        rollout = Rollout(cluster)
        assert replica_minimums(cluster) == {OLDEST_SERVED - 1}
        with rollout.selling():
            rollout.wait_for_sales()
            for host in (1, 0, 2):
                replace_host(cluster, host)
                for group in groups:
                    cluster.wait_until_leads(cluster.members(group)[0])
                rollout.wait_for_sales()
                if host != 1:  # Host 0 leads, and only a new leader raises the minimum.
                    eventually(
                        lambda: replica_minimums(cluster) == {OLDEST_SERVED},
                        "the minimum",
                    )
            cluster.wait_until_upgraded()
            rollout.wait_for_sales()

        rollout.verify()
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


@pytest.mark.parametrize("minimum", [OLDEST_SERVED - 1, OLDEST_SERVED])
def test_postgresql(minimum: int, tmp_path: Path, server: Server) -> None:
    """An old and a new process share the database.

    The minimum version is the lower one if the last upgrade was never finished.
    """
    database = f"rolling_{minimum}"
    with temporary_cluster(
        tmp_path / "cluster",
        {"lb": 2},
        engine=server.database(database),
        extra=SETTINGS,
    ) as cluster:
        rollout = Rollout(cluster)
        server.sql(
            f"SET cartnet.format_version = {OLDEST_SERVED};"
            + "".join(
                f"UPDATE {group}.machine SET minimum_version = {minimum};"
                for group in ONE_REPLICA_EACH
            ),
            database,
        )
        with rollout.selling():
            rollout.wait_for_sales()
            assert database_minimums(server, database) == {minimum}
            for host in (0, 1):
                replace_host(cluster, host)
                assert database_minimums(server, database) == {OLDEST_SERVED}
                rollout.wait_for_sales()

        rollout.verify()
        cluster.stop()
