"""Before the reactor runs: may this process start this replica on this file?"""

from __future__ import annotations

import errno
import importlib
import os
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Final

from cartnet.replication.storage import join_marker, owner
from cartnet.replication.storage.database import library
from cartnet.replication.storage.digest import is_corruption
from cartnet.replication.storage.folders import make_folder
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.lock import FileLock, Held
from cartnet.replication.storage.owner import Owner, StartError

_PASSING: Final = (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR)
"""What a disk refuses at one time it may do at another."""


def claim(path: Path, claimant: Owner) -> FileLock:
    """Make the folder, take the lock, and look whose file it is.

    The database is looked at only under the lock and only through SQLite, and is
    closed again before this returns: no other connection of this process can lose its
    locks by it. A damaged one may be had, and one that is locked or has no room:
    opening it finds that out.

    :raises StartError: with one line that says what is wrong and what to do.
    """
    lock = FileLock(path.with_name(f"{path.name}.lock"))
    try:
        make_folder(path.parent)
        lock.acquire(
            f"pid {os.getpid()} cluster {claimant.cluster} replica {claimant.replica}"
        )
    except Held as held:
        raise StartError(
            f"{path} is in use ({held}): stop that one first, or change `data` in the"
            " configuration"
        ) from None
    except OSError as error:
        if error.errno in (errno.ENOSPC, errno.EDQUOT):
            raise StartError(
                f"{path} cannot be made or written ({error.strerror}): free some space,"
                " or change `data` in the configuration"
            ) from None
        raise StartError(
            f"{path} cannot be made or written ({error.strerror}: {error.filename}):"
            " give this user the right to write there, or change `data` in the"
            " configuration"
        ) from None
    try:
        if path.exists():
            _inspect(path, claimant)
        elif path.stem == claimant.replica:
            join_marker.inherit(path)
    except join_marker.NotMarked as error:
        lock.release()
        raise StartError(f"{path} cannot be made ({error}): see to its disk") from None
    except BaseException:
        lock.release()
        raise
    return lock


def _inspect(path: Path, claimant: Owner) -> None:
    dbapi = importlib.import_module(library()[0])
    try:
        with closing(
            dbapi.connect(
                f"{path.absolute().as_uri()}?mode=rw",
                uri=True,
                timeout=0,
                isolation_level=None,
            )
        ) as connection:
            cursor = connection.cursor()
            # Immediate: a file that cannot be written is found out now.
            cursor.execute("BEGIN IMMEDIATE")
            owner.check(cursor, claimant, str(path))
            if join_marker.read(path) is None:
                owner.check_founders(cursor, claimant, str(path))
            cursor.execute("ROLLBACK")
    except (Damaged, UnicodeDecodeError):
        return
    except dbapi.Error as error:
        if is_corruption(error) and "not a database" not in str(error):
            return
        if error.sqlite_errorcode & 0xFF in _PASSING:
            return
        raise StartError(
            f"{path} cannot be used ({error}): move it away, restore it from a backup,"
            " or change `data` in the configuration"
        ) from None
