"""Stores the Raft log and hard state in SQL tables.

A log row holds entries of one term that were appended together. ``idx`` is the index of
the last of them, and ``command`` holds all their commands. Indexes are contiguous and
terms never decrease. Every row has a checksum, which is verified when it is read.

The caller manages the transaction. Section numbers refer to the Raft dissertation
(Ongaro, 2014).
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from dataclasses import replace as changed
from itertools import chain, groupby, islice
from operator import attrgetter
from typing import Any, Final
from zlib import crc32

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.raft.messages import Entry, HardState

NULL_COMMAND: Final = b"null"
"""The command of a no-op entry, which is not passed to the state machine."""

_SEPARATOR: Final = b"\x1e"
"""Separates the commands in a row. It cannot occur in JSON (RFC 7464)."""

INSERT: Final = "INSERT INTO log (idx, term, command, checksum) VALUES (?, ?, ?, ?)"

_ROWS: Final = "SELECT idx, term, command, checksum FROM log"

_CAUSE: Final = (
    "the disk or the file system has lost what was written, or another program has"
    " changed it"
)

# MessagePack distinguishes NULL, integers, text and blobs, so the checksum also catches
# a flipped bit that changes a value's type.
_encode = msgspec.msgpack.Encoder().encode


class Damaged(Exception):
    """The database does not contain what was written, so the replica must stop.

    The message names the damaged data and the likely causes.
    """

    @classmethod
    def bad_checksum(cls, subject: str) -> Damaged:
        return cls(f"{subject} does not match its checksum; {_CAUSE}")

    @classmethod
    def missing(cls, index: int) -> Damaged:
        return cls(f"log entry {index} is missing; {_CAUSE}")

    @classmethod
    def bad_definition(cls, table: str) -> Damaged:
        return cls(
            f"the schema of the table {table} has changed unexpectedly; {_CAUSE}"
        )


def checksum(*values: object) -> int:
    """Return the CRC-32 over a row's values."""
    return crc32(_encode(values))


@dataclass(frozen=True)
class JournalState:
    """The contents of the single row of the ``hard_state`` table.

    :ivar commit_index: an index known to be committed. It may lag the true one.
    :ivar applied_index: the last entry whose effects are in the state tables.
    """

    hard_state: HardState
    commit_index: int
    applied_index: int


def create(cursor: Cursor) -> None:
    """Create the tables in a new database.

    Never call this on an existing one, where a missing row indicates damage.
    """
    cursor.execute(
        "CREATE TABLE log (idx INTEGER PRIMARY KEY,"
        " term INTEGER NOT NULL, command BLOB NOT NULL, checksum INTEGER NOT NULL)"
    )
    cursor.execute(
        "CREATE TABLE hard_state (one INTEGER PRIMARY KEY CHECK (one = 1),"
        " term INTEGER NOT NULL, vote TEXT, commit_index INTEGER NOT NULL,"
        " applied_index INTEGER NOT NULL, checksum INTEGER NOT NULL)"
    )
    cursor.execute("INSERT INTO hard_state VALUES (1, 0, NULL, 0, 0, 0)")
    save(cursor, JournalState(HardState(), 0, 0))
    cursor.execute(
        "CREATE TABLE log_base (one INTEGER PRIMARY KEY CHECK (one = 1),"
        " idx INTEGER NOT NULL, term INTEGER NOT NULL, checksum INTEGER NOT NULL)"
    )
    cursor.execute("INSERT INTO log_base VALUES (1, 0, 0, 0)")
    _set_base(cursor, 0, 0)


def state(cursor: Cursor) -> JournalState:
    """Read the hard state, commit index and applied index.

    :raises Damaged: if the row fails its checksum.
    """
    cursor.execute(
        "SELECT one, term, vote, commit_index, applied_index, checksum FROM hard_state"
    )
    _, term, vote, commit_index, applied_index = _fetch_single_row(cursor, "hard_state")
    return JournalState(HardState(term, vote), commit_index, applied_index)


def save(cursor: Cursor, new: JournalState) -> None:
    """Write the hard state, commit index and applied index."""
    assert new.applied_index <= new.commit_index, "only committed entries are applied"
    values = (
        new.hard_state.term,
        new.hard_state.vote,
        new.commit_index,
        new.applied_index,
    )
    cursor.execute(
        "UPDATE hard_state SET term = ?, vote = ?, commit_index = ?, applied_index = ?,"
        " checksum = ?",
        (*values, checksum(1, *values)),
    )


def _fetch_single_row(cursor: Cursor, table: str) -> tuple[Any, ...]:
    """Fetch a table's only row, verify its trailing checksum, and return the rest."""
    rows = cursor.fetchall()
    if len(rows) != 1 or checksum(*rows[0][:-1]) != rows[0][-1]:
        raise Damaged.bad_checksum(f"the row of {table}")
    values: tuple[Any, ...] = rows[0][:-1]
    return values


def last(cursor: Cursor) -> tuple[int, int]:
    """Return the last entry's index and term, or :func:`base` if the log is empty."""
    cursor.execute("SELECT idx, term FROM log ORDER BY idx DESC LIMIT 1")
    index, term = cursor.fetchone() or base(cursor)
    return index, term


def base(cursor: Cursor) -> tuple[int, int]:
    """Return the index and term of the last compacted entry (Raft dissertation, 5.1).

    :raises Damaged: if the row fails its checksum.
    """
    cursor.execute("SELECT one, idx, term, checksum FROM log_base")
    _, index, term = _fetch_single_row(cursor, "log_base")
    return index, term


def compact(cursor: Cursor, through: int) -> None:
    """Delete the entries up to ``through``, whose effects are in the tables."""
    index, _ = base(cursor)
    if through <= index:
        return
    row = _row_of(cursor, through)
    cursor.execute("DELETE FROM log WHERE idx <= ?", (row[-1].index,))
    _insert(cursor, [entry for entry in row if entry.index > through])
    _set_base(cursor, through, row[0].term)


def replace(cursor: Cursor, last_index: int, last_term: int) -> None:
    """Empty the log so that it continues after a snapshot (Raft dissertation, 5.2).

    The term and vote are kept.
    """
    cursor.execute("DELETE FROM log")
    _set_base(cursor, last_index, last_term)
    save(
        cursor,
        changed(state(cursor), commit_index=last_index, applied_index=last_index),
    )


def _set_base(cursor: Cursor, index: int, term: int) -> None:
    cursor.execute(
        "UPDATE log_base SET idx = ?, term = ?, checksum = ?",
        (index, term, checksum(1, index, term)),
    )


def append(
    cursor: Cursor,
    entries: Sequence[Entry],
    commit_index: int,
    end: tuple[int, int] | None = None,
) -> None:
    """Append ``entries``, replacing any conflicting entries at or after them.

    See the Raft dissertation, 3.5.

    :param commit_index: the stored commit index. Entries up to it must not be replaced.
    :param end: the result of :func:`last`, if the caller already knows it.
    """
    if not entries:
        return
    first_index = entries[0].index
    last_index, last_term = end or last(cursor)
    assert 1 <= first_index <= last_index + 1, "the log has no holes"
    if first_index <= last_index:
        assert first_index > commit_index, "a committed entry is never dropped"
        row = _row_of(cursor, first_index)
        cursor.execute("DELETE FROM log WHERE idx >= ?", (first_index,))
        _insert(cursor, [entry for entry in row if entry.index < first_index])
        _, last_term = last(cursor)
    for index, entry in enumerate(entries, first_index):
        assert entry.index == index, "entries must be contiguous"
        assert entry.term >= last_term, "terms never decrease along a log"
        last_term = entry.term
    _insert(cursor, entries)


def _insert(cursor: Cursor, entries: Sequence[Entry]) -> None:
    for _, (*run,) in groupby(entries, attrgetter("term")):
        cursor.execute(INSERT, as_row(run))


def as_row(entries: Sequence[Entry]) -> tuple[int, int, bytes, int]:
    """Return the parameters of :data:`INSERT` for entries of one term."""
    index, term = entries[-1].index, entries[-1].term
    commands = _SEPARATOR.join([entry.command for entry in entries])
    return index, term, commands, checksum(index, term, commands)


def entries(
    cursor: Cursor, first_index: int, last_index: int, bytes_max: int
) -> tuple[Entry, ...]:
    """Read the entries from ``first_index`` to ``last_index`` inclusive.

    Reading stops before the commands exceed ``bytes_max``, but always includes the
    first entry so that the caller makes progress. The result is empty if
    ``first_index`` has been compacted.

    :raises Damaged: if an entry is missing or fails its checksum.
    """
    assert first_index >= 1, "indexes count from 1"
    if first_index <= base(cursor)[0]:
        return ()
    stored = _iterate_from(cursor, first_index)
    found: list[Entry] = []
    bytes_left = bytes_max
    for index in range(first_index, last_index + 1):
        entry = next(stored, None)
        if entry is None or entry.index != index:
            raise Damaged.missing(index)
        bytes_left -= len(entry.command)
        if found and bytes_left < 0:
            break
        found.append(entry)
    return tuple(found)


def tail(cursor: Cursor, entries_max: int, bytes_max: int) -> tuple[Entry, ...]:
    """Read the most recent entries within both limits, oldest first.

    :raises Damaged: if an entry fails its checksum.
    """
    cursor.execute(f"{_ROWS} ORDER BY idx DESC")
    rows = map(_verify_row, iter(cursor.fetchone, None))
    newest: list[Entry] = []
    bytes_left = bytes_max
    for entry in islice(chain.from_iterable(map(reversed, rows)), entries_max):
        bytes_left -= len(entry.command)
        if bytes_left < 0:
            break
        newest.append(entry)
    return tuple(reversed(newest))


def unapplied(cursor: Cursor) -> Iterator[Entry]:
    """Iterate over the entries after the applied index.

    :raises Damaged: if an entry fails its checksum.
    """
    return _iterate_from(cursor, state(cursor).applied_index + 1)


def term_runs(cursor: Cursor) -> tuple[tuple[int, int], ...]:
    """Return ``(first index, term)`` for each term in the log.

    This verifies the whole log once per start, because elections depend on its terms.

    :raises Damaged: if an entry is missing or fails its checksum.
    """
    index, term = base(cursor)
    runs: list[tuple[int, int]] = []
    for entry in _iterate_from(cursor, 0):
        index += 1
        if entry.index != index:
            raise Damaged.missing(index)
        if entry.term > term or not runs:
            runs.append((index, entry.term))
        term = entry.term
    return tuple(runs)


def term_at(cursor: Cursor, index: int) -> int:
    """Return the term of the entry at ``index``.

    :raises Damaged: if the entry is missing or fails its checksum.
    """
    return _row_of(cursor, index)[0].term


def unchecked(cursor: Cursor, first_index: int = 0) -> Iterator[tuple[Entry, bool]]:
    """Yield each entry from ``first_index`` on, and whether its checksum is valid.

    This is for tools that report damage and carry on.
    """
    cursor.execute(f"{_ROWS} WHERE idx >= ? ORDER BY idx", (first_index,))
    for index, term, commands, expected in iter(cursor.fetchone, None):
        is_valid = checksum(index, term, commands) == expected
        for entry in _split(index, term, commands):
            if entry.index >= first_index:
                yield entry, is_valid


def unchecked_term(cursor: Cursor, index: int) -> int | None:
    """Return the term at ``index`` without verifying it, or None if it is absent."""
    cursor.execute(f"{_ROWS} WHERE idx >= ? ORDER BY idx LIMIT 1", (index,))
    entries = [each for row in cursor.fetchall() for each in _split(*row[:-1])]
    return entries[0].term if entries and entries[0].index <= index else None


def _iterate_from(cursor: Cursor, first_index: int) -> Iterator[Entry]:
    cursor.execute(f"{_ROWS} WHERE idx >= ? ORDER BY idx", (first_index,))
    for row in map(_verify_row, iter(cursor.fetchone, None)):
        yield from row[max(0, first_index - row[0].index) :]


def _row_of(cursor: Cursor, index: int) -> list[Entry]:
    """Read all entries in the row that contains ``index``."""
    cursor.execute(f"{_ROWS} WHERE idx >= ? ORDER BY idx LIMIT 1", (index,))
    for row in map(_verify_row, cursor.fetchall()):
        if row[0].index <= index:
            return row
    raise Damaged.missing(index)


def _verify_row(row: Any) -> list[Entry]:
    index, term, commands, expected = row
    if checksum(index, term, commands) != expected:
        raise Damaged.bad_checksum(f"log entry {index}")
    return _split(index, term, commands)


def _split(last_index: int, term: int, commands: object) -> list[Entry]:
    # Damage can change the column's type.
    parts = commands.split(_SEPARATOR) if isinstance(commands, bytes) else [b""]
    return [
        Entry(index, term, msgspec.Raw(command))
        for index, command in enumerate(parts, last_index - len(parts) + 1)
    ]
