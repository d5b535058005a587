"""Makes a service's user the owner of the files that root creates in its folders."""

import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


@contextmanager
def keeping_owners(*folders: Path) -> Iterator[None]:
    """On exit, chown the root-owned files in each folder to that folder's owner.

    Otherwise the service could not open what root has restored. systemd does not help:
    it corrects the owners of the files only if the folder itself has the wrong owner.
    """
    try:
        yield
    finally:
        if os.geteuid() == 0:
            for folder in folders:
                with suppress(FileNotFoundError):
                    _give_to_owner(folder.resolve())


def _give_to_owner(folder: Path) -> None:
    owner = folder.stat()
    if owner.st_uid == 0:
        return
    # The folder's owner could plant a link to a file elsewhere, to make root hand that
    # file over. So follow no symbolic link, and skip files with several hard links.
    for _, folders, files, parent in os.fwalk(folder):
        for name in (*folders, *files):
            with suppress(FileNotFoundError):
                found = os.stat(name, dir_fd=parent, follow_symlinks=False)
                is_linked = found.st_nlink > 1 and not stat.S_ISDIR(found.st_mode)
                if found.st_uid == 0 and not is_linked:
                    ids = owner.st_uid, owner.st_gid
                    os.chown(name, *ids, dir_fd=parent, follow_symlinks=False)
