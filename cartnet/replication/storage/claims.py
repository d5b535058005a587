"""Locks a replica's database and checks its owner, before the reactor starts."""

import errno
import importlib
import os
import sqlite3
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

from cartnet.replication.storage import join_marker, owner, schema
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.digest import is_corruption
from cartnet.replication.storage.folders import make_folder
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.lock import FileLock, LockHeldError
from cartnet.replication.storage.owner import Owner, StartError, UnformedError

_TRANSIENT_ERRORS: Final = (
    sqlite3.SQLITE_BUSY,
    sqlite3.SQLITE_FULL,
    sqlite3.SQLITE_IOERR,
)
"""SQLite errors that may be temporary, and so do not make :func:`claim` fail."""


def claim(path: Path, claimant: Owner) -> FileLock:
    """Create the folder, take the lock, and check that the database is ours.

    The database is inspected only under the lock and through SQLite, and is closed
    again before this returns. Other connections of this process therefore keep their
    POSIX locks. A database that is damaged, busy or on a full disk can be claimed, and
    the problem surfaces when it is opened.

    :raises StartError: with one line that says what is wrong and what to do.
    """
    lock = FileLock(path.with_name(f"{path.name}.lock"))
    try:
        make_folder(path.parent)
        lock.acquire(
            f"pid {os.getpid()} cluster {claimant.cluster} replica {claimant.replica}"
        )
    except LockHeldError as held:
        raise StartError(
            f"{path} is in use ({held}): stop that process first, or change "
            "`data` in the configuration"
        ) from None
    except OSError as error:
        if error.errno in (errno.ENOSPC, errno.EDQUOT):
            raise StartError(
                f"{path} cannot be created or written ({error.strerror}): free "
                "some space, or change `data` in the configuration"
            ) from None
        raise StartError(
            f"{path} cannot be created or written ({error.strerror}: "
            f"{error.filename}): give this user write permission there, or "
            "change `data` in the configuration"
        ) from None
    try:
        if path.exists():
            _inspect(path, claimant)
        elif path.stem == claimant.replica:
            join_marker.inherit(path)
    except join_marker.MarkerWriteError as error:
        lock.release()
        raise StartError(
            f"{path} cannot be created ({error}): check its disk"
        ) from None
    except BaseException:
        lock.release()
        raise
    return lock


def discard_if_unformed(path: Path, claimant: Owner) -> None:
    """Delete a database that was created for other members and never joined a group.

    It holds no data, and :func:`claim` would reject it with ``UnformedError``.
    """
    with suppress(StartError, OSError):  # The replica's own claim reports these.
        try:
            claim(path, claimant).release()
        except UnformedError:
            for suffix in ("-wal", "-shm", ""):
                path.with_name(path.name + suffix).unlink(missing_ok=True)


def _inspect(path: Path, claimant: Owner) -> None:
    dbapi = importlib.import_module(choose_library()[0])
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
            # Take the write lock, to detect a read-only file now.
            cursor.execute("BEGIN IMMEDIATE")
            owner.check(cursor, claimant, str(path))
            if join_marker.read(path) is None:
                owner.check_member_names(cursor, claimant, str(path))
            if not owner.is_fresh(cursor):
                schema.check(cursor)
                schema.reject_additions(cursor, str(path))
            cursor.execute("ROLLBACK")
    except Damaged, UnicodeDecodeError:
        return
    except dbapi.Error as error:
        if is_corruption(error) and "not a database" not in str(error):
            return
        if error.sqlite_errorcode & 0xFF in _TRANSIENT_ERRORS:
            return
        raise StartError(
            f"{path} cannot be used ({error}): move it away, restore it from a backup,"
            " or change `data` in the configuration"
        ) from None
