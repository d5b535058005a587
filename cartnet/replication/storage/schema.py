"""Detects damage to table definitions by comparing them with a stored copy.

SQLite has no page checksums. With a damaged schema page, queries would fail on a
missing column, or a table would appear to be missing and be recreated empty.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.replication.storage import owner
from cartnet.replication.storage.journal import Damaged

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor

OWN_TABLES: Final = frozenset(
    {"meta", "log", "log_base", "hard_state", "incoming", "digest", "digests"}
)
"""Storage's own tables. All others belong to the state machine."""

DISPENSABLE: Final = frozenset({"digest", "digests"})
"""Tables that an operator may drop to repair a group. They are then recomputed."""

_decode = msgspec.json.Decoder(dict[str, str]).decode


def machine_tables(cursor: Cursor) -> list[str]:
    """Return the names of the state machine's tables."""
    cursor.execute(
        "SELECT name FROM sqlite_master WHERE type = 'table'"
        " AND name NOT LIKE 'sqlite~_%' ESCAPE '~' ORDER BY name"
    )
    return [name for (name,) in cursor.fetchall() if name not in OWN_TABLES]


def check(cursor: Cursor) -> None:
    """Compare the table definitions with the stored copy.

    :raises Damaged: if a table is different, missing or unexpected.
    """
    stored, found = _decode(owner.read(cursor)["schema"]), _tables(cursor)
    for table in DISPENSABLE - found.keys():
        stored.pop(table, None)
    for table in (*stored, *found):
        if found.get(table) != stored.get(table):
            raise Damaged.bad_definition(table)


def save_definitions(cursor: Cursor) -> None:
    """Store the current definitions. Call this after creating or altering tables."""
    owner.save(cursor, "schema", msgspec.json.encode(_tables(cursor)).decode())


def _tables(cursor: Cursor) -> dict[str, str]:
    cursor.execute(
        "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name"
    )
    return dict(cursor.fetchall())
