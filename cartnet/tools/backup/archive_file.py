"""Creates a backup's file, so that a killed command leaves no credentials behind.

On macOS, NFS and FAT, SIGKILL does leave the unfinished file in a hidden folder, which
the next backup in the same place deletes.
"""

import os
import shutil
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from cartnet.base.disk_room import DiskRoom
from cartnet.ops.backups.archive import archive_in
from cartnet.ops.backups.guarded_file import GuardedFile
from cartnet.ops.errors import ToolError
from cartnet.replication.storage.folders import sync_folder
from cartnet.tools.backup.workspace import workspace


@contextmanager
def create_archive(
    path: Path, room: DiskRoom | None = None
) -> Iterator[zipfile.ZipFile]:
    """Create an archive that appears at ``path`` only once complete and synced.

    :param room: the space that it may take, if not all that is free.
    :raises ToolError: if ``path`` already exists or cannot be written.
    """
    room = room or DiskRoom("the backup", None, path.parent)
    try:
        if path.exists():
            raise ToolError(
                f"{path} already exists and will not be overwritten: choose "
                "another name for the backup"
            )
        path.with_name(f".{path.name}.part").unlink(missing_ok=True)  # From 0.8.0.
        with _unnamed_draft(path) as file:
            with archive_in(GuardedFile(file, room)) as archive:
                yield archive
            room.check()
        sync_folder(path.parent)
    except OSError as error:
        raise ToolError(f"cannot write {path}: {error.strerror or error}") from None


@contextmanager
def _unnamed_draft(path: Path) -> Iterator[IO[bytes]]:
    """Yield a file that has no name until the block succeeds, if possible."""
    descriptor = None
    with suppress(AttributeError, OSError):  # macOS and NFS lack O_TMPFILE.
        descriptor = os.open(path.parent, os.O_TMPFILE | os.O_RDWR, 0o600)
    if descriptor is None:
        with _hidden_draft(path) as draft:
            yield draft
        return
    with open(descriptor, "w+b") as file:
        yield file
        _sync(file)
        try:
            # Python follows the symbolic link only if it is also given a descriptor.
            os.link(f"/proc/self/fd/{descriptor}", path, src_dir_fd=descriptor)
        except FileExistsError:
            raise
        except OSError:  # There is no /proc, or links are not allowed.
            file.seek(0)
            with _hidden_draft(path) as draft:
                shutil.copyfileobj(file, draft)


@contextmanager
def _hidden_draft(path: Path) -> Iterator[IO[bytes]]:
    """Yield a file that stays in a workspace until the block succeeds."""
    with workspace(".", path.parent) as folder:
        draft = folder / path.name
        with open(os.open(draft, os.O_CREAT | os.O_RDWR, 0o600), "w+b") as file:
            yield file
            _sync(file)
        draft.rename(path)  # Some file servers cannot rename an open file.


def _sync(file: IO[bytes]) -> None:
    file.flush()
    os.fsync(file.fileno())
