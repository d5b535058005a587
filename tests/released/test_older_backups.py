"""The previous release's ``cartnet backup`` works, or its user learns what to do."""

import psycopg

from cartnet import __version__
from cartnet.base import versions
from cartnet.ops.backups.archive import NEWER_SHOP_WARNING
from tests.postgres.shop import BY_HAND
from tests.released import LATEST, source
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    back_up,
    buy,
    replace_host,
    start_host,
    wait_until_started,
)
from tests.system.backups.offsite_shop import folder_settings
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually


def upgrade(cluster):
    """Sell before and after an upgrade, without finishing it."""
    start_host(cluster, 0, source(LATEST))
    wait_until_started(cluster, "host0")
    buy(cluster.balancers[0])
    replace_host(cluster, 0)
    cluster.wait_until_upgraded()
    buy(cluster.balancers[0])


def finish_upgrade(cluster):
    assert "the upgrade is finished" in cluster.admin_command("finish-upgrade")


def verify(cluster, name):
    result = cluster.tool("backup", "--verify", name)
    assert result.returncode == 0, result.stderr
    assert "2 orders" in result.stdout
    return result.stderr


def restore(cluster, name):
    """Replace the database's shop with a backup, and return the command's output."""
    cluster.stop()
    with psycopg.connect(cluster.engine) as connection:
        connection.execute("DROP SCHEMA IF EXISTS lb, s1, s2, it CASCADE")
    restored = cluster.tool("restore", name)
    assert restored.returncode == 0, restored.stderr
    return restored.stdout


def test_older_command_works_until_it_is_shut_out(tmp_path):
    with temporary_cluster(tmp_path / "cluster", ONE_REPLICA_EACH) as cluster:
        upgrade(cluster)
        assert back_up(cluster, "old", source(LATEST)) is None
        assert NEWER_SHOP_WARNING not in verify(cluster, "old")

        finish_upgrade(cluster)

        refusal = back_up(cluster, "refused", source(LATEST))
        assert refusal.rstrip().endswith(f"Use cartnet {__version__}.")
        assert "try again" not in refusal
        assert back_up(cluster, "today") is None


def test_older_backup_of_a_database_restores_with_a_warning(tmp_path, server):
    engine = server.database("older_backup")
    with temporary_cluster(tmp_path / "cluster", {"lb": 1}, engine=engine) as cluster:
        upgrade(cluster)
        assert back_up(cluster, "old", source(LATEST)) is None
        assert NEWER_SHOP_WARNING in verify(cluster, "old")
        assert NEWER_SHOP_WARNING in restore(cluster, "old")
        start_host(cluster, 0)
        assert buy(cluster.balancers[0])["status"] == "placed"


def test_older_upload_of_a_database_warns_too(tmp_path, server):
    bucket, extra = folder_settings(tmp_path)
    engine = server.database("older_upload")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 1}, engine=engine, extra=extra
    ) as cluster:
        upgrade(cluster)
        cluster.stop()
        start_host(cluster, 0, source(LATEST))

        def warns():
            result = cluster.tool("backup", "--verify", bucket)
            return NEWER_SHOP_WARNING in result.stdout + result.stderr

        eventually(warns, "the warning about the older release's upload", pause=1)


def test_database_refuses_the_backups_of_a_shut_out_release(tmp_path, server):
    engine = server.database("refused_backup")
    advice = "the release that the shop runs"
    with temporary_cluster(tmp_path / "cluster", {"lb": 1}, engine=engine) as cluster:
        upgrade(cluster)
        finish_upgrade(cluster)
        assert advice in back_up(cluster, "old", source(LATEST))
        assert back_up(cluster, "new") is None

        restore(cluster, "new")

        assert advice in back_up(cluster, "old", source(LATEST))
        start_host(cluster, 0)
        assert buy(cluster.balancers[0])["status"] == "placed"


def test_database_with_features_of_a_later_release_is_refused(tmp_path, server):
    engine = server.database("later_backup")
    with temporary_cluster(tmp_path / "cluster", {"lb": 1}, engine=engine) as cluster:
        start_host(cluster, 0)
        cluster.wait_until_serving()
        eventually(lambda: back_up(cluster, "before") is None, "a backup")
        cluster.stop()
        with psycopg.connect(engine, options=BY_HAND) as connection:
            update = "UPDATE it.machine SET minimum_version = %s"
            connection.execute(update, [versions.NEWEST + 1])

        assert "the release that the shop runs" in back_up(cluster, "after")
