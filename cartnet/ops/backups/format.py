"""The layout of a backup file: a ZIP archive of JSON rows and a table of contents."""

import zipfile
import zlib
from typing import Any, Final

import msgspec

from cartnet.replication.cluster.topology import Kind
from cartnet.shop.assembly.machines import TABLES

FORMAT: Final = 2
"""The newest backup format, in which backups can share a picture folder.

That folder is outside the archive, so release 0.5.0 would ignore its pictures.
"""

SELF_CONTAINED_FORMAT: Final = 1
"""The format of a backup without shared pictures."""

CONTENTS: Final = "contents.json"
PICTURES: Final = "pictures"
"""The name of the picture folder. It is inside the archive or, if backups share their
pictures, beside the archives.
"""

OMISSION: Final = "the backup lacks"
"""The prefix of warnings that a backup is incomplete.

The backup schedule looks for it in the output of ``cartnet backup``, and passes those
warnings on.
"""

MISSING_PICTURES: Final = f"{OMISSION} pictures"

UNREADABLE: Final = (
    KeyError,
    EOFError,
    RuntimeError,
    msgspec.MsgspecError,
    zipfile.BadZipFile,
    zlib.error,
)
"""The exceptions that reading a file raises if it is damaged or is not a backup."""

Rows = list[tuple[str, list[list[Any]]]]
"""A list of (table name, rows) pairs: the contents of one file in the archive."""


class GroupPart(msgspec.Struct, frozen=True):
    """One group's entry in a backup's table of contents.

    :ivar index: an upper bound on the log indexes used in the group's ids and
        revisions.
    :ivar version: the format version of the group's tables.
    :ivar digest: the checksum of all the group's rows in the backup.
    """

    name: str
    kind: Kind
    index: int
    version: int
    digest: str
    rows: int
    files: tuple[str, ...]


class Contents(msgspec.Struct, frozen=True):
    """A backup's table of contents.

    :ivar made_at: when the backup was made, in Unix seconds.
    :ivar pictures: the file names of the uploaded pictures in the archive.
    :ivar credentials: whether password hashes and API tokens are included.
    :ivar epoch: the greatest epoch of any group (see ``cartnet recover``), or 0.
    :ivar shared_pictures: the names of the pictures that are kept in the folder beside
        the archive.
    :ivar missing_pictures: the picture names that occur in the inventory's rows, but
        for which no picture was found. Some may no longer be used by any item. The
        field is None in older releases' backups.
    """

    format: int
    release: str
    cluster: str
    made_at: int
    credentials: bool
    groups: tuple[GroupPart, ...]
    pictures: tuple[str, ...] = ()
    epoch: int = 0
    shared_pictures: tuple[str, ...] = ()
    missing_pictures: tuple[str, ...] | None = None

    @property
    def picture_count(self) -> int:
        return len(self.pictures) + len(self.shared_pictures)


class _Groups(msgspec.Struct):
    """The table of contents without its long lists of pictures."""

    groups: tuple[GroupPart, ...]


def column(table: str, name: str, rows: list[list[Any]]) -> list[Any]:
    """Return one column's values from rows of ``table``.

    The value is None for a row that was written before the column existed.
    """
    position = [each.name for each in TABLES[table].columns].index(name)
    return [row[position] if position < len(row) else None for row in rows]


def read_group_ids(archive: zipfile.ZipFile) -> dict[str, str | None]:
    """Return the random id of each group in a backup, by group name.

    The ids identify the shop, because a group that starts without its data generates a
    new id. Raises one of :data:`UNREADABLE` if the file is damaged.
    """
    contents = msgspec.json.decode(archive.read(CONTENTS), type=_Groups)
    return {group.name: _read_group_id(archive, group) for group in contents.groups}


def _read_group_id(archive: zipfile.ZipFile, group: GroupPart) -> str | None:
    for name in group.files:
        for table, rows in msgspec.json.decode(archive.read(name), type=Rows):
            if table == "machine" and rows:
                group_id: str | None = column(table, "group_id", rows)[0]
                return group_id
    return None
