"""In-memory SQLite databases for tests."""

from __future__ import annotations

import sqlite3
from collections.abc import Iterable
from functools import cache
from typing import Any

from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.apply import migrate


class _SelfClosingConnection(sqlite3.Connection):
    """Since Python 3.13, a connection that is collected while open emits a warning."""

    def __del__(self) -> None:
        self.close()


def empty_database() -> sqlite3.Connection:
    """Return an autocommit connection to a new database. It need not be closed."""
    return sqlite3.connect(
        ":memory:",
        isolation_level=None,
        factory=_SelfClosingConnection,
        # The garbage collector may close the connection on any thread.
        check_same_thread=False,
    )


def machine_database(kinds: Iterable[Any], version: int) -> sqlite3.Connection:
    """Return a new database with the tables of struct types, in a format version.

    It is a copy of a template, because migrating takes longer than most tests.
    """
    connection = empty_database()
    connection.deserialize(_template(tuple(kinds), version))
    return connection


@cache
def _template(kinds: tuple[Any, ...], version: int) -> bytes:
    connection = empty_database()
    cursor = connection.cursor()
    create(cursor, kinds)
    tables = Tables(cursor)
    migrate(tables, version)
    tables.flush()
    return connection.serialize()
