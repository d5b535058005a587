"""The operations of :class:`~cartnet.base.environment.Disk` that need no SQLite."""

import os
import shutil
from pathlib import Path

from cartnet.replication.storage import join_marker
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.join_marker import MarkerWriteError


class LocalFiles:
    """Inspects files and keeps marker files on the real file system."""

    def free_bytes(self, folder: Path) -> int:
        return shutil.disk_usage(folder).free

    def exists(self, path: Path) -> bool:
        # Unlike Path.exists, this does not raise if access to the folder is denied.
        return os.path.exists(path)

    def remove(self, path: Path) -> None:
        for suffix in ("-wal", "-shm", ""):
            path.with_name(path.name + suffix).unlink(missing_ok=True)

    def replace(self, source: Path, target: Path) -> None:
        # SQLite would apply a WAL of the old database to the new one.
        for suffix in ("-wal", "-shm"):
            target.with_name(target.name + suffix).unlink(missing_ok=True)
        sync_folder(target.parent)
        source.replace(target)
        sync_folder(target.parent)

    def inode(self, path: Path) -> tuple[int, int] | None:
        try:
            status = path.stat()
        except FileNotFoundError, NotADirectoryError:
            return None
        return status.st_dev, status.st_ino

    def list_folder(self, folder: Path) -> list[str]:
        try:
            return sorted(path.name for path in folder.iterdir())
        except FileNotFoundError:
            return []

    def create_marker(self, path: Path) -> None:
        try:
            path.touch(0o600)
            sync_folder(path.parent)
        except OSError as error:
            raise MarkerWriteError(str(error)) from error

    def delete_marker(self, path: Path) -> None:
        try:
            path.unlink(missing_ok=True)
            sync_folder(path.parent)
        except OSError as error:
            raise MarkerWriteError(str(error)) from error

    def write_join_marker(self, path: Path, epoch: int) -> None:
        join_marker.write(path, epoch)

    def read_join_marker(self, path: Path) -> int | None:
        return join_marker.read(path)
