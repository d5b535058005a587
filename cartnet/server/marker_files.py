"""The files by which a start recognises an old copy of the data folder."""

import importlib
import os
from collections.abc import Iterable
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

from cartnet.ops.replica_files import connect_read_only
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.folders import sync_folder

REFUSAL: Final = "start-refused"
"""Holds the bucket's answer while the shop stays closed because of it."""

RUNNING: Final = "running"
"""Holds the last Unix time at which the shop ran. A clean stop deletes it."""

NUMBERS_TO_SKIP: Final = "numbers-to-skip"
"""The name that :data:`RUNNING` gets until the inventory has skipped its numbers."""


def shard_marker(data: Path, shard: str) -> Path:
    """Return the file that has the time of :data:`NUMBERS_TO_SKIP` for one shard."""
    return data / f"{shard}.interrupted"


def write_durably(path: Path, data: bytes) -> None:
    """Replace a small file, so that a power cut leaves the old or the new contents."""
    draft = path.with_name(f"{path.name}.part")
    draft.write_bytes(data)
    sync_folder(draft)  # This works on files too.
    draft.replace(path)
    sync_folder(path.parent)


def write_time_without_room(path: Path, time: int) -> None:
    """Store a time as the date of an empty file, which works on a full disk too."""
    path.write_bytes(b"")
    os.utime(path, (time, time))
    sync_folder(path.parent)


def read_time(path: Path) -> int | None:
    """Return the time in a marker file, or None if there is no such file."""
    with suppress(OSError):
        try:
            return int(path.read_bytes())
        except ValueError:  # It is empty, or a power cut or a copy has damaged it.
            return int(path.stat().st_mtime)
    return None


def read_group_row(databases: Iterable[Path]) -> GroupRow | None:
    """Return the newest description of a group in its replicas' readable files."""
    dbapi, rows = importlib.import_module(choose_library()[0]), []
    for path in databases:
        with (
            suppress(dbapi.Error, OSError, UnicodeDecodeError, TypeError),
            closing(connect_read_only(dbapi, path)) as connection,
        ):
            rows.append(
                GroupRow(*connection.execute("SELECT * FROM machine").fetchone())
            )
    # The replica reports damage, which can change a value's type.
    intact = (
        row
        for row in rows
        if all(type(n) is int for n in (row.log_time, row.version, row.restored_at))
    )
    return max(intact, key=lambda row: (row.log_time, row.version), default=None)
