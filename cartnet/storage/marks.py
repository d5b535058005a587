"""The mark beside a database whose group has changed its members.

A configuration may name replicas that are a minority by now, or no members at all.
With empty files they would found a second group. The mark outlasts a file that is set
aside: beside it a replica joins a group and founds none. It holds the greatest epoch
that the replica has heard of.
"""

from __future__ import annotations

import os
from pathlib import Path

from cartnet.storage.folders import sync_folder


class NotMarked(Exception):
    """The disk has refused the mark: it is full, read-only, or failing."""


def mark_of(database: Path) -> Path:
    """Say where a database's mark is, if it has one."""
    return database.with_suffix(".joined")


def read(database: Path) -> int | None:
    """Return the epoch of the mark, None without one; a damaged one still marks."""
    try:
        return int(mark_of(database).read_bytes())
    except FileNotFoundError:
        return None
    except ValueError:
        return 0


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
