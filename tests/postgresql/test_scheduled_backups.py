"""Backups of a shop in PostgreSQL."""

from __future__ import annotations

from pathlib import Path

from tests.system.clusters import running
from tests.system.monitoring import metrics
from tests.system.waiting import eventually


def test_backup_is_reported_and_verifies(tmp_path: Path, engine: str) -> None:
    extra = "[backup]\nfolder = daily\n"
    with running(
        tmp_path / "shop", {"lb": 1}, console=True, engine=engine, extra=extra
    ) as cluster:
        cluster.start_all()
        eventually(
            lambda: metrics(cluster).get(("cartnet_backup_overdue",)) == 0, "a backup"
        )
        cluster.stop()
        [file] = (cluster.folder / "daily").iterdir()

        verified = cluster.tool("backup", "--verify", str(file))

        assert (verified.returncode, verified.stderr) == (0, "")
