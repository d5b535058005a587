"""Reads whether a database holds a rehearsal, and keeps older releases off one."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from psycopg import Error, errors
from twisted.python.failure import Failure

from cartnet.postgres.connection import DatabaseLost
from cartnet.postgres.pool import connect
from cartnet.replication.cluster.topology import INVENTORY

if TYPE_CHECKING:
    from collections.abc import Callable

    from psycopg import Connection

    from cartnet.base.environment import OutsideAccess
    from cartnet.postgres.connection import DatabaseConnection
    from cartnet.postgres.pool import ConnectionPool

_SELECT: Final = f'SELECT count(rehearsal) FROM "{INVENTORY}".machine'.encode()


def is_rehearsal(connection: Connection[Any]) -> bool:
    """Return whether the database is marked as a rehearsal. This blocks."""
    try:
        return connection.execute(_SELECT).fetchone() == (1,)
    except (errors.UndefinedTable, errors.UndefinedColumn):
        return False  # It is empty, or an older release wrote it.


def inspect_mark(url: str) -> bool | None:
    """Connect and call :func:`is_rehearsal`. Return None if that fails."""
    try:
        with connect(url) as connection:
            return is_rehearsal(connection)
    except Error:
        return None


class MarkWatcher:
    """Reads the mark when a server starts, and again on each new connection.

    After an outage, the same address may lead to another database.

    :param on_change: ends the process, because its jobs and cached pages are for the
        other kind of shop.
    """

    def __init__(
        self,
        pool: ConnectionPool,
        outside: OutsideAccess,
        on_change: Callable[[Failure], None],
    ) -> None:
        self._pool = pool
        self._outside = outside
        self._on_change = on_change
        self._is_rehearsal = self._has_changed = False

    async def prepare(self, create: Callable[[Connection[Any]], None]) -> None:
        """Create the tables, read the mark, and open the pool."""

        def job(connection: Connection[Any]) -> None:
            create(connection)
            self._is_rehearsal = is_rehearsal(connection)

        await self._pool.prepare(job)
        self._outside.decide(is_rehearsal=self._is_rehearsal)
        self._pool.on_connect = self._compare

    async def check(self) -> None:
        """Read the mark again, since tables can be replaced under open connections."""
        with suppress(DatabaseLost, Error):  # The heartbeat reports these.
            await self._pool.run(self._compare, writes=False)

    async def _compare(self, connection: DatabaseConnection) -> None:
        try:
            (((count,),),) = await connection.execute([(_SELECT, ())])
        except (errors.UndefinedTable, errors.UndefinedColumn):
            return
        if bool(count) == self._is_rehearsal:
            return
        self._outside.decide(is_rehearsal=True)
        kind = "a rehearsal" if count else "a real shop"
        error = DatabaseLost(f"The database now holds {kind}. Start cartnet again.")
        if not self._has_changed:
            self._has_changed = True
            self._on_change(Failure(error))
        raise error


def shut_out_older_releases(connection: Connection[Any]) -> None:
    """Keep releases 0.6.0 and 0.7.0 from starting on the database.

    The minimum version stops only their writes, so they would still send mail and
    refunds. With this view, they take the inventory for a shard that their
    configuration lacks, and wait.
    """
    connection.execute(f'CREATE VIEW "{INVENTORY}".cart_lines AS SELECT 1'.encode())
