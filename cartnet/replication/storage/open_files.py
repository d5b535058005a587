"""Detects that an open database's files were deleted, moved or replaced.

SQLite keeps writing to the files that it has open, even if they no longer have a name.
Every such write is lost when the process ends.
"""

from contextlib import suppress
from pathlib import Path

from cartnet.base.environment import Disk


class FileLostError(Exception):
    """A file of an open database is no longer at its path."""


class OpenFiles:
    """Remembers the inodes of an open database and its WAL, to notice a replacement."""

    def __init__(self, database: Path, disk: Disk) -> None:
        self._disk = disk
        paths = (database, database.with_name(f"{database.name}-wal"))
        self._inodes = {path: inode for path in paths if (inode := disk.inode(path))}

    def check(self) -> None:
        """Check that each path still leads to the same file.

        :raises FileLostError: if one does not.
        """
        for path, inode in self._inodes.items():
            with suppress(OSError):  # A failing disk is reported by the next write.
                if (found := self._disk.inode(path)) != inode:
                    fate = "deleted or moved" if found is None else "replaced"
                    raise FileLostError(f"{path} was {fate} while it was in use")
