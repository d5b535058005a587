"""A backup: one file with the tables of all groups, as JSON in a ZIP archive.

What it holds is said at its end: of a file that was cut off nothing is used. The
archive has a checksum for each part, and its contents have a digest for each group.
"""

from __future__ import annotations

import os
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet import __version__
from cartnet.base import versions
from cartnet.ops.backups.format import (
    CONTENTS,
    FORMAT,
    PICTURES,
    UNREADABLE,
    Contents,
    GroupPart,
    Rows,
)
from cartnet.ops.errors import ToolError
from cartnet.replication.storage import digest
from cartnet.replication.storage.folders import sync_folder
from cartnet.shop.machines.state import TABLES
from cartnet.tools.backup.coverage import Coverage
from cartnet.web.files.pictures import NAME, stem_of

if TYPE_CHECKING:
    from pathlib import Path

    from cartnet.replication.cluster.topology import Group, Kind

NEVER_KEPT: Final = frozenset({"sessions", "resets"})
"""Tables whose rows open an account to whoever reads them, and that nobody misses."""


class Writer:
    """Writes the groups one after the other.

    :ivar coverage: the groups that were written, and the shards that they refer to.
    """

    def __init__(self, archive: zipfile.ZipFile, *, credentials: bool) -> None:
        self.epoch = 0
        self.coverage = Coverage()
        self._archive = archive
        self._credentials = credentials
        self._groups: list[GroupPart] = []
        self._names = 0
        self._pictures: list[str] = []
        self.begin()

    def begin(self) -> None:
        """Begin a group, perhaps anew."""
        self._files: list[str] = []
        self._sent = self._kept = self._rows = 0

    def write(self, part: Rows, kind: Kind) -> None:
        """Write rows of a group."""
        kept: Rows = []
        for table, rows in part:
            self.coverage.add_rows(table, rows)
            row_hash = digest.hasher(table)
            some = []
            for row in rows:
                hashed = row_hash(tuple(row))
                self._sent += hashed
                left = self._left_of(table, row, kind)
                if left is not None:
                    some.append(left)
                    self._kept += hashed if left is row else row_hash(tuple(left))
            self._rows += len(some)
            kept.append((table, some))
        self._names += 1
        self._files.append(f"{self._names}.json")
        self._archive.writestr(self._files[-1], msgspec.json.encode(kept))

    def end(
        self, group: Group, index: int, version: int, expected: str | None = None
    ) -> None:
        """Say which group it was.

        :param expected: the digest of its tables where they come from.
        :raises ToolError: they have not arrived as they were sent.
        """
        if expected is not None and digest.in_hex(self._sent) != expected:
            raise ToolError(f"{group.name} has not arrived as it was sent: try again")
        self.coverage.end_group(group.name)
        kept = digest.in_hex(self._kept)
        files = tuple(self._files)
        self._groups.append(
            GroupPart(group.name, group.kind, index, version, kept, self._rows, files)
        )
        self.begin()

    def write_picture(self, path: Path) -> None:
        """Write an item's picture, which is small already."""
        self._archive.write(path, f"{PICTURES}/{path.name}", zipfile.ZIP_STORED)
        self._pictures.append(path.name)

    def _left_of(self, table: str, row: list[Any], kind: Kind) -> list[Any] | None:
        """Return a row without what is not for everybody who reads the file."""
        if table in NEVER_KEPT:
            return None
        if self._credentials or table not in ("accounts", "tokens"):
            return row
        if table == "tokens" or kind == "inventory":
            return None  # The operator's password is made anew.
        return [row[0], "", *row[2:]]

    def finish(self, cluster: str, made_at: int) -> Contents:
        """Say what there is: without it the file is none."""
        contents = Contents(
            FORMAT,
            __version__,
            cluster,
            made_at,
            self._credentials,
            tuple(self._groups),
            tuple(self._pictures),
            self.epoch,
        )
        self._archive.writestr(CONTENTS, msgspec.json.encode(contents))
        return contents


assert [each.name for each in TABLES["accounts"].columns[:2]] == [
    "username",
    "password_hash",
]


@contextmanager
def written(path: Path) -> Iterator[zipfile.ZipFile]:
    """Give an archive that takes its place once it is whole, and on the disk.

    :raises ToolError: there is one already, or the disk refuses.
    """
    part = path.with_name(f".{path.name}.part")
    try:
        if path.exists():
            raise ToolError(f"{path} is there already, and nothing is overwritten")
        flags = os.O_RDWR | os.O_CREAT | os.O_TRUNC
        with open(os.open(part, flags, 0o600), "w+b") as file:
            with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, True, 1) as archive:
                yield archive
            file.flush()
            os.fsync(file.fileno())
        part.rename(path)
        sync_folder(path.parent)
    except OSError as error:
        raise ToolError(f"cannot write {path}: {error.strerror or error}") from None
    finally:
        part.unlink(missing_ok=True)


class Backup:
    """One that is read.

    :ivar contents: what it has.
    """

    def __init__(self, path: Path, archive: zipfile.ZipFile) -> None:
        self._path = path
        self._archive = archive
        self.contents = self._read(CONTENTS, Contents)
        newest = max((each.version for each in self.contents.groups), default=0)
        if self.contents.format > FORMAT or newest > versions.NEWEST:
            raise ToolError(
                f"{path} was made by cartnet {self.contents.release}: restore it with"
                " that release or a later one"
            )

    def rows(self, group: GroupPart) -> Iterator[tuple[str, list[list[Any]]]]:
        """Give all rows of a group, table by table, each perhaps several times.

        :raises ToolError: they are not as they were written.
        """
        total = 0
        for name in group.files:
            for table, rows in self._read(name, Rows):
                row_hash = digest.hasher(table)
                total += sum(row_hash(tuple(row)) for row in rows)
                yield table, rows
        if digest.in_hex(total) != group.digest:
            raise self._damaged(group.name)

    def picture(self, name: str) -> bytes:
        """Return a picture.

        :raises ToolError: it is not what its name says.
        """
        try:
            data = self._archive.read(f"{PICTURES}/{name}")
        except UNREADABLE:
            raise self._damaged(name) from None
        if not NAME.fullmatch(name) or not name.startswith(stem_of(data)):
            raise self._damaged(name)
        return data

    def _read(self, name: str, what: Any) -> Any:
        try:
            return msgspec.json.decode(self._archive.read(name), type=what)
        except UNREADABLE:
            raise self._damaged(name) from None

    def _damaged(self, what: str) -> ToolError:
        if what == CONTENTS:
            return ToolError(f"{self._path} is no backup of cartnet's, or damaged")
        return ToolError(f"{self._path} is damaged: {what} is not as it was written")


@contextmanager
def opened(path: Path) -> Iterator[Backup]:
    """Open a backup.

    :raises ToolError: it is none, or damaged.
    """
    try:
        with zipfile.ZipFile(path) as archive:
            yield Backup(path, archive)
    except zipfile.BadZipFile as error:
        raise ToolError(f"{path} is no backup, or damaged: {error}") from None
    except OSError as error:
        raise ToolError(f"cannot read {path}: {error.strerror or error}") from None
