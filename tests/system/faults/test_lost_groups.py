"""A shop with one replica per group, whose files are lost, damaged or altered."""

import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import request


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    """A running shop that has 42 units of item A."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        eventually(lambda: cluster.admin_command("stock A 42") == "A  42\n", "42")
        yield cluster


def wait_until_stopped(cluster: ProcessCluster, name: str, reason: str) -> None:
    eventually(lambda: reason in cluster.admin_command(f"status {name}"), reason)
    eventually(lambda: "have stopped" in request(cluster, "/readyz")[1], "not ready")
    assert request(cluster, "/readyz")[0] == 503


def wait_for_stock(cluster: ProcessCluster) -> int:
    cluster.wait_until_serving()
    eventually(lambda: cluster.admin_command("stock A").startswith("A "), "stock")
    return int(cluster.admin_command("stock A").split()[1])


def edit(cluster: ProcessCluster, statements: str) -> None:
    with closing(sqlite3.connect(cluster.folder / "db" / "it0.db")) as database:
        database.executescript(statements)


def test_deleted_file(cluster: ProcessCluster) -> None:
    """The group stays down until the operator lets it start empty."""
    cluster.stop()
    for path in cluster.folder.glob("db/it0.db*"):
        path.unlink()
    cluster.start("all", "--role", "all")

    cluster.wait_for_error("all", "create the file db/it.start-empty")
    wait_until_stopped(cluster, "it0", "db/it0.has-data shows")
    (cluster.folder / "db" / "it.start-empty").touch()
    assert wait_for_stock(cluster) != 42
    eventually(lambda: not [*cluster.folder.glob("db/*.start-empty")], "it is deleted")


def test_empty_folder_where_data_is_expected(cluster: ProcessCluster) -> None:
    wait_for_stock(cluster)
    assert "Set [cluster] expect_data = yes" in cluster.tool("doctor").stdout
    cluster.stop()
    cluster.expect_data()
    shutil.rmtree(cluster.folder / "db")
    cluster.start("all", "--role", "all")

    cluster.wait_for_error("all", "create the file db/it.start-empty")
    for name in ("it0", "lb0"):
        wait_until_stopped(cluster, name, "[cluster] expect_data says")
    found = " ".join(cluster.tool("doctor").stdout.split())
    assert "have stopped and need repair" in found
    assert "The inventory has stopped: no replica has the group's data, but" in found
    assert "operator's page says" not in found
    for group in ("it", "lb"):
        (cluster.folder / "db" / f"{group}.start-empty").touch()
    assert wait_for_stock(cluster) != 42


def test_empty_replicas_join_where_data_is_expected(tmp_path: Path) -> None:
    with temporary_cluster(tmp_path / "shop", {"lb": 3, "s1": 1, "it": 3}) as cluster:
        cluster.start_all()
        eventually(lambda: cluster.admin_command("stock A 42") == "A  42\n", "42")
        for group in ("it", "lb"):
            cluster.wait_until_caught_up(group)
        cluster.stop()
        cluster.expect_data()
        for path in cluster.folder.glob("db/??2.*"):
            path.rename(tmp_path / path.name)
        cluster.start_all()

        for group in ("it", "lb"):
            cluster.wait_until_caught_up(group)
        assert wait_for_stock(cluster) == 42
        added = cluster.admin_command(f"add-shard s2 127.0.0.1:{free_ports(1)[0]}")
        assert "error" not in added
        eventually(lambda: cluster.admin_command("shards").count("open") == 2, added)


def test_damaged_file_without_a_marker(cluster: ProcessCluster) -> None:
    """The group stays down until a backup is restored."""
    assert cluster.tool("backup", "shop.backup").returncode == 0
    cluster.stop()
    edit(cluster, "UPDATE items SET stock = 7")
    (cluster.folder / "db" / "it0.has-data").unlink()
    cluster.start("all", "--role", "all")

    cluster.wait_for_error("all", "waiting for the inventory: the group has stopped")
    wait_until_stopped(cluster, "it0", "db/it0.db.set-aside-1 shows")
    cluster.stop()
    (cluster.folder / "db").rename(cluster.folder / "db.lost")
    assert cluster.tool("restore", "shop.backup").returncode == 0
    cluster.start_all()
    assert wait_for_stock(cluster) == 42


def test_added_table(cluster: ProcessCluster) -> None:
    cluster.stop()
    edit(cluster, "CREATE TABLE _litestream_seq (id INTEGER PRIMARY KEY, seq INTEGER)")

    assert "the table _litestream_seq" in cluster.failed_start("--role", "all")
    edit(cluster, "DROP TABLE _litestream_seq")
    cluster.start_all()
    assert wait_for_stock(cluster) == 42


def test_folder_deleted_while_running(cluster: ProcessCluster) -> None:
    """The shop stops and says why. Only a new process starts a new shop."""
    (cluster.folder / "db").rename(cluster.folder / "deleted")
    shutil.rmtree(cluster.folder / "deleted")

    for name in cluster.addresses:
        wait_until_stopped(cluster, name, "its files were deleted while it ran")
    backup = cluster.tool("backup", "shop.backup")
    assert backup.returncode == 1
    assert "its files were deleted while it ran" in backup.stderr
    cluster.stop()
    cluster.start_all()
    assert wait_for_stock(cluster) != 42


def test_file_replaced_while_running(cluster: ProcessCluster) -> None:
    """The copy is not served, but the operator can recover the group from it."""
    db = cluster.folder / "db"
    cluster.stop()
    shutil.copy(db / "it0.db", db / "copy")
    cluster.start_all()
    (db / "copy").replace(db / "it0.db")

    wait_until_stopped(cluster, "it0", "db/it0.db.set-aside-1 shows")
    assert "db/it0.db was replaced while it was in use" in cluster.logs()
    cluster.stop()
    recovered = cluster.tool("recover", "it", "--yes")
    assert recovered.returncode == 0, recovered
    cluster.start_all()
    assert wait_for_stock(cluster) == 42


def test_one_of_three_rebuilds_while_running(tmp_path: Path) -> None:
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 3}) as cluster:
        cluster.start_all()
        cluster.wait_until_caught_up("it")
        (cluster.folder / "db" / "it2.db").unlink()

        eventually(lambda: "the new file of it2" in cluster.logs(), "it2 is rebuilt")
        cluster.wait_until_caught_up("it")


def test_added_shard_starts_empty_on_purpose(cluster: ProcessCluster) -> None:
    cluster.warnings.append(r"warning  shard s2 has no files .*\n")
    cluster.wait_until_upgraded()
    cluster.admin_command(f"add-shard s2 127.0.0.1:{free_ports(1)[0]}")
    marker = cluster.folder / "db" / "s2r0.has-data"
    eventually(lambda: "s2 has joined" in cluster.logs(), "s2 is open")
    cluster.stop()
    for path in cluster.folder.glob("db/s2r0.*"):
        path.unlink()
    cluster.start_all()
    cluster.wait_for_output("all", "A group without data")

    (cluster.folder / "db" / "s2.start-empty").touch()

    eventually(marker.exists, "s2 has formed again")


def test_wal_deleted_while_running(cluster: ProcessCluster) -> None:
    """The process still has the WAL open, and saves its writes before it lets go."""
    (cluster.folder / "db" / "it0.db-wal").unlink()

    wait_until_stopped(cluster, "it0", "then run `cartnet recover it`")
    cluster.stop()
    recovered = cluster.tool("recover", "it", "--yes")
    assert recovered.returncode == 0, recovered
    cluster.start_all()
    assert wait_for_stock(cluster) == 42


def test_shop_serves_without_a_shard_that_was_given_up(tmp_path: Path) -> None:
    """The shard's replica still starts, but its group never has a leader again."""
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        cluster.admin_command("kill s2r0")
        assert cluster.admin_command("lose-shard s2") == "s2 is lost\n"
        cluster.stop()
        for path in cluster.folder.glob("db/s2r0.db*"):
            path.unlink()

        cluster.start("all", "--role", "all")

        cluster.wait_for_output("all", " s: lb0 s1r0 it0 lead\n")
