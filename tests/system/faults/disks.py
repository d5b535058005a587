"""Finds a replica's files, and mounts a private disk."""

import contextlib
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.system.clusters import ProcessCluster


def mount_namespace_command() -> Sequence[str] | None:
    """Return a command prefix for a private mount namespace, or None if not allowed."""
    for unshare in (["unshare", "-m"], ["unshare", "-Urm"]):
        mount = [*unshare, "mount", "-t", "tmpfs", "none", os.curdir]
        with contextlib.suppress(FileNotFoundError):
            if subprocess.run(mount, capture_output=True, check=False).returncode == 0:
                return unshare
    return None


def files(cluster: ProcessCluster, name: str) -> list[Path]:
    """Return a replica's database file and its SQLite side files."""
    db = cluster.folder / "db"
    found = (db / f"{name}.db{suffix}" for suffix in ("", "-wal", "-shm"))
    return [path for path in found if path.exists()]
