"""Whole tables at once, in one transaction, for whoever moves a shop in or out.

Nobody sees any of it before it ends, a process that starts meanwhile included: the
schemas that it is about to make are in the way until then.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Final

import psycopg
from psycopg.conninfo import conninfo_to_dict

from cartnet.base.limits import DATABASE_CONNECT_SECONDS_MAX
from cartnet.postgres import schema

if TYPE_CHECKING:
    from collections.abc import Generator, Iterable, Iterator
    from contextlib import AbstractContextManager

    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.objects.layout import Row, Table

_TYPES: Final = {"TEXT": "text", "BIGINT": "int8"}


class Unusable(Exception):
    """The database cannot do what it was asked for; the message is for a person."""


@contextmanager
def opened(target: str, *, writes: bool) -> Iterator[Database]:
    """Connect for one transaction, which sees one moment; an error undoes it.

    :param target: a URL, as libpq takes it.
    :raises Unusable: it is none, nobody answers there, or whatever the server says.
    """
    try:
        understood = conninfo_to_dict(target)
    except psycopg.ProgrammingError:
        understood = {}  # The error may quote all of it, with the password.
    if not understood:
        raise Unusable("expected postgresql://USER@HOST:PORT/DATABASE")
    try:
        with psycopg.connect(
            target,
            target_session_attrs="read-write",  # A standby may be behind.
            prepare_threshold=None,  # There may be a pooler in between.
            connect_timeout=DATABASE_CONNECT_SECONDS_MAX,
            application_name="cartnet copy",
            client_encoding="UTF8",
        ) as connection:
            connection.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
            connection.read_only = not writes
            yield Database(connection)
    except psycopg.Error as error:
        raise Unusable(f"the database cannot be used: {error}") from None


class Database:
    """All groups' tables, in a transaction that has begun."""

    def __init__(self, connection: psycopg.Connection[Any]) -> None:
        self._connection = connection

    def groups(self) -> set[str]:
        """The schemas that have tables, a shop's among them."""
        found = self._connection.execute("SELECT DISTINCT schemaname FROM pg_tables")
        return {name for (name,) in found.fetchall()}

    def shards(self) -> set[str]:
        """Return the names of the shop's shards, whatever the configuration says."""
        return schema.shards(self._connection)

    def create(self, topology: Topology) -> None:
        """Make the tables of all groups."""
        schema.create(topology, self._connection)

    def in_use(self) -> bool:
        """Whether a process of cartnet is connected."""
        others = (
            "SELECT count(*) FROM pg_stat_activity"
            " WHERE application_name = 'cartnet' AND datname = current_database()"
        )
        return _one(self._connection, others) > 0

    def now(self) -> int:
        """The time by which all processes go, in Unix seconds."""
        now = "SELECT extract(epoch FROM clock_timestamp())::bigint"
        return _one(self._connection, now)

    def group(self, name: str) -> GroupTables:
        return GroupTables(self._connection, name)


class GroupTables:
    """One group's tables."""

    def __init__(self, connection: psycopg.Connection[Any], name: str) -> None:
        self._connection = connection
        self._name = name

    @property
    def index(self) -> int:
        """An index that none in the rows exceeds, nor any revision."""
        # A sequence is no part of the transaction: it is where it is by now.
        drawn = f'SELECT last_value FROM "{self._name}".log_index'
        revision = f'SELECT revision FROM "{self._name}".counters'
        return max(_one(self._connection, drawn), _one(self._connection, revision))

    def go_on_behind(self, index: int) -> None:
        """Have all that comes numbered above an index, revisions too."""
        _one(
            self._connection, f"""SELECT setval('"{self._name}".log_index', {index})"""
        )
        self._connection.execute(
            f'UPDATE "{self._name}".counters SET revision = {index}'.encode()
        )

    def number_behind(self, number: int) -> None:
        """Have the next order get the number behind one; these are the inventory's."""
        next_one = f"""setval('"{self._name}".order_number', {number + 1}, false)"""
        _one(self._connection, f"SELECT {next_one}")

    def read(self, table: Table) -> Generator[Row]:
        """Give all rows of a table, in any order."""
        with self._copy(table, "TO STDOUT") as copy:
            copy.set_types([_TYPES[each.type] for each in table.columns])
            yield from copy.rows()

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Put rows in place of what a table holds."""
        self._connection.execute(f'DELETE FROM "{self._name}".{table.name}'.encode())
        with self._copy(table, "FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)

    def _copy(self, table: Table, where: str) -> AbstractContextManager[psycopg.Copy]:
        names = ", ".join(each.name for each in table.columns)
        copy = f'COPY "{self._name}".{table.name} ({names}) {where}'
        return self._connection.cursor().copy(copy.encode())


def _one(connection: psycopg.Connection[Any], query: str) -> int:
    ((value,),) = connection.execute(query.encode()).fetchall()
    return int(value)
