"""A digest of the state tables: replicas with equal ones are equal.

It is the sum modulo 2^256 of a hash of every row, so neither the order of rows nor how
entries were batched into transactions matters. State tables are all those that are not
storage's own: whatever a machine keeps is covered. What a machine changes is heard from
its :class:`~cartnet.replication.objects.tables.Tables`.

A sum kept so does not see what was changed behind its back, by another program or by a
failing disk: :func:`recount` does.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from cartnet.base import versions
from cartnet.base.limits import DIGEST_ENTRIES, DIGEST_ENTRIES_BATCHED, DIGESTS_KEPT_MAX
from cartnet.replication.objects.layout import HASH_BYTES, hashed
from cartnet.replication.storage import journal
from cartnet.replication.storage.schema import machine_tables
from cartnet.replication.storage.table_scan import chunks
from cartnet.shop.machines.state import TABLES

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.layout import Row
    from cartnet.replication.objects.tables import Tables

DIGITS_SHOWN_MIN: Final = 16
"""Of digests that people are shown; of hexadecimal ones, 64 bits."""

# Threads that fight for the interpreter take longer than one after the other.
_ONE_COUNTS: Final = threading.Lock()

_MODULUS: Final = 1 << (8 * HASH_BYTES)


class StateDamaged(journal.Damaged):
    """The tables are not what was applied: this replica must not serve from them.

    The log may be sound; a snapshot of another replica makes the tables right.
    """


def hasher(table: str) -> Callable[[Row], int]:
    """Return what makes the hash of a table's row."""
    known = TABLES.get(table)
    return known.hash if known is not None else lambda row: hashed((table, *row))


def row_hash(row: Row) -> int:
    """Return the hash of a row: the name of its table, then all its columns."""
    return hasher(row[0])(row[1:])


def told_apart(*digests: str) -> list[str]:
    """Shorten digests for people, but leave those that differ different."""
    digits = DIGITS_SHOWN_MIN
    longest = max(map(len, digests), default=0)
    while digits < longest and len({d[:digits] for d in digests}) < len(set(digests)):
        digits *= 2
    return [d if len(d) <= digits else f"{d[:digits]}..." for d in digests]


# --- Kept ----------------------------------------------------------------------------


def value(cursor: Cursor, tables: Tables) -> str:
    """Return the digest of all that has been flushed, in hex."""
    stored = _stored(cursor)
    return in_hex((0 if stored is None else int(stored, 16)) + tables.change)


def save(cursor: Cursor, tables: Tables) -> None:
    """Write the digest of all that has been flushed; the last thing before a COMMIT."""
    if tables.change:
        keep(cursor, value(cursor, tables))
        tables.change = 0


def record(cursor: Cursor, tables: Tables, index: int) -> str:
    """Remember the digest for comparison: ``index`` is the last entry flushed."""
    now = value(cursor, tables)
    cursor.execute(
        "INSERT INTO digests (idx, digest, checksum) VALUES (?, ?, ?)"
        " ON CONFLICT (idx) DO UPDATE"
        " SET digest = excluded.digest, checksum = excluded.checksum",
        (index, now, journal.checksum(index, now)),
    )
    cursor.execute(
        "DELETE FROM digests WHERE idx <="
        " (SELECT idx FROM digests ORDER BY idx DESC LIMIT 1 OFFSET ?)",
        (DIGESTS_KEPT_MAX,),
    )
    return now


def replace(tables: Tables, digest: str) -> None:
    """All rows are others, put in place by SQL; ``digest`` is theirs.

    Recorded digests are forgotten: they are of the tables before.
    """
    tables.cursor.execute("DELETE FROM digests")
    keep(tables.cursor, digest)
    tables.change = 0


def due(index: int, command: bytes, version: int = versions.FIRST) -> bool:
    """Say whether the digest after this entry is one to record.

    Besides every ``DIGEST_ENTRIES`` that is so for entries without a command: a
    leader's first, and the markers by which slow traffic is compared too.
    """
    every = DIGEST_ENTRIES if version < versions.BATCHED else DIGEST_ENTRIES_BATCHED
    return index % every == 0 or command == journal.NULL_COMMAND


def open_tables(
    cursor: Cursor,
    *,
    bytes_max: int | None = None,
    check: Callable[[], None] = lambda: None,
) -> bool:
    """Make what keeps the digest, and hold what is kept against the tables.

    Call it once the machine's tables are there.

    :param bytes_max: the rows of a file that holds more are not read now.
    :param check: called in between where this takes long; what it raises ends it.
    :return: whether the rows were read.
    :raises StateDamaged: they differ.
    :raises cartnet.replication.storage.journal.Damaged: a recorded digest is not what
        was written.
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
    recorded(cursor)
    if not fresh and bytes_max is not None and _bytes_used(cursor) > bytes_max:
        return False
    with _ONE_COUNTS:
        check()
        if fresh:
            keep(cursor, recount(cursor, check))
            return True
        difference = compare(cursor, check).difference
    if difference is not None:
        raise StateDamaged(difference)
    return True


# --- Read ----------------------------------------------------------------------------


@dataclass(frozen=True)
class Comparison:
    """What was kept, and what is there, at one moment of the file; digests in hex.

    :ivar kept: None where the row that holds it is missing.
    :ivar damage: what SQLite found wrong with the file, or None.
    """

    applied_index: int
    kept: str | None
    counted: str
    damage: str | None = None

    @property
    def difference(self) -> str | None:
        """What is wrong, in words, or None."""
        if self.damage is not None:
            return f"the tables are damaged: {self.damage}"
        if self.kept is None:
            return "the digest of the tables is missing"
        if self.kept != self.counted:
            counted, kept = told_apart(self.counted, self.kept)
            return (
                f"the tables differ from what was applied up to index"
                f" {self.applied_index}: their digest is {counted}, not {kept}"
            )
        return None


def digest_at(cursor: Cursor) -> tuple[int, str]:
    """Return the applied index and the digest kept for it, in hex.

    :raises StateDamaged: the row that holds it is missing.
    """
    stored = _stored(cursor)
    if stored is None:
        raise StateDamaged("the digest of the tables is missing")
    return journal.state(cursor).applied_index, stored


def recorded(cursor: Cursor, from_index: int = 0) -> tuple[tuple[int, str], ...]:
    """Return the digests recorded at ``from_index`` and after, oldest first.

    :raises cartnet.replication.storage.journal.Damaged: one is not what was written.
    """
    cursor.execute(
        "SELECT idx, digest, checksum FROM digests WHERE idx >= ? ORDER BY idx",
        (from_index,),
    )
    rows = cursor.fetchall()
    for index, digest, expected in rows:
        if journal.checksum(index, digest) != expected:
            raise journal.Damaged.unlike_its_checksum(f"the digest at index {index}")
    return tuple((index, digest) for index, digest, _ in rows)


def recount(cursor: Cursor, check: Callable[[], None] = lambda: None) -> str:
    """Return the digest of the tables as they are, in hex, from every row.

    In chunks, between which ``check`` is called; what that raises ends the count. Run
    it in a transaction.
    """
    total = 0
    for table in machine_tables(cursor):
        row_hash = hasher(table)
        for chunk in chunks(cursor, table):
            check()
            total += sum(map(row_hash, chunk))
    return in_hex(total)


def compare(cursor: Cursor, check: Callable[[], None] = lambda: None) -> Comparison:
    """Hold the kept digest against a recount, in the caller's transaction.

    SQLite looks whether pages, indexes and the list of free pages are sound first: a
    query may miss a row by a damaged index, or a free page be one that holds rows,
    although every row is right.
    """
    kept = _stored(cursor)
    index = journal.state(cursor).applied_index
    try:
        damage = _unsound(cursor)
        counted = "" if damage else recount(cursor, check)
    except Exception as error:
        if not is_corruption(error):
            raise
        damage, counted = str(error), ""
    return Comparison(index, kept, counted, damage)


def is_damage(error: BaseException | None) -> bool:
    """Say whether a failure's cause tells that a file is not what was written.

    By its checksums, or by SQLite's word.
    """
    return isinstance(error, journal.Damaged) or is_corruption(error)


def is_corruption(error: BaseException | None) -> bool:
    """Say whether a driver's error tells of a damaged file (not of a full one, say).

    DB-API drivers are chosen when the process starts, so this goes by PEP 249's names.
    """
    kind = type(error).__name__
    return kind == "DatabaseError" or (
        kind == "OperationalError" and "decode to UTF-8" in str(error)
    )


# --- Below ---------------------------------------------------------------------------


def _unsound(cursor: Cursor) -> str | None:
    """Return the first thing that SQLite finds wrong with the file, or None."""
    cursor.execute("PRAGMA integrity_check(1)")
    (found,) = cursor.fetchone()
    return None if found == "ok" else found


def _bytes_used(cursor: Cursor) -> int:
    cursor.execute(
        "SELECT (page_count - freelist_count) * page_size"
        " FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
    )
    return int(cursor.fetchone()[0])


def _stored(cursor: Cursor) -> str | None:
    cursor.execute("SELECT digest FROM digest WHERE one = 1")
    row = cursor.fetchone()
    return None if row is None else str(row[0])


def keep(cursor: Cursor, digest: str) -> None:
    """Write the one row that holds the digest."""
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


def in_hex(total: int) -> str:
    """Return the digest of rows whose hashes add up to ``total``."""
    return f"{total % _MODULUS:0{2 * HASH_BYTES}x}"
