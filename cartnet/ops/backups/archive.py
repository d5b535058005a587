"""Reads and writes a backup: all groups' tables as JSON in one ZIP archive.

The table of contents is written last, so a truncated file is rejected as a whole. ZIP
has a checksum for each file in the archive, and the table of contents has a digest for
each group.
"""

import re
import zipfile
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO, Any, Final

import msgspec

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.disk_room import DiskRoom
from cartnet.ops.backups.completeness import Coverage
from cartnet.ops.backups.format import (
    CONTENTS,
    FORMAT,
    PICTURES,
    SELF_CONTAINED_FORMAT,
    UNREADABLE,
    Contents,
    GroupPart,
    Rows,
)
from cartnet.ops.backups.guarded_file import GuardedFile
from cartnet.ops.errors import ToolError
from cartnet.ops.output import count
from cartnet.replication.cluster.topology import Group, Kind, describe_group
from cartnet.replication.objects import group as groups
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import digest, schema
from cartnet.shop.assembly.machines import TABLES
from cartnet.shop.checkout.private_links import derive_access_key
from cartnet.shop.pictures.folder import PictureFolder
from cartnet.shop.pictures.names import NAME, is_intact

EXCLUDED_TABLES: Final = frozenset({"sessions", "resets"})
"""Tables that are never backed up: their rows grant account access and are expendable.
"""

SHARED_PICTURES_CHECK_DAYS: Final = 16
"""If backups are made daily, each picture in their shared folder is checked for damage
once in this many days.
"""

NEWER_SHOP_WARNING: Final = (
    "An older release made this backup of an upgraded shop, so it lacks any data that"
    " only the newer release stores. Make your backups with the newer release."
)

_CREDENTIAL_TABLES: Final = (
    "accounts",
    "tokens",
    "totp_factors",
    "one_time_codes",
    "webhooks",
)

_ACCESS_KEY_POSITIONS: Final = {
    name: position
    for name, table in TABLES.items()
    for position, column in enumerate(table.columns)
    if column.name == "access_key"
}
"""The position of the secret of an order's private link, in each table that has it."""

_PICTURE_NAME: Final = re.compile(f'"({NAME.pattern})'.encode())


def mentioned_pictures(encoded: bytes) -> set[str]:
    """Return the names of uploaded pictures in the JSON of rows or of commands."""
    return {name.decode() for name, _ in _PICTURE_NAME.findall(encoded)}


def shared_folder(backup: Path) -> PictureFolder:
    """Return the picture folder shared by all backups in this backup's directory."""
    return PictureFolder(backup.with_name(PICTURES))


class BackupWriter:
    """Writes the groups into a backup archive, one after another.

    :ivar coverage: the groups written so far, and the shards that they refer to.
    :param shared: where to keep the pictures, if not in the archive.
    :param room: the space that the pictures in ``shared`` may take.
    :param excluded: the tables to leave out.
    :param on_write: called after each batch of rows.
    """

    def __init__(
        self,
        archive: zipfile.ZipFile,
        *,
        credentials: bool,
        shared: PictureFolder | None = None,
        room: DiskRoom | None = None,
        excluded: Collection[str] = EXCLUDED_TABLES,
        on_write: Callable[[], None] = lambda: None,
    ) -> None:
        self.epoch = 0
        self.coverage = Coverage()
        self._archive = archive
        self._credentials = credentials
        self._groups: dict[str, GroupPart] = {}
        self._file_count = 0
        self._shared = shared
        self._room = room
        self._added_pictures: list[str] = []
        self._excluded = excluded
        self._on_write = on_write
        self._pictures: set[str] = set()
        self._mentioned_pictures: set[str] = set()
        self.begin()

    def begin(self) -> None:
        """Start writing a group's tables, discarding any unfinished attempt's rows."""
        self._files: list[str] = []
        self._received_digest = self._written_digest = self._row_count = 0

    def write(self, part: Rows, kind: Kind) -> None:
        """Write a batch of the current group's rows."""
        kept: Rows = []
        for table, rows in part:
            self.coverage.add_rows(table, rows)
            kept_rows = self._redact(table, rows, kind)
            received = digest.sum_hashes(table, rows)
            self._received_digest += received
            self._written_digest += (
                received if kept_rows is rows else digest.sum_hashes(table, kept_rows)
            )
            self._row_count += len(kept_rows)
            kept.append((table, kept_rows))
        self._file_count += 1
        self._files.append(f"{self._file_count}.json")
        encoded = msgspec.json.encode(kept)
        self._archive.writestr(self._files[-1], encoded)
        self._on_write()
        if kind == "inventory":
            self._mentioned_pictures |= mentioned_pictures(encoded)

    def end(
        self, group: Group, index: int, version: int, expected: str | None = None
    ) -> None:
        """Finish the current group. It replaces any earlier copy of the same group.

        :param expected: the digest of the group's tables at the source, if known.
        :raises ToolError: if the rows received do not match ``expected``.
        """
        if expected is not None and digest.to_hex(self._received_digest) != expected:
            raise ToolError(
                f"the rows received from {describe_group(group.name)} do not match"
                " its digest: try again"
            )
        self.coverage.end_group(group.name)
        kept = digest.to_hex(self._written_digest)
        files = tuple(self._files)
        self._groups.pop(group.name, None)
        self._groups[group.name] = GroupPart(
            group.name, group.kind, index, version, kept, self._row_count, files
        )
        self.begin()

    def reuse_shared_pictures(self, now: int) -> None:
        """Include the pictures that are already in the shared folder.

        Each day, a different fraction of them is checked for damage. A damaged picture
        is left out, so that the backup copies it again.

        :param now: the current time in Unix seconds.
        """
        if self._shared is None:
            return
        for name in self._shared.names():
            is_due = (
                int(name[:2], 16) + now // 86_400
            ) % SHARED_PICTURES_CHECK_DAYS == 0
            if not is_due or self._shared.read(name) is not None:
                self._pictures.add(name)

    def lacks_picture(self, name: str) -> bool:
        return name not in self._pictures

    def write_picture(self, name: str, data: bytes) -> None:
        """Add an item's picture without compression, since it is already compressed."""
        if self._shared is None:
            self._archive.writestr(f"{PICTURES}/{name}", data, zipfile.ZIP_STORED)
        elif self._room is None or self._room.take(len(data)):
            self._shared.write(name, data)
            self._added_pictures.append(name)
        elif self._room.is_shops_disk:
            # The backup will fail, and must not leave the shop with a full disk.
            while self._added_pictures:
                self._shared.file(self._added_pictures.pop()).unlink(missing_ok=True)
        self._pictures.add(name)

    def _redact(self, table: str, rows: list[list[Any]], kind: Kind) -> list[list[Any]]:
        """Return the rows to keep, with their secrets removed."""
        if table in self._excluded:
            return []
        if self._credentials:
            return rows
        if (position := _ACCESS_KEY_POSITIONS.get(table)) is not None:
            return [_replace_access_key(row, position) for row in rows]
        if table not in _CREDENTIAL_TABLES:
            return rows
        if table != "accounts" or kind == "inventory":
            return []  # A new operator password is generated after a restore.
        return [[row[0], "", *row[2:]] for row in rows]

    def finish(self, cluster: str, made_at: int) -> Contents:
        """Write the table of contents, without which the backup is invalid."""
        pictures = tuple(sorted(self._pictures))
        contents = Contents(
            FORMAT if self._shared and pictures else SELF_CONTAINED_FORMAT,
            __version__,
            cluster,
            made_at,
            self._credentials,
            tuple(self._groups.values()),
            () if self._shared else pictures,
            self.epoch,
            pictures if self._shared else (),
            tuple(sorted(self._mentioned_pictures - self._pictures)),
        )
        self._archive.writestr(CONTENTS, msgspec.json.encode(contents))
        return contents


def _replace_access_key(row: list[Any], position: int) -> list[Any]:
    if position >= len(row) or row[position] is None:
        return row
    return [*row[:position], derive_access_key(row[position]), *row[position + 1 :]]


assert [each.name for each in TABLES["accounts"].columns[:2]] == [
    "username",
    "password_hash",
]


def archive_in(file: IO[bytes] | GuardedFile) -> zipfile.ZipFile:
    """Start an archive in an empty file."""
    return zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, True, 1)


class BackupReader:
    """Reads a backup archive and verifies what it reads.

    :ivar contents: the backup's table of contents.
    :ivar lost_pictures: the shared pictures that :meth:`pictures` could not read.
    :ivar is_of_newer_shop: whether :meth:`load` has found that an older release made
        the backup from PostgreSQL, where it reads only the columns that it knows.
    """

    def __init__(self, path: Path, archive: zipfile.ZipFile) -> None:
        self._path = path
        self._archive = archive
        self.lost_pictures: list[str] = []
        self.is_of_newer_shop = False
        self.contents = self._read(CONTENTS, Contents)
        newest = max((each.version for each in self.contents.groups), default=0)
        if self.contents.format > FORMAT or newest > versions.NEWEST:
            raise ToolError(
                f"{path} was made by cartnet {self.contents.release}: restore it with"
                " that release or a later one"
            )

    def rows(self, group: GroupPart) -> Iterator[tuple[str, list[list[Any]]]]:
        """Yield a group's rows as (table, rows) batches. A table may have several.

        :raises ToolError: after the last batch, if the rows do not match the digest.
        """
        total = 0
        for name in group.files:
            for table, rows in self._read(name, Rows):
                total += digest.sum_hashes(table, rows)
                yield table, rows
        if digest.to_hex(total) != group.digest:
            raise self._damaged(group.name)

    def table_rows(self, group: GroupPart, table: str) -> Iterator[list[Any]]:
        """Yield one table's rows. For speed, they are not compared with the digest."""
        for name in group.files:
            for found, rows in self._read(name, Rows):
                if found == table:
                    yield from rows

    def read[S: msgspec.Struct](
        self, kind: type[S], group: str | None = None
    ) -> Iterator[S]:
        """Yield a table's rows in one group or in all, without child rows."""
        for part in self.contents.groups:
            if group in (None, part.name):
                for row in self.table_rows(part, LAYOUTS[kind].table.name):
                    yield kind(*row)

    def load(self, group: GroupPart, tables: Tables) -> None:
        """Replace all rows in ``tables`` with a group's rows from the backup.

        The tables must have the group's format version.
        """
        names = schema.machine_tables(tables.cursor)
        for name in names:
            tables.cursor.execute(f"DELETE FROM {name}")  # noqa: S608 (a name from the schema)
        for name, rows in self.rows(group):
            if rows and name in names:
                marks = ", ".join("?" * len(rows[0]))
                # The rows that an older release was sent lack the newer columns.
                columns = TABLES[name].columns[: len(rows[0])]
                into = f"{name} ({', '.join(each.name for each in columns)})"
                tables.cursor.executemany(f"INSERT INTO {into} VALUES ({marks})", rows)  # noqa: S608 (names from the schema)
        digest.replace(tables, group.digest)
        tables.clear_cache()
        if groups.version(tables) > group.version:
            self.is_of_newer_shop = True
            groups.set_version(tables, group.version)  # Let a migration add the rest.

    def coverage(self, groups: Iterable[GroupPart]) -> Coverage:
        """Read some groups, and return the shards that their rows refer to."""
        coverage = Coverage()
        for group in groups:
            for table, rows in self.rows(group):
                coverage.add_rows(table, rows)
            coverage.end_group(group.name)
        return coverage

    def pictures(self) -> Iterator[tuple[str, bytes]]:
        """Yield each picture with its name.

        :raises ToolError: if one in the archive is damaged, or if the backup was
            separated from its shared folder.
        """
        for name in self.contents.pictures:
            yield name, self._picture(name)
        shared = shared_folder(self._path)
        if self.contents.shared_pictures and not shared.path.is_dir():
            raise ToolError(
                f"{self._path} keeps its pictures in {shared.path}, which is missing: "
                "copy that folder too, or create an empty one to continue without "
                "the pictures"
            )
        for name in self.contents.shared_pictures:
            if NAME.fullmatch(name) and (data := shared.read(name)):
                yield name, data
            else:
                self.lost_pictures.append(name)

    def describe_lost_pictures(self) -> str:
        """Describe :attr:`lost_pictures`, which must not be empty."""
        return (
            f"{shared_folder(self._path).path} lacks an intact copy of "
            f"{count(len(self.lost_pictures), 'picture')}, such as "
            f"{self.lost_pictures[0]}"
        )

    def _picture(self, name: str) -> bytes:
        try:
            data = self._archive.read(f"{PICTURES}/{name}")
        except UNREADABLE:
            raise self._damaged(name) from None
        if not NAME.fullmatch(name) or not is_intact(name, data):
            raise self._damaged(name)
        return data

    def _read(self, name: str, struct_type: Any) -> Any:
        try:
            return msgspec.json.decode(self._archive.read(name), type=struct_type)
        except UNREADABLE:
            raise self._damaged(name) from None

    def _damaged(self, name: str) -> ToolError:
        if name == CONTENTS:
            return ToolError(f"{self._path} is damaged, or is not a cartnet backup")
        return ToolError(f"{self._path} is damaged: {name} does not match its checksum")


@contextmanager
def open_backup(path: Path) -> Iterator[BackupReader]:
    """Open a backup for reading.

    :raises ToolError: if the file is unreadable, damaged or not a backup.
    """
    try:
        with zipfile.ZipFile(path) as archive:
            yield BackupReader(path, archive)
    except zipfile.BadZipFile as error:
        raise ToolError(f"{path} is damaged, or is not a backup: {error}") from None
    except OSError as error:
        raise ToolError(f"cannot read {path}: {error.strerror or error}") from None
