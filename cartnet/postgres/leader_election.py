"""Elects the one process that runs mail, webhooks and scheduled backups."""

from collections.abc import Callable
from typing import Final

from psycopg import Error
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as NoAnswer
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.limits import DATABASE_SILENCE_SECONDS_MAX
from cartnet.postgres.connection import DatabaseConnection, DatabaseLost
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.transaction import BEGIN_WRITE
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.replication.objects.store import ClientProcess

DATABASE_LEADER_SECONDS: Final = 1.0
"""The interval at which a process tries to take, or confirms, the leader's lock."""


_LOCK_ID: Final = int.from_bytes(b"cartnet")
"""The id of the advisory lock, chosen not to clash with other applications."""

_VERSION_LOCK_CLASS: Final = int.from_bytes(b"cart")

_VERSION_LOCK: Final = f"{_VERSION_LOCK_CLASS}, {versions.NEWEST}"
"""The key of a shared advisory lock, by which a candidate shows its format version to
the others.
"""

_IDLE_SECONDS: Final = 2 * DATABASE_SILENCE_SECONDS_MAX
"""PostgreSQL releases the advisory lock after its holder is silent for this long.

The leader steps down sooner than that, so two processes never lead at once.
"""

_NAME: Final = "application_name = 'cartnet jobs'"
"""The setting that names the connection with which a process competes to lead."""

_TRY_IN_SESSION: Final = (
    (f"SET {_NAME}".encode(), ()),
    (f"SET idle_session_timeout = '{_IDLE_SECONDS}s'".encode(), ()),
    (f"SELECT pg_advisory_lock_shared({_VERSION_LOCK})".encode(), ()),
    (b"SELECT pg_try_advisory_lock($1::bigint)::int", (_LOCK_ID,)),
)
_TRY_IN_TRANSACTION: Final = (
    (BEGIN_WRITE, ()),
    (f"SET LOCAL {_NAME}".encode(), ()),
    (
        f"SET LOCAL idle_in_transaction_session_timeout = '{_IDLE_SECONDS}s'".encode(),
        (),
    ),
    (f"SELECT pg_advisory_xact_lock_shared({_VERSION_LOCK})".encode(), ()),
    (b"SELECT pg_try_advisory_xact_lock($1::bigint)::int", (_LOCK_ID,)),
)

_EVICT_OLDER_LEADER: Final = f"""
SELECT pg_terminate_backend(pid)::int
FROM pg_locks AS leader JOIN pg_stat_activity USING (pid)
WHERE locktype = 'advisory' AND (classid::bigint << 32) + objid::bigint = {_LOCK_ID}
  AND datname = current_database()
  AND (SELECT minimum_version FROM "{INVENTORY}".machine) > (
    SELECT max(objid::bigint) FROM pg_locks WHERE pid = leader.pid
      AND locktype = 'advisory' AND classid = {_VERSION_LOCK_CLASS} AND objsubid = 2)
""".encode()
"""The SQL that disconnects a leader whose release is too old to be allowed to write.

Such a leader could not record which mails and webhooks it has sent. After the
disconnect, it waits longer than the other processes before it tries to lead again.
"""

_SELECT_SHUT_OUT: Final = f"""
SELECT DISTINCT COALESCE(host(client_addr), 'the database''s host'), objid::bigint
FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE locktype = 'advisory' AND classid = {_VERSION_LOCK_CLASS} AND objsubid = 2
  AND datname = current_database()
  AND objid::bigint < (SELECT minimum_version FROM "{INVENTORY}".machine)
ORDER BY 1, 2
""".encode()

_IDLE_SESSION_TIMEOUT_SINCE: Final = 14_00_00


class LeaderElection:
    """Makes this process the leader for as long as it holds an advisory lock.

    The lock belongs to a connection. When that closes for any reason, another process
    can take over.
    """

    def __init__(
        self,
        pool: ConnectionPool,
        clock: IReactorTime,
        on_elected: Callable[[], None],
        on_step_down: Callable[[], None],
        logger: Logger,
    ) -> None:
        """:param on_step_down: called once after each ``on_elected``, even if
        leadership ends because of :meth:`stop`.
        """
        self._pool = pool
        self._clock = clock
        self._on_elected = on_elected
        self._on_step_down = on_step_down
        self._logger = logger
        self._last_error = ""
        self._task: Deferred[None] | None = None

    def start(self) -> None:
        """Start competing for the advisory lock that makes a process the leader."""
        self._task = Deferred.fromCoroutine(self._campaign())
        self._task.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        """Leave the election, and release the advisory lock if it is held."""
        if self._task is not None:
            self._task.cancel()

    async def _campaign(self) -> None:
        while True:
            try:
                await self._pool.run_unlimited(self._lead)
            except (DatabaseLost, NoAnswer, Error) as error:
                self._report(error)
            # Wait longer than the others do, so that one of them takes over.
            await deferLater(self._clock, 2 * DATABASE_LEADER_SECONDS)

    def _report(self, error: Exception) -> None:
        reason = "no answer" if isinstance(error, NoAnswer) else str(error).strip()
        if reason != self._last_error:
            self._last_error = reason
            self._logger.warn(
                "this process cannot run the background jobs (mail, webhooks "
                "and backups): {why}",
                why=reason,
            )

    async def _lead(self, connection: DatabaseConnection) -> None:
        try:
            while not await _try_lock(connection):
                await connection.execute([(_EVICT_OLDER_LEADER, ())])
                self._last_error = ""
                await deferLater(self._clock, DATABASE_LEADER_SECONDS)
            self._last_error = ""
            connection.closed.addCallback(lambda _: self._on_step_down())
            self._on_elected()
            while True:
                await deferLater(self._clock, DATABASE_LEADER_SECONDS)
                # A pooler keeps the connection open even if its server has vanished.
                await connection.execute([(b"SELECT 1", ())]).addTimeout(
                    _IDLE_SECONDS - 2 * DATABASE_LEADER_SECONDS, self._clock
                )
        finally:
            connection.close()


async def list_shut_out(connection: DatabaseConnection) -> tuple[ClientProcess, ...]:
    """Return the running processes whose release is too old to write to the shop.

    This misses those that connect through a pooler or to PostgreSQL 13, because they
    show their version only for a moment.
    """
    (rows,) = await connection.execute([(_SELECT_SHUT_OUT, ())])
    return tuple(ClientProcess("cartnet", host, version) for host, version in rows)


async def _try_lock(connection: DatabaseConnection) -> bool:
    """Try to take the advisory lock, and return whether that succeeded.

    A session-level lock is preferred, because long transactions trigger administrators'
    monitoring. But a connection pooler shares sessions, and PostgreSQL 13 cannot time
    out an idle session. In those cases an open transaction holds the lock instead. The
    two kinds of lock exclude each other.
    """
    in_session = (
        not connection.pooled
        and connection.server_version >= _IDLE_SESSION_TIMEOUT_SINCE
    )
    *_, ((taken,),) = await connection.execute(
        _TRY_IN_SESSION if in_session else _TRY_IN_TRANSACTION
    )
    if not taken and not in_session:
        await connection.execute([(b"ROLLBACK", ())])
    return bool(taken)
