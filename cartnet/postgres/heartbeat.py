"""Monitors whether PostgreSQL accepts writes, by committing one regularly."""

from contextlib import suppress
from functools import partial
from typing import Final

from psycopg import Error, errors
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as NoAnswer
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.internet.task import deferLater
from twisted.logger import Logger

from cartnet.base.timeouts import observe
from cartnet.postgres import blockers, restores
from cartnet.postgres.connection import (
    DatabaseConnection,
    DatabaseLost,
    DatabaseReadOnly,
)
from cartnet.postgres.leader_election import list_shut_out
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.transaction import BEGIN_WRITE, Transaction
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.objects.store import ClientProcess

INTERVAL_SECONDS: Final = 2.0

STALLED_SECONDS: Final = 5.0
"""If a heartbeat write takes longer than this, PostgreSQL is reported as not ready."""

_STALLED: Final = "the database is not committing; its synchronous standby may be down"


async def commit_heartbeat(
    topology: Topology,
    logger: Logger,
    connection: DatabaseConnection,
    *,
    lossless_failover: bool,
    checks_sequences: bool = True,
) -> None:
    """Commit a heartbeat write.

    If the database may have lost recent writes, as after a restore, also skip the ids
    that those writes may have used.

    :param checks_sequences: whether to first compare the sequences with the stored
        rows. Regular heartbeats do not, so that no lock on the orders can stall them.
    """
    if checks_sequences:
        compare = partial(restores.require_check_if_behind, topology)
        await Transaction(BEGIN_WRITE).run(connection, compare)
    check = partial(restores.check, topology, lossless_failover=lossless_failover)
    skipped = await Transaction(BEGIN_WRITE).run(connection, check)
    if skipped:
        logger.warn(
            "the database was restored, failed over, crashed or was down for "
            "a long time, so recent orders may be missing: {count} order "
            "numbers are skipped",
            count=skipped,
        )


class DatabaseHeartbeat:
    """Writes to PostgreSQL regularly, and sets the pool's ``not_ready_reason``.

    A read would not reveal that the server is read-only or is waiting for a standby.
    ``not_ready_reason`` is shown publicly at ``/readyz``, so PostgreSQL's own error
    message goes only to the log.

    :ivar refused: the processes of older releases that the database is seen to refuse.
    """

    def __init__(
        self,
        topology: Topology,
        pool: ConnectionPool,
        clock: IReactorTime,
        logger: Logger,
        *,
        lossless_failover: bool,
    ) -> None:
        self._beat = partial(
            commit_heartbeat,
            topology,
            logger,
            lossless_failover=lossless_failover,
            checks_sequences=False,
        )
        self.refused: tuple[ClientProcess, ...] = ()
        self._topology = topology
        self._pool = pool
        self._clock = clock
        self._logger = logger
        self._task: Deferred[None] | None = None
        self._deadline: IDelayedCall | None = None

    @property
    def not_ready_reason(self) -> str | None:
        """The reason why the database does not accept writes, or None if it does."""
        return self._pool.not_ready_reason

    async def describe_blockers(self) -> list[str]:
        """Describe the connections that lock the shop's tables, if that is possible."""
        job = partial(blockers.describe_blockers, self._topology)
        # Bypass the pool's limits, because every slot may be waiting for the lock.
        query = Deferred.fromCoroutine(self._pool.run_unlimited(job))
        answer = observe(query).addTimeout(STALLED_SECONDS, self._clock)
        query.addErrback(lambda _: None)  # ``answer`` reports the error.
        with suppress(DatabaseLost, NoAnswer, Error):
            return await answer
        return []

    def start(self) -> Deferred[None]:
        """Start the heartbeat. The result fails if an unexpected error ends it."""
        self._task = Deferred.fromCoroutine(self._run())
        return self._task.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()
        self._clear_deadline()

    async def _run(self) -> None:
        while True:
            if self._deadline is None:
                self._deadline = self._clock.callLater(
                    STALLED_SECONDS, self._report, _STALLED
                )
            try:
                # Bypass the limit on writers: a busy process is still ready.
                await self._pool.run_unlimited(self._beat)
            except errors.LockNotAvailable, errors.DeadlockDetected:
                pass  # Another process's commit is waiting. The deadline keeps running.
            except (DatabaseLost, Error) as error:
                self._clear_deadline()
                self._report(_describe_error(error), str(error))
            else:
                self._clear_deadline()
                self._report(None)
                with suppress(DatabaseLost, Error):  # The role may not read the locks.
                    self.refused = await self._pool.run_unlimited(list_shut_out)
            await deferLater(self._clock, INTERVAL_SECONDS)

    def _clear_deadline(self) -> None:
        deadline, self._deadline = self._deadline, None
        if deadline is not None and deadline.active():
            deadline.cancel()

    def _report(self, reason: str | None, detail: str = "") -> None:
        if reason == self._pool.not_ready_reason:
            return
        self._pool.not_ready_reason = reason
        if reason is None:
            self._logger.info("the database accepts writes again")
        else:
            message = f"{reason}: {detail.strip()}" if detail else reason
            self._logger.warn("{why}", why=message)


def _describe_error(error: Exception) -> str:
    if isinstance(error, DatabaseReadOnly):
        return "the database is read-only"
    if isinstance(error, DatabaseLost):
        return "the database does not answer"
    return "the database refuses writes"
