"""The store of a group in PostgreSQL, where each command is one transaction."""

import math
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final

from psycopg import Error, errors
from twisted.internet.defer import CancelledError, Deferred, succeed
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import DATABASE_RETRY_SECONDS
from cartnet.base.timeouts import with_timeout
from cartnet.config.shop import Terms
from cartnet.postgres import backlog, older_releases
from cartnet.postgres.command_runner import CommandRunner
from cartnet.postgres.connection import DatabaseConnection, DatabaseLost
from cartnet.postgres.heartbeat import commit_heartbeat
from cartnet.postgres.locks import changes_order
from cartnet.postgres.pool import ConnectionPool, Job
from cartnet.postgres.restores import UncheckedServer
from cartnet.postgres.transaction import (
    BEGIN_CLEANUP,
    BEGIN_READ,
    BEGIN_WRITE,
    Transaction,
)
from cartnet.replication.cluster import topology as groups
from cartnet.replication.objects.commands import (
    Command,
    CommandRejected,
    RecordClockSkew,
)
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.store import Store, Versions
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import (
    CloseSession,
    CreateToken,
    PutStaff,
    RemoveToken,
)
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.catalogue.commands import ImportItems, SetStock, StageItems
from cartnet.shop.checkout import clients
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
)
from cartnet.shop.payments.commands import ResolveUnmatchedPayment
from cartnet.shop.sessions.rules import UNAUTHENTICATED

DATABASE_TRIES_MAX: Final = 50
"""The most times that a PostgreSQL transaction is tried if it conflicts with others."""

DRAIN_WAIT_SECONDS_MAX: Final = 1.0
"""The longest that the reply to a committed order change waits for the change to reach
the order feed.
"""


_CONFLICTS: Final = (
    errors.SerializationFailure,
    errors.DeadlockDetected,
    errors.UniqueViolation,
)
"""The errors raised when a concurrent transaction wins a race. A retry sees the
winner's changes.
"""


class DatabaseStore:
    """One group's data in PostgreSQL. Every process can write, as if it were leader.

    :ivar name: the name of this process, for log messages.
    """

    atomic_checkout = True
    is_leader = True
    version = versions.NEWEST

    def __init__(
        self,
        name: str,
        group: groups.Group,
        topology: groups.Topology,
        pool: ConnectionPool,
        environment: Environment,
        request_timeout: float,
        on_change: Callable[[groups.Group], None],
        logger: Logger,
        terms: Terms,
        *,
        lossless_failover: bool = False,
    ) -> None:
        """
        :param request_timeout: seconds for which to keep reconnecting before a
            request fails.
        :param on_change: called with each group that a command has changed.
        :param terms: the terms of sale that are recorded in each order.
        :param lossless_failover: the setting of that name in ``[cluster]``.
        """
        self.name = name
        self.group = group
        self._topology = topology
        self._runner = CommandRunner(group, topology, terms)
        self._pool = pool
        self._clock = environment.clock
        self._request_timeout = request_timeout
        self._on_change = on_change
        self._logger = logger
        self._commit_heartbeat = partial(
            commit_heartbeat, topology, logger, lossless_failover=lossless_failover
        )
        self._drains = SharedRead(self._clock, lambda _: self._drain_backlog())

    @property
    def leader(self) -> str | None:
        return self.name if self._pool.reachable else None

    @property
    def not_ready_reason(self) -> str | None:
        """The reason why the database does not accept writes, or None if it does."""
        return self._pool.not_ready_reason

    def versions(self) -> Versions:
        """Return the group's format version. Other processes' versions are unknown."""
        return Versions(self.version)

    def require_version(self, version: int) -> Deferred[None]:
        """Make the database reject writes by releases older than format ``version``."""
        body = partial(older_releases.require_version, self.group.name, version)
        job = partial(self._run_transaction, BEGIN_WRITE, body)
        return self._run_with_timeout(job, idempotent=True, writes=True)

    def confirm_new(self) -> Deferred[None]:
        """Confirm at once that this group is new, and has not just lost its data.

        All groups share one database, so there are no others to ask.
        """
        return succeed(None)

    def now(self) -> int:
        return self._pool.now()

    def report_clock_skew(self, seconds: int) -> None:
        """Do nothing: all processes use the database's clock, so there is no skew."""

    def propose(self, command: Command) -> Deferred[CommandResult]:
        """See :meth:`cartnet.replication.objects.store.Store.propose`."""
        return Deferred.fromCoroutine(self._propose(command))

    async def _propose(self, command: Command) -> CommandResult:
        idempotent = _is_idempotent(command)
        result = await self._run_with_timeout(
            partial(self._transact, command), idempotent=idempotent, writes=True
        )
        self._on_change(self.group)
        if changes_order(command):
            if not isinstance(result, CommandRejected):
                await self._await_drain()
            self._on_change(self._topology.inventory)  # The stock or the feed changed.
        return result

    async def _await_drain(self) -> None:
        """Wait until the caller's change moves from the backlog to the order feed.

        Concurrent callers share one transaction that drains the backlog. If it fails,
        :meth:`clean_up` repeats it.
        """
        drained = Deferred.fromCoroutine(self._drains.get(deadline=math.inf))
        with suppress(ApiError):
            await with_timeout(
                self._clock, DRAIN_WAIT_SECONDS_MAX, drained, _unavailable_error
            )

    async def _drain_backlog(self) -> None:
        job = partial(self._run_transaction, BEGIN_WRITE, backlog.queue_drain)
        fetch_count = await self._run_with_timeout(job, idempotent=True, writes=True)
        if fetch_count():
            self._on_change(self._topology.inventory)

    def read[T](
        self, query: Callable[[Tables], T], *, stale: bool = False
    ) -> Deferred[T]:
        """Run a query on a consistent snapshot. Reads are never stale here."""
        return self._run_with_timeout(
            partial(self._query, query), idempotent=True, writes=False
        )

    def read_at_any_format[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run a query. The tables are migrated before any store uses them."""
        return self.read(query)

    def _run_with_timeout[T](
        self,
        job: Job[T],
        *,
        idempotent: bool,
        writes: bool,
    ) -> Deferred[T]:
        """Run a job with retries, and time out even if the job itself hangs."""

        def translate(outcome: T | Failure, _: float) -> T | Failure:
            if isinstance(outcome, Failure) and outcome.check(CancelledError):
                raise (
                    _outcome_unknown_error() if writes else _unavailable_error()
                ) from None
            return outcome

        pending = Deferred.fromCoroutine(
            self._run_with_reconnect(job, idempotent=idempotent, writes=writes)
        )
        return pending.addTimeout(
            self._request_timeout + 1, self._clock, onTimeoutCancel=translate
        )

    async def _run_with_reconnect[T](
        self, job: Job[T], *, idempotent: bool, writes: bool
    ) -> T:
        """Run a job, and retry on a new connection if its connection is lost.

        :param idempotent: whether the job is safe to repeat after a commit whose
            outcome is unknown.
        """
        deadline = self._clock.seconds() + self._request_timeout
        outcome_unknown = False
        while True:
            try:
                result = await self._pool.run(job, writes=writes)
            except DatabaseLost as lost:
                self._pool.reachable = False
                outcome_unknown = outcome_unknown or lost.outcome_unknown
                gives_up = self._pool.stopped or self._clock.seconds() >= deadline
                if outcome_unknown and (gives_up or not idempotent):
                    raise _outcome_unknown_error() from None
                if gives_up:
                    raise _unavailable_error() from None
                await deferLater(self._clock, DATABASE_RETRY_SECONDS)
            except ApiError:
                if outcome_unknown:
                    # The first attempt may have committed and caused this rejection.
                    raise _outcome_unknown_error() from None
                raise
            except Error as error:
                # For example, the disk is full or an administrator cancelled the query.
                self._logger.warn("database error: {error}", error=error)
                if outcome_unknown:
                    raise _outcome_unknown_error() from None
                raise ApiError(
                    "unavailable",
                    "the database rejected the request; see the server's log "
                    "for the reason",
                ) from None
            else:
                self._pool.reachable = True
                if outcome_unknown and result == UNAUTHENTICATED:
                    # The session may have ended after the first attempt committed.
                    raise _outcome_unknown_error()
                return result

    async def clean_up(self) -> None:
        """Expire a batch of sessions, idempotency keys and unpaid orders.

        Also move committed changes from the backlog to the order feed, in case the
        process that made them died before it could. Several processes may do this at
        the same time.
        """
        if self.group.kind == "inventory":
            await self._drain_backlog()
        await self._run_with_timeout(self._delete_expired, idempotent=True, writes=True)
        if self.group.kind == "shard":
            now = self.now()
            due = await self.read(lambda t: orders.due_for_restock(t, time_at(t, now)))
            # If an order is already cancelled, ExpireOrder finishes one of its pending
            # restocks instead. Pending restocks exist only in a shop that was copied
            # from replicas.
            for each in due:
                with suppress(ApiError):  # The next clean-up tries again.
                    await self.propose(ExpireOrder(each.order))

    # --- jobs that run on a connection -----------------------------------------------

    async def _query[T](
        self, query: Callable[[Tables], T], connection: DatabaseConnection
    ) -> T:
        def body(transaction: Transaction) -> T:
            return query(self._runner.objects(transaction, self.now()))

        return await self._run_transaction(BEGIN_READ, body, connection)

    async def _transact(
        self, command: Command, connection: DatabaseConnection
    ) -> CommandResult:
        def body(transaction: Transaction) -> CommandResult:
            return self._runner.apply(command, self.now(), transaction)

        while True:
            with suppress(UncheckedServer):
                return await self._run_transaction(BEGIN_WRITE, body, connection)
            try:
                await self._commit_heartbeat(connection)
            except DatabaseLost as lost:
                raise DatabaseLost(str(lost)) from None  # The command has not run yet.

    async def _run_transaction[T](
        self,
        begin: bytes,
        body: Callable[[Transaction], T],
        connection: DatabaseConnection,
    ) -> T:
        last_error: Error | None = None
        has_waited = False
        for _ in range(DATABASE_TRIES_MAX):
            transaction = Transaction(begin, has_waited=has_waited)
            try:
                return await transaction.run(connection, body)
            except _CONFLICTS as error:
                last_error = error
            except errors.LockNotAvailable:
                if has_waited:
                    message = "timed out waiting for a database lock: try again"
                    raise ApiError("unavailable", message) from None
                has_waited = True
        self._logger.warn(
            "a transaction kept conflicting with others and was abandoned: {error}",
            error=last_error,
        )
        raise ApiError("overloaded", "too many conflicting requests: try again")

    async def _delete_expired(self, connection: DatabaseConnection) -> None:
        def body(transaction: Transaction) -> None:
            now = self.now()
            objects = self._runner.objects(transaction, now)
            accounts.delete_expired_sessions(objects, now)
            idempotency.delete_expired(objects, now)
            if self.group.kind == "shard":
                clients.delete_expired(objects, now)
            objects.flush()

        await self._pool.sync_clock(connection)
        # If an expired idempotency key is reused meanwhile, this transaction fails with
        # a conflict. The key is then kept, as it should be.
        with suppress(*_CONFLICTS, errors.LockNotAvailable):
            await Transaction(BEGIN_CLEANUP).run(connection, body)


def _is_idempotent(command: Command) -> bool:
    """Return whether a command is safe to propose a second time."""
    if isinstance(command, CloseSession | RemoveToken | RecordClockSkew | SetStock):
        return False
    # A repeat is recognised by its idempotency key, its order, or the random id of its
    # session, token or import.
    self_identifying = (
        CancelOrder
        | ConfirmPayment
        | ConfirmRefund
        | CreateToken
        | StageItems
        | ImportItems
        | PutStaff
        | ResolveUnmatchedPayment
    )
    return not isinstance(command, KeyedCommand) or (
        command.key is not None or isinstance(command, self_identifying)
    )


def _outcome_unknown_error() -> ApiError:
    return ApiError(
        "timeout",
        "the database did not confirm the write, so it may or may not have "
        "happened: retry with the same idempotency key",
    )


def _unavailable_error() -> ApiError:
    return ApiError("unavailable", "the database cannot be reached: try again")


if TYPE_CHECKING:
    _store: type[Store] = DatabaseStore
