"""A release is replaced host by host, while orders are placed, paid and shipped."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.postgres.server import Server
from tests.released import RELEASES
from tests.released.rollout import SETTINGS, Rollout
from tests.system.clusters import temporary_cluster


@pytest.mark.parametrize("release", RELEASES[1:])
def test_replicas(release: str, tmp_path: Path) -> None:
    """A rolling upgrade works with old leaders and then with new ones."""
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=SETTINGS) as cluster:
        rollout = Rollout(cluster, release)
        rollout.sell()
        for host in (1, 0, 2):
            rollout.replace(host)
            for group in groups:
                cluster.wait_until_leads(cluster.members(group)[0])
            rollout.sell()
            for group in groups:
                cluster.wait_until_caught_up(group)
        cluster.wait_until_upgraded()
        rollout.sell()

        rollout.verify()
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


@pytest.mark.parametrize("release", RELEASES[1:])
def test_postgresql(release: str, tmp_path: Path, server: Server) -> None:
    """An old and a new process share the database."""
    engine = server.database(f"rolling_{release.replace('.', '_')}")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=SETTINGS
    ) as cluster:
        rollout = Rollout(cluster, release)
        rollout.sell()
        for host in (0, 1):
            rollout.replace(host)
            rollout.sell()

        rollout.verify()
        cluster.stop()
