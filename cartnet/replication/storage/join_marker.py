"""A marker file next to the database of a group whose members have changed.

An outdated configuration file may list replicas that are now a minority, or no longer
members. With empty databases they would bootstrap a second group. The marker survives
the quarantine of its database, and makes the replica join the existing group instead.
The marker contains the highest epoch (the number of a restore or recovery) that the
replica has seen.
"""

import os
from pathlib import Path
from string import digits
from typing import Final

from cartnet.replication.storage.folders import sync_folder

_SUFFIX: Final = ".joined"


class MarkerWriteError(Exception):
    """The marker could not be written: the disk is full, read-only or failing."""


def marker_path(database: Path) -> Path:
    return database.with_suffix(_SUFFIX)


def read(database: Path) -> int | None:
    """Return the restore or recovery number (epoch) in a database's marker file.

    Return None if there is no marker, and 0 if it is damaged.
    """
    try:
        return int(marker_path(database).read_bytes())
    except FileNotFoundError:
        return None
    except ValueError:
        return 0


def highest_epoch(folder: Path) -> int:
    """Return the highest epoch among a folder's markers, or 0 if there are none."""
    return max((read(mark) or 0 for mark in folder.glob(f"*{_SUFFIX}")), default=0)


def inherit(database: Path) -> None:
    """Give a new database a join marker if its folder has one for the same group.

    The existing marker may belong to the same replica under another name. Replicas are
    named by their position in ``replicas =``, so omitting a ``-`` (a vacant position)
    there shifts the names.

    :raises MarkerWriteError: if the marker cannot be written.
    """
    stem = database.stem.rstrip(digits)
    marked = {each.stem.rstrip(digits) for each in database.parent.glob(f"*{_SUFFIX}")}
    if stem in marked and read(database) is None:
        write(database, 0)


def write(database: Path, epoch: int) -> None:
    """Write a database's marker atomically and durably.

    :raises MarkerWriteError: if the marker cannot be written.
    """
    try:
        _write(database, epoch)
    except OSError as error:
        raise MarkerWriteError(str(error)) from error


def _write(database: Path, epoch: int) -> None:
    draft = database.with_suffix(".joining")
    with draft.open("w") as file:
        file.write(f"{epoch}\n")
        file.flush()
        os.fsync(file.fileno())
    draft.replace(marker_path(database))
    sync_folder(database.parent)
