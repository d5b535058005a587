"""Creates a backup's file, so that a killed command leaves no credentials behind."""

from __future__ import annotations

import os
from contextlib import ExitStack, contextmanager, suppress
from typing import IO, TYPE_CHECKING

from cartnet.ops.backups.archive import archive_in
from cartnet.ops.errors import ToolError
from cartnet.replication.storage.folders import sync_folder
from cartnet.tools.backup.workspace import workspace

if TYPE_CHECKING:
    import zipfile
    from collections.abc import Iterator
    from pathlib import Path


@contextmanager
def create_archive(path: Path) -> Iterator[zipfile.ZipFile]:
    """Create an archive that appears at ``path`` only once complete and synced.

    :raises ToolError: if ``path`` already exists or cannot be written.
    """
    try:
        if path.exists():
            raise ToolError(
                f"{path} already exists and will not be overwritten: choose "
                "another name for the backup"
            )
        path.with_name(f".{path.name}.part").unlink(missing_ok=True)  # From 0.8.0.
        with _draft(path) as file:
            with archive_in(file) as archive:
                yield archive
            file.flush()
            os.fsync(file.fileno())
        sync_folder(path.parent)
    except OSError as error:
        raise ToolError(f"cannot write {path}: {error.strerror or error}") from None


@contextmanager
def _draft(path: Path) -> Iterator[IO[bytes]]:
    """Yield a file that has no name, or is in a workspace, until the block succeeds."""
    with ExitStack() as stack:
        descriptor = draft = None
        with suppress(AttributeError, OSError):  # macOS and NFS lack O_TMPFILE.
            os.stat("/proc/self/fd")
            descriptor = os.open(path.parent, os.O_TMPFILE | os.O_RDWR, 0o600)
        if descriptor is None:
            draft = stack.enter_context(workspace(".", path.parent)) / path.name
            descriptor = os.open(draft, os.O_CREAT | os.O_RDWR, 0o600)
        yield stack.enter_context(open(descriptor, "w+b"))
        if draft is None:
            # Python follows the symbolic link only if it is also given a descriptor.
            os.link(f"/proc/self/fd/{descriptor}", path, src_dir_fd=descriptor)
        else:
            draft.rename(path)
