"""Reads and writes whole tables, to copy a shop into or out of PostgreSQL.

The whole copy is one transaction, so nobody sees a partial shop. A cartnet process that
starts meanwhile blocks when it tries to create the same schemas.
"""

from collections.abc import Generator, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, Final

import psycopg
from psycopg.conninfo import conninfo_to_dict

from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.postgres import backlog, backlog_queries, schema, sequences
from cartnet.postgres.older_releases import DECLARE_VERSION, REFUSE_OLDER_BACKUPS
from cartnet.postgres.pictures import BulkPictures
from cartnet.postgres.server_state import MARK_OUTDATED, SELECT_STATE, ServerState
from cartnet.replication.cluster.topology import INVENTORY, Topology
from cartnet.replication.objects.layout import Row, Table

_FETCH_ROWS: Final = 2_000


class DatabaseUnusable(Exception):
    """PostgreSQL cannot be used for the copy. The message is written for the user."""


@contextmanager
def open_database(target: str, *, writes: bool) -> Iterator[BulkDatabase]:
    """Connect and run one repeatable-read transaction, rolling back on error.

    :param target: a libpq connection URL.
    :raises DatabaseUnusable: if the URL is invalid, the server cannot be reached, or a
        statement fails.
    """
    try:
        parsed = conninfo_to_dict(target)
    except psycopg.ProgrammingError:
        parsed = {}  # Hide the parser's error: it may quote the password.
    if not parsed:
        raise DatabaseUnusable("expected postgresql://USER@HOST:PORT/DATABASE")
    try:
        with psycopg.connect(
            target,
            target_session_attrs="read-write",  # A standby may lag behind.
            autocommit=False,  # All statements are one transaction.
            prepare_threshold=None,  # Prepared statements break behind a pooler.
            connect_timeout=SLOW_HOST_SECONDS_MAX,
            application_name="cartnet copy",
            client_encoding="UTF8",
        ) as connection:
            connection.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
            connection.read_only = not writes
            connection.execute(DECLARE_VERSION)
            yield BulkDatabase(connection)
    except psycopg.Error as error:
        raise DatabaseUnusable(f"the database cannot be used: {error}") from None


class BulkDatabase:
    """The tables of all groups, within an open transaction."""

    def __init__(self, connection: psycopg.Connection[Any]) -> None:
        self._connection = connection
        self.pictures = BulkPictures(connection)

    def groups(self) -> set[str]:
        """Return the names of all schemas that have tables, not only the shop's."""
        result = self._connection.execute("SELECT DISTINCT schemaname FROM pg_tables")
        return {name for (name,) in result.fetchall()}

    def shards(self) -> set[str]:
        """Return the names of the shards that the database has."""
        return schema.shards(self._connection)

    def create(self, topology: Topology) -> None:
        """Create the tables of all groups."""
        schema.create(topology, self._connection)

    def refuse_older_backups(self) -> None:
        """Stop the backups of the releases that would leave out newer columns."""
        self._connection.execute(REFUSE_OLDER_BACKUPS)

    def is_in_use(self) -> bool:
        """Return whether another cartnet process is connected to this database."""
        others = (
            "SELECT count(*) FROM pg_stat_activity"
            " WHERE application_name = 'cartnet' AND datname = current_database()"
        )
        return _fetch_int(self._connection, others) > 0

    def outdated_seconds(self) -> int | None:
        """Return the time since cartnet last ran here, if later data may be missing."""
        (row,) = self._connection.execute(SELECT_STATE.encode()).fetchall()
        state = ServerState(*row)
        return state.idle_seconds if state.suggests_loss() else None

    def mark_as_outdated(self) -> None:
        """Make the next cartnet process treat this database as a restored backup."""
        for statement in MARK_OUTDATED:
            self._connection.execute(statement.encode())

    def now(self) -> int:
        """Return PostgreSQL's time in Unix seconds. All processes use this clock."""
        now = "SELECT extract(epoch FROM clock_timestamp())::bigint"
        return _fetch_int(self._connection, now)

    def group(self, name: str) -> GroupTables:
        return GroupTables(self._connection, name)


class GroupTables:
    """The tables of one group."""

    def __init__(self, connection: psycopg.Connection[Any], name: str) -> None:
        self._connection = connection
        self._name = name

    @property
    def index(self) -> int:
        """An upper bound for every log index and revision in the group's rows."""
        # Sequences are not transactional, so this may be ahead of the snapshot.
        last_index = f'SELECT last_value FROM "{self._name}".log_index'
        revision = f'SELECT revision FROM "{self._name}".counters'
        if self._name == INVENTORY:
            revision = f"SELECT GREATEST(({revision}), {backlog_queries.REVISION})"
        return max(
            _fetch_int(self._connection, last_index),
            _fetch_int(self._connection, revision),
            _fetch_int(self._connection, sequences.select_highest_index(self._name)),
        )

    def resume_indexes_after(self, index: int) -> None:
        """Make future log indexes and revisions greater than ``index``."""
        _fetch_int(
            self._connection, f"""SELECT setval('"{self._name}".log_index', {index})"""
        )
        self._connection.execute(
            f'UPDATE "{self._name}".counters SET revision = {index}'.encode()
        )

    def resume_order_numbers_after(self, number: int) -> None:
        """Make ``number + 1`` the next order number. Only for the inventory group."""
        set_next = f"""setval('"{self._name}".order_number', {number + 1}, false)"""
        _fetch_int(self._connection, f"SELECT {set_next}")

    def read(self, table: Table) -> Generator[Row]:
        """Yield all rows of a table, in no particular order."""
        names = [each.name for each in table.columns]
        query = backlog.select_drained(self._name, table.name, names)
        # psycopg converts a cursor's rows in bulk, but those of COPY one by one.
        with self._connection.cursor(f"{self._name}.{table.name}") as cursor:
            cursor.execute(query.encode())
            while rows := cursor.fetchmany(_FETCH_ROWS):
                yield from rows

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Replace the contents of a table with ``rows``."""
        self._connection.execute(f'DELETE FROM "{self._name}".{table.name}'.encode())
        names = ", ".join(each.name for each in table.columns)
        statement = f'COPY "{self._name}".{table.name} ({names}) FROM STDIN'
        with self._connection.cursor().copy(statement.encode()) as copy:
            for row in rows:
                copy.write_row(row)


def _fetch_int(connection: psycopg.Connection[Any], query: str) -> int:
    ((value,),) = connection.execute(query.encode()).fetchall()
    return int(value)
