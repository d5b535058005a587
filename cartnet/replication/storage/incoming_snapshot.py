"""Stages the parts of a received snapshot, then installs them atomically.

The digest is verified before any table is changed, so the installation needs no
savepoint. With a savepoint, SQLite's time per row would grow with the number of rows.
"""

from collections.abc import Callable

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.objects import group
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.storage import digest, journal, owner, schema
from cartnet.replication.storage.apply import migrate
from cartnet.replication.storage.transaction import WriterState

Row = tuple[int | str | None, ...]

_decode = msgspec.json.Decoder(list[tuple[str, list[Row]]]).decode


class _SchemaMismatch(Exception):
    """The snapshot's rows do not fit this database's tables."""


def create(cursor: Cursor) -> None:
    """Create the staging table in a new database."""
    cursor.execute(
        "CREATE TABLE incoming (part INTEGER PRIMARY KEY, rows BLOB NOT NULL,"
        " checksum INTEGER NOT NULL)"
    )


def discard_staged(cursor: Cursor) -> None:
    """Delete all staged parts."""
    cursor.execute("DELETE FROM incoming")


class IncomingSnapshot:
    """The snapshot that is being received. Only the writer thread may use it."""

    def __init__(self) -> None:
        self._parts = 0
        self._total: int | None = 0

    def stage(self, writer: WriterState, part: int, rows: bytes) -> None:
        """Store a received part. Part 0 discards all earlier parts."""
        cursor = writer.cursor
        if part == 0:
            discard_staged(cursor)
            self._parts = self._total = 0
        cursor.execute(
            "INSERT INTO incoming (part, rows, checksum) VALUES (?, ?, ?)",
            (part, rows, journal.checksum(part, rows)),
        )
        self._parts += 1
        try:
            if self._total is not None:
                self._total += sum(
                    digest.sum_hashes(table, table_rows)
                    for table, table_rows in _decode(rows)
                )
        except msgspec.MsgspecError, UnicodeEncodeError:
            self._total = None  # Undecodable, so the installation will fail.

    def install(
        self,
        writer: WriterState,
        last_index: int,
        last_term: int,
        founders: dict[str, str],
        expected_digest: str,
        version: int,
        check: Callable[[], None],
        configuration: ClusterConfiguration | None = None,
    ) -> bool:
        """Replace the tables and the log with the staged snapshot.

        :param version: the format version of the snapshot's tables.
        :param check: called between parts, and may raise to cancel the installation.
        :return: whether the snapshot was installed. One that does not match its digest
            or the schema is discarded, and nothing else changes.
        :raises cartnet.replication.storage.journal.Damaged: if a staged part fails its
            checksum.
        """
        cursor, tables = writer.cursor, writer.tables
        if self._total is None or digest.to_hex(self._total) != expected_digest:
            discard_staged(cursor)
            return False
        migrate(tables, version)
        tables.flush()
        tables.clear_cache()
        try:
            self._fill(cursor, check)
        except _SchemaMismatch:
            cursor.execute("ROLLBACK")
            cursor.execute("BEGIN IMMEDIATE")
            tables.digest_delta = 0
            discard_staged(cursor)
            return False
        digest.replace(tables, expected_digest)
        schema.save_definitions(cursor)
        journal.replace(cursor, last_index, last_term)
        writer.version = max(writer.version, version)
        writer.minimum_version = group.minimum_version(tables)
        writer.applied_index, writer.journal = last_index, None
        if founders:
            owner.save_founders(cursor, founders)
        if configuration is not None:
            owner.save_configuration(cursor, configuration)
        discard_staged(cursor)
        return True

    def _fill(self, cursor: Cursor, check: Callable[[], None]) -> None:
        """Replace all rows of the state tables with the staged ones.

        :raises _SchemaMismatch: if a row has an unknown table or violates a constraint.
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
                raise journal.Damaged.bad_checksum(f"part {part} of a snapshot")
            for table, rows in _decode(row[0]):
                # A newer release also sends tables that this one does not know. They
                # are empty as long as the group is at a version that this release
                # supports.
                if rows and table not in tables:
                    raise _SchemaMismatch
                _insert(cursor, table, rows)


def _insert(cursor: Cursor, table: str, rows: list[Row]) -> None:
    if not rows:
        return
    placeholders = ", ".join("?" * len(rows[0]))
    try:
        cursor.executemany(f"INSERT INTO {table} VALUES ({placeholders})", rows)  # noqa: S608 # the caller checked the name
    except Exception as error:
        # Compare PEP 249's class names, because the driver is chosen at start-up.
        # ProgrammingError means rows of unequal length, and "columns" means that the
        # rows do not have the table's width.
        kind = type(error).__name__
        if kind in ("IntegrityError", "ProgrammingError") or "columns" in str(error):
            raise _SchemaMismatch from None
        raise
