"""Creates and syncs folders so that their entries survive a power failure.

Syncing a file does not sync its directory entry.
"""

import os
from pathlib import Path


def make_folder(folder: Path) -> None:
    """Durably create a folder (mode 0700) and any missing parents.

    SQLite syncs the entries in a database's folder, but not that folder's own entry.

    :raises OSError: if a folder cannot be created or synced.
    """
    missing = [each for each in (folder, *folder.parents) if not each.exists()]
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    for created in missing:
        sync_folder(created.parent)


def sync_folder(folder: Path) -> None:
    """Sync a folder, making creations, renames and removals in it durable.

    :raises OSError: if the folder cannot be synced.
    """
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
