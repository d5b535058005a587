"""Takes a snapshot of the state machine's tables at the applied index.

A snapshot contains nothing that is specific to the sending replica: the receiver keeps
its own term, vote and database id (Raft dissertation, 5.2). Rows are JSON, which suits
both the wire protocol and any SQL engine.
"""

import os
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from tempfile import SpooledTemporaryFile
from types import NoneType
from typing import IO, Final
from weakref import finalize

import msgspec

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.base.disk_room import DiskRoom
from cartnet.replication.objects.group import version
from cartnet.replication.objects.layout import TABLES, Row
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.storage import journal, owner, schema
from cartnet.replication.storage.table_scan import chunks

SNAPSHOT_PART_BYTES_MAX: Final = 256 * 1024
"""The size of the rows in one snapshot message. A part may exceed it by one row."""

SNAPSHOT_MEMORY_BYTES_MAX: Final = 8 * 1024 * 1024
"""An outgoing snapshot that is larger than this is spooled to a temporary file."""

_JSON_GROWTH_MAX: Final = 6
"""The most bytes of JSON for one byte of a database, reached by control characters."""

Rows = list[tuple[str, list[Row]]]
"""Pairs of a table's name and some of its rows."""

READER_TOO_OLD: Final = (
    f"The shop has data that this release cannot read. Use cartnet {__version__}."
)


class ReaderTooOld(Exception):
    """A column that the snapshot's reader does not know is in use."""


@dataclass
class Snapshot:
    """The tables at one index, split into parts. Close it after use.

    :ivar founders: the registered database ids, by replica name.
    :ivar digest: the digest of the tables.
    :ivar version: the tables' format version.
    :ivar configuration: the last applied cluster configuration, if any.
    """

    last_index: int
    last_term: int
    founders: dict[str, str]
    digest: str
    version: int
    configuration: ClusterConfiguration | None
    _file: IO[bytes]
    _ends: list[int]

    def __post_init__(self) -> None:
        # Also close on garbage collection, since the caller may have been killed.
        finalize(self, self._file.close)

    @property
    def parts(self) -> int:
        return len(self._ends)

    def part(self, number: int) -> bytes:
        """Return the rows of one part, as JSON."""
        start = self._ends[number - 1] if number else 0
        self._file.seek(start)
        return self._file.read(self._ends[number] - start)

    def close(self) -> None:
        self._file.close()


def take(cursor: Cursor, speaks: int = versions.NEWEST) -> Snapshot:
    """Take a snapshot. The caller must hold a read transaction.

    :param speaks: the reader's format version. Newer columns are left out.
    :raises ReaderTooOld: if that would lose data.
    :raises OSError: if it does not fit in the temporary folder.
    """
    state = journal.state(cursor)
    last_index = state.applied_index
    base_index, base_term = journal.base(cursor)
    last_term = base_term
    if last_index > base_index:
        last_term = journal.term_at(cursor, last_index)
    meta = owner.read(cursor)
    cursor.execute("SELECT digest FROM digest")
    (digest,) = cursor.fetchone()
    _require_room(cursor, meta["replica"])
    file = SpooledTemporaryFile(SNAPSHOT_MEMORY_BYTES_MAX)  # noqa: SIM115 # kept open
    ends: list[int] = []
    try:
        for part in _parts(cursor):
            if speaks < versions.NEWEST:
                part[:] = [(name, _narrow(name, rows, speaks)) for name, rows in part]
            file.write(msgspec.json.encode(part))
            ends.append(file.tell())
        file.flush()  # Report a full disk now, not during sending.
    except BaseException:
        file.close()
        raise
    return Snapshot(
        last_index,
        last_term,
        owner.founders(meta),
        digest,
        version(Tables(cursor)),
        owner.configuration(meta),
        file,
        ends,
    )


def _narrow(table: str, rows: list[Row], speaks: int) -> list[Row]:
    """Drop unused newer columns, with which an older release gets other hashes."""
    columns = TABLES[table].columns
    width = sum(each.since <= speaks for each in columns)
    defaults = tuple(each.default for each in columns)
    if any(row[width:] != defaults[width : len(row)] for row in rows):
        raise ReaderTooOld(READER_TOO_OLD)
    return [row[:width] for row in rows]


def _require_room(cursor: Cursor, replica: str) -> None:
    """Raise NoRoom if the snapshot does not fit. Measure it only if in doubt."""
    cursor.execute(
        "SELECT CAST(file AS BLOB), page_count * page_size FROM pragma_database_list,"
        " pragma_page_count, pragma_page_size WHERE name = 'main'"
    )
    path, database_bytes = cursor.fetchone()
    size_max = _JSON_GROWTH_MAX * database_bytes
    if size_max <= SNAPSHOT_MEMORY_BYTES_MAX:
        return
    what = f"the temporary copy on the host of {replica}"
    room = DiskRoom(what, Path(os.fsdecode(path)))
    if not room.fits(size_max):
        size = sum(len(msgspec.json.encode(part)) for part in _parts(cursor))
        if size > SNAPSHOT_MEMORY_BYTES_MAX:
            room.require(size)


def _parts(cursor: Cursor) -> Iterator[Rows]:
    """Yield all rows in parts that each fit one message.

    At least one part is yielded, even if there are no rows.
    """
    part: Rows = []
    room = SNAPSHOT_PART_BYTES_MAX
    for table in schema.machine_tables(cursor):
        rows: list[Row] = []
        part.append((table, rows))
        for chunk in chunks(cursor, table):
            assert set(map(type, chain(*chunk))) <= {int, str, NoneType}
            size = len(msgspec.json.encode(chunk))
            if size < room:
                rows += chunk
                room -= size
                continue
            for row in chunk:
                rows.append(row)
                room -= len(msgspec.json.encode(row))
                if room <= 0:
                    yield part
                    rows = []
                    part = [(table, rows)]
                    room = SNAPSHOT_PART_BYTES_MAX
    yield part
