"""The machine's tables as rows, copied out at one index.

A snapshot is state, never identity: term, vote and file id stay whose they are (5.2).
Rows are JSON, so that they fit the wire and any engine that speaks SQL.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain
from tempfile import SpooledTemporaryFile
from types import NoneType
from typing import IO, TYPE_CHECKING
from weakref import finalize

import msgspec

from cartnet.base.limits import SNAPSHOT_MEMORY_BYTES_MAX, SNAPSHOT_PART_BYTES_MAX
from cartnet.replication.objects.group import version
from cartnet.replication.objects.layout import Row
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import journal, owner, schema
from cartnet.replication.storage.table_scan import chunks

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.raft.messages import Roster

Rows = list[tuple[str, list[Row]]]
"""Rows of some tables, each table's under its name."""


@dataclass
class Snapshot:
    """The tables after one index, in parts; close it when it is not needed any more.

    :ivar founders: the file ids that counted then, by replica name.
    :ivar digest: of the tables.
    :ivar version: that the tables have.
    :ivar roster: the last one that was applied then, if any.
    """

    last_index: int
    last_term: int
    founders: dict[str, str]
    digest: str
    version: int
    roster: Roster | None
    _file: IO[bytes]
    _ends: list[int]

    def __post_init__(self) -> None:
        # Whoever was to get it may have been killed meanwhile.
        finalize(self, self._file.close)

    @property
    def parts(self) -> int:
        return len(self._ends)

    def part(self, number: int) -> bytes:
        """The rows of a part, as JSON."""
        start = self._ends[number - 1] if number else 0
        self._file.seek(start)
        return self._file.read(self._ends[number] - start)

    def close(self) -> None:
        self._file.close()


def take(cursor: Cursor) -> Snapshot:
    """Copy the tables out; in one read transaction, since it takes many statements."""
    state = journal.state(cursor)
    last_index = state.applied_index
    base_index, base_term = journal.base(cursor)
    last_term = base_term
    if last_index > base_index:
        last_term = journal.term_at(cursor, last_index)
    meta = owner.read(cursor)
    cursor.execute("SELECT digest FROM digest")
    (digest,) = cursor.fetchone()
    file = SpooledTemporaryFile(SNAPSHOT_MEMORY_BYTES_MAX)  # noqa: SIM115 # kept open
    ends: list[int] = []
    try:
        for part in _parts(cursor):
            file.write(msgspec.json.encode(part))
            ends.append(file.tell())
        file.flush()  # A full disk is to be heard of here, not where it is sent.
    except BaseException:
        file.close()
        raise
    return Snapshot(
        last_index,
        last_term,
        owner.founders(meta),
        digest,
        version(Tables(cursor)),
        owner.roster(meta),
        file,
        ends,
    )


def _parts(cursor: Cursor) -> Iterator[Rows]:
    """All rows, in parts that fit a line; at least one part."""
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
