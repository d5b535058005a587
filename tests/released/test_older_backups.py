"""An earlier release's ``cartnet backup`` works, or its user learns what to do."""

from __future__ import annotations

import sqlite3
from contextlib import closing

import psycopg
import pytest

from cartnet import __version__
from cartnet.base import versions
from cartnet.ops.backups.archive import NEWER_SHOP_WARNING
from tests.postgres.shop import BY_HAND
from tests.released import BEFORE_V10, BEFORE_V11, releases_from, source
from tests.released.rolling_shop import (
    OLD_TOTAL,
    OPERATOR,
    SETTINGS,
    as_operator,
    replace,
    sell,
    start,
)
from tests.system.backups.offsite_shop import folder_settings
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually


def back_up(cluster, name, release=None):
    cluster.environment = {"PYTHONPATH": str(source(release))} if release else {}
    result = cluster.tool("backup", name)
    assert (cluster.folder / name).exists() == (result.returncode == 0)
    return result


def upgrade(cluster, release):
    """Sell before and after an upgrade, without using anything new."""
    start(cluster, 0, is_old=True, release=release)
    cluster.wait_until_serving()
    as_operator(
        cluster,
        change_settings=SETTINGS,
        change_item={"item": "A", "price": 1000},
        create_app_key={"name": "erp", "scope": "read"},
    )
    sell(cluster, OLD_TOTAL)
    replace(cluster, 0)
    cluster.wait_until_upgraded()
    sell(cluster, OLD_TOTAL)


def verify(cluster, name):
    cluster.environment = {}
    result = cluster.tool("backup", "--verify", name)
    assert result.returncode == 0, result.stderr
    assert "2 orders" in result.stdout
    return result.stderr


def check_refusal(cluster, release):
    """The old command shows the reason at once, but retries for a minute."""
    refused = back_up(cluster, "refused", release)
    assert refused.returncode == 1
    assert refused.stderr.rstrip().endswith(f"Use cartnet {__version__}.")
    assert "try again" not in refused.stderr
    assert back_up(cluster, "today").returncode == 0


@pytest.fixture
def replicas(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        yield cluster


def test_older_command_is_refused_if_newer_columns_are_in_use(replicas):
    upgrade(replicas, BEFORE_V10)
    indexed = "SELECT 1 FROM orders WHERE lookup_revision > 0"
    with closing(sqlite3.connect(replicas.folder / "db" / "s1r0.db")) as shard:
        eventually(lambda: shard.execute(indexed).fetchall(), "an indexed order")
    check_refusal(replicas, BEFORE_V10)


def test_older_command_works_until_it_is_shut_out(replicas):
    upgrade(replicas, BEFORE_V11)
    result = back_up(replicas, "old", BEFORE_V11)
    assert result.returncode == 0, result.stderr
    assert NEWER_SHOP_WARNING not in verify(replicas, "old")

    notice = {"expected_version": 1, "sale_notice_days": 2}
    as_operator(replicas, change_settings=notice)
    check_refusal(replicas, BEFORE_V11)


@pytest.mark.parametrize("release", releases_from(BEFORE_V10))
def test_older_backup_of_a_database_restores_with_a_warning(tmp_path, server, release):
    engine = server.database(f"older_backup_{release.replace('.', '_')}")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 1}, engine=engine, extra=OPERATOR
    ) as cluster:
        upgrade(cluster, release)
        assert back_up(cluster, "old", release).returncode == 0
        assert NEWER_SHOP_WARNING in verify(cluster, "old")
        cluster.stop()
        with psycopg.connect(engine) as connection:
            connection.execute("DROP SCHEMA IF EXISTS lb, s1, s2, it CASCADE")
        restored = cluster.tool("restore", "old")
        assert NEWER_SHOP_WARNING in restored.stdout, restored.stderr
        start(cluster, 0)
        cluster.wait_until_serving()
        sell(cluster, OLD_TOTAL)


def test_older_upload_of_a_database_warns_too(tmp_path, server):
    bucket, extra = folder_settings(tmp_path)
    engine = server.database("older_upload")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 1}, engine=engine, extra=extra
    ) as cluster:
        upgrade(cluster, BEFORE_V11)
        cluster.stop()
        start(cluster, 0, is_old=True, release=BEFORE_V11)
        cluster.environment = {}

        def warns():
            result = cluster.tool("backup", "--verify", bucket)
            return NEWER_SHOP_WARNING in result.stdout + result.stderr

        eventually(warns, "the warning about the older release's upload", pause=1)


@pytest.mark.parametrize("release", [BEFORE_V10, BEFORE_V11])
def test_database_refuses_the_backups_of_a_shut_out_release(tmp_path, server, release):
    engine = server.database(f"refused_backup_{release.replace('.', '_')}")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 1}, engine=engine, extra=OPERATOR
    ) as cluster:
        upgrade(cluster, release)
        notice = {"expected_version": 1, "sale_notice_days": 2}
        as_operator(cluster, change_settings=notice)
        assert "needs cartnet 0.10.0" in back_up(cluster, "old", release).stderr
        assert back_up(cluster, "new").returncode == 0

        cluster.stop()
        with psycopg.connect(engine) as connection:
            connection.execute("DROP SCHEMA IF EXISTS lb, s1, s2, it CASCADE")
        assert cluster.tool("restore", "new").returncode == 0
        refused = back_up(cluster, "old", release)
        assert refused.returncode == 1
        assert "needs cartnet 0.10.0" in refused.stderr
        start(cluster, 0)
        cluster.wait_until_serving()
        sell(cluster, OLD_TOTAL)


def test_database_with_features_of_a_later_release_is_refused(tmp_path, server):
    engine = server.database("later_backup")
    with temporary_cluster(tmp_path / "cluster", {"lb": 1}, engine=engine) as cluster:
        start(cluster, 0)
        cluster.wait_until_serving()
        eventually(lambda: back_up(cluster, "before").returncode == 0, "a backup")
        cluster.stop()
        with psycopg.connect(engine, options=BY_HAND) as connection:
            update = "UPDATE it.machine SET minimum_version = %s"
            connection.execute(update, [versions.NEWEST + 1])

        assert "the release that the shop runs" in back_up(cluster, "after").stderr
