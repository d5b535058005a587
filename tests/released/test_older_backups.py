"""An earlier release's ``cartnet backup`` is told which release to use."""

from __future__ import annotations

import psycopg
import pytest

from cartnet import __version__
from cartnet.base import versions
from tests.postgres.shop import BY_HAND
from tests.released import BEFORE_V10, releases_from, source
from tests.released.rolling_shop import (
    OLD_TOTAL,
    OPERATOR,
    open_old_shop,
    replace,
    sell,
    start,
)
from tests.system.clusters import temporary_cluster


def back_up(cluster, name, release=None):
    cluster.environment = {"PYTHONPATH": str(source(release))} if release else {}
    result = cluster.tool("backup", name)
    assert (cluster.folder / name).exists() == (result.returncode == 0)
    return result


@pytest.mark.parametrize("release", releases_from(BEFORE_V10))
def test_older_command_works_until_the_format_changes(tmp_path, release):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        open_old_shop(cluster, release)
        replace(cluster, 0)
        replace(cluster, 1)
        cluster.stop("host2")  # Every leader is now new, but the format is not.
        assert back_up(cluster, "during", release).returncode == 0
        start(cluster, 2)
        cluster.wait_until_serving()
        cluster.wait_until_upgraded()
        sell(cluster, OLD_TOTAL)

        refused = back_up(cluster, "after", release)

        assert refused.returncode == 1
        advice = f"Make the backup with cartnet {__version__}."
        assert advice in refused.stderr.splitlines()[-1]
        assert "try again" not in refused.stderr
        assert back_up(cluster, "after").returncode == 0
        assert cluster.tool("backup", "--verify", "during").returncode == 0


def test_database_with_features_of_a_later_release_is_refused(tmp_path, server):
    engine = server.database("later_backup")
    with temporary_cluster(tmp_path / "cluster", {"lb": 1}, engine=engine) as cluster:
        start(cluster, 0)
        cluster.wait_until_serving()
        cluster.stop()
        assert back_up(cluster, "before").returncode == 0
        with psycopg.connect(engine, options=BY_HAND) as connection:
            update = "UPDATE it.machine SET minimum_version = %s"
            connection.execute(update, [versions.NEWEST + 1])

        assert "the release that the shop runs" in back_up(cluster, "after").stderr
