"""Which tables there are, and their definitions, kept beside them.

A byte that changes there is damage. SQLite checks no page: where a damaged one is the
schema's, queries fail for want of a column, or a table seems to be missing and is made
anew, empty.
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
"""Storage's tables; every other one is the machine's."""

DISPENSABLE: Final = frozenset({"digest", "digests"})
"""Tables that an operator may drop to repair a group: they are counted anew."""

_decode = msgspec.json.Decoder(dict[str, str]).decode


def machine_tables(cursor: Cursor) -> list[str]:
    """The names of the machine's tables."""
    cursor.execute(
        "SELECT name FROM sqlite_master WHERE type = 'table'"
        " AND name NOT LIKE 'sqlite~_%' ESCAPE '~' ORDER BY name"
    )
    return [name for (name,) in cursor.fetchall() if name not in OWN_TABLES]


def check(cursor: Cursor) -> None:
    """Hold the tables' definitions against those that were kept.

    :raises Damaged: one is another, missing, or too many.
    """
    kept, found = _decode(owner.read(cursor)["schema"]), _tables(cursor)
    for table in DISPENSABLE - found.keys():
        kept.pop(table, None)
    for table in (*kept, *found):
        if found.get(table) != kept.get(table):
            raise Damaged.unlike_its_definition(table)


def keep(cursor: Cursor) -> None:
    """Keep the definitions as they are now, once all tables are made or changed."""
    owner.save(cursor, "schema", msgspec.json.encode(_tables(cursor)).decode())


def _tables(cursor: Cursor) -> dict[str, str]:
    cursor.execute(
        "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name"
    )
    return dict(cursor.fetchall())
