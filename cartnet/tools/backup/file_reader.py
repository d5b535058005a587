"""Reads a group's tables from its replica files, with all acknowledged writes.

The replicas may still be running. The files of a majority are copied one after another,
and the most up-to-date log among them holds every write that was acknowledged before
the first copy began.
"""

from __future__ import annotations

import importlib
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING

from cartnet.base import versions
from cartnet.ops.errors import ToolError
from cartnet.replication.objects.layout import create
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage import apply, digest
from cartnet.replication.storage.database import choose_library
from cartnet.shop.machines.factory import machine_for
from cartnet.tools.backup.group_copy import GroupCopy
from cartnet.tools.databases import connect_read_only
from cartnet.verification.offline.digests import latest_state
from cartnet.verification.offline.files import (
    admitted_files,
    current_files,
    open_copies,
    voters,
)
from cartnet.verification.report import ReportSection

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from pathlib import Path

    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.verification.offline.files import ReplicaFile
    from cartnet.verification.report import Progress


def read(
    configuration: Configuration,
    group: Group,
    found: Mapping[str, Path],
    folder: Path,
    progress: Progress,
) -> tuple[Path, int]:
    """Copy a group's files, and return the up-to-date copy and its log index.

    :param found: the paths of the existing files, by replica name.
    :param folder: receives the copies. All but the returned one are deleted.
    :raises ToolError: if there are too few files, or they are damaged.
    """
    chapter = ReportSection()
    copies = {name: folder / f"{name}.db" for name in group.names if name in found}
    for name, copy in copies.items():
        progress(f"copying {name}")
        _copy(found[name], copy)
    with open_copies(configuration, copies, chapter) as (all_files, _):
        files = current_files(all_files, chapter)
        counting, size = (
            admitted_files(files),
            len(voters(files) if files else group.names),
        )
        if len(counting) < majority(size):
            raise ToolError(
                f"{group.name}: {len(counting)} of {size} files are in"
                f" {configuration.data}, and a majority is needed: collect them in one"
                " folder, and tell it with --data" + _format_findings(chapter)
            )
        progress(f"applying the log of {group.name}")
        _find_intact_file(counting, chapter)
        state, index = latest_state(counting, chapter)
        if (
            not state.is_intact
            or index < max((f.last[1], f.last[0]) for f in counting)[1]
        ):
            raise ToolError(
                f"{group.name}: what its files hold cannot be put together"
                + _format_findings(chapter)
            )
    for name, copy in copies.items():
        if name != state.replica:
            copy.unlink()
    return copies[state.replica], index


@contextmanager
def tables_in(path: Path, group: Group, index: int) -> Iterator[GroupCopy]:
    """Open a copied file and migrate its tables to the newest format version."""
    dbapi = importlib.import_module(choose_library()[0])
    with closing(dbapi.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        cursor.execute("BEGIN")
        copy = GroupCopy(group, cursor, index)
        apply.migrate(copy.objects, versions.NEWEST)
        copy.objects.flush()
        yield copy


def _copy(path: Path, copy: Path) -> None:
    """Copy a SQLite file's committed contents, even while a replica writes to it."""
    dbapi = importlib.import_module(choose_library()[0])
    try:
        with (
            closing(connect_read_only(dbapi, path)) as file,
            closing(dbapi.connect(copy)) as destination,
        ):
            file.backup(destination)
    except dbapi.Error as error:
        raise ToolError(f"{path} cannot be copied to {copy.parent}: {error}") from None


def _find_intact_file(files: list[ReplicaFile], chapter: ReportSection) -> None:
    """Verify the files against their digests, newest first, until one is intact."""
    for file in sorted(files, key=lambda each: each.applied_index, reverse=True):
        file.is_intact = False
        with (
            chapter.reading(f"{file.replica}: its tables"),
            file.transaction(commit=True),
        ):
            create(file.cursor, machine_for(file.group.kind).kinds)
            digest.open_tables(file.cursor)
            file.is_intact = True
        if file.is_intact:
            return


def _format_findings(chapter: ReportSection) -> str:
    return "".join(f"\n{each}" for each in (*chapter.problems, *chapter.notes))
