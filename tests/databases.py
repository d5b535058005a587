"""In-memory SQLite databases for tests."""

import sqlite3
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any

from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.apply import migrate

REUSED_PER_TEST_MAX = 50
"""A property test makes a database for each example, which must not all be kept."""


class _SelfClosingConnection(sqlite3.Connection):
    """Since Python 3.13, a connection that is collected while open emits a warning."""

    def __del__(self) -> None:
        self.close()


def empty_database() -> sqlite3.Connection:
    """Return an autocommit connection to a new database. It need not be closed."""
    return sqlite3.connect(
        ":memory:",
        isolation_level=None,
        cached_statements=1_000,
        factory=_SelfClosingConnection,
        # The garbage collector may close the connection on any thread.
        check_same_thread=False,
    )


_unused: dict[bytes, list[sqlite3.Connection]] = defaultdict(list)
"""The connections that earlier tests have returned, by their template."""

_lent: list[tuple[bytes, sqlite3.Cursor]] | None = None
"""The running test's templates and cursors; None between tests."""


def machine_cursor(kinds: Iterable[Any], version: int) -> sqlite3.Cursor:
    """Return a cursor on the empty tables of struct types, in a format version.

    They are a copy of a template, because migrating takes longer than most tests.
    """
    template = _template(tuple(kinds), version)
    is_lent = _lent is not None and len(_lent) < REUSED_PER_TEST_MAX
    if is_lent and _unused[template]:
        connection = _unused[template].pop()
    else:
        connection = empty_database()
        connection.deserialize(template)
    cursor = connection.cursor()
    if is_lent:
        cursor.execute("BEGIN")
        _lent.append((template, cursor))
    return cursor


@contextmanager
def reusing_connections() -> Iterator[None]:
    """Roll back one test's databases at its end, and keep them for later tests.

    Preparing a connection's statements takes longer than running them. A cursor that
    outlives its test is closed, so it cannot reach another test's data.
    """
    global _lent
    _lent = lent = []
    try:
        yield
    finally:
        _lent = None
        for template, cursor in lent:
            with suppress(sqlite3.Error):  # The test has committed, or closed it.
                cursor.close()
                cursor.connection.set_progress_handler(None, 0)
                cursor.connection.set_trace_callback(None)
                cursor.connection.execute("ROLLBACK")
                _unused[template].append(cursor.connection)


@cache
def _template(kinds: tuple[Any, ...], version: int) -> bytes:
    connection = empty_database()
    cursor = connection.cursor()
    create(cursor, kinds)
    tables = Tables(cursor)
    migrate(tables, version)
    tables.flush()
    return connection.serialize()
