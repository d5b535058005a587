"""A digest of the state tables, with which replicas detect divergence and damage.

The digest is the sum of all row hashes modulo 2^256, so it depends neither on row order
nor on how entries were batched. It covers every table except storage's own, and is
updated incrementally from the changes that
:class:`~cartnet.replication.objects.tables.Tables` flushes.

Changes made by another program or a failing disk bypass those updates. :func:`scrub`
finds them by recomputing the digest from all rows.
"""

import threading
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final

from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.replication.objects.layout import HASH_BYTES, TABLES, Row, hash_row
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage import journal
from cartnet.replication.storage.schema import machine_tables
from cartnet.replication.storage.table_scan import chunks

DIGEST_ENTRIES: Final = 1_024
"""The interval, in log entries, at which the tables are flushed and their digest is
recorded, before format version 6.
"""

DIGEST_ENTRIES_BATCHED: Final = 4_096
"""The interval, in log entries, at which the tables are flushed and their digest is
recorded, from format version 6 on. All members must use the same interval.
"""

DIGESTS_KEPT_MAX: Final = 256
"""The most recorded digests kept in the database. The oldest are deleted first."""


DIGITS_SHOWN_MIN: Final = 16
"""The fewest hex digits (64 bits) shown when a digest is abbreviated."""

# Scrubs at start-up run one at a time, because contending for the GIL is slower.
_STARTUP_SCRUB_LOCK: Final = threading.Lock()

_MODULUS: Final = 1 << (8 * HASH_BYTES)


class StateDamaged(journal.Damaged):
    """The tables do not match their digest, so this replica must not serve them.

    The log may be intact. A snapshot from another replica repairs the tables.
    """


def hasher(table: str) -> Callable[[Row], int]:
    """Return the function that hashes the rows of ``table``."""
    known = TABLES.get(table)
    return known.hash if known is not None else lambda row: hash_row((table, *row))


def sum_hashes(table: str, rows: Iterable[Sequence[Any]]) -> int:
    """Return the amount that some rows of ``table`` add to the digest."""
    known, tuples = TABLES.get(table), map(tuple, rows)
    return sum(map(hasher(table), tuples)) if known is None else known.digest(tuples)


def row_hash(row: Row) -> int:
    """Return the hash of a row given as its table's name followed by its columns."""
    return hasher(row[0])(row[1:])


def abbreviate(*digests: str) -> list[str]:
    """Abbreviate digests for display, keeping different digests distinct."""
    digits = DIGITS_SHOWN_MIN
    longest = max(map(len, digests), default=0)
    while digits < longest and len({d[:digits] for d in digests}) < len(set(digests)):
        digits *= 2
    return [d if len(d) <= digits else f"{d[:digits]}..." for d in digests]


# --- Maintaining the digest ----------------------------------------------------------


def current_digest(cursor: Cursor, tables: Tables) -> str:
    """Return the digest of the flushed tables, in hex."""
    stored = _read_digest(cursor)
    return to_hex((0 if stored is None else int(stored, 16)) + tables.digest_delta)


def save(cursor: Cursor, tables: Tables) -> None:
    """Store the digest of the flushed tables. Call this just before COMMIT."""
    if tables.digest_delta:
        write_digest(cursor, current_digest(cursor, tables))
        tables.digest_delta = 0


def record(cursor: Cursor, tables: Tables, index: int) -> str:
    """Record and return the digest at ``index``, the last flushed entry."""
    digest = current_digest(cursor, tables)
    cursor.execute(
        "INSERT INTO digests (idx, digest, checksum) VALUES (?, ?, ?)"
        " ON CONFLICT (idx) DO UPDATE"
        " SET digest = excluded.digest, checksum = excluded.checksum",
        (index, digest, journal.checksum(index, digest)),
    )
    cursor.execute(
        "DELETE FROM digests WHERE idx <="
        " (SELECT idx FROM digests ORDER BY idx DESC LIMIT 1 OFFSET ?)",
        (DIGESTS_KEPT_MAX,),
    )
    return digest


def replace(tables: Tables, digest: str) -> None:
    """Set the digest after all rows were replaced, and delete the earlier digests."""
    tables.cursor.execute("DELETE FROM digests")
    write_digest(tables.cursor, digest)
    tables.digest_delta = 0


def is_due(index: int, command: bytes, version: int = versions.FIRST) -> bool:
    """Return whether to record the digest after this entry.

    It is recorded at fixed intervals and after each no-op. A leader appends a no-op
    entry when it is elected, and also when its group is idle, so that idle replicas
    still compare digests.
    """
    interval = DIGEST_ENTRIES if version < versions.V6 else DIGEST_ENTRIES_BATCHED
    return index % interval == 0 or command == journal.NULL_COMMAND


def open_tables(
    cursor: Cursor,
    *,
    bytes_max: int | None = None,
    check: Callable[[], None] = lambda: None,
) -> bool:
    """Create the digest tables, and verify the state tables against the digest.

    The state machine's tables must already exist.

    :param bytes_max: skip the verification if the database is larger than this.
    :param check: called periodically, and may raise to cancel the verification.
    :return: whether the tables were verified.
    :raises StateDamaged: if the tables do not match the digest.
    :raises cartnet.replication.storage.journal.Damaged: if a recorded digest fails its
        checksum.
    """
    fresh = not _has_table(cursor, "digest")
    cursor.execute(
        "CREATE TABLE IF NOT EXISTS digest (one INTEGER PRIMARY KEY"
        " CHECK (one = 1), digest TEXT NOT NULL)"
    )
    cursor.execute(
        "CREATE TABLE IF NOT EXISTS digests (idx INTEGER PRIMARY KEY,"
        " digest TEXT NOT NULL, checksum INTEGER NOT NULL)"
    )
    read_recorded(cursor)
    if not fresh and bytes_max is not None and _bytes_used(cursor) > bytes_max:
        return False
    with _STARTUP_SCRUB_LOCK:
        check()
        if fresh:
            write_digest(cursor, recompute(cursor, check))
            return True
        difference = scrub(cursor, check).difference
    if difference is not None:
        raise StateDamaged(difference)
    return True


# --- Reading and verifying -----------------------------------------------------------


@dataclass(frozen=True)
class ScrubResult:
    """The stored and the recomputed digest, in hex, from one read transaction.

    :ivar stored: the stored digest, or None if its row is missing.
    :ivar computed: the digest recomputed from all rows.
    :ivar damage: the error from SQLite's integrity check, or None.
    """

    applied_index: int
    stored: str | None
    computed: str
    damage: str | None = None

    @property
    def difference(self) -> str | None:
        """A description of the problem, or None if the tables are intact."""
        if self.damage is not None:
            return f"the tables are damaged: {self.damage}"
        if self.stored is None:
            return "the digest of the tables is missing"
        if self.stored != self.computed:
            computed, stored = abbreviate(self.computed, self.stored)
            return (
                f"the tables differ from what was applied up to index"
                f" {self.applied_index}: their digest is {computed}, not {stored}"
            )
        return None


def digest_at(cursor: Cursor) -> tuple[int, str]:
    """Return the applied index and its stored digest, in hex.

    :raises StateDamaged: if the digest's row is missing.
    """
    stored = _read_digest(cursor)
    if stored is None:
        raise StateDamaged("the digest of the tables is missing")
    return journal.state(cursor).applied_index, stored


def read_recorded(cursor: Cursor, from_index: int = 0) -> tuple[tuple[int, str], ...]:
    """Return the digests recorded from ``from_index`` on, oldest first.

    :raises cartnet.replication.storage.journal.Damaged: if one fails its checksum.
    """
    cursor.execute(
        "SELECT idx, digest, checksum FROM digests WHERE idx >= ? ORDER BY idx",
        (from_index,),
    )
    rows = cursor.fetchall()
    for index, digest, expected in rows:
        if journal.checksum(index, digest) != expected:
            raise journal.Damaged.bad_checksum(f"the digest at index {index}")
    return tuple((index, digest) for index, digest, _ in rows)


def recompute(cursor: Cursor, check: Callable[[], None] = lambda: None) -> str:
    """Compute the digest from every row, in hex. Run this in a transaction.

    :param check: called between chunks, and may raise to cancel the computation.
    """
    total = 0
    for table in machine_tables(cursor):
        for chunk in chunks(cursor, table):
            check()
            total += sum_hashes(table, chunk)
    return to_hex(total)


def scrub(cursor: Cursor, check: Callable[[], None] = lambda: None) -> ScrubResult:
    """Compare the stored digest with a recomputed one, in the caller's transaction.

    SQLite's integrity check runs first. Even if every row is right, a damaged index can
    hide rows from queries, and a damaged free list can reuse a live page.
    """
    stored = _read_digest(cursor)
    index = journal.state(cursor).applied_index
    try:
        damage = _integrity_error(cursor)
        computed = "" if damage else recompute(cursor, check)
    except Exception as error:
        if not is_corruption(error):
            raise
        damage, computed = str(error), ""
    return ScrubResult(index, stored, computed, damage)


def is_damage(error: BaseException | None) -> bool:
    """Return whether ``error`` reports a damaged file, by checksum or from SQLite."""
    return isinstance(error, journal.Damaged) or is_corruption(error)


def is_corruption(error: BaseException | None) -> bool:
    """Return whether a driver's error reports corruption, not e.g. a full disk.

    The driver is chosen at start-up, so this compares PEP 249's class names.
    """
    kind = type(error).__name__
    return kind == "DatabaseError" or (
        kind == "OperationalError" and "decode to UTF-8" in str(error)
    )


# --- Helpers -------------------------------------------------------------------------


def _integrity_error(cursor: Cursor) -> str | None:
    """Return the first error from SQLite's integrity check, or None."""
    cursor.execute("PRAGMA integrity_check(1)")
    (found,) = cursor.fetchone()
    return None if found == "ok" else found


def _bytes_used(cursor: Cursor) -> int:
    cursor.execute(
        "SELECT (page_count - freelist_count) * page_size"
        " FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
    )
    return int(cursor.fetchone()[0])


def _read_digest(cursor: Cursor) -> str | None:
    cursor.execute("SELECT digest FROM digest WHERE one = 1")
    row = cursor.fetchone()
    return None if row is None else str(row[0])


def write_digest(cursor: Cursor, digest: str) -> None:
    """Write the row that stores the digest."""
    cursor.execute(
        "INSERT INTO digest (one, digest) VALUES (1, ?)"
        " ON CONFLICT (one) DO UPDATE SET digest = excluded.digest",
        (digest,),
    )


def _has_table(cursor: Cursor, name: str) -> bool:
    cursor.execute(
        "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?", (name,)
    )
    return cursor.fetchone() is not None


def to_hex(total: int) -> str:
    """Format a sum of row hashes as a digest."""
    return f"{total % _MODULUS:0{2 * HASH_BYTES}x}"
