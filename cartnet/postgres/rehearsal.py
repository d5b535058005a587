"""Reads whether a database holds a rehearsal."""

from collections.abc import Callable
from contextlib import suppress
from socket import SHUT_RDWR, dup, socket
from threading import Timer
from typing import Any, Final

from psycopg import Connection, Error, errors
from twisted.python.failure import Failure

from cartnet.base.environment import OutsideAccess
from cartnet.base.limits import DATABASE_SILENCE_SECONDS_MAX
from cartnet.postgres.connection import DatabaseConnection, DatabaseLost
from cartnet.postgres.pool import ConnectionPool, connect
from cartnet.replication.cluster.topology import INVENTORY

_SELECT: Final = f'SELECT max(rehearsal) FROM "{INVENTORY}".machine'.encode()


def read_rehearsal_id(connection: Connection[Any]) -> str | None:
    """Return the id of the rehearsal in the database, if any. This blocks."""
    try:
        ((found,),) = connection.execute(_SELECT).fetchall()
    except errors.UndefinedTable, errors.UndefinedColumn:
        return None  # It is empty, or an older release wrote it.
    return None if found is None else str(found)


def fetch_rehearsal_id(url: str) -> tuple[str | None, bool]:
    """Connect and call :func:`read_rehearsal_id`. Also return whether that failed."""
    try:
        with connect(url) as connection, socket(fileno=dup(connection.fileno())) as raw:
            # A pooler holds queries for minutes while its server is down.
            timer = Timer(DATABASE_SILENCE_SECONDS_MAX, raw.shutdown, [SHUT_RDWR])
            timer.start()
            try:
                return read_rehearsal_id(connection), False
            finally:
                timer.cancel()
                timer.join()
    except Error:
        return None, True


class RehearsalWatcher:
    """Reads the rehearsal id when a server starts, and again on each new connection.

    After an outage, the same address may lead to another database.

    :param on_change: ends the process, because its secret, jobs and cached pages are
        for the other kind of shop.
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
        self._is_rehearsal = outside.is_rehearsal
        self._has_changed = False

    async def prepare(self, create: Callable[[Connection[Any]], None]) -> None:
        """Create the tables, compare the rehearsal id, and open the pool."""
        found = self._is_rehearsal

        def job(connection: Connection[Any]) -> None:
            nonlocal found
            create(connection)
            found = read_rehearsal_id(connection) is not None
            if found != self._is_rehearsal:
                raise DatabaseLost  # Keep the pool closed.

        try:
            await self._pool.prepare(job)
        finally:
            self._require_same(is_rehearsal=found)
        self._outside.decide(is_rehearsal=self._is_rehearsal)
        self._pool.on_connect = self._compare

    async def check(self) -> None:
        """Read the id again, since tables can be replaced under open connections."""
        with suppress(DatabaseLost, Error):  # The heartbeat reports these.
            await self._pool.run(self._compare, writes=False)

    async def _compare(self, connection: DatabaseConnection) -> None:
        try:
            (((found,),),) = await connection.execute([(_SELECT, ())])
        except errors.UndefinedTable, errors.UndefinedColumn:
            return
        self._require_same(is_rehearsal=found is not None)

    def _require_same(self, *, is_rehearsal: bool) -> None:
        if is_rehearsal == self._is_rehearsal:
            return
        self._outside.decide(is_rehearsal=True)
        kind = "a rehearsal" if is_rehearsal else "a real shop"
        error = DatabaseLost(f"The database now holds {kind}. Start cartnet again.")
        if not self._has_changed:
            self._has_changed = True
            self._on_change(Failure(error))
        raise error
