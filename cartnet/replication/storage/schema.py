"""Detects damage to table definitions by comparing them with a stored copy.

SQLite has no page checksums. With a damaged schema page, queries would fail on a
missing column, or a table would appear to be missing and be recreated empty.

Tables that another program has added are not damage. They are no part of the replicated
state, and a replica does not start until they are gone.
"""

from typing import Final

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.base.escapes import one_line
from cartnet.replication.objects.layout import TABLES
from cartnet.replication.storage import owner
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.owner import StartError

OWN_TABLES: Final = frozenset(
    {"meta", "log", "log_base", "hard_state", "incoming", "digest", "digests"}
)
"""Storage's own tables, which are not part of the replicated state."""

DISPENSABLE: Final = frozenset({"digest", "digests"})
"""Tables that an operator may drop to repair a group. They are then recomputed."""

_decode = msgspec.json.Decoder(dict[str, str]).decode


def machine_tables(cursor: Cursor) -> list[str]:
    """Return the names of the state machine's tables."""
    cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name")
    names = [name for (name,) in cursor.fetchall()]
    return [name for name in names if name in TABLES and name not in OWN_TABLES]


def check(cursor: Cursor) -> None:
    """Compare the table definitions with the stored copy.

    :raises Damaged: if a table is different or missing.
    """
    found = _definitions(cursor)
    for table, definition in _stored_definitions(cursor).items():
        is_dropped = table in DISPENSABLE and table not in found
        if not is_dropped and found.get(table) != definition:
            raise Damaged.bad_definition(table)


def reject_additions(cursor: Cursor, path: str) -> None:
    """Check that nobody has added a table, index, view or trigger to the database.

    Call :func:`check` first, since a damaged name would look like an addition.

    :raises StartError: naming the additions.
    :raises Damaged: if a name is not text.
    """
    tables = _stored_definitions(cursor).keys()
    indexes = {
        index.split()[0]
        for table in TABLES.keys() & tables
        for index in TABLES[table].indexes
    }
    cursor.execute(
        "SELECT type, name FROM sqlite_master WHERE sql IS NOT NULL"
        " AND name NOT LIKE 'sqlite~_%' ESCAPE '~' ORDER BY type, name"
    )
    objects = cursor.fetchall()
    for _, name in objects:
        # No SQL statement creates a name that is not text, so the file is damaged.
        if not isinstance(name, str):
            raise Damaged.bad_definition(str(name))
    # SQLite ignores the case of names.
    added = [
        one_line(f"the {kind} {name}")
        for kind, name in objects
        if kind == "trigger" or name.lower() not in {*tables, *indexes}
    ]
    if added:
        raise StartError(
            f"another program has added {', '.join(added)} to {path}. Stop that "
            "program, and remove each addition with sqlite3's DROP statement. To copy "
            "the shop's data, use `cartnet backup` instead of that program"
        )


def save_definitions(cursor: Cursor) -> None:
    """Store the current definitions. Call this after creating or altering tables."""
    owner.save(cursor, "schema", msgspec.json.encode(_definitions(cursor)).decode())


def _definitions(cursor: Cursor) -> dict[str, str]:
    cursor.execute(
        "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name"
    )
    return _without_foreign(dict(cursor.fetchall()))


def _stored_definitions(cursor: Cursor) -> dict[str, str]:
    # Release 0.6.0 also stored the definitions of other programs' tables.
    return _without_foreign(_decode(owner.read(cursor)["schema"]))


def _without_foreign(definitions: dict[str, str]) -> dict[str, str]:
    return {
        name: sql
        for name, sql in definitions.items()
        if name in OWN_TABLES or name in TABLES
    }
