"""A snapshot on its way in: parts are kept until all are there, then put in place.

What the parts add up to is known before any table is touched. So they take the tables'
place in one plain transaction: with a savepoint to go back to, SQLite would take longer
for each row the more there are.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.replication.storage import digest, journal, owner, schema
from cartnet.replication.storage.apply import upgrade

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.base.environment import Cursor
    from cartnet.replication.raft.messages import Roster
    from cartnet.replication.storage.transaction import Writer

Row = tuple[int | str | None, ...]

_decode = msgspec.json.Decoder(list[tuple[str, list[Row]]]).decode


class _Unfit(Exception):
    """The rows are none of these tables'."""


def create(cursor: Cursor) -> None:
    """Make the table of parts that have come, in a fresh file."""
    cursor.execute(
        "CREATE TABLE incoming (part INTEGER PRIMARY KEY, rows BLOB NOT NULL,"
        " checksum INTEGER NOT NULL)"
    )


def forget(cursor: Cursor) -> None:
    """Drop the parts that have come for a former try."""
    cursor.execute("DELETE FROM incoming")


class Incoming:
    """The parts that have come since the first one; the writer's thread's own."""

    def __init__(self) -> None:
        self._parts = 0
        self._total: int | None = 0

    def stage(self, writer: Writer, part: int, rows: bytes) -> None:
        """Keep a part that has come; the first one replaces all."""
        cursor = writer.cursor
        if part == 0:
            forget(cursor)
            self._parts = self._total = 0
        cursor.execute(
            "INSERT INTO incoming (part, rows, checksum) VALUES (?, ?, ?)",
            (part, rows, journal.checksum(part, rows)),
        )
        self._parts += 1
        try:
            if self._total is not None:
                self._total += sum(
                    sum(map(digest.hasher(table), some))
                    for table, some in _decode(rows)
                )
        except (msgspec.MsgspecError, UnicodeEncodeError):
            self._total = None  # No rows at all: nothing can make them fit.

    def install(
        self,
        writer: Writer,
        last_index: int,
        last_term: int,
        founders: dict[str, str],
        expected_digest: str,
        version: int,
        check: Callable[[], None],
        roster: Roster | None = None,
    ) -> bool:
        """Put the parts in place of the tables, and of the log.

        :param version: that the tables have which the parts are of.
        :param check: called between parts; what it raises ends the installation.
        :return: whether they are in place. What differs from its digest was wrong
            before it was sent, or is wrong since: it is dropped, and all else stays as
            it was.
        :raises cartnet.replication.storage.journal.Damaged: a part is not what was
            staged.
        """
        cursor, tables = writer.cursor, writer.tables
        if self._total is None or digest.in_hex(self._total) != expected_digest:
            forget(cursor)
            return False
        upgrade(tables, version)
        tables.flush()
        tables.forget()
        try:
            self._fill(cursor, check)
        except _Unfit:
            cursor.execute("ROLLBACK")
            cursor.execute("BEGIN IMMEDIATE")
            tables.change = 0
            forget(cursor)
            return False
        digest.replace(tables, expected_digest)
        schema.keep(cursor)
        journal.replace(cursor, last_index, last_term)
        writer.version = max(writer.version, version)
        writer.applied_index, writer.journal = last_index, None
        if founders:
            owner.save_founders(cursor, founders)
        if roster is not None:
            owner.save_roster(cursor, roster)
        forget(cursor)
        return True

    def _fill(self, cursor: Cursor, check: Callable[[], None]) -> None:
        """Replace the tables' rows.

        :raises _Unfit: they are of other tables, or break a constraint.
        """
        tables = schema.machine_tables(cursor)
        for table in tables:
            check()
            cursor.execute(f"DELETE FROM {table}")  # noqa: S608 # our own table's name
        for part in range(self._parts):
            check()
            cursor.execute(
                "SELECT rows, checksum FROM incoming WHERE part = ?", (part,)
            )
            row = cursor.fetchone()
            if row is None or journal.checksum(part, row[0]) != row[1]:
                raise journal.Damaged.unlike_its_checksum(f"part {part} of a snapshot")
            for table, rows in _decode(row[0]):
                # A later release sends its new tables, too: empty, as here, where this
                # one may follow.
                if rows and table not in tables:
                    raise _Unfit
                _insert(cursor, table, rows)


def _insert(cursor: Cursor, table: str, rows: list[Row]) -> None:
    if not rows:
        return
    marks = ", ".join("?" * len(rows[0]))
    try:
        cursor.executemany(f"INSERT INTO {table} VALUES ({marks})", rows)  # noqa: S608 # likewise
    except Exception as error:
        # By PEP 249's names: drivers are chosen when the process starts. The second is
        # a row of another length than the first one's, the third of the table's.
        kind = type(error).__name__
        if kind in ("IntegrityError", "ProgrammingError") or "columns" in str(error):
            raise _Unfit from None
        raise
