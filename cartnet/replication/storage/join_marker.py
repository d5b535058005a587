"""The mark beside a database whose group has changed its members.

A configuration may name replicas that are a minority by now, or no members at all.
With empty files they would found a second group. The mark outlasts a file that is set
aside: beside it a replica joins a group and founds none. It holds the greatest epoch
that the replica has heard of.
"""

from __future__ import annotations

import os
from pathlib import Path
from string import digits
from typing import Final

from cartnet.replication.storage.folders import sync_folder

_SUFFIX: Final = ".joined"


class NotMarked(Exception):
    """The disk has refused the mark: it is full, read-only, or failing."""


def mark_of(database: Path) -> Path:
    """Say where a database's mark is, if it has one."""
    return database.with_suffix(_SUFFIX)


def read(database: Path) -> int | None:
    """Return the epoch of the mark, None without one; a damaged one still marks."""
    try:
        return int(mark_of(database).read_bytes())
    except FileNotFoundError:
        return None
    except ValueError:
        return 0


def greatest(folder: Path) -> int:
    """Return the greatest epoch of all marks in a folder, 0 without any."""
    return max((read(mark) or 0 for mark in folder.glob(f"*{_SUFFIX}")), default=0)


def inherit(database: Path) -> None:
    """Mark a database that is yet to be made, if one of its group beside it is marked.

    It may be that replica under another name: a line without its ``-`` shifts them.

    :raises NotMarked: that cannot be done.
    """
    stem = database.stem.rstrip(digits)
    marked = {each.stem.rstrip(digits) for each in database.parent.glob(f"*{_SUFFIX}")}
    if stem in marked and read(database) is None:
        write(database, 0)


def write(database: Path, epoch: int) -> None:
    """Put a mark in place, whole and synced.

    :raises NotMarked: that cannot be done.
    """
    try:
        _write(database, epoch)
    except OSError as error:
        raise NotMarked(str(error)) from error


def _write(database: Path, epoch: int) -> None:
    draft = database.with_suffix(".joining")
    with draft.open("w") as file:
        file.write(f"{epoch}\n")
        file.flush()
        os.fsync(file.fileno())
    draft.replace(mark_of(database))
    sync_folder(database.parent)
