"""Backups of a shop in PostgreSQL."""

from math import inf
from pathlib import Path

from cartnet.shop.pictures.names import stem_of
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import metrics

EXTRA = "[shard:s1]\n[shard:s2]\n[backup]\nfolder = daily\n"


def test_scheduled_backup_is_complete(tmp_path: Path, engine: str) -> None:
    """A scheduled backup verifies, and includes the pictures under ``--data``.

    No backup is made if the configuration omits a shard.
    """
    with temporary_cluster(
        tmp_path / "shop", {"lb": 1}, console=True, engine=engine, extra=EXTRA
    ) as cluster:
        path = cluster.folder / "cartnet.ini"
        path.write_text(path.read_text().replace("engine =", "data = unused\nengine ="))
        pictures = cluster.folder / "db" / "pictures"
        pictures.mkdir(parents=True)
        (pictures / f"{stem_of(b'picture')}.png").write_bytes(b"picture")
        cluster.start_all("--data", "db")
        eventually(
            lambda: metrics(cluster).get(("cartnet_backup_age_seconds",), inf) < inf,
            "a backup",
        )
        cluster.stop()
        [file] = (cluster.folder / "daily").glob("*.backup")

        verified = cluster.tool("backup", "--verify", str(file))
        path.write_text(path.read_text().replace("[shard:s2]\n", ""))
        incomplete = cluster.tool("backup", "shop.backup")

        assert (verified.returncode, verified.stderr) == (0, "")
        assert "1 uploaded picture\n" in verified.stdout
        assert incomplete.returncode == 1
        assert "lacks [shard:s2]" in incomplete.stderr
